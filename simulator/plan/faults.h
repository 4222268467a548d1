/* faults.h: injects the faults of a plan into a simulated cluster. */
#ifndef ASSAY_SIMULATOR_PLAN_FAULTS_H
#define ASSAY_SIMULATOR_PLAN_FAULTS_H

#include "simulator/cluster/cluster.h"

struct sim_faults;

/* Schedules all faults of the plan. */
struct sim_faults *sim_faults_new(struct sim_world *world, struct sim_cluster *cluster,
                                  const struct plan *plan);
/* Heals all faults, resets the environment to its defaults and starts all nodes. No further faults occur. */
void sim_faults_heal(struct sim_faults *faults);
/* After healing: cuts a node's power. The node stays down until a call with `off` false. */
void sim_faults_switch_off(struct sim_faults *faults, size_t node, bool off);
/* Stores, for each node, the kinds of active faults that affect it, with bit k set for enum fault_kind k. */
void sim_faults_present(const struct sim_faults *faults, uint64_t kinds[SIMULATOR_NODES_MAX]);
/* Calls `struck` whenever a fault takes effect. `for_ns` is the fault's duration. */
void sim_faults_on_strike(struct sim_faults *faults,
                          void (*struck)(void *owner, enum fault_kind kind, int64_t for_ns), void *owner);
void sim_faults_report(const struct sim_faults *faults, struct simulation_result *result);
/* Returns an upper bound on the rate of any node's monotonic clock, relative to simulated time. */
double sim_faults_fastest_clock(const struct plan *plan);
void sim_faults_free(struct sim_faults *faults);

/* -- rot.c -- */
/* Flips a bit anywhere in the node's log, except in its last frame. Damage there looks like a torn write, so
 * the node would silently lose an acknowledged vote or entry, which Raft cannot tolerate. */
void sim_rot(struct sim_world *world, size_t node, struct random *random);

#endif
