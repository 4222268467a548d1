/* pacing.h: learns how long a system takes to fail over, and makes the faults of later runs that long.
 *
 * Stock timeouts range from a fraction of a second to a minute. The first run measures short ones. If it has
 * no failover, one long run, the probe, follows at once. Later runs hold their faults on the primary until
 * the failover; a fault that cannot be held lasts a multiple of the measured time.
 *
 * Kills and pauses that cause no failover get their own probes later. Without the query `primary`, no fault
 * can be held, so the first probe has several shorter ones. If the writes do not show the leader either,
 * there is no probe, and the strategy stretches every second run that should cause a failover. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_PACING_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_PACING_H

#include "harness/settings/settings.h"

struct pacing {
  int64_t failover_ns; /* In the nodes' time; 0 while unknown */
  bool is_inherited;   /* Another search has measured that. */
  bool has_probed;
  bool has_waited_in_vain; /* A run has held a partition for an isolated writer, and saw no failover. */
};

/* The state of an episode that should cause a failover. A system may notice a kill at once, and a pause
 * never. */
struct failover_goal {
  enum goal_state { GOAL_OPEN, GOAL_MISSED, GOAL_URGENT, GOAL_REACHED, GOAL_ABANDONED } state;
};

static inline bool goal_needs_probe(const struct failover_goal *goal) {
  return goal->state == GOAL_MISSED || goal->state == GOAL_URGENT;
}

/* Returns true if the goal's probe must be the next run after the turns. */
bool pacing_is_urgent(const struct pacing *pacing, const struct failover_goal *goal);

/* Returns true if the user has decided how long each load lasts. */
bool pacing_has_fixed_load(const struct settings *settings);

/* Returns true if the user has given any time of the faults or of the load. */
bool pacing_is_fixed(const struct settings *settings);

struct pacing_request {
  const struct failover_goal *goal; /* NULL if the run has none */
  bool can_hold;                    /* The nemesis can hold the run's faults until a failover. */
  int64_t duration_ns;              /* Their planned mean */
  int64_t left_ns;                  /* Of the budget */
};

/* Lets the faults on the leader last until a failover, and lengthens the load for that, unless the user has
 * set those times. Returns the least duration of faults that cannot be held, or 0. */
int64_t pacing_apply(const struct pacing *pacing, const struct pacing_request *request,
                     struct settings *settings);

/* Uses the time of another search if it is longer, until a run has measured one. */
void pacing_inherit(struct pacing *pacing, int64_t failover_ms);

/* `situation` is the failover that the run should have had. */
void pacing_record(struct pacing *pacing, struct failover_goal *goal, const struct settings *settings,
                   const json_t *result, const char *situation, bool was_probe);

#endif
