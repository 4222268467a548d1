/* takers.h: finds the call that removed each item of a queue or stack. If an item was inserted once and
 * removed once, those two calls bound the time at which it was present. */
#ifndef ASSAY_CHECKER_OBJECTS_MODELS_TAKERS_H
#define ASSAY_CHECKER_OBJECTS_MODELS_TAKERS_H

#include "checker/objects/collections/collections.h"

/* Sets the model's private fields of the calls, and returns the number of puts:
 *
 *   slot     the item's atom, or ATOM_NULL if no call returned the item
 *   watched  true if some call returned the item
 *   taker    for a put: the events of the only call that can have removed its item. `invoke` is NO_EVENT
 *            if no call can have. The events are 0 and NO_EVENT if that call cannot be identified. */
uint32_t find_takers(struct object_calls *part);

/* Returns the item that the call inserts or removes. */
static inline uint32_t item_of(const struct call *call) {
  return call->function == PUT_IN ? call->input.atom : call->output.atom;
}

static inline bool delivers(const struct call *call) {
  return call->function != PUT_IN && call->outcome == OUTCOME_OK && call->output.atom != ATOM_NULL;
}

/* Returns pointers to all calls, sorted by item with the puts first. The caller frees the array. */
struct call **sort_by_item(const struct object_calls *part);

/* The `decode` and `find_seen` of the queue and stack models. */
const char *find_missing_item(struct atoms *atoms, struct call *call);
void find_taken(const struct object_calls *part, const struct call *call, struct bytes *atoms);

#endif
