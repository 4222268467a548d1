/* partition.c: injects partitions with firewall rules, including the stalled primary. */
#include <assert.h>

#include "nemesis/inject/fault_ops.h"

static int install(struct cluster *cluster, const struct aim *aim, struct error *error) {
  assert(aim->cuts);
  return cluster_set_links(cluster, aim->hears, error);
}

int partition_heal(struct cluster *cluster, const struct aim *aim, struct error *error) {
  (void)aim;
  size_t rules = 0;
  uint64_t dropped;
  const int status =
      cluster_open_links(cluster, error) ?: cluster_count_rules(cluster, &rules, &dropped, error);
  if (status == 0 && rules > 0)
    return error_set(error, ERR_IO, "%zu of Assay's packet filter rules are still installed", rules);
  return status;
}

size_t partition_measure(struct cluster *cluster, const struct aim *aim,
                         struct aim_number evidence[AIM_NUMBERS_MAX]) {
  size_t rules;
  uint64_t dropped;
  (void)aim;
  if (cluster_count_rules(cluster, &rules, &dropped, NULL) != 0)
    return 0;
  evidence[0] = (struct aim_number){"packets_dropped", (double)dropped};
  return 1;
}

const struct fault_ops partition_ops = {
    .install = install, .measure = partition_measure, .heal = partition_heal};

/* ---- The stalled primary ----
 *
 * The primary is paused and isolated at the same time. It is resumed once its peers have had time to elect a
 * new primary, but stays isolated. For a while it still believes that it is the leader, and only clients can
 * reach it. In production, a long garbage collection together with a switch failure has this effect. */

/* Pause the primary before cutting its links. Its peers' last responses then wait in its sockets, so after
 * resuming it believes that it has a majority for one more election timeout. */
static int stall_install(struct cluster *cluster, const struct aim *aim, struct error *error) {
  const int status = cluster_pause_many(cluster, aim->targets, error);
  return status != 0 ? status : install(cluster, aim, error);
}

static int stall_act(struct cluster *cluster, const struct facts *facts, const struct aim *aim, size_t step,
                     struct error *error) {
  (void)facts;
  (void)step;
  return resume_targets(cluster, aim, error);
}

static int stall_heal(struct cluster *cluster, const struct aim *aim, struct error *error) {
  const int status = resume_targets(cluster, aim, error);
  return status != 0 ? status : partition_heal(cluster, aim, error);
}

const struct fault_ops stall_ops = {
    .install = stall_install, .act = stall_act, .measure = partition_measure, .heal = stall_heal};
