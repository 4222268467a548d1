/* collections.h: decides queues, stacks and sets in near-linear time if no value is inserted twice.
 *
 * A unique value identifies the call that inserted it and the call that removed it, and therefore when it
 * must have been present. Abdulla, Grahn, Jonsson, Krishna and Mishra ("Efficient linearizability
 * monitoring", PLDI 2025) and Lee and Mathur ("Efficient decrease-and-conquer linearizability monitoring",
 * OOPSLA 2025) show that such histories can be decided in polynomial time if all calls have results. This
 * code also handles unknown outcomes; docs/internals/checker-objects.md has the correctness arguments.
 *
 * Repeated values need a search, which is polynomial for a FIFO queue with a bounded number of clients.
 *
 * Each decide_*() function here is the `decide` of a model (model.h). */
#ifndef ASSAY_CHECKER_OBJECTS_COLLECTIONS_COLLECTIONS_H
#define ASSAY_CHECKER_OBJECTS_COLLECTIONS_COLLECTIONS_H

#include "checker/objects/order.h"

/* Indices in the function list of a queue or stack model. */
enum { PUT_IN, TAKE_OUT, DRAIN };
/* Indices in the function list of the set model. */
enum { SET_ADD, SET_REMOVE, SET_CONTAINS, SET_READ };

bool decide_queue(struct object_calls *part, struct order_budget *budget, struct order *order);
bool decide_unordered_queue(struct object_calls *part, struct order_budget *budget, struct order *order);
bool decide_stack(struct object_calls *part, struct order_budget *budget, struct order *order);
bool decide_set(struct object_calls *part, struct order_budget *budget, struct order *order);

/* Returns true if a read has returned the whole set. Otherwise decide_set_by_element() applies, which accepts
 * any values and fails to decide only if the budget runs out. */
bool set_is_read_whole(const struct object_calls *part);
bool decide_set_by_element(struct object_calls *part, struct order_budget *budget, struct order *order);

#endif
