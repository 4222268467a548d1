/* attempts.h: which stretches the solver is asked about when a search is stuck at a step, and for how long.
 *
 * They are ever longer ones around that step. One that is undecided when its work is spent waits, with all
 * that was learned of it, until the search is stuck near it again. */
#ifndef ASSAY_CHECKER_SOLVER_ATTEMPTS_H
#define ASSAY_CHECKER_SOLVER_ATTEMPTS_H

#include "checker/solver/stretch.h"

#define ATTEMPT_WORK_MIN INT64_C(12000000)   /* less would hardly do for the clauses of a busy history */
#define SOLVER_BYTES_MAX (UINT64_C(1) << 29) /* that callers give all stretches together */

struct attempts;

/* The problem and its touches must outlive them. */
struct attempts *attempts_new(const struct problem *problem, const struct all_touches *touches);
void attempts_free(struct attempts *attempts); /* NULL is fine */

/* Both are the caller's to free. */
struct attempt_result {
  struct core *core; /* of a stretch that was refuted; NULL: none was */
  uint32_t *order;   /* steps of the last one that was found possible; NULL: none was */
  uint32_t order_count;
  uint64_t bytes; /* the most that its stretches held at once */
};

/* Work beyond the limit is taken from that of the next call. limit.bytes is for all stretches together. */
struct attempt_result attempt_around(struct attempts *attempts, uint32_t step, struct solver_limit limit);

#endif
