/* order.h: the search for a linearization of the calls on one object.
 *
 * Just in time (Lowe, "Testing for linearizability", 2017): the history is walked completion by completion; a
 * call is placed only when the next completion is of a call that has no place yet, and then a chain of
 * pending calls that ends in it. So what is remembered of a configuration that has no future is small: which
 * pending calls are placed, and the state.
 *
 *   absorbing   a pending call that never changes anything and whose answer fits the state is placed at once,
 * and no other way is tried: whatever comes later stays as valid with it moved forward to now excusing    a
 * pending call that would change nothing now, or that could stand unseen right before one that overwrites all
 * it does, is excused: when it falls due it may have happened then. So only calls whose effect is seen are
 * ever put into an order unknown     outcomes never fall due. They are tried last; of equal ones the earliest
 * stands for all */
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

enum order_end { ORDER_FOUND, ORDER_NONE, ORDER_BUDGET };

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
