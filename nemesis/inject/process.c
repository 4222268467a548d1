/* process.c: pauses, kills, stops and restarts processes, and limits their resources.
 *
 * Descriptors and memory are limited to slightly more than a node's current usage, so that its next few opens
 * or allocations fail. Nodes that take frequent snapshots open and allocate often. CPU time is limited as by
 * a scheduler quota: the process runs for a part of every 100 ms and is stopped for the rest. This uses
 * SIGSTOP and SIGCONT, so it needs no cgroup permissions. */
#include "nemesis/inject/fault_ops.h"

static int pause_targets(struct cluster *cluster, const struct aim *aim, struct error *error) {
  return cluster_pause_many(cluster, aim->targets, error);
}

static int kill_targets(struct cluster *cluster, const struct aim *aim, struct error *error) {
  return cluster_kill_many(cluster, aim->targets, error);
}

static int stop_targets(struct cluster *cluster, const struct aim *aim, struct error *error) {
  return cluster_stop_many(cluster, aim->targets, error);
}

const struct fault_ops pause_ops = {.install = pause_targets, .heal = resume_targets};
const struct fault_ops kill_ops = {.install = kill_targets, .heal = start_targets};
const struct fault_ops stop_ops = {.install = stop_targets, .heal = start_targets};

/* ---- Rolling restart ---- */

/* Stores the targets in the order in which they are restarted, and returns their number. */
static size_t rolling_order(const struct cluster *cluster, const struct aim *aim, size_t *order) {
  size_t count = 0;
  for (size_t i = 0; i < cluster_size(cluster); i++) {
    const size_t node = ((size_t)aim_get(aim, "first_node") - 1 + i) % cluster_size(cluster);
    if (aim->targets[node])
      order[count++] = node;
  }
  return count;
}

static int install_rolling(struct cluster *cluster, const struct aim *aim, struct error *error) {
  size_t order[CLUSTER_NODES_MAX];
  return rolling_order(cluster, aim, order) > 0 ? cluster_kill(cluster, order[0], error) : 0;
}

/* An even step restarts the node that was last killed, and an odd step kills the next one. */
static int act_rolling(struct cluster *cluster, const struct facts *facts, const struct aim *aim, size_t step,
                       struct error *error) {
  (void)facts;
  size_t order[CLUSTER_NODES_MAX];
  const size_t turn = (step + 1) / 2, count = rolling_order(cluster, aim, order);
  if (count == 0)
    return ACT_OVER;
  const size_t node = order[turn % count];
  const enum node_state state = cluster_node_state(cluster, node);
  if (step % 2 == 1)
    return state == NODE_RUNNING ? cluster_kill(cluster, node, error) : ACT_QUIET;
  const int status = DOWN & IN_STATE(state) ? cluster_start(cluster, node, error) : 0;
  return status == 0 && turn + 1 == count ? ACT_OVER : status;
}

const struct fault_ops rolling_restart_ops = {
    .install = install_rolling, .act = act_rolling, .heal = start_targets};

/* ---- Crash loop ---- */

/* Kills a target as soon as it responds, and restarts targets that are down. */
static int act_loop(struct cluster *cluster, const struct facts *facts, const struct aim *aim, size_t step,
                    struct error *error) {
  (void)step;
  for (size_t i = 0; i < facts->nodes; i++)
    if (aim->targets[i] && cluster_node_state(cluster, i) == NODE_RUNNING && facts->node[i].known)
      return cluster_kill(cluster, i, error);
  const int status = start_targets(cluster, aim, error);
  return status != 0 ? status : ACT_QUIET;
}

const struct fault_ops kill_loop_ops = {.install = kill_targets, .act = act_loop, .heal = start_targets};

/* -- Old build ------------------------------------------------------------------------------------------- */

/* Stops the running targets and restarts them with the old or the current build. */
static int change_build(struct cluster *cluster, const struct aim *aim, bool old, struct error *error) {
  const int status = stop_targets(cluster, aim, error);
  for (size_t i = 0; i < cluster_size(cluster); i++)
    if (aim->targets[i])
      cluster_use_old_build(cluster, i, old);
  return status != 0 ? status : start_targets(cluster, aim, error);
}

static int install_old(struct cluster *cluster, const struct aim *aim, struct error *error) {
  return change_build(cluster, aim, true, error);
}

static int heal_old(struct cluster *cluster, const struct aim *aim, struct error *error) {
  return change_build(cluster, aim, false, error);
}

const struct fault_ops old_build_ops = {.install = install_old, .heal = heal_old};

