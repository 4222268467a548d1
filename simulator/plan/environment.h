/* environment.h: the background behaviour of the network, disks and clocks throughout a run, apart from
 * faults. Plan files call it "weather". Part of simulator/simulator.h. */
#ifndef ASSAY_SIMULATOR_PLAN_ENVIRONMENT_H
#define ASSAY_SIMULATOR_PLAN_ENVIRONMENT_H

#include "base/base.h"
#include "simulator/plan/parameter.h"

#define SIMULATOR_NODES_MAX 5

struct environment {
  double loss, duplication;    /* probabilities per frame */
  int64_t delay_ns, jitter_ns; /* delay of a frame; jitter reorders frames */
  double slow_frame;           /* probability that a frame takes up to 100 times longer */
  /* Probability that a restarted node, for each frame that it sends, gets a frame of an earlier incarnation.
   * Unless this is 0, a repeated request also gets its old response. */
  double replay;
  int64_t disk_ns, disk_jitter_ns; /* duration of a write, including its sync */
  double disk_stall;               /* probability that a disk request takes 100 times longer */
  int64_t store_ns;                /* duration of a row store write */
  bool page_cache; /* unsynced data survives a process crash; if false, every crash is a power loss */
  /* Relative error of each node's clock rate: 0.01 runs 1 % fast. Usually -0.01 to 0.01. */
  double clock_drift[SIMULATOR_NODES_MAX];
};

/* Describes all members of struct environment except `clock_drift`. For each, a value above the default is
 * more adverse. */
extern const struct parameter environment_parameters[];
extern const size_t environment_parameter_count;

/* Returns the fault-free default: no loss, no stalls and no clock drift. */
struct environment environment_default(void);

/* Generates a random environment for `nodes` nodes. */
struct environment environment_draw(struct random *random, size_t nodes);

#endif
