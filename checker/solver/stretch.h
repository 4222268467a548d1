/* stretch.h: whether a stretch of a file-system history contradicts itself, whatever was there when it began.
 *
 * Steps that lie wholly inside it are required to take place, with their answers. Mutations that reach into
 * it, those of unknown outcome among them, may. All that is put as clauses (formula.h) to a solver (sat.h),
 * which reasons about all names and versions at once. A no is a no for the history; a yes is a hint. */
#ifndef ASSAY_CHECKER_SOLVER_STRETCH_H
#define ASSAY_CHECKER_SOLVER_STRETCH_H

#include "checker/local/compile.h"
#include "checker/solver/sat.h"

struct stretch {
  uint32_t since, until; /* events of the problem, both inside */
  uint32_t focus;        /* the event at which the solver looks first */
  /* Without the clauses that few proofs need, and that slow the others: of children that are counted, of
   * versions that are renamed, and sums that follow from others. */
  bool brief;
};

/* Answers that contradict each other. One piece of memory, to be freed. */
struct core {
  struct stretch stretch;
  uint32_t count;
  uint32_t steps[]; /* ascending */
};

struct solver_limit {
  int64_t work;        /* some 50 take a microsecond. What is done is taken from it, and may leave a debt */
  int64_t deadline_ns; /* monotonic */
  uint64_t bytes;
};

/* ---- Bit by bit ---- */

struct stretch_solver;

/* Makes the clauses, whatever work is left. `touches` are those of the problem; where they have times, that
 * order is tried first. `required`, by step, marks the only ones that are; NULL: all. NULL when the stretch
 * is too large, or the touches do not show all that can happen. */
struct stretch_solver *stretch_begin(const struct problem *problem, const struct all_touches *touches,
                                     struct stretch stretch, const bool *required,
                                     struct solver_limit *limit);
void stretch_free(struct stretch_solver *solver); /* NULL is fine */

/* SAT_GOES_ON: the limit was reached, and it may be called again. */
enum sat_end stretch_go_on(struct stretch_solver *solver, struct solver_limit *limit);
uint64_t stretch_bytes(const struct stretch_solver *solver);

/* Behind SAT_IMPOSSIBLE. */
struct core *stretch_core(struct stretch_solver *solver);
/* Behind SAT_POSSIBLE: the `*count` steps that take place, in their order. To be freed. */
uint32_t *stretch_order(const struct stretch_solver *solver, uint32_t *count);

/* ---- At once ---- */

struct stretch_result {
  struct core *core; /* it contradicts itself; else NULL */
  bool possible;     /* it does not, as far as the clauses tell. Neither: it is undecided */
};

struct stretch_result stretch_solve(const struct problem *problem, const struct all_touches *touches,
                                    struct stretch stretch, const bool *required, struct solver_limit limit);

/* A part of a core, of which no answer can be left out unless the monotonic clock has passed `deadline_ns`.
 */
struct core *core_minimise(const struct problem *problem, const struct core *core, int64_t deadline_ns);

#endif
