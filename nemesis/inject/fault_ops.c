/* Maps each fault kind to its operations, and implements the helpers that they share. */
#include "nemesis/inject/fault_ops.h"

#include <assert.h>

static const struct fault_ops *const ops_by_kind[FAULT_KINDS] = {
    [FAULT_PARTITION] = &partition_ops,
    [FAULT_PARTITION_ONE_WAY] = &partition_ops,
    [FAULT_PARTITION_BRIDGE] = &partition_ops,
    [FAULT_PARTITION_STALLED] = &stall_ops,
    [FAULT_PAUSE] = &pause_ops,
    [FAULT_KILL] = &kill_ops,
    [FAULT_KILL_ROLLING] = &rolling_restart_ops,
    [FAULT_KILL_LOOP] = &kill_loop_ops,
    [FAULT_STOP] = &stop_ops,
    [FAULT_OLD_BUILD] = &old_build_ops,
    [FAULT_UPGRADE] = &upgrade_ops,
    [FAULT_DESCRIPTORS] = &limit_ops,
    [FAULT_MEMORY] = &limit_ops,
    [FAULT_PROCESSOR] = &processor_ops,
    [FAULT_LINK_DELAY] = &shape_ops,
    [FAULT_LINK_MESS] = &shape_ops,
    [FAULT_LINK_SHAPE] = &shape_ops,
    [FAULT_LINK_SLOW_CLOSE] = &slow_close_ops,
    [FAULT_LINK_FLAP] = &flap_ops,
    [FAULT_LINK_CLIENTS] = &clients_ops,
    [FAULT_LINK_CLIENTS_CUT] = &clients_ops,
    [FAULT_CLOCK_JUMP] = &clock_fault_ops,
    [FAULT_CLOCK_DRIFT] = &clock_fault_ops,
    [FAULT_CLOCK_STROBE] = &strobe_ops,
    [FAULT_POWER_LOSS] = &power_loss_ops,
    [FAULT_DISK_FULL] = &disk_fault_ops,
    [FAULT_DISK_QUOTA] = &disk_fault_ops,
    [FAULT_DISK_SLOW] = &disk_fault_ops,
    [FAULT_DISK_ERROR_SYNC] = &disk_fault_ops,
    [FAULT_DISK_ERROR_WRITE] = &disk_fault_ops,
    [FAULT_DISK_ERROR_READ] = &disk_fault_ops,
    [FAULT_DISK_ERROR_ONCE] = &disk_fault_ops,
    [FAULT_DISK_ROT] = &rot_ops,
    [FAULT_SNAPSHOT_KILL_TAKING] = &snapshot_fault_ops,
    [FAULT_SNAPSHOT_KILL_SENDING] = &snapshot_fault_ops,
    [FAULT_SNAPSHOT_KILL_INSTALLING] = &snapshot_fault_ops,
    [FAULT_SNAPSHOT_PAUSE_INSTALLING] = &snapshot_fault_ops,
    [FAULT_SNAPSHOT_LAG] = &snapshot_fault_ops,
    [FAULT_SNAPSHOT_LAG_KILL] = &snapshot_fault_ops,
    [FAULT_WIPE] = &membership_ops,
    [FAULT_MEMBERSHIP_ADD] = &membership_ops,
    [FAULT_MEMBERSHIP_DEMOTE] = &membership_ops,
    [FAULT_MEMBERSHIP_REMOVE] = &membership_ops,
    [FAULT_MEMBERSHIP_TRANSFER] = &membership_ops,
    [FAULT_MEMBERSHIP_REPLACE] = &membership_ops,
    [FAULT_MEMBERSHIP_CUT] = &membership_cut_ops,
    [FAULT_ZOOKEEPER_CUT] = &zookeeper_cut_ops,
    [FAULT_ZOOKEEPER_KILL] = &zookeeper_kill_ops,
    [FAULT_ZOOKEEPER_PAUSE] = &zookeeper_pause_ops,
    [FAULT_STORE_SLOW] = &store_fault_ops,
    [FAULT_STORE_HANG] = &store_fault_ops,
    [FAULT_STORE_ERROR] = &store_fault_ops,
    [FAULT_STORE_FULL] = &store_fault_ops,
    [FAULT_STORE_LATE] = &store_fault_ops,
    [FAULT_COMMAND] = &command_ops,
    [FAULT_POINT_KILL] = &crash_point_ops,
    [FAULT_POINT_POWER_LOSS] = &crash_point_ops,
};

const struct fault_ops *fault_ops_of(const struct fault *fault) {
  assert(ops_by_kind[fault->kind]); /* fault_aim() rejects the kinds that have no operations. */
  return ops_by_kind[fault->kind];
}

int for_targets(struct cluster *cluster, const struct aim *aim, unsigned states, target_action *action,
                const void *what, struct error *error) {
  int first = 0;
  for (size_t i = 0; i < cluster_size(cluster); i++) {
    if (!aim->targets[i] || !(states & IN_STATE(cluster_node_state(cluster, i))))
      continue;
    const int status = action(cluster, i, what, first == 0 ? error : NULL);
    first = first == 0 ? status : first;
  }
  return first;
}

int start_one(struct cluster *cluster, size_t node, const void *what, struct error *error) {
  (void)what;
  return cluster_start(cluster, node, error);
}

static int resume_one(struct cluster *cluster, size_t node, const void *what, struct error *error) {
  (void)what;
  return cluster_resume(cluster, node, error);
}

int start_targets(struct cluster *cluster, const struct aim *aim, struct error *error) {
  return for_targets(cluster, aim, DOWN, start_one, NULL, error);
}

int resume_targets(struct cluster *cluster, const struct aim *aim, struct error *error) {
  return for_targets(cluster, aim, IN_STATE(NODE_PAUSED), resume_one, NULL, error);
}
