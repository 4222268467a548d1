/* lookup.h: what the local search asks again and again, and what never changes: when each step may take
 * place, who may write a cell, who made or saw an inode or a value.
 *
 * Time counts in *slots*. Invocations that follow each other and the completions right behind them make one:
 * within it all steps that are pending may stand in any order. A time is a slot with a fraction.
 *
 *   events   invoke a   invoke b   due a   invoke c   due b   due c
 *   slots    ╰───────────── 0 ─────────╯   ╰────────── 1 ─────────╯      a: 0 to 1, b: 0 to 2, c: 1 to 2 */
#ifndef ASSAY_CHECKER_LOCAL_LOOKUP_H
#define ASSAY_CHECKER_LOCAL_LOOKUP_H

#include "checker/common/groups.h"
#include "checker/local/compile.h"

/* A step may stand behind `earliest` and before `latest`. */
struct step_window {
  uint32_t earliest, latest;
  uint32_t invoked; /* slot; `earliest` is later when it saw what somebody made later */
  bool optional;    /* it need not take place at all */
};

struct time_range {
  double earliest, latest;
};

struct lookup {
  struct step_window *windows; /* by step */
  uint32_t *slot_events;       /* by slot: the event of the problem before which its steps are placed */
  uint32_t slot_count;
  double span; /* slots that an operation with an answer lasts, on average */
  /* The touches that write, in the order of their invocations: at 2 * cell those of steps that certainly take
   * place, behind that those of optional ones. */
  struct groups writers;
  uint32_t *longer; /* by item of `writers`: the nearest before it whose window ends later; NONE */
  /* The touches that make or want a creator (the key is that), or a value (creator_count + that). */
  struct groups sights;
};

void lookup_make(struct lookup *lookup, const struct problem *problem, const struct all_touches *touches);
void lookup_free(struct lookup *lookup);

/* Goes through the writers of a cell whose windows reach between two times, the latest invoked first. */
struct writer_walk {
  const struct lookup *lookup;
  const struct touch *touches;
  uint32_t first, end; /* items that are left */
  double from;
};

struct writer_walk writers_between(const struct lookup *lookup, const struct touch *touches, uint32_t cell,
                                   bool optional, double from, double to);
/* A touch; NONE at the end. */
uint32_t writers_next(struct writer_walk *writers);

#endif