static int install_upgrade(struct cluster *cluster, const struct aim *aim, struct error *error) {
  for (size_t i = 0; i < cluster_size(cluster); i++)
    cluster->nodes[i].awaits_upgrade &= !aim->targets[i];
  return change_build(cluster, aim, false, error) ?: GOES_ON;
}

static int await_upgrade(struct cluster *cluster, const struct aim *aim, struct error *error) {
  for (size_t i = 0; i < cluster_size(cluster); i++)
    if (aim->targets[i] && !cluster->is_back(cluster->died_context, i)) {
      error_set(error, ERR_TIMEOUT,
                "%s did not respond with the current build; see its log, or raise action-time",
                cluster_node_name(cluster, i));
      return GOES_ON;
    }
  return 0;
}

/* A step is never undone, because the node may have converted its data. */
static int heal_upgrade(struct cluster *cluster, const struct aim *aim, struct error *error) {
  (void)cluster;
  (void)aim;
  (void)error;
  return 0;
}

const struct fault_ops upgrade_ops = {
    .install = install_upgrade, .await = await_upgrade, .heal = heal_upgrade};

/* ---- Descriptors and memory ---- */

static int limit_one(struct cluster *cluster, size_t node, const void *what, struct error *error) {
  const struct aim *aim = what;
  const bool memory = aim->fault->kind == FAULT_MEMORY;
  return cluster_set_limit(cluster, node, memory ? LIMIT_MEMORY : LIMIT_DESCRIPTORS,
                           memory ? aim_get(aim, "spare_kib") * 1024 : aim_get(aim, "spare_descriptors"),
                           error);
}

static int lift_one(struct cluster *cluster, size_t node, const void *what, struct error *error) {
  const struct aim *aim = what;
  return cluster_set_limit(cluster, node, aim->fault->kind == FAULT_MEMORY ? LIMIT_MEMORY : LIMIT_DESCRIPTORS,
                           LIMIT_LIFTED, error);
}

static int install_limit(struct cluster *cluster, const struct aim *aim, struct error *error) {
  return for_targets(cluster, aim, IN_ANY_STATE, limit_one, aim, error);
}

/* Lifts the limit, and restarts the targets that exited because of it. */
static int heal_limit(struct cluster *cluster, const struct aim *aim, struct error *error) {
  const int status = for_targets(cluster, aim, IN_ANY_STATE, lift_one, aim, error);
  return status != 0 ? status : for_targets(cluster, aim, IN_STATE(NODE_DIED), start_one, NULL, error);
}

/* Counts the targets that exited while the limit was in place. */
static size_t measure_ended(struct cluster *cluster, const struct aim *aim,
                            struct aim_number evidence[AIM_NUMBERS_MAX]) {
  size_t ended = 0;
  for (size_t i = 0; i < cluster_size(cluster); i++)
    ended += aim->targets[i] && cluster_node_state(cluster, i) == NODE_DIED;
  evidence[0] = (struct aim_number){"nodes_ended", (double)ended};
  return 1;
}

const struct fault_ops limit_ops = {.install = install_limit, .measure = measure_ended, .heal = heal_limit};

/* -- CPU time -------------------------------------------------------------------------------------------- */

#define TICKS 10 /* Number of ticks per period. */

static int hold_targets(struct cluster *cluster, const struct aim *aim, struct error *error) {
  bool running[CLUSTER_NODES_MAX] = {false};
  for (size_t i = 0; i < cluster_size(cluster); i++)
    running[i] = aim->targets[i] && cluster_node_state(cluster, i) == NODE_RUNNING;
  return cluster_pause_many(cluster, running, error);
}

/* Lets the targets run during the last `share_percent` of each period, and keeps them paused for the rest. */
static int act_processor(struct cluster *cluster, const struct facts *facts, const struct aim *aim,
                         size_t step, struct error *error) {
  (void)facts;
  /* Carry fractions of a tick over to later periods. */
  const size_t period = (step + 1) / TICKS;
  const double ticks = aim_get(aim, "share_percent") * TICKS / 100;
  const size_t running = (size_t)(ticks * (double)(period + 1)) - (size_t)(ticks * (double)period);
  const bool runs = (step + 1) % TICKS >= TICKS - running;
  const int status = (runs ? resume_targets : hold_targets)(cluster, aim, error);
  return status != 0 ? status : ACT_QUIET;
}

const struct fault_ops processor_ops = {
    .install = hold_targets, .act = act_processor, .heal = resume_targets};
