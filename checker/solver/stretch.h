/* stretch.h: whether a stretch of a file-system history contradicts itself, whatever was there when it began.
 *
 * Steps that lie wholly inside it are required to take place, with their answers. Mutations that reach into
 * it, those of unknown outcome among them, may. All that is put as clauses (formula.h) to a solver (sat.h),
 * which reasons about all names and versions at once. A no is a no for the history; a yes says nothing. */
#ifndef ASSAY_CHECKER_SOLVER_STRETCH_H
#define ASSAY_CHECKER_SOLVER_STRETCH_H

#include "checker/local/compile.h"

struct stretch {
  uint32_t since, until; /* events of the problem, both inside */
  uint32_t focus;        /* the event at which the solver looks first */
};

/* Answers that contradict each other. One piece of memory, to be freed. */
struct core {
  struct stretch stretch;
  uint32_t count;
  uint32_t steps[]; /* ascending */
};

#define STRETCH_WORK_MIN UINT64_C(12000000) /* less would hardly do for the clauses of a busy history */

struct solver_limit {
  uint64_t work;       /* some 50 take a microsecond */
  int64_t deadline_ns; /* monotonic */
  uint64_t bytes;
};

struct stretch_result {
  struct core *core; /* it contradicts itself; else NULL */
  bool possible; /* it does not, as far as the clauses tell. Neither: the limit was reached, or the touches do
                    not show all that can happen */
};

/* `touches` are those of the problem. Where they have times, that order is tried first. `required`, by step,
 * marks the only ones that are; NULL: all. What it has done is taken from limit->work. */
struct stretch_result stretch_solve(const struct problem *problem, const struct all_touches *touches,
                                    struct stretch stretch, const bool *required, struct solver_limit *limit);

/* The latest stretches that were found possible; all zero at first. */
struct possible_stretches {
  struct stretch items[16];
  uint32_t count; /* ever; they go round */
};

/* The same for ever longer stretches around a step, but for those inside one that is `possible`, which is
 * kept up. NULL when none is refuted. */
struct core *stretch_refute_around(const struct problem *problem, const struct all_touches *touches,
                                   uint32_t step, struct solver_limit limit,
                                   struct possible_stretches *possible);

/* A part of a core, of which no answer can be left out unless the monotonic clock has passed `deadline_ns`.
 */
struct core *core_minimise(const struct problem *problem, const struct core *core, int64_t deadline_ns);

#endif
