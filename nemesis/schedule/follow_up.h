/* follow_up.h: plans a second fault on a node that has just been through something. Does no I/O.
 *
 * Many bugs write a wrong log or forget to write a vote, and then stay hidden until that node restarts. The
 * next snapshot erases the evidence, so faults at random times and nodes seldom show them. A lease
 * likewise fails only if a clock goes wrong in the moment after its holder is cut off. */
#ifndef ASSAY_NEMESIS_SCHEDULE_FOLLOW_UP_H
#define ASSAY_NEMESIS_SCHEDULE_FOLLOW_UP_H

#include "nemesis/schedule/planner.h"

#define FOLLOW_UP_SCALE_NS (2 * NS_PER_S) /* Before scaling by system_scale_ns() */

struct follow_ups {
  const char *list; /* Used to look up their roles */
  const struct fault *faults[FAULTS_MAX];
  size_t count, nodes;
  struct deck clocks; /* The clock faults that accompany partitions */
  struct random random;
  int64_t scale_ns; /* How long a node is expected to need to return. Delays and durations are parts of it. */
};

/* `list` is NULL, or has passed fault_follow_ups_check(). It must outlive `follow_ups`. */
void follow_ups_init(struct follow_ups *follow_ups, const char *list, uint64_t seed, int64_t scale_ns,
                     const struct facts *facts);

/* Each of these returns false if nothing follows, and otherwise fills in `plan` except for its number. */
bool follow_up_of_heal(struct follow_ups *follow_ups, const struct nemesis_plan *healed,
                       const struct aim *aim, struct nemesis_plan *plan);
/* `active` is the fault that goes on during the election, or NULL. */
bool follow_up_of_election(struct follow_ups *follow_ups, const struct aim *active,
                           struct nemesis_plan *plan);

/* `left_ns` is the time until the heal of the fault that has just been installed. */
bool follow_up_of_onset(struct follow_ups *follow_ups, const struct aim *installed, int64_t left_ns,
                        struct nemesis_plan *plan);

/* Sets the targets and the strength of a plan that `accompanies` a partition. Returns ERR_UNAVAILABLE if it
 * has no target. */
int follow_up_aim_clock(const struct nemesis_plan *plan, const struct facts *facts, struct aim *aim,
                        struct error *error);

/* Leaves only the nodes free that the plan may hit. */
void follow_up_restrict(const struct nemesis_plan *plan, struct facts *facts);

#endif
