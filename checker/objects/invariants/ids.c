/* ids.c: the model unique-ids. No two calls of generate may return the same id. */
#include <stdlib.h>

#include "checker/objects/invariants/invariants.h"

static void explain(uint32_t first, uint32_t second, struct reason *reason) {
  reason_name_contradicted(reason, second);
  reason_append(reason, " returned ");
  reason_value(reason, reason->part->calls[second].output.atom);
  reason_append(reason, ", and so did ");
  reason_name(reason, first);
}

struct part_verdict check_unique_ids(struct invariant_check *check, const struct object_calls *part,
                                     struct reason *reason) {
  struct key_table first_calls = {0};
  uint32_t count, *calls = calls_by_completion(part, &count);
  struct part_verdict found = {count >= 2 ? VERDICT_VALID : VERDICT_VACUOUS};
  bool has_id = false;
  if (part->given > 0)
    error_set(&check->malformed, ERR_BAD_INPUT, "the model unique-ids has no initial value; omit it");
  for (uint32_t i = 0; i < count; i++) {
    const uint32_t id = part->calls[calls[i]].output.atom;
    uint32_t *first = key_table_place(&first_calls, id);
    has_id |= id != ATOM_NULL;
    if (id == ATOM_NULL)
      invariants_warn(check, WARNING_MISSING_VALUE, &part->calls[calls[i]],
                      "this generate returned null, which counts as an id");
    if (*first == NONE) {
      *first = calls[i];
      continue;
    }
    check->counts.wrong_reads++;
    if (reason && found.verdict != VERDICT_INVALID)
      explain(*first, calls[i], reason);
    found = (struct part_verdict){VERDICT_INVALID, ANOMALY_DUPLICATE_ID};
  }
  if (count > 0 && !has_id)
    invariants_refuse(check, &part->calls[calls[0]],
                      "no generate returned an id; record it as the \"value\", or pass --member NAME=result");
  check->counts.reads += count;
  key_table_free(&first_calls);
  free(calls);
  return found;
}

/* Its level does not search, so the model has no state. */
const struct object_model unique_ids_model = {.entry = &model_table[MODEL_UNIQUE_IDS],
                                              .contents = CONTENTS_VALUE};
