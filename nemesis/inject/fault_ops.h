/* The operations that inject each kind of fault into the processes of a cluster. */
#ifndef ASSAY_NEMESIS_INJECT_FAULT_OPS_H
#define ASSAY_NEMESIS_INJECT_FAULT_OPS_H

#include "nemesis/cluster/cluster.h"
#include "nemesis/schedule/fault.h"

#define ACT_OVER 1
#define ACT_QUIET 2
#define GOES_ON 1

struct fault_ops {
  /* Injects the fault. After a failure, heal() undoes any partial effects. Returns GOES_ON if the injection
   * has only started; await() then reports when it has taken effect. */
  int (*install)(struct cluster *cluster, const struct aim *aim, struct error *error);
  /* Returns 0 once the fault has taken effect, GOES_ON while it is in progress, or an error if it has failed.
   * After a timeout the fault is undone and skipped, with the reason that the last GOES_ON left in
   * `error`. */
  int (*await)(struct cluster *cluster, const struct aim *aim, struct error *error);
  /* Performs a further action at the times that struct fault specifies. Returns ACT_OVER if this was the last
   * one, or ACT_QUIET if there is nothing to log. */
  int (*act)(struct cluster *cluster, const struct facts *facts, const struct aim *aim, size_t step,
             struct error *error);
  /* Measures the fault's observable effects just before the heal. Fills in `evidence` and returns the number
   * of values. May be NULL. */
  size_t (*measure)(struct cluster *cluster, const struct aim *aim,
                    struct aim_number evidence[AIM_NUMBERS_MAX]);
  /* Undoes whatever is not yet undone, so it is safe to retry. Returns GOES_ON if it must be called again
   * later. */
  int (*heal)(struct cluster *cluster, const struct aim *aim, struct error *error);
};

const struct fault_ops *fault_ops_of(const struct fault *fault);

extern const struct fault_ops partition_ops, stall_ops, pause_ops, kill_ops, stop_ops, rolling_restart_ops,
    kill_loop_ops, old_build_ops, limit_ops, processor_ops, shape_ops, slow_close_ops, flap_ops, clients_ops,
    clock_fault_ops, strobe_ops, power_loss_ops, disk_fault_ops, rot_ops, snapshot_fault_ops, membership_ops,
    membership_cut_ops, zookeeper_cut_ops, zookeeper_kill_ops, zookeeper_pause_ops, store_fault_ops,
    command_ops, crash_point_ops, upgrade_ops;

/* Returns an error if the fault `command` is still active. */
int command_check_healed(const struct cluster *cluster, struct error *error);

/* -- Shared helpers -------------------------------------------------------------------------------------- */

#define IN_STATE(state) (1u << (state))
#define DOWN (IN_STATE(NODE_STOPPED) | IN_STATE(NODE_DIED))
#define IN_ANY_STATE ~0u

/* Returns a parameter that is given in milliseconds. */
static inline int64_t aim_get_ns(const struct aim *aim, const char *name) {
  return (int64_t)(aim_get(aim, name) * (double)NS_PER_MS);
}

typedef int target_action(struct cluster *cluster, size_t node, const void *what, struct error *error);

/* Calls `action` for every target whose state is in `states`, a mask of IN_STATE() bits. Continues after a
 * failure and returns the first status that is not 0. */
int for_targets(struct cluster *cluster, const struct aim *aim, unsigned states, target_action *action,
                const void *what, struct error *error);

target_action start_one;
/* Starts the targets that are down. */
int start_targets(struct cluster *cluster, const struct aim *aim, struct error *error);
/* Resumes the targets that are paused. */
int resume_targets(struct cluster *cluster, const struct aim *aim, struct error *error);

/* partition_measure() counts the packets that the firewall has dropped. partition_heal() removes all rules
 * and verifies that with the kernel. */
size_t partition_measure(struct cluster *cluster, const struct aim *aim,
                         struct aim_number evidence[AIM_NUMBERS_MAX]);
int partition_heal(struct cluster *cluster, const struct aim *aim, struct error *error);

#endif
