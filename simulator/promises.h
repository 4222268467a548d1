/* promises.h: when a simulation is calm, and what its clients are promised then (workloads/calm.h). All of it
 * follows from the numbers of the plan, the faults that come, and what the nodes are seen to be. */
#ifndef ASSAY_SIMULATOR_PROMISES_H
#define ASSAY_SIMULATOR_PROMISES_H

#include "simulator/cluster.h"

struct sim_promises;

/* The cluster must outlive them. */
struct sim_promises *sim_promises_new(struct sim_cluster *cluster);
void sim_promises_free(struct sim_promises *promises);

/* For sim_faults_on_strike(), with the promises as owner. */
void sim_promises_struck(void *owner, enum fault_kind kind, int64_t for_ns);

/* Runs the world to the end of the plan's faults, and notes when it is calm between them. False, as of
 * sim_run(), when the run is over. */
bool sim_promises_run_faults(struct sim_promises *promises);
/* All has healed: runs until it is calm, if it can become so; `calm` tells. That ends the period: what
 * follows is a fault. False as above. */
bool sim_promises_await_calm(struct sim_promises *promises, bool *calm);
/* All has healed, and the clients have stopped: runs the plan's volleys and hand-overs. False as above. */
bool sim_promises_run_volleys(struct sim_promises *promises);
/* A promise that the history breaks is a violation of the cluster. Returns how many operations were judged.
 */
uint64_t sim_promises_judge(struct sim_promises *promises);

#endif
