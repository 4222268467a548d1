/* collections.h: queues, stacks and sets in which no value is put in twice, decided in near-linear time.
 *
 * Such a value tells which call put it in and which took it out, and so when it must have been there. That
 * calls which all have answers can then be decided in polynomial time is shown by Abdulla, Grahn, Jonsson,
 * Krishna and Mishra ("Efficient linearizability monitoring", PLDI 2025) and by Lee and Mathur ("Efficient
 * decrease-and-conquer linearizability monitoring", OOPSLA 2025). Here outcomes may be unknown, too;
 * docs/checker-collections.md has the arguments.
 *
 * Each function is a model's `decide` (model.h). */
#ifndef ASSAY_CHECKER_OBJECTS_COLLECTIONS_COLLECTIONS_H
#define ASSAY_CHECKER_OBJECTS_COLLECTIONS_COLLECTIONS_H

#include "checker/objects/order.h"

/* The places in the list of functions of a queue or a stack, */
enum { PUT_IN, TAKE_OUT, DRAIN };
/* and of a set. */
enum { SET_ADD, SET_REMOVE, SET_CONTAINS, SET_READ };

bool decide_queue(struct object_calls *part, struct order_budget *budget, struct order *order);
bool decide_unordered_queue(struct object_calls *part, struct order_budget *budget, struct order *order);
bool decide_stack(struct object_calls *part, struct order_budget *budget, struct order *order);
bool decide_set(struct object_calls *part, struct order_budget *budget, struct order *order);

#endif
