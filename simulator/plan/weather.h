/* weather.h: how network, disks and clocks behave all through a run, beside what faults do to them. Part of
 * simulator/simulator.h. */
#ifndef ASSAY_SIMULATOR_PLAN_WEATHER_H
#define ASSAY_SIMULATOR_PLAN_WEATHER_H

#include "base/base.h"
#include "simulator/plan/parameter.h"

#define SIMULATOR_NODES_MAX 5

struct weather {
  double loss, duplication;        /* chance of each frame */
  int64_t delay_ns, jitter_ns;     /* of a frame; jitter reorders */
  double slow_frame;               /* chance of a delay of up to a hundred times as much */
  int64_t disk_ns, disk_jitter_ns; /* of a write with its sync */
  double disk_stall;               /* chance of a request that takes a hundred times as long */
  int64_t store_ns;                /* of a write of the row store */
  bool page_cache; /* what is not synced outlives a process; else each crash is a loss of power */
  double clock_drift[SIMULATOR_NODES_MAX]; /* of each node's clocks, -0.01 … 0.01 */
};

/* All of them but `clock_drift`. In each, more than a good day has is worse. */
extern const struct parameter weather_parameters[];
extern const size_t weather_parameter_count;

/* A good day: nothing is lost, nothing is late, clocks agree. */
struct weather weather_calm(void);

/* That of a seed, for so many nodes. */
struct weather weather_draw(struct random *random, size_t nodes);

#endif
