/* storage.c: the invariant bounded-storage. A node that never gives anything up answers correctly until its
 * disk is full, which no simulation lasts for. So what it keeps is held against what its options allow, when
 * everything has healed and all have the same.
 *
 *   log:   ──────┬───────────────┬────────────────────────────┐
 *                │ the trailing  │ three thresholds, at most  │
 *              first          snapshot                     applied
 *
 * Three: until the journal looks again, until it has the tables made durable, and until it cuts. Files, and
 * what is left of a snapshot that was never installed, go with a cut; one may pass them over because a write
 * is under way, and they are missed only when several have. Of master/raft: other journals are not judged. */
#include <inttypes.h>
#include <stdio.h>

#include "simulator/cluster_internal.h"

#define THRESHOLDS 3

void cluster_observe_cuts(struct sim_node *node) {
  if (cluster_members_are_fixed(node->cluster) || !node->journal)
    return;
  const struct journal_status status = node->journal->functions->status(node->journal);
  if (status.snapshots.installing)
    node->cut_count = 0;
  if (node->cut_count > 0 && node->cuts[0] == status.snapshot_index)
    return;
  memmove(node->cuts + 1, node->cuts, (CUTS_KEPT - 1) * sizeof *node->cuts);
  node->cuts[0] = status.snapshot_index;
  node->cut_count++;
}

static bool log_is_long(const struct sim_node *node, const struct journal_status *status, char *text,
                        size_t size) {
  const struct plan *plan = node->cluster->plan;
  const uint64_t applied = invariants_applied(node->cluster->invariants, node->number);
  if (applied > status->snapshot_index + THRESHOLDS * plan->snapshot_threshold) {
    snprintf(text, size,
             "node %zu has applied %" PRIu64 " and last cut its log at %" PRIu64
             ", with a threshold of %" PRIu64,
             node->number + 1, applied, status->snapshot_index, plan->snapshot_threshold);
    return true;
  }
  if (status->snapshot_index < node->cut_asked) {
    snprintf(text, size, "node %zu was told to cut its log at %" PRIu64 ", and last did at %" PRIu64,
             node->number + 1, node->cut_asked, status->snapshot_index);
    return true;
  }
  /* Before the first cut of a life, the log begins where its oldest file does. */
  if (node->cut_count > 2 && status->first_index + plan->snapshot_trailing <= status->snapshot_index) {
    snprintf(text, size,
             "node %zu has cut its log at %" PRIu64 " and keeps it from %" PRIu64 " on, with %" PRIu64
             " trailing entries",
             node->number + 1, status->snapshot_index, status->first_index, plan->snapshot_trailing);
    return true;
  }
  return false;
}

static bool has_leftovers(const struct sim_node *node, const struct sim_kept *kept, char *text, size_t size) {
  const uint64_t long_ago = node->cut_count > CUTS_KEPT ? node->cuts[CUTS_KEPT - 1] : 0;
  if (kept->oldest_file && kept->oldest_file_end + node->cluster->plan->snapshot_trailing < long_ago) {
    snprintf(text, size,
             "node %zu keeps the file %s, which ends with entry %" PRIu64 ", %d cuts after that at %" PRIu64,
             node->number + 1, kept->oldest_file, kept->oldest_file_end, CUTS_KEPT - 1, long_ago);
    return true;
  }
  if (kept->received_index > 0 && kept->received_index <= long_ago) {
    snprintf(text, size,
             "node %zu keeps what it received of a snapshot at %" PRIu64 ", %d cuts after that at %" PRIu64,
             node->number + 1, kept->received_index, CUTS_KEPT - 1, long_ago);
    return true;
  }
  return false;
}

static bool keeps_too_much(const struct sim_node *node, char *text, size_t size) {
  const struct journal_status status = node->journal->functions->status(node->journal);
  const struct sim_kept kept = sim_kept(node->cluster->world, node->number);
  if (kept.snapshots > 0 || status.snapshots.taking || status.snapshots.sending ||
      status.snapshots.installing) {
    snprintf(text, size, "node %zu %s a snapshot that nobody needs", node->number + 1,
             status.snapshots.installing ? "receives"
             : status.snapshots.taking   ? "takes"
                                         : "keeps");
    return true;
  }
  return log_is_long(node, &status, text, size) || has_leftovers(node, &kept, text, size);
}

bool cluster_keeps_too_much(const struct sim_cluster *cluster, char *text, size_t size) {
  for (size_t i = 0; i < cluster->plan->nodes && !cluster_members_are_fixed(cluster); i++)
    if ((int)i != cluster->absent && keeps_too_much(&cluster->nodes[i], text, size))
      return true;
  return false;
}
