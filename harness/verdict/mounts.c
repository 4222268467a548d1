/* mounts.c: says what weakens the pass of a run on mounted file systems. */
#include "harness/document.h"
#include "harness/verdict/internal.h"

static size_t count_repeated(const struct history *history) {
  size_t count = 0;
  for (const struct operation *call = history->operations; call < history->operations + history->count;
       call++)
    count +=
        call->outcome == OUTCOME_INFO && text_begins(operation_output(call), text_of("\"" POSIX_REPEATED));
  return count;
}

json_t *mount_warnings(const struct run_evidence *evidence) {
  if (!evidence->check || model_named(text_of(evidence->check->model)) != MODEL_POSIX)
    return NULL;
  json_t *warnings = json_array();
  const size_t repeated = count_repeated(evidence->history), omitted = evidence->check->omitted_count;
  if (evidence->outcome->mount_warning[0])
    json_array_append_new(warnings, document_text(evidence->outcome->mount_warning));
  if (repeated > 0)
    json_array_append_new(warnings,
                          json_sprintf("%zu %s an error but may have taken effect, as after a retransmission",
                                       repeated, repeated == 1 ? "change returned" : "changes returned"));
  if (omitted > 0)
    json_array_append_new(
        warnings,
        json_sprintf(
            "%zu successful %s as having had no effect, because a cache may have held one file under both names",
            omitted, omitted == 1 ? "rename counts" : "renames count"));
  return warnings;
}
