/* episodes.h: the kinds of run that a search makes (docs/reference/search.md). Each has rounds, or repeats a
 * few faults that rounds lack at a suitable tempo. Its times are multiplied by the system's `time-scale`. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_EPISODES_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_EPISODES_H

#include "harness/campaign/search/variations.h"

#define STRATEGY_EPISODES 14
#define FOLLOW_UPS_USUAL "kill-one,disk-power-loss-one"
/* These are injected at random if they make no rounds. */
#define ROUND_EPISODE_FAULTS                                                                                 \
  "partition-primary,partition-one,pause-primary,pause-one,kill-primary,kill-one,kill-all,"                  \
  "stop-primary,stop-one,disk-power-loss-one,disk-power-loss-all"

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
  const char *premise;                         /* One of these faults must be allowed. */
  const char *follow_ups;                      /* Other episodes have FOLLOW_UPS_USUAL in some runs. */
  enum { ANY_RATE, FULL_RATE, LOW_RATE } rate; /* At a low rate, no snapshot erases a wrong log. */
  enum { NO_ROUNDS, MIXED_ROUNDS, LONG_ROUND } rounds;
  int64_t shares;     /* Of the time; 0 means one */
  int64_t length;     /* Multiplies the load, if it needs many faults that each take seconds */
  bool needs_primary; /* Its faults show nothing on another node. */
  bool is_of_named;   /* Its faults are those that the user has named, or those whose turn it is (turns.h). */
  bool is_turn;       /* It is the first test of its kind of fault. */
};

/* Has STRATEGY_EPISODES entries. */
extern const struct episode episodes[];

/* Returns the first episode with the same goal as this one, which must have one. */
size_t episode_first_of_goal(size_t episode);

#endif
