/* sum.h: how many of some literals are true, as clauses: a totalizer (Bailleux and Boufkhad, 2003). */
#ifndef ASSAY_CHECKER_SOLVER_SUM_H
#define ASSAY_CHECKER_SOLVER_SUM_H

#include "checker/solver/sat.h"

#define SUM_MAX 64u

/* Two literals that are both true just when `wanted` of the inputs are. */
struct exact_sum {
  literal at_least, at_most;
};

/* `wanted` is at most SUM_MAX. Neighbours are summed first: so there are variables for inputs that belong
 * together, of which proofs speak. */
struct exact_sum sum_exactly(struct sat *sat, const literal *inputs, uint32_t count, uint32_t wanted);

#endif
