/* order.h: the search for a linearization of the calls on one object.
 *
 * Just in time (Lowe, "Testing for linearizability", 2017): the history is walked completion by completion; a
 * call is placed only when the next completion is of a call that has no place yet, and then a chain of
 * pending calls that ends in it. So what is remembered of a configuration that has no future is small: which
 * pending calls are placed, and the state.
 *
 * - A pending call that never changes anything, and whose answer fits the state, is placed at once, and no
 *   other way is tried: whatever comes later stays as valid with it moved forward to now.
 * - A pending call that would change nothing now is excused: when it falls due it may have happened then. So
 *   only calls that have an effect are ever chosen.
 * - Unknown outcomes never fall due. They are tried last; of equal ones the earliest stands for all.
 *
 * Registers and keys have a search of their own (registers/accesses.h). */
#ifndef ASSAY_CHECKER_OBJECTS_ORDER_H
#define ASSAY_CHECKER_OBJECTS_ORDER_H

#include "checker/objects/model.h"

/* Shared by the searches of one check. */
struct order_budget {
  int64_t deadline_ns;
  uint64_t memory_limit; /* bytes */
  uint64_t state_limit;  /* 0: none */
  uint64_t peak_bytes;
  uint64_t states, branches, absorbed, seen; /* counters */
};

/* Counts a state of a search that has `bytes` now. True: the search is to stop. */
bool order_budget_is_spent(struct order_budget *budget, uint64_t bytes);
/* For the peak. */
void order_budget_note(struct order_budget *budget, uint64_t bytes);

struct order {
  uint32_t *calls; /* found: places in the part, in linearization order; else NULL. free() */
  uint32_t count;
  /* Not found: the call whose completion no configuration came past. */
  uint32_t stuck;
  bool is_direct; /* no search was needed */
};

enum order_end order_find(const struct object_model *model, struct object_calls *part,
                          struct order_budget *budget, struct order *order);

#endif
