/* plans.h: chooses the rounds of a run.
 *
 * Each round is the best of some candidates: the one with the most pairs that are still open, and then with
 * the most such triples. A search begins with few candidates, which are mostly plain changes of the majority,
 * because many bugs need three of those in a row. The more it has played, the more candidates it compares, so
 * that it ends up covering every pair. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_ROUNDS_PLANS_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_ROUNDS_PLANS_H

#include "harness/campaign/search/rounds/coverage.h"

/* Returns true if some round of the space has a fault. */
bool round_space_has_faults(const struct round_space *space);

/* Appends rounds until the plan has `count`. The space must have faults, and the plan then has one too. */
void round_plan_extend(struct round_plan *plan, size_t count, const struct round_space *space,
                       const struct round_coverage *coverage, struct random *random);

#endif
