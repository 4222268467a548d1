/* mounts.c: the guarantees of a mounted file system. A workload has one or two rows. After a violation, the
 * operations of each row are checked apart; omitting reads or whole keys never creates a violation. */
#include <stdlib.h>

#include "harness/check/losses/losses.h"
#include "harness/common/document.h"
#include "harness/judge/features/features.h"
#include "harness/judge/features/rows.h"
#include "harness/judge/situations/situations.h"
#include "harness/judge/verdict/files.h"

static const struct feature_entry entries[MOUNT_WORKLOADS][2] = {
    [MOUNT_POSIX] = {{FEATURE_OF_NAMES, {"writes", "data-read"}}, {"listings", {"readdir"}, "readdir:pages"}},
    [MOUNT_LOCK] = {{FEATURE_OF_FCNTL, {"acquire:fcntl", "acquire:fcntl:refused", "release:fcntl"}},
                    {"flock locks", {"acquire:flock", "acquire:flock:refused", "release:flock"}}},
    [MOUNT_APPEND] = {{"appends", {"add", "data-read", "second-write"}}},
    [MOUNT_OVERWRITE] = {{"overwrites", {"write", "data-read", "second-write"}},
                         {"sizes", {"read", "data-read", "second-write"}}},
    [MOUNT_UNLOCKED_APPEND] = {{"unlocked appends", {"add", "data-read", "overlap"}}},
};

/* The operations of the first row; those of the second, if they need no others; and readdir, which needs the
 * first. */
enum { FIRST = 1, SECOND = 2, READDIR = 4 };

static unsigned class_of(const struct operation *call) {
  const struct text key = call->arguments->key, output = operation_output(call);
  if (text_equal(call->arguments->function, text_of("readdir")))
    return READDIR;
  const bool is_second = mount_uses_flock(key) || text_begins(output, text_of(MOUNT_WRONG_SIZE)) ||
                         text_begins(output, text_of(MOUNT_WRONG_LISTING));
  return is_second ? SECOND : FIRST;
}

/* Returns true if those operations are certainly valid. */
static bool check_classes(const struct run_evidence *evidence, unsigned classes,
                          struct feature_violations *found) {
  bool *keep = xcalloc(evidence->history->count + 1, sizeof *keep);
  for (size_t i = 0; i < evidence->history->count; i++)
    keep[i] = classes & class_of(&evidence->history->operations[i]);
  struct check_result check = {0};
  struct history *part = violations_check(evidence, keep, &check, found);
  struct bytes text = {0};
  files_describe_violation(mounts_workload(evidence->settings), &check, &text);
  for (uint32_t i = 0; i < check.survey.count; i++) {
    const struct anomaly_kind *kind = &check.survey.kinds[i];
    const char *name = kind->anomaly ?: "unnamed violation";
    if (anomaly_is_unwritten(kind->anomaly))
      name = "wrong result";
    violations_add(found->kinds, name, kind->count, i == 0 && text.data ? (const char *)text.data : kind->explanation ?: "");
  }
  if (classes == FIRST && evidence->losses)
    violations_find_losses(evidence, part, found, check.verdict == VERDICT_INVALID);
  bytes_free(&text);
  check_result_free(&check);
  history_free(part);
  free(keep);
  return json_array_size(found->kinds) == 0 && !found->doubt;
}

static void assign(const struct run_evidence *evidence, enum mount_workload workload,
                   struct feature_violations found[2]) {
  const bool is_first_valid = check_classes(evidence, FIRST, &found[0]);
  if (!entries[workload][1].name)
    return;
  check_classes(evidence, is_first_valid && workload == MOUNT_POSIX ? FIRST | SECOND | READDIR : SECOND,
                &found[1]);
  if (!is_first_valid && workload != MOUNT_LOCK)
    found[1].doubt = "hidden by the row above";
}

/* Appends what keeps the first row from meaning all that its name says. */
static void describe_limits(const struct run_evidence *evidence, const json_t *situations,
                            struct bytes *text) {
  if (mounts_workload(evidence->settings) != MOUNT_POSIX) {
    bytes_append_format(text, "%s", files_describe_limit(evidence) ?: "");
    return;
  }
  for (enum posix_function function = 0; function < POSIX_READDIR; function++) {
    const char *name = model_table[MODEL_POSIX].functions[function].name;
    if (!document_boolean(situations_find(situations, name), "reached", false))
      bytes_append_format(text, "%s%s", text->size == 0 ? "without " : ", ", name);
  }
}

json_t *features_of_mounts(const struct run_evidence *evidence, const json_t *situations, const char *doubt) {
  const enum mount_workload workload = mounts_workload(evidence->settings);
  assert(workload < MOUNT_WORKLOADS);
  const unsigned omitted = mounts_omitted(evidence->settings, evidence->timeline->probe);
  const json_t *miss = situations_first_essential_miss(situations);
  if (!doubt && miss)
    doubt = document_string(miss, "reason", NULL);
  struct feature_violations found[2] = {{json_array()}, {entries[workload][1].name ? json_array() : NULL}};
  if (evidence->check->verdict != VERDICT_VALID || losses_violations(evidence->losses) > 0)
    assign(evidence, workload, found);
  if (workload == MOUNT_OVERWRITE && (omitted & PART_FSTAT))
    found[1].doubt = "needs fstat and the level linearizable";
  if (workload == MOUNT_POSIX && evidence->settings->consistency.level == CONSISTENCY_WRITES)
    found[1].doubt = "the level writes does not check listings";
  struct bytes limits = {0};
  describe_limits(evidence, situations, &limits);
  const char *remarks[2] = {limits.size > 0 ? (const char *)limits.data : NULL,
                            workload == MOUNT_POSIX && (omitted & PART_PAGES) ? "without large directories"
                                                                              : NULL};
  json_t *rows = json_array();
  for (size_t i = 0; i < 2 && entries[workload][i].name; i++) {
    found[i].doubt = found[i].doubt ?: doubt;
    found[i].lost = 0; /* The verdict counts them in the right unit. */
    json_array_append_new(rows,
                          feature_row(&entries[workload][i], &found[i], remarks[i], evidence, situations));
  }
  bytes_free(&limits);
  return rows;
}

json_t *features_complete_mounts(const json_t *rows) {
  json_t *all = json_array();
  for (enum mount_workload workload = 0; workload < MOUNT_WORKLOADS; workload++)
    for (const struct feature_entry *entry = entries[workload]; entry < entries[workload] + 2 && entry->name;
         entry++)
      json_array_append_new(all,
                            json_incref(situations_find(rows, entry->name))
                                ?: json_pack("{s:s, s:s, s:i, s:s+, s:[]}", "name", entry->name, "result",
                                             "not exercised", "ok", 0, "detail", "no run had --workload ",
                                             mount_workloads[workload].name, "violations"));
  return all;
}
