/* strategy_parts.h: the steps of strategy.c that the runs with rounds (rounds/runs.c) share. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_STRATEGY_PARTS_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_STRATEGY_PARTS_H

#include "harness/campaign/search/strategy.h"

#define SLOW_RATE 100
#define FAST_RATE 400      /* Leaves processor time for the timeouts of fast time. */
#define LONG_RUN_RATE 2000 /* Bounds the history of a stretched run. */

/* Multiplies by the system's `time-scale`. */
int64_t strategy_scaled_ns(const struct strategy *strategy, int64_t time_ms);

/* Rounds down to a whole second. `low_ns` prevails over `high_ns`. */
int64_t load_between(int64_t low_ns, int64_t wanted_ns, int64_t high_ns);

/* Returns how far the load of a run with these settings may be stretched. */
int64_t strategy_longest_load_ns(const struct settings *settings, int64_t left_ns);

/* Removes faults until the rest cannot cause a finding again, unless none would remain. */
void strategy_avoid_findings(const struct strategy *strategy, struct random *random,
                             struct pool_subset *faults);

/* The second applies a variation of the load, if the run can have it. Call it after the size is set. */
enum variation strategy_draw_load(struct random *random);
void strategy_vary_load(const struct strategy *strategy, enum variation load, struct planned_run *run);

/* Sets the rate, unless the user or the target has. */
void strategy_set_rate(struct settings *settings, double rate);

void strategy_allow_missed_faults(struct settings *settings);

#endif
