/* pairs.h: which call took out what another one had put in, of queues and stacks.
 *
 * A value that nobody is known to have taken out is a leftover. It stays to the end, or a blind take took it:
 * a dequeue or pop of unknown outcome, which can take whatever is next, once, at any time after it began. A
 * put of unknown outcome whose value never came out is left out: the value could only be in the way. */
#ifndef ASSAY_CHECKER_OBJECTS_COLLECTIONS_PAIRS_H
#define ASSAY_CHECKER_OBJECTS_COLLECTIONS_PAIRS_H

#include "checker/objects/collections/collections.h"
#include "checker/objects/collections/moments.h"

enum part_played {
  PLAYS_NOTHING,
  PLAYS_PUT,      /* of what `partner` took out */
  PLAYS_LEFTOVER, /* a put without a partner */
  PLAYS_TAKE,     /* of what `partner` put in */
  PLAYS_EMPTY,    /* finds nothing; so does the end of a drain */
  PLAYS_BLIND,
  PLAYS_DRAIN, /* begins to take as much as it likes, and does not tell what */
};

struct pairs {
  const struct object_calls *part;
  struct moments moments;
  enum part_played *plays; /* by call */
  uint32_t *partners;      /* by call */
};

/* The first call from `call` on that plays that; the count of calls when there is none. */
static inline uint32_t pairs_next(const struct pairs *pairs, uint32_t call, enum part_played plays) {
  while (call < pairs->part->count && pairs->plays[call] != plays)
    call++;
  return call;
}

/* Finds an order of the calls that play something, or the one that is stuck. ORDER_BUDGET: it cannot tell. */
typedef enum order_end pairs_arrange(const struct pairs *pairs, struct order_budget *budget,
                                     struct order *order);

/* A model's `decide`, by `arrange`. Where a value was put in more than once the pairs are guessed, the latest
 * put first or the earliest: an order of these is an order. If there is none, such values are left out: if
 * the rest has no order, the whole has none. Otherwise it returns false. */
bool pairs_decide(const struct object_calls *part, bool latest_first, pairs_arrange *arrange,
                  struct order_budget *budget, struct order *order);

#endif
