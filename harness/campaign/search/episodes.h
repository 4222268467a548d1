/* episodes.h: the kinds of run that a search makes (docs/reference/search.md). Each repeats a few faults at a
 * suitable tempo. Its times are multiplied by the system's `time-scale`. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_EPISODES_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_EPISODES_H

#include "harness/campaign/search/variations.h"

#define STRATEGY_EPISODES 31
#define FOLLOW_UPS_USUAL "kill-one,disk-power-loss-one"

struct episode {
  const char *name;
  const char *faults,
      *substitutes; /* The substitutes apply if none of the faults is usable. NULL for a swarm. */
  int64_t interval_ms, duration_ms;
  enum variation suits;
  const char *goal;    /* The failover that its faults should cause (pacing.h) */
  const char *partner; /* Faults that take turns with the others */
  const char *strikes; /* Faults that come at their own pace, and so during the others */
  int64_t strike_every_ms;
  const char *premise;    /* One of these faults must be allowed, such as kill-all if strikes can overlap. */
  const char *follow_ups; /* Other episodes have FOLLOW_UPS_USUAL in some runs. */
  /* At a low rate, no snapshot erases a wrong log. `length` limits a full rate, but not a peak rate. */
  enum { ANY_RATE, FULL_RATE, PEAK_RATE, LOW_RATE } rate;
  int64_t length;     /* Multiplies the load, if it needs many faults that each take seconds */
  bool deposes;       /* Its crash points isolate the primary. */
  bool needs_primary; /* Its faults show nothing on another node. */
  bool is_of_named;   /* Its faults are those that the user has named, or those whose turn it is (turns.h). */
  bool is_turn;       /* It is the first test of its kind of fault. */
};

/* Has STRATEGY_EPISODES entries. */
extern const struct episode episodes[];

/* Returns the first episode with the same goal as this one, which must have one. */
size_t episode_first_of_goal(size_t episode);

#endif
