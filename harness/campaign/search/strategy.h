/* strategy.h: chooses the settings of each run of a search, from its seed and the earlier results. Does no
 * I/O.
 *
 * A run has rounds (rounds/runs.h), repeats another episode, or has a swarm of faults. Unlike the
 * simulator's episodes, these are flags of `assay run`: the election timeout of a real system is unknown, and
 * random faults wait until it serves again. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_STRATEGY_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_STRATEGY_H

#include "harness/campaign/search/pacing.h"
#include "harness/campaign/search/pool.h"
#include "harness/campaign/search/rarities.h"
#include "harness/campaign/search/rotation.h"
#include "harness/campaign/search/rounds/runs.h"
#include "harness/campaign/search/speeds.h"
#include "harness/campaign/search/turns.h"
#include "harness/campaign/search/variations.h"

#define STRATEGY_HIDING_MAX 64

struct strategy {
  const struct settings *settings;
  struct fault_pool pool;
  struct rotation rotation;
  struct pacing pacing;
  struct speeds speeds;
  struct turns turns;
  struct rarities rarities;
  struct round_runs rounds;
  struct episode_state {
    int64_t spent_ns;   /* The sum of its loads; inconclusive ones count several times */
    int64_t running_ns; /* Likewise, of those that have not ended */
    int64_t turns_ns;   /* The part of both that was in turns */
    /* The sum of its conclusive loads, with those of other searches that count, and of those that only guide
     */
    int64_t covered_ns, guide_ns;
    int64_t turn;    /* Decides among episodes that have had the same time */
    bool is_foreign; /* Another shard gives it its first run. */
    int64_t doubts;  /* Its runs that were inconclusive although their faults had an effect */
    int64_t conclusive;
    int inconclusive_in_row;
    bool needs_replacement;
    bool has_advanced; /* Its last run covered new places. */
    bool is_blind;     /* Its last run could not tell whether there was a failover. */
    struct failover_goal goal;
  } episodes[STRATEGY_EPISODES];
  enum variation_state {
    VARIATION_UNTRIED,
    VARIATION_ON_TRIAL,
    VARIATION_WORKS,
    VARIATION_FAILS
  } variations[VARIATIONS];
  int64_t runs;
  int64_t jobs;            /* The highest number of simultaneous runs that was allowed */
  size_t pending_named;    /* The size of pool_pending_named() before the last run of those faults */
  bool has_given_up_named; /* Such a run has not made it smaller. */
  int64_t time_ns;         /* The duration of a load that is not stretched */
  int64_t overhead_ns;     /* The mean time of a run beyond its load; 0 while unknown */
  /* The kinds (kinds.h) of each finding that can hide others. Most runs avoid them. */
  unsigned hiding[STRATEGY_HIDING_MAX];
  size_t hiding_count;
  bool has_power_finding; /* A power loss has caused a violation. */
};

/* One run. Its settings point into `faults`, `pace`, `follow_ups` and `rounds`. */
struct planned_run {
  struct settings settings;
  size_t episode;
  const char *name;
  bool has_crash_points, is_probe;
  bool is_measurement; /* Its partitions only tell whether failovers are slow, and wait for none. */
  unsigned turns;      /* The kinds whose turn it is */
  bool is_hurried;     /* The time is too short for the usual length of its episode, and for trials. */
  const char *rarity;  /* The rare assertion for which it repeats another run, or NULL */
  enum variation size, load;
  unsigned round_settings; /* As in struct round_space, if it has rounds */
  struct bytes faults, pace, follow_ups, rounds;
};

void strategy_init(struct strategy *strategy, const struct settings *settings);
void strategy_free(struct strategy *strategy);

/* Puts first the episodes that earlier searches have neglected, and deals them out among the shards. */
void strategy_order_episodes(struct strategy *strategy);

/* Draws a run, which is stretched to at most `left_ns`. Returns false if no allowed fault can be injected. */
bool strategy_draw(const struct strategy *strategy, int64_t seed, int64_t left_ns, struct planned_run *run);
void planned_run_free(struct planned_run *run);

/* Returns the settings for the trial of a variation. */
struct settings strategy_trial(const struct strategy *strategy, enum variation variation, int64_t seed);

/* Likewise for a speed (speeds.h). */
struct settings strategy_speed_trial(const struct strategy *strategy, int64_t speed, int64_t seed);

/* Call the first when a run starts and the second when it has ended, so that simultaneous runs differ. */
void strategy_reserve(struct strategy *strategy, const struct planned_run *run);
void strategy_release(struct strategy *strategy, const struct planned_run *run);

void strategy_record(struct strategy *strategy, const struct planned_run *run, const json_t *result,
                     bool is_conclusive);

/* Lengthens the loads if a run takes long to start and end. `overhead_ns` is the mean of that time. */
void strategy_note_overhead(struct strategy *strategy, int64_t overhead_ns);

/* Returns true if a kind of fault awaits its turn. */
bool strategy_has_turns(const struct strategy *strategy);

/* Returns a budget in which each kind of fault would get its turn. */
int64_t strategy_sufficient_budget_ns(const struct strategy *strategy);

/* Returns true once each possible episode has had a run. */
bool strategy_has_tried_all(const struct strategy *strategy);

/* Appends " Episodes without a run: lag, …." if there are any. */
void strategy_append_untried(const struct strategy *strategy, struct bytes *text);

/* Returns true if the next run repeats the episode of an inconclusive one. */
bool strategy_needs_replacement(const struct strategy *strategy);

/* Returns the name of an episode whose runs were mostly inconclusive, or NULL. Its faults may break the
 * system.
 */
const char *strategy_doubtful_episode(const struct strategy *strategy);

#endif
