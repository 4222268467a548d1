/* restart.h: the ways in which a part of a draft is given up, when no move mends it.
 *
 * Beginning anew also undoes what was right beside a mistake, and with hundreds of pending operations that
 * takes long to find again. So the times of such steps are noted first, and can be recalled. */
#ifndef ASSAY_CHECKER_LOCAL_RESTART_H
#define ASSAY_CHECKER_LOCAL_RESTART_H

#include "checker/local/moves.h"

struct restarts {
  struct mover *mover;
  double *guessed; /* times, by step */
  double *settled; /* the same, when it last had no mistake near it; NEVER: it has none, or took no place */
  /* First all of unknown outcome, which may stand far from their invocations; then those others that may
   * stand in the range at hand. */
  uint32_t *steps, unknown_count, near_count;
};

/* Guesses the first times. The mover must have its lookup, and outlive them. */
void restarts_make(struct restarts *restarts, struct mover *mover, const struct all_touches *touches);
void restarts_free(struct restarts *restarts);

/* The steps in the range are where they were at first; unless `all`, only those of unknown outcome. */
void restart_from_guess(struct restarts *restarts, struct time_range range, bool all);

/* The steps around a time are where they were when they last had no mistake near them. False, and nothing has
 * moved, when that is known of too few. */
bool restart_from_settled(struct restarts *restarts, double time);

#endif
