/* trials.h: what a cluster is put through when everything has healed. Private to simulator/.
 *
 * Every fault of a plan ends by itself, at a time that was drawn before the run. A trial looks at the cluster
 * instead: it strikes at a moment that it has waited for, and lasts until the cluster has coped.
 *
 * Each function that returns a bool runs the world, and returns false when the run is over. */
#ifndef ASSAY_SIMULATOR_TRIALS_TRIALS_H
#define ASSAY_SIMULATOR_TRIALS_TRIALS_H

#include "simulator/cluster_internal.h"

struct simulation {
  const struct plan *plan;
  const struct simulation_options *options;
  struct simulation_result *result;
  struct sim_world *world;
  struct sim_cluster *cluster;
  struct sim_faults *faults;
  struct sim_promises *promises;
  bool ended; /* it ran to its end */
};

enum outage { OUTAGE_DOWN, OUTAGE_SILENT, OUTAGE_CUT_OFF, OUTAGES };

/* -- waits.c -- */
/* It is a violation of liveness if that does not come to hold. */
bool await_liveness(struct simulation *simulation, bool (*is_live)(const struct sim_cluster *cluster));
/* All but an absent node are up and equal, and every client was answered. */
bool become_live(struct simulation *simulation);
/* Of a live cluster: they keep no more than they may, and have left nothing undone. */
bool become_tidy(struct simulation *simulation);
bool wait_for(struct simulation *simulation, int64_t for_ns);

/* -- outage.c -- */
/* Begins or ends it; meanwhile the node is the cluster's absent one. */
void set_outage(struct simulation *simulation, enum outage outage, size_t node, bool on);
/* A voter that does not lead, drawn; -1 unless the others are a majority without any one of them. */
int draw_dispensable(const struct sim_cluster *cluster, struct random *random);
bool outlast_outage(struct simulation *simulation);

/* -- midway.c -- */
bool outlast_desertions(struct simulation *simulation);
bool outlast_overtakings(struct simulation *simulation);

/* -- questions.c, last.c: the clients have stopped, and all is at rest -- */
bool answer_last_questions(struct simulation *simulation);
bool outlast_hand_over(struct simulation *simulation);
bool outlast_restart(struct simulation *simulation);

#endif
