/* trials.h: the scenarios that run after all faults have healed. Private to simulator/.
 *
 * A planned fault ends at a time that was fixed before the run. A scenario instead watches the cluster: it
 * injects its fault at a specific moment, and keeps it until the cluster has coped.
 *
 * Every function here that returns bool advances the simulation. It returns false if the simulation stopped
 * early, on a violation or at options.until. */
#ifndef ASSAY_SIMULATOR_SCENARIOS_TRIALS_H
#define ASSAY_SIMULATOR_SCENARIOS_TRIALS_H

#include "simulator/cluster/cluster_internal.h"

struct simulation {
  const struct plan *plan;
  const struct simulation_options *options;
  struct simulation_result *result;
  struct sim_world *world;
  struct sim_cluster *cluster;
  struct sim_faults *faults;
  struct sim_promises *promises;
  bool ended; /* all phases of the run were completed */
};

enum outage { OUTAGE_DOWN, OUTAGE_SILENT, OUTAGE_CUT_OFF, OUTAGES };

/* -- waits.c -- */
/* Runs until `is_live` returns true. Reports a liveness violation on a timeout. */
bool await_liveness(struct simulation *simulation, bool (*is_live)(const struct sim_cluster *cluster));
/* Runs until sim_cluster_live() is true: the nodes are up and have applied the same entries, and the clients
 * have been served. Reports a liveness violation on a timeout. */
bool become_live(struct simulation *simulation);
/* Runs a live cluster until it is idle and its storage is within bounds. On a timeout, excess storage stops
 * the run as a violation. A node that is only busy is recorded with cluster_note(), and the run continues. */
bool become_idle(struct simulation *simulation);
bool wait_for(struct simulation *simulation, int64_t for_ns);

/* -- outage.c -- */
/* Starts (`on`) or ends an outage of a node, and sets cluster->absent. OUTAGE_DOWN cuts its power,
 * OUTAGE_CUT_OFF its links to the other nodes, and OUTAGE_SILENT also its links to the clients. */
void set_outage(struct simulation *simulation, enum outage outage, size_t node, bool on);
/* Returns a random voting follower, or -1 if there are fewer than two, so that none can be spared. */
int draw_dispensable(const struct sim_cluster *cluster, struct random *random);
bool run_outage(struct simulation *simulation);

/* -- disasters.c -- */
bool run_recovery(struct simulation *simulation);
bool run_restore(struct simulation *simulation);

/* -- midway.c -- */
bool run_follower_losses(struct simulation *simulation);
bool run_overtaken_reads(struct simulation *simulation);

/* -- final_checks.c, last.c: these run when the clients have stopped and the cluster is idle ------------- */
bool run_final_checks(struct simulation *simulation);
bool run_final_transfer(struct simulation *simulation);
bool run_final_restart(struct simulation *simulation);

#endif
