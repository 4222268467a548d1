/* choices.h: the choices that the search of writers.c has made, and what it has learnt from their conflicts.
 *
 * A choice puts one chain of writes before another. A *nogood* is a set of choices that cannot all be made. A
 * conflict yields one at its first unique implication point (Zhang, Madigan, Moskewicz and Malik, ICCAD
 * 2001), and undoes only the choices at its own depth or deeper (Nadel and Ryvchin, "Chronological
 * backtracking", 2018). */
#ifndef ASSAY_CHECKER_TRANSACTIONS_CHOICES_H
#define ASSAY_CHECKER_TRANSACTIONS_CHOICES_H

#include "checker/common/intern.h"
#include "checker/common/number_list.h"

/* The opposite of choice n is n ^ 1. */
struct chain_choice {
  uint32_t first, second; /* Chains */
  uint32_t previous;      /* The previous choice with the same `second`, or NONE */
  uint32_t depth; /* The number of the last guess that it depends on, 0 if there is none, or NONE unless it is
                     made */
  uint32_t reason;  /* The nogood that excludes its opposite, or NONE for a guess */
  uint32_t watcher; /* The first learnt nogood to examine before it is made, or NONE */
  bool is_marked;
};

struct chain_choices {
  struct chain_choice *all;
  uint32_t count, capacity;
  uint32_t *latest; /* For each chain: the latest choice with it as `second`, or NONE */
  struct numbers made, nogoods;
  uint32_t guess_count;
  /* The next nogood: its choices, and the transactions of its cycle or the nogoods from which it was learnt
   */
  struct numbers members, premises;
};

/* Returns the choice that puts `first` before `second`. */
uint32_t chain_choices_find(struct chain_choices *choices, uint32_t first, uint32_t second);
/* Makes a choice. `reason` is as in struct chain_choice. */
void chain_choices_make(struct chain_choices *choices, uint32_t choice, uint32_t reason);

/* Returns the nogood of the cycle in `members` and `premises`, and empties them. */
uint32_t chain_choices_add_cycle(struct chain_choices *choices);
/* Returns a learnt nogood that this choice would complete, or NONE. */
uint32_t chain_choices_find_nogood(struct chain_choices *choices, uint32_t choice);

/* Learns from the nogoods that exclude a choice and its opposite, and undoes some choices. Returns one of
 * them that is now excluded, or NONE if the conflict depends on no guess. */
uint32_t chain_choices_resolve(struct chain_choices *choices, uint32_t one, uint32_t other);
/* After chain_choices_resolve() has returned NONE, flags the transactions and chains that the proof uses. */
void chain_choices_trace(struct chain_choices *choices, bool *transactions, bool *chains);

uint64_t chain_choices_bytes(const struct chain_choices *choices);
void chain_choices_free(struct chain_choices *choices);

#endif
