/* disasters.c: the scenarios in which an operator rebuilds the cluster, by the steps in
 * docs/master/operate-the-master.md. The node or backup that survives has every committed entry, so the
 * invariants and the clients' history must hold across the disaster. */
#include "simulator/cluster/service.h"
#include "simulator/plan/faults.h"
#include "simulator/scenarios/trials.h"

#define RUSHED_OPERATIONS 20
#define RUSH_NS (30 * NS_PER_MS) /* the power fails within this time after the load begins */

static void switch_all_off(struct simulation *simulation, bool off) {
  for (size_t i = 0; i < simulation->plan->nodes; i++)
    sim_faults_switch_off(simulation->faults, i, off);
}

static void replace_machine(struct sim_cluster *cluster, size_t node) {
  cluster->changed = true;
  sim_wipe(cluster->world, node);
  sim_cluster_wiped(cluster, node);
}

/* Starts the new cluster, and waits until it has served every client. */
static bool resume(struct simulation *simulation) {
  invariants_forget_leaders(simulation->cluster->invariants);
  switch_all_off(simulation, false);
  sessions_healed(simulation->cluster->sessions);
  return become_live(simulation);
}

/* -- assay-master --recover ------------------------------------------------------------------------------ */

static bool has_recovered(const struct sim_cluster *cluster) {
  return cluster->recovery.done;
}

/* Runs the node in a recovery mode until it reports its log, and then cuts its power. */
static bool run_recover_command(struct simulation *simulation, size_t node, enum recovery_mode mode,
                                bool alone) {
  struct sim_cluster *cluster = simulation->cluster;
  cluster->recovery = (struct sim_recovery){.mode = mode, .alone = alone};
  sim_cluster_start(cluster, node, false);
  const bool done = await_liveness(simulation, has_recovered);
  cluster->recovery.mode = RECOVERY_NONE;
  sim_faults_switch_off(simulation->faults, node, true);
  return done;
}

/* Finds the member with the highest last term and, among those, the longest log. */
static bool choose_survivor(struct simulation *simulation, const bool *members, size_t *survivor) {
  const struct journal_recovery *log = &simulation->cluster->recovery.log;
  uint64_t term = 0, index = 0;
  for (size_t i = 0; i < simulation->plan->nodes; i++) {
    if (!members[i])
      continue;
    if (!run_recover_command(simulation, i, RECOVERY_LOOK, true))
      return false;
    if (log->last_term > term || (log->last_term == term && log->last_index > index)) {
      term = log->last_term;
      index = log->last_index;
      *survivor = i;
    }
  }
  return true;
}

bool run_recovery(struct simulation *simulation) {
  struct sim_cluster *cluster = simulation->cluster;
  bool members[SIMULATOR_NODES_MAX] = {false};
  size_t survivor = 0;
  struct random random;
  if (cluster_members_are_fixed(cluster))
    return true;
  if (!become_idle(simulation))
    return false;
  for (size_t i = 0; i < simulation->plan->nodes; i++)
    members[i] = sim_cluster_is_member(cluster, i);
  sim_stream(simulation->world, "recovery", 0, &random);
  sessions_rush(cluster->sessions, RUSHED_OPERATIONS);
  if (!wait_for(simulation, random_between(&random, 0, RUSH_NS)))
    return false;
  sim_trace(simulation->world, "fault", -1, -1, 0, "all nodes lose power");
  switch_all_off(simulation, true);
  if (!choose_survivor(simulation, members, &survivor))
    return false;
  sim_trace(simulation->world, "fault", -1, -1, 0, "the cluster is recovered from n%zu", survivor + 1);
  for (size_t i = 0; i < simulation->plan->nodes; i++)
    if (i != survivor)
      replace_machine(cluster, i);
  return run_recover_command(simulation, survivor, RECOVERY_WRITE, random_chance(&random, 0.5)) &&
         resume(simulation);
}

/* -- assay-master --restore ------------------------------------------------------------------------------ */

static void backup_taken(void *context, struct snapshot *snapshot, uint64_t index,
                         const struct error *error) {
  const struct sim_node *node = context;
  struct sim_backup *backup = &node->cluster->backup;
  const struct snapshot_file *files;
  size_t file_count;
  (void)index, (void)error;
  backup->done = true;
  if (!snapshot)
    return;
  node->machine.snapshot_describe(snapshot, &backup->index, &backup->term, &files, &file_count);
  sim_backup_copy_rows(backup, node);
  node->machine.snapshot_close(snapshot);
}

static bool has_backup(const struct sim_cluster *cluster) {
  return cluster->backup.done;
}

bool run_restore(struct simulation *simulation) {
  struct sim_cluster *cluster = simulation->cluster;
  struct random random;
  if (cluster_members_are_fixed(cluster))
    return true;
  if (!become_idle(simulation))
    return false;
  sim_stream(simulation->world, "restore", 0, &random);
  size_t source = (size_t)random_below(&random, simulation->plan->nodes);
  if (!sim_cluster_is_member(cluster, source))
    source = (size_t)sim_cluster_primary(cluster);
  primary_checkpoint(cluster->nodes[source].primary, false, backup_taken, &cluster->nodes[source]);
  if (!await_liveness(simulation, has_backup))
    return false;
  if (cluster->backup.index != invariants_highest(cluster->invariants))
    return become_live(simulation); /* a late request has committed, and the restore would lose it */
  sim_trace(simulation->world, "fault", -1, -1, 0, "all nodes are restored from a backup of n%zu",
            source + 1);
  switch_all_off(simulation, true);
  for (size_t i = 0; i < simulation->plan->nodes; i++)
    replace_machine(cluster, i);
  cluster_restore(cluster, &cluster->backup, simulation->plan->nodes);
  return resume(simulation);
}
