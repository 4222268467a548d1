/* disks.c: the faults of a cluster's disks, and the crashes that involve them. */
#include <signal.h>
#include <time.h>

#include "nemesis/cluster/cluster.h"
#include "nemesis/cluster/tree.h"
#include "nemesis/cluster/worker.h"
#include "nemesis/places/places.h"
#include "nemesis/share/share.h"

/* Timing of a power loss. Syncs block for FADES_NS before the kill, so that the node can send responses that
 * do not wait for the disk. They stay blocked for KILLED_WITHIN_NS after it, so that SIGKILL reaches all of
 * the node's processes. */
#define FADES_NS (250 * NS_PER_MS)
#define KILLED_WITHIN_NS (50 * NS_PER_MS)

const char *cluster_disk_warning(const struct cluster *cluster) {
  return cluster->functions->disk_warning ? cluster->functions->disk_warning(cluster) : NULL;
}

const char *cluster_lacking_disk_call(const struct cluster *cluster) {
  return cluster->functions->lacking_disk_call ? cluster->functions->lacking_disk_call(cluster) : NULL;
}

int cluster_check_disks(struct cluster *cluster, struct error *error) {
  const int status = cluster->functions->check_disks ? cluster->functions->check_disks(cluster, error) : 0;
  return status == 0 && cluster->store ? share_check(cluster->store, error) : status;
}

int cluster_set_disk(struct cluster *cluster, size_t index, const struct disk_fault *fault,
                     struct error *error) {
  int status = cluster_require_capability(cluster, CAN_DISK, error);
  if (status == 0)
    status = cluster->functions->set_disk(cluster, index, fault, error);
  return status != 0 ? status : node_worker_note_disk(&cluster->nodes[index], fault, error);
}

static void set_disks(struct cluster *cluster, const bool *nodes, const struct disk_fault *fault) {
  for (size_t i = 0; i < cluster->size; i++)
    if (nodes[i])
      cluster->functions->set_disk(cluster, i, fault, NULL);
}

/* Selects those of `nodes` that have a process. NULL stands for all nodes. */
static void select_living(const struct cluster *cluster, const bool *nodes, bool living[CLUSTER_NODES_MAX]) {
  for (size_t i = 0; i < cluster->size; i++)
    living[i] = (!nodes || nodes[i]) && cluster->nodes[i].pid >= 0;
}

/* No process may live to see the error that ends its call. The first one of a namespace passes its death on
 * only when it next runs, so the others get the signal directly. */
static void deliver_kill(struct cluster *cluster, const bool *nodes) {
  cluster_send_ending_signal(cluster, nodes, SIGKILL);
  for (size_t i = 0; i < cluster->size; i++)
    if (nodes[i] && cluster->nodes[i].pid >= 0 && cluster->nodes[i].process.reach == REACH_NAMESPACE)
      tree_signal(cluster->nodes[i].process.pidfd, SIGKILL);
  nanosleep(&(struct timespec){.tv_nsec = KILLED_WITHIN_NS}, NULL);
}

void cluster_kill_all(struct cluster *cluster) {
  bool living[CLUSTER_NODES_MAX] = {false};
  select_living(cluster, NULL, living);
  deliver_kill(cluster, living);
  cluster_kill_many(cluster, living, NULL);
}

/* Simulates the moments before a power loss. First, all syncs block, so any write that a node acknowledges in
 * that time will be lost. Then the nodes are killed. A process that is blocked in a sync dies only when the
 * sync returns, so the syncs are released, without taking effect, once SIGKILL has been delivered. */
static void fade(struct cluster *cluster, const bool *nodes) {
  set_disks(cluster, nodes, &(const struct disk_fault){.fades = true});
  nanosleep(&(struct timespec){.tv_nsec = FADES_NS}, NULL);
  deliver_kill(cluster, nodes);
  set_disks(cluster, nodes, &(const struct disk_fault){.off = true});
}

int cluster_lose_power(struct cluster *cluster, const bool *nodes, const struct disk_loss *loss,
                       struct error *error) {
  bool living[CLUSTER_NODES_MAX] = {false};
  int first = cluster_require_capability(cluster, CAN_DISK, error);
  if (first != 0)
    return first;
  select_living(cluster, nodes, living);
  fade(cluster, living);
  first = cluster_kill_many(cluster, living, error);
  for (size_t i = 0; i < cluster->size; i++) {
    if (!nodes[i] || cluster->nodes[i].pid >= 0)
      continue;
    const struct disk_loss own = {.keeps = loss->keeps, .draw = loss->draw + i};
    const int status = cluster->functions->lose_power(cluster, i, &own, first == 0 ? error : NULL);
    first = first == 0 ? status : first;
  }
  return first;
}

int cluster_kill_held(struct cluster *cluster, const bool *nodes, bool is_early, struct error *error) {
  bool living[CLUSTER_NODES_MAX] = {false};
  select_living(cluster, nodes, living);
  deliver_kill(cluster, living);
  places_lock(cluster->places);
  for (size_t i = 0; i < cluster->size; i++)
    if (living[i])
      cluster->places->nodes[i].state = is_early ? TRAP_REFUSING : TRAP_PASSING;
  places_unlock(cluster->places);
  return cluster_kill_many(cluster, living, error);
}

int cluster_rot_disk(struct cluster *cluster, size_t index, const struct disk_rot *rot, struct error *error) {
  const struct cluster_node *node = &cluster->nodes[index];
  int status = cluster_require_capability(cluster, CAN_DISK, error);
  if (status == 0 && !cluster->functions->can_rot(cluster, index, rot, error))
    status = ERR_UNAVAILABLE;
  if (status == 0 && node->pid >= 0)
    status = cluster_kill(cluster, index, error);
  return status != 0 ? status : cluster->functions->rot_disk(cluster, index, rot, error);
}

int cluster_restore_disk(struct cluster *cluster, size_t index, struct error *error) {
  const struct cluster_node *node = &cluster->nodes[index];
  const int status = cluster_require_capability(cluster, CAN_DISK, error);
  if (status != 0)
    return status;
  return node->pid >= 0 ? cluster_wrong_state(node, "restore the disk of", error)
                        : cluster->functions->restore_disk(cluster, index, error);
}

int cluster_count_disk(struct cluster *cluster, size_t index, struct disk_counters *counters,
                       struct error *error) {
  const int status = cluster_require_capability(cluster, CAN_DISK, error);
  return status != 0 ? status : cluster->functions->count_disk(cluster, index, counters, error);
}
