/* mounts.c: says what weakens the verdict of a run on mounted file systems. */
#include "base/operations/mounts.h"
#include "harness/document.h"
#include "harness/report/tables/errors.h"
#include "harness/verdict/internal.h"

static size_t count_results(const struct history *history, enum outcome outcome, const char *part) {
  size_t count = 0;
  for (const struct operation *call = history->operations; call < history->operations + history->count;
       call++) {
    const struct text output = operation_output(call);
    count += call->outcome == outcome && output.data && memmem(output.data, output.size, part, strlen(part));
  }
  return count;
}

/* They are no violation: several file systems return ESTALE in ordinary races. */
static void add_errors_without_fault(const struct run_evidence *evidence, json_t *warnings) {
  json_t *errors = evidence->timeline->fault_count == 0 ? errors_commonest(evidence->history) : NULL;
  struct bytes list = {0};
  for (size_t i = 0; i < json_array_size(errors); i++) {
    const json_t *error = json_array_get(errors, i);
    const char *text = document_string(error, "text", "");
    const bool is_errno = (text[0] == 'E' || strstr(text, ": E")) && !strstr(text, POSIX_REPEATED);
    if (!document_boolean(error, "checked", true) && (is_errno || strcmp(text, "timeout") == 0))
      bytes_append_format(&list, "%s%lld %s with %s", list.size > 0 ? ", " : "",
                          (long long)document_integer(error, "count", 0),
                          document_string(error, "outcome", ""), text);
  }
  if (list.size > 0)
    json_array_append_new(warnings,
                          json_sprintf("calls failed without a fault (%s)", (const char *)list.data));
  bytes_free(&list);
  json_decref(errors);
}

json_t *mount_warnings(const struct run_evidence *evidence) {
  if (!evidence->check || !evidence->settings->cluster.system->has_mounts)
    return NULL;
  json_t *warnings = json_array();
  const size_t repeated = count_results(evidence->history, OUTCOME_INFO, "\"" POSIX_REPEATED),
               listings = count_results(evidence->history, OUTCOME_OK, MOUNT_WRONG_LISTING),
               corrupt = count_results(evidence->history, OUTCOME_OK, "\"corrupt") - listings -
                         count_results(evidence->history, OUTCOME_OK, MOUNT_WRONG_SIZE),
               torn = count_results(evidence->history, OUTCOME_FAIL, MOUNT_TORN),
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
  if (listings > 0)
    json_array_append_new(warnings, json_sprintf("%zu %s or omitted an entry", listings,
                                                 listings == 1 ? "listing repeated" : "listings repeated"));
  if (torn > 0)
    json_array_append_new(
        warnings,
        json_sprintf("%zu %s not checked, because a write of unknown outcome may have torn the file", torn,
                     torn == 1 ? "read was" : "reads were"));
  add_errors_without_fault(evidence, warnings);
  const struct system_description *system = evidence->settings->cluster.system;
  if (evidence->check->verdict == VERDICT_INVALID && system->has_node_mounts && !system->one_process)
    json_array_append_new(
        warnings,
        json_string(
            "without 'processes one', a FUSE daemon takes all clients for one process, which can cause stale results"));
  return warnings;
}
