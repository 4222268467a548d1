/* mounts.c: says what weakens the verdict of a run on mounted file systems. */
#include "harness/document.h"
#include "harness/verdict/internal.h"

static size_t count_results(const struct history *history, enum outcome outcome, const char *prefix) {
  size_t count = 0;
  for (const struct operation *call = history->operations; call < history->operations + history->count;
       call++)
    count += call->outcome == outcome && text_begins(operation_output(call), text_of(prefix));
  return count;
}

json_t *mount_warnings(const struct run_evidence *evidence) {
  if (!evidence->check || model_named(text_of(evidence->check->model)) != MODEL_POSIX)
    return NULL;
  json_t *warnings = json_array();
  const size_t repeated = count_results(evidence->history, OUTCOME_INFO, "\"" POSIX_REPEATED),
               corrupt = count_results(evidence->history, OUTCOME_OK, "\"corrupt"),
               omitted = evidence->check->omitted_count;
  if (evidence->outcome->mount_warning[0])
    json_array_append_new(warnings, document_text(evidence->outcome->mount_warning));
  if (repeated > 0)
    json_array_append_new(
        warnings,
        json_sprintf(
            "%zu %s an error but may have taken effect, which is a defect unless the request was retransmitted",
            repeated, repeated == 1 ? "change returned" : "changes returned"));
  if (omitted > 0)
    json_array_append_new(
        warnings,
        json_sprintf(
            "%zu successful %s as having had no effect, because a cache may have held one file under both names",
            omitted, omitted == 1 ? "rename counts" : "renames count"));
  if (corrupt > 0)
    json_array_append_new(
        warnings, json_sprintf("%zu %s corrupt contents, for which a cached file size is one possible cause",
                               corrupt, corrupt == 1 ? "read returned" : "reads returned"));
  const struct system_description *system = evidence->settings->cluster.system;
  if (evidence->check->verdict == VERDICT_INVALID && system->has_node_mounts && !system->one_process)
    json_array_append_new(
        warnings,
        json_string(
            "without 'processes one', a FUSE daemon takes all clients for one process, which can cause stale results"));
  return warnings;
}
