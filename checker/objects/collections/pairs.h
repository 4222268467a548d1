/* pairs.h: pairs each put (enqueue or push) with the take (dequeue or pop) that removed its value.
 *
 * A leftover is a value that no call is known to have removed. Either it stays until the end or a blind take
 * removed it. A blind take is a take of unknown outcome: it can remove the next value, once, at any time
 * after its invocation. A put of unknown outcome whose value was never returned is ignored, because that
 * value could only obstruct other calls. */
#ifndef ASSAY_CHECKER_OBJECTS_COLLECTIONS_PAIRS_H
#define ASSAY_CHECKER_OBJECTS_COLLECTIONS_PAIRS_H

#include "checker/objects/collections/collections.h"
#include "checker/objects/collections/moments.h"

enum __attribute__((packed)) call_role {
  PAIR_IGNORED,
  PAIR_PUT,      /* A put whose value is removed by its partner, a PAIR_TAKE */
  PAIR_LEFTOVER, /* A put without a partner */
  PAIR_TAKE,     /* A take that removes the value inserted by its partner, a PAIR_PUT */
  PAIR_EMPTY,    /* Finds the collection empty; also the end of a drain */
  PAIR_BLIND,
  PAIR_DRAIN, /* The start of a drain that does not report its items; it may remove any number of values */
};

struct pairs {
  const struct object_calls *part;
  struct moments moments;
  enum call_role *role; /* The role of each call */
  /* Indexed by call: the take that a PAIR_PUT is paired with, or the put that a PAIR_TAKE is paired with */
  uint32_t *partners;
  uint32_t *value_of; /* For each put or take: the number of its value. Only a search may use it. */
  uint32_t value_count;
};

static inline void pairs_join(struct pairs *pairs, uint32_t put, uint32_t take) {
  pairs->role[put] = PAIR_PUT;
  pairs->partners[put] = take;
  pairs->partners[take] = put;
}

/* Returns the first call at or after `call` that has the given role, or the number of calls if there is
 * none. */
static inline uint32_t pairs_next(const struct pairs *pairs, uint32_t call, enum call_role role) {
  while (call < pairs->part->count && pairs->role[call] != role)
    call++;
  return call;
}

/* Finds a linearization of the calls whose role is not PAIR_IGNORED. If there is none, sets order->stuck and
 * returns ORDER_NONE. Returns ORDER_BUDGET if it cannot decide. */
typedef enum order_end pairs_arrange(const struct pairs *pairs, struct order_budget *budget,
                                     struct order *order);

/* Searches for pairs that can be arranged. On entry, every put is a leftover. Sets `stuck` if there are no
 * such pairs. Returns ORDER_BUDGET if it cannot decide. */
typedef enum order_end pairs_search(struct pairs *pairs, struct order_budget *budget, uint32_t *stuck);

/* The search for a FIFO queue. It does not decide calls with a drain that completed without a list. */
pairs_search pairs_align;

struct pairs_method {
  bool latest_first;
  pairs_arrange *arrange;
  pairs_search *search; /* Optional */
};

/* Implements a model's `decide` with `arrange`. If a value was inserted more than once, the pairs are
 * guessed, with the latest or the earliest put first; any linearization found in that way is valid. If none
 * is found, the repeated values are dropped: if the rest has no linearization, neither has the whole. The
 * search comes last. Returns false if all attempts are inconclusive. */
bool pairs_decide(const struct object_calls *part, struct pairs_method method, struct order_budget *budget,
                  struct order *order);

#endif
