/* takers.h: which call took out what another one had put in, of queues and stacks. An item that was put in
 * once and taken out once tells when it was there, whatever comes first. */
#ifndef ASSAY_CHECKER_OBJECTS_MODELS_TAKERS_H
#define ASSAY_CHECKER_OBJECTS_MODELS_TAKERS_H

#include "checker/objects/collections/collections.h"

/* Sets `slot` of all calls: the item, the same for all that nobody is known to have taken out; `watched` of
 * those that put in: somebody is; and their `taker`: the events of the only one who can have, invoke NO_EVENT
 * when nobody can have; 0 to NO_EVENT: not known. Returns how many put something in. */
uint32_t find_takers(struct object_calls *part);

/* What the call puts in or takes out. */
static inline uint32_t item_of(const struct call *call) {
  return call->function == PUT_IN ? call->input.atom : call->output.atom;
}

/* All calls by the item ; for each, those first that put it in. To be freed. */
struct call **sort_by_item(const struct object_calls *part);

/* A model's `find_fault` and `find_seen`. */
const char *find_missing_item(const struct call *call);
void find_taken(const struct object_calls *part, const struct call *call, struct bytes *atoms);

#endif
