/* speeds.h: learns the speed of the clocks that a system tolerates, and chooses the runs that get it
 * (docs/reference/fast-time.md). Does no I/O.
 *
 * The wanted speed makes a failover take about half a second. It must pass a trial without faults, and is
 * halved until it does. An episode returns to the true rate after a fast run that did not settle its verdict.
 * The speed is halved again if the true rate then shows that it was the cause. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_SPEEDS_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_SPEEDS_H

#include "harness/campaign/search/episodes.h"

#define SPEED_LEARNED_MAX 16

struct speeds {
  int64_t current;   /* The speed of fast runs, which has passed its trial; 1 if there is none */
  int64_t limit;     /* Higher ones have failed. */
  bool is_given;     /* --speed has fixed it. */
  int64_t tolerated; /* The highest that has passed a trial, which may be more than failovers need */
  bool wants_aging;  /* No absent node has needed a snapshot at the true rate. */
  int aging_trials;
  bool is_on_trial, is_on_aging_trial;
  bool has_suitable_workload; /* A run has had one. */
  int64_t failover_ns;        /* The longest that any run has seen, in the nodes' time; 0 if none has */
  bool has_missed_failover;   /* A run has removed the leader, and had none. */
  int64_t fast_ns, true_ns;   /* The loads of the runs that could have had either */
  struct episode_speed {
    int64_t suspected; /* The speed of an inconclusive run, until one at the true rate has ended; or 0 */
    bool stays_true;
  } episodes[STRATEGY_EPISODES];
};

struct speeds speeds_begin(const struct settings *settings);

/* Returns true if a search may use fast time with the workload and the guarantee of these settings. */
bool speeds_suit_workload(const struct settings *settings);

/* Returns the speed that awaits a trial, or 0. `failover_ns` is that of pacing.h. */
int64_t speeds_next_trial(const struct speeds *speeds, int64_t failover_ns);
/* Likewise for the speed that lets an absent node's data grow old, and notes that this trial begins. */
int64_t speeds_begin_aging_trial(struct speeds *speeds);
void speeds_record_trial(struct speeds *speeds, int64_t speed, bool has_passed);

/* Returns true during the trial of the first speed. */
static inline bool speeds_are_awaited(const struct speeds *speeds) {
  return speeds->is_on_trial && !speeds->is_on_aging_trial && speeds->current == 1;
}

/* Returns the highest speed that a run of the episode may have. `settings` must have its workload. */
int64_t speeds_allowed(const struct speeds *speeds, size_t episode, const struct settings *settings);
/* Returns that speed, or 1 if the true rate has had less than its share and the run can wait for it. */
int64_t speeds_choose(const struct speeds *speeds, size_t episode, const struct settings *settings,
                      bool may_be_slow);

/* Returns the speed for a long absence. */
int64_t speeds_for_aging(const struct speeds *speeds, size_t episode, const struct settings *settings);

/* Call this when a run starts. */
void speeds_reserve(struct speeds *speeds, size_t episode, const struct settings *settings);
/* Learns from a run that counts. */
void speeds_record(struct speeds *speeds, size_t episode, const struct settings *settings,
                   const json_t *result, bool is_conclusive);

/* Rules out this speed and all above it. */
void speeds_lower(struct speeds *speeds, int64_t failed);

#endif
