#include "harness/judge/verdict/files.h"

#include "harness/judge/verdict/internal.h"
#include "harness/settings/probe.h"

#define TEXT_ARGUMENTS(text) (int)(text).size, (text).data

/* Returns the client's description of damage, without its prefix, or an absent text. */
static struct text damage_of(const struct operation *read) {
  const struct text output = operation_output(read);
  const char *damage =
      output.data ? memmem(output.data, output.size, MOUNT_CORRUPT, strlen(MOUNT_CORRUPT)) : NULL;
  if (!damage)
    return text_of(NULL);
  damage += strlen(MOUNT_CORRUPT);
  return text_make(damage, strcspn(damage, "\""));
}

static void describe_lock(const struct check_result *check, const struct operation *blamed,
                          struct bytes *text) {
  const struct text file = blamed->arguments->key;
  const char *kind = mount_uses_flock(file) ? "flock" : "fcntl";
  const struct operation *holder = NULL;
  for (size_t i = 0; i < check->counterexample->count; i++) {
    const struct operation *call = &check->counterexample->operations[i];
    if (call->process != blamed->process && call->outcome == OUTCOME_OK &&
        text_equal(call->arguments->function, text_of("acquire")))
      holder = call;
  }
  if (blamed->outcome != OUTCOME_OK)
    bytes_append_format(text,
                        "The mount n%d refused the %s lock of the file %.*s, although no process held it.",
                        blamed->node, kind, TEXT_ARGUMENTS(file));
  else if (holder && strcmp(check->anomaly ?: "", "two lock holders") == 0)
    bytes_append_format(text,
                        "The mount n%d granted the %s lock of the file %.*s while a process at n%d held it.",
                        blamed->node, kind, TEXT_ARGUMENTS(file), holder->node);
  else
    bytes_append_format(text, "The %s locks of the file %.*s contradict each other.", kind,
                        TEXT_ARGUMENTS(file));
}

static const char *wrong_contents(enum mount_workload workload, const char *anomaly) {
  const bool is_old = anomaly_is_loss(anomaly) || anomaly_is_staleness(anomaly);
  if (workload == MOUNT_OVERWRITE)
    return is_old ? "lacked the contents of its last overwrite"
                  : "had contents that no order of its overwrites explains";
  return is_old ? "lacked a record that had been appended to it"
                : "had records that no order of its appends explains";
}

void files_describe_violation(enum mount_workload workload, const struct check_result *check,
                              struct bytes *text) {
  const struct operation *blamed = check_result_blamed(check);
  if (!blamed)
    return;
  const struct text file = blamed->arguments->key, damage = damage_of(blamed);
  if (text_begins(operation_output(blamed), text_of(MOUNT_WRONG_LISTING)))
    bytes_append_format(text, "At the mount n%d, %.*s.", blamed->node, TEXT_ARGUMENTS(damage));
  else if (workload == MOUNT_LOCK)
    describe_lock(check, blamed, text);
  else if (workload != MOUNT_POSIX && damage.data)
    bytes_append_format(
        text, "At the mount n%d, the file %.*s had %s%.*s.", blamed->node, TEXT_ARGUMENTS(file),
        text_begins(operation_output(blamed), text_of(MOUNT_WRONG_SIZE)) ? "a wrong size: "
                                                                         : "damaged contents: ",
        TEXT_ARGUMENTS(damage));
  else if (workload != MOUNT_POSIX)
    bytes_append_format(text, "At the mount n%d, the file %.*s %s.", blamed->node, TEXT_ARGUMENTS(file),
                        wrong_contents(workload, check->anomaly));
}

static bool relies_on_locks(enum mount_workload workload) {
  return workload == MOUNT_APPEND || workload == MOUNT_OVERWRITE;
}

static const char *describe_omission(enum mount_workload workload, unsigned omitted) {
  if (relies_on_locks(workload) && (omitted & PART_FCNTL))
    return "without fcntl locks, so the clients took turns on each file";
  if (workload == MOUNT_POSIX && omitted >> POSIX_REPLACE & 1)
    return "without replace, so only link could give a file contents";
  return NULL;
}

const char *files_describe_limit(const struct run_evidence *evidence) {
  return describe_omission(mounts_workload(evidence->settings),
                           mounts_omitted(evidence->settings, evidence->timeline->probe));
}

static void append_violation(const struct run_evidence *evidence, enum mount_workload workload,
                             struct entry *entry) {
  struct bytes text = {0};
  files_describe_violation(workload, evidence->check, &text);
  if (text.size > 0)
    entry_say(entry, "%s", (const char *)text.data);
  bytes_free(&text);
  const bool held_locks = relies_on_locks(workload) && !files_describe_limit(evidence);
  if (held_locks)
    entry_say(
        entry,
        "Each call held a fcntl lock; --workload lock tests those, and --leave-out fcntl does without them.");
  if ((held_locks || workload == MOUNT_LOCK) && evidence->strength->faults > 0)
    entry_say(entry, "A server may revoke a lock if a fault is longer than its lease.");
}

bool judge_file_workload(const struct run_evidence *evidence, struct judgement *judgement) {
  const struct settings *settings = evidence->settings;
  const enum mount_workload workload = mounts_workload(settings);
  struct entry *entry = judgement_find(judgement, CHECK_HISTORY, IS_VIOLATED)
                            ?: judgement_find(judgement, CHECK_FINAL_READ, IS_VIOLATED);
  if (workload == MOUNT_WORKLOADS || !evidence->check)
    return false;
  if (!mounts_can_run(settings, evidence->timeline->probe)) {
    struct probe_finding finding;
    entry = add_gap(judgement, "workload", "the workload %s is unsupported", settings->workload);
    for (size_t i = 0; probe_finding(evidence->timeline->probe, i, &finding); i++)
      entry_append(entry, "%s %s", i == 0 ? ":" : ";", finding.message);
    entry_say(entry_append(entry, "."), "Use another --workload, or --for to test the rest.")->is_essential =
        true;
    return false;
  }
  if (entry)
    append_violation(evidence, workload, entry);
  /* What the user has left out was not asked for. */
  if (files_describe_limit(evidence) && !describe_omission(workload, mounts_omitted(settings, NULL)))
    add_caveat(judgement, workload == MOUNT_POSIX ? "no replace" : "no locks",
               "The load ran %s; if the mount is meant to lack that, use --leave-out %s.",
               files_describe_limit(evidence), workload == MOUNT_POSIX ? "replace" : "fcntl");
  if (workload == MOUNT_OVERWRITE && consistency_is_weak(settings->consistency))
    add_caveat(judgement, "unchecked size", "This level does not check the size from fstat.");
  add_gap(judgement, "other workloads", "this covers only the workload %s; --for runs the others too.",
          settings->workload)
      ->is_advice = true;
  return false;
}
