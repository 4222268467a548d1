/* rotation.h: takes a search on mounts through their workloads. For another system, it does nothing. */
#ifndef ASSAY_HARNESS_SEARCH_ROTATION_H
#define ASSAY_HARNESS_SEARCH_ROTATION_H

#include "harness/attach/mounts.h"

#define STRATEGY_EPISODES 19

struct rotation {
  unsigned usable, conclusive; /* Bit sets of workloads */
  int64_t runs[MOUNT_WORKLOADS], runs_in_episode[MOUNT_WORKLOADS][STRATEGY_EPISODES];
  bool has_broken_locks; /* Even without faults, so the other workloads must not rely on them */
};

struct rotation rotation_begin(const struct settings *settings);

/* Returns true once each usable workload has had a run. */
bool rotation_has_tried_all(const struct rotation *rotation);

/* Sets the workload that this episode has had least often. */
void rotation_choose(const struct rotation *rotation, size_t episode, struct settings *settings);

/* Returns true if the result says that the mount does not support the workload, which then gets no more runs.
 */
bool rotation_drop_unsupported(struct rotation *rotation, const struct settings *settings,
                               const json_t *result);
void rotation_record(struct rotation *rotation, size_t episode, const struct settings *settings,
                     const json_t *result, bool is_conclusive);

/* Returns the name of a workload that had runs, but no conclusive one, or NULL. */
const char *rotation_doubtful_workload(const struct rotation *rotation);

#endif
