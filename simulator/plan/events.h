/* events.h: faults and roles as the lines of a run's events.jsonl (docs/runs.md), so that what explains and
 * draws a run of processes does the same for a simulation. They go to simulation_options.events; where that
 * is NULL, nothing is done. */
#ifndef ASSAY_SIMULATOR_PLAN_EVENTS_H
#define ASSAY_SIMULATOR_PLAN_EVENTS_H

#include "simulator/cluster.h"

/* A fault as it has taken hold. */
struct fault_event {
  enum fault_kind kind;
  enum whom whom;
  double strength;
  size_t number;                     /* pairs its end with its beginning */
  const bool *targets;               /* by node */
  bool (*cuts)[SIMULATOR_NODES_MAX]; /* from, to; NULL: none */
};

/* The cluster's nodes, and that the load begins. */
void events_begin(const struct sim_cluster *cluster);
void events_phase(const struct sim_cluster *cluster, const char *phase);
void events_fault(const struct sim_cluster *cluster, const struct fault_event *fault, bool installed);
/* The node has another role or term, or has ended. `led`: until now. */
void events_role(const struct sim_cluster *cluster, size_t node, bool led);

#endif
