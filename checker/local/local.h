/* local.h: a linearization, found by mending an order that is nearly one.
 *
 * Every step gets a time at once (guess.h). Answers that do not fit then are mended one after the other, by
 * moving steps in their windows (moves.h), and by letting steps of unknown outcome take place or not. A move
 * is kept when it leaves fewer mistakes; those that stay count more and more, until something else gives way
 * (Morris, "The breakout method for escaping from local minima", 1993). Where that takes too long, the steps
 * around begin anew.
 *
 * No decision is final and none depends on one that is far away, so it hardly matters how many steps are
 * pending or how late a wrong guess shows. It never proves that there is no order; then it tells where it is
 * stuck. It draws from a fixed seed: a problem is always searched in the same way. */
#ifndef ASSAY_CHECKER_LOCAL_LOCAL_H
#define ASSAY_CHECKER_LOCAL_LOCAL_H

#include "checker/local/compile.h"

struct local_search;

/* For a problem that outlives it. NULL when it would take more than `bytes_max`. */
struct local_search *local_new(const struct problem *problem, uint64_t bytes_max);
void local_free(struct local_search *local); /* NULL is fine */

enum local_end {
  LOCAL_GOES_ON,
  LOCAL_STUCK,  /* one place has been begun anew for the first time, or twice as often as when it last said so
                 */
  LOCAL_MENDED, /* no mistake is left */
};

#define SUSPECTS_MAX 3u

/* A step that does not fit at a path. */
struct suspect {
  uint32_t step;
  uint32_t path;  /* NONE: at none that the problem names */
  uint32_t maker; /* step that made what it finds there; NONE */
};

struct local_progress {
  uint64_t tries; /* moves, from the beginning */
  uint64_t bytes;
  /* LOCAL_STUCK: */
  struct suspect
      suspects[SUSPECTS_MAX]; /* whose mistakes there have been the most lasting, at different paths */
  uint32_t suspect_count;     /* at least 1 */
  uint64_t stuck_tries;       /* of all tries, those for that place */
};

/* Goes on for about so many tries. */
enum local_end local_run(struct local_search *local, uint64_t tries, struct local_progress *progress);

/* Puts some steps in this order, which their windows allow, as near to their present times as it can, and
 * goes on from there. Other steps of unknown outcome that stood among them do not take place. */
void local_follow(struct local_search *local, const uint32_t *order, uint32_t count);

/* Those of its problem, with the times that they have now. They stay its own. */
const struct all_touches *local_touches(const struct local_search *local);

/* Executes the steps in their present order on the model, as far as their answers fit. That alone makes it a
 * linearization: the touches are no proof. Fills `order` with the steps and `events` with the event before
 * which each is placed; both have room for all steps. Returns how many there are. All before the event
 * `*proved` is explained by them. `*misfit` is the step that ended it; NONE when all fit. */
uint32_t local_confirm(const struct local_search *local, uint32_t *order, uint32_t *events, uint32_t *proved,
                       uint32_t *misfit);

#endif
