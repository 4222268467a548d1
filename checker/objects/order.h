/* order.h: searches for a linearization of the calls on one object.
 *
 * The search is just-in-time linearization (Lowe, "Testing for linearizability", 2017). It walks the history
 * from one completion to the next. It places calls only when it reaches the completion of an unplaced call,
 * and then places a chain of pending calls that ends with that call. A dead-end configuration is therefore
 * cheap to remember: it consists of the state and the set of pending calls that are placed.
 *
 * - A pending read-only call whose result fits the state is placed at once, and no alternative is tried:
 * moving it forward to this point keeps any later order valid.
 * - A pending call that would change nothing in the current state is marked as a possible no-op. At its
 * completion, the search may place it at the point where it was marked. So the search branches only on calls
 * that change the state.
 * - A user's model is slow to ask, so it gets the questions about one state together, and calls that seem to
 * change every state are not tested for being no-ops.
 * - Calls of unknown outcome never complete. They are tried last, and of several equal ones only the earliest
 * is tried.
 * - If the state accumulates, every subset of such calls is another configuration, so cheaper passes precede
 * the exact search. In the timely passes they take effect soon or never, which can only find an order. In the
 * relaxed pass they may take effect repeatedly and are not remembered, which can only refute one.
 *
 * Registers and key-value stores have their own search (registers/accesses.h). */
#ifndef ASSAY_CHECKER_OBJECTS_ORDER_H
#define ASSAY_CHECKER_OBJECTS_ORDER_H

#include "checker/objects/model.h"

/* Limits and counters shared by all searches of one check. */
struct order_budget {
  int64_t deadline_ns;
  uint64_t memory_limit; /* In bytes */
  uint64_t state_limit;  /* Maximum number of states; 0 means no limit */
  /* If not NULL, the search ends once this is no longer UINT32_MAX: another thread has found a violation. */
  const _Atomic uint32_t *first_failed;
  uint64_t peak_bytes;
  /* Statistics: states visited, alternatives tried, read-only calls placed without branching, and
   * configurations skipped because they had been visited before */
  uint64_t states, branches, absorbed, seen;
};

/* Counts one state of a search that currently uses `bytes` of memory. Returns true if the time, memory or
 * state limit is exceeded. The limits are checked only at every 1024th state. */
bool order_budget_is_spent(struct order_budget *budget, uint64_t bytes);
/* Updates the peak memory use. */
void order_budget_note(struct order_budget *budget, uint64_t bytes);

struct order {
  uint32_t *calls; /* Call indices in linearization order, or NULL if there is none. The caller frees it. */
  uint32_t count;
  /* If no order was found: the call whose completion no configuration got past. */
  uint32_t stuck;
  bool is_direct;    /* True if no search was needed */
  bool has_searched; /* Set by a model's `decide` that had to search */
};

enum order_end order_find(const struct object_model *model, struct object_calls *part,
                          struct order_budget *budget, struct order *order);

#endif
