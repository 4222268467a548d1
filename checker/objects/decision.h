/* decision.h: decides the objects of a history within one shared budget.
 *
 * A violation in any object decides the history, so no object may use up the time of the others. Every object
 * first gets a short search. The undecided ones then share a quarter of the remaining time, and finally all
 * of it. Time that an object does not need goes to those after it.
 *
 * Several threads share the objects and the memory. Unless a search exceeds its first time limit, the result
 * is the same with any number of them. */
#ifndef ASSAY_CHECKER_OBJECTS_DECISION_H
#define ASSAY_CHECKER_OBJECTS_DECISION_H

#include "checker/checker.h"
#include "checker/common/placement.h"
#include "checker/objects/objects.h"
#include "checker/objects/order.h"

struct undecided_object {
  struct object_calls *part;
  uint32_t stuck; /* The call whose completion its last search did not get past */
};

struct decision {
  enum verdict verdict;
  const char *method;           /* As in struct check_result */
  struct placement *placements; /* The linearization points of the calls on the linearizable objects */
  uint32_t placement_count;
  const struct object_calls *failed; /* The object that is not linearizable, or NULL */
  uint32_t stuck; /* Index of the call in `failed` whose completion the search could not get past */
  struct undecided_object *undecided; /* The objects that were searched without a result */
  uint32_t undecided_count;
};

/* Decides `objects`, which were made from `history`, on at least one thread. Free the result with
 * decision_free(). */
struct decision decision_make(const struct history *history, struct objects *objects, uint32_t threads,
                              struct order_budget *budget);
void decision_free(struct decision *decision);

#endif
