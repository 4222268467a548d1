/* runs.h: the settings of a search's runs with rounds. Does no I/O. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_ROUNDS_RUNS_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_ROUNDS_RUNS_H

#include "harness/campaign/search/rounds/coverage.h"

/* Starts as zeros. */
struct round_runs {
  struct round_coverage coverage;
  int64_t mixed;       /* The runs that have started, other than turns and absences */
  int64_t absences[2]; /* Likewise, at the true rate and in fast time */
  int slow_failures;   /* Inconclusive runs with a slow disk or link. Each halves the later delays. */
};

struct strategy;
struct planned_run;

/* Returns false if the user has set the times of the faults, which rounds would ignore. */
bool round_runs_are_allowed(const struct strategy *strategy);

/* Completes a run that has its episode, workload and speed. Returns false, and leaves it as it is, if its
 * faults make no round. */
bool round_run_plan(const struct strategy *strategy, struct random *random, int64_t left_ns, bool may_vary,
                    struct planned_run *run);

/* Call these for every run. */
void round_run_reserve(struct strategy *strategy, const struct planned_run *run);
void round_run_record(struct strategy *strategy, const struct planned_run *run, const json_t *result,
                      bool is_conclusive);

/* Returns true if the true rate has shown no snapshot, and fast time has not had its try. */
bool round_runs_await_fast_absence(const struct strategy *strategy);

/* Returns all pairs that this search could cover. */
struct pairs round_runs_possible_pairs(const struct strategy *strategy);

#endif
