/* mounts.c: the findings that only a run on mounted file systems has. */
#include "base/operations/mounts.h"
#include "harness/judge/errors.h"
#include "harness/judge/verdict/internal.h"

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
static void add_errors_without_fault(const struct run_evidence *evidence, struct judgement *judgement) {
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
    add_caveat(judgement, "failed calls", "calls failed without a fault (%s)", (const char *)list.data);
  bytes_free(&list);
  json_decref(errors);
}

/* Also sets the member "mount_warnings", which has the same caveats as clauses. */
bool judge_mounts(const struct run_evidence *evidence, struct judgement *judgement) {
  if (!evidence->check || !evidence->settings->cluster.system->has_mounts)
    return false;
  json_t *warnings = json_array();
  const size_t repeated = count_results(evidence->history, OUTCOME_INFO, "\"" POSIX_REPEATED),
               listings = count_results(evidence->history, OUTCOME_OK, MOUNT_WRONG_LISTING),
               corrupt = count_results(evidence->history, OUTCOME_OK, "\"corrupt") - listings -
                         count_results(evidence->history, OUTCOME_OK, MOUNT_WRONG_SIZE),
               torn = count_results(evidence->history, OUTCOME_FAIL, MOUNT_TORN),
               omitted = evidence->check->omitted_count;
  const size_t first = judgement->count;
  if (evidence->outcome->mount_warning[0])
    add_caveat(judgement, "uncompared mounts", "%s", evidence->outcome->mount_warning);
  if (repeated > 0)
    add_caveat(
        judgement, "repeated requests",
        "%s returned an error but may have taken effect, which is a defect unless the request was retransmitted",
        quantity_of((int64_t)repeated, "change").text);
  if (omitted > 0)
    add_caveat(
        judgement, "omitted renames",
        "%zu successful %s as having had no effect, because a cache may have held one file under both names",
        omitted, omitted == 1 ? "rename counts" : "renames count");
  if (corrupt > 0)
    add_caveat(judgement, "corrupt reads",
               "%s returned contents that no write stored; a cached file size is one possible cause",
               quantity_of((int64_t)corrupt, "read").text);
  if (listings > 0)
    add_caveat(judgement, "wrong listings", "%s repeated or omitted an entry",
               quantity_of((int64_t)listings, "listing").text);
  if (torn > 0)
    add_caveat(judgement, "unchecked reads",
               "%zu %s not checked, because a write of unknown outcome may have torn the file", torn,
               torn == 1 ? "read was" : "reads were");
  add_errors_without_fault(evidence, judgement);
  const struct system_description *system = evidence->settings->cluster.system;
  if (evidence->check->verdict == VERDICT_INVALID && system->has_node_mounts && !system->one_process)
    add_caveat(
        judgement, "shared process",
        "without 'processes one', a FUSE daemon takes all clients for one process, which can cause stale results");
  for (size_t i = first; i < judgement->count; i++) {
    json_array_append_new(warnings, document_text(judgement->entries[i].text));
    entry_append(&judgement->entries[i], ".");
  }
  json_object_set_new(evidence->result, "mount_warnings", warnings);
  return false;
}
