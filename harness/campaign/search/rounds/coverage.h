/* coverage.h: what the rounds of a search have covered and measured, and the member `rounds` of its summary.
 */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_ROUNDS_COVERAGE_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_ROUNDS_COVERAGE_H

#include "harness/campaign/search/rounds/combinations.h"

/* Starts as zeros. */
struct round_coverage {
  struct combinations covered; /* In conclusive runs */
  /* Those, and all that were planned or are left to other searches. Some can never be covered, such as writes
   * without the only node that can lead, so this table guides the plans. */
  struct combinations tried;
  json_t *records;            /* The values of each round that has added to `covered`; may be NULL */
  int64_t played;             /* Rounds in conclusive runs */
  int64_t pairs_possible;     /* As other searches have counted them */
  int64_t longest_absence_ms; /* On the nodes' clocks */
  int64_t snapshot_ms;        /* The shortest true time in which an absent node needed a snapshot, or 0 */
  int64_t mean_ms;            /* Of the rounds in the last run; 0 before that */
};

void round_coverage_free(struct round_coverage *coverage);

/* Notes the plan of a run that starts. */
void round_coverage_reserve(struct round_coverage *coverage, unsigned settings,
                            const struct round_plan *plan);

/* Adds the rounds of a conclusive run. */
void round_coverage_record(struct round_coverage *coverage, unsigned settings, const json_t *result);

/* Returns NULL if there was no round. */
json_t *round_coverage_json(const struct round_coverage *coverage, const struct pairs *possible);

/* Adds such a member of another search. If it does not count, it only guides the plans. Accepts NULL. */
void round_coverage_absorb(struct round_coverage *coverage, const json_t *member, bool counts);

#endif
