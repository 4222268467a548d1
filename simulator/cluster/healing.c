/* healing.c: checks the cluster after all faults have healed. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "master/primary/primary.h"
#include "simulator/cluster/cluster_internal.h"

void sim_cluster_healed(struct sim_cluster *cluster) {
  cluster->healed = true;
  cluster->under_store_errors = 0;
  /* These limits refuse a request however often it is retried, so its client would never be served. */
  cluster->limits.effects_bytes = master_limits(NULL)->effects_bytes;
  cluster->limits.queue_bytes = master_limits(NULL)->queue_bytes;
  cluster->limits.listings_bytes = master_limits(NULL)->listings_bytes;
  for (size_t i = 0; i < cluster->plan->nodes; i++) {
    sim_fail_store(cluster->world, i, 0);
    sim_fail_calls(cluster->world, i, 0);
  }
  sessions_healed(cluster->sessions);
}

void sim_cluster_stop_clients(struct sim_cluster *cluster) {
  sessions_stop(cluster->sessions);
}

static bool all_up(const struct sim_cluster *cluster) {
  for (size_t i = 0; i < cluster->plan->nodes; i++)
    if ((int)i != cluster->absent && (!cluster->nodes[i].up || cluster->nodes[i].ending))
      return false;
  return true;
}

/* Returns true if all members have applied the last committed entry. Non-members receive no entries. */
static bool all_equal(const struct sim_cluster *cluster) {
  const int primary = sim_cluster_primary(cluster);
  const uint64_t highest = cluster_is_weak(cluster) && primary >= 0
                               ? invariants_applied(cluster->invariants, (size_t)primary)
                               : invariants_highest(cluster->invariants);
  for (size_t i = 0; i < cluster->plan->nodes; i++)
    if ((int)i != cluster->absent && sim_cluster_is_member(cluster, i) &&
        invariants_applied(cluster->invariants, i) != highest)
      return false;
  return true;
}

bool sim_cluster_live(const struct sim_cluster *cluster) {
  const int primary = sim_cluster_primary(cluster);
  return all_up(cluster) && primary >= 0 && primary != cluster->absent && all_equal(cluster) &&
         sessions_waiting(cluster->sessions, NULL, 0) == 0;
}

void sim_cluster_explain_not_live(const struct sim_cluster *cluster, char *text, size_t size) {
  char names[128];
  size_t length = 0;
  const size_t waiting = sessions_waiting(cluster->sessions, names, sizeof names);
  if (waiting > 0)
    length += (size_t)snprintf(
        text, size, "clients %s get no response (attempt timeout %g ms, request timeout %g ms); ", names,
        (double)cluster->plan->attempt_timeout_ns / 1e6, (double)cluster->plan->request_timeout_ns / 1e6);
  for (size_t i = 0; i < cluster->plan->nodes && length < size; i++) {
    const struct sim_node *node = &cluster->nodes[i];
    const char *end = i + 1 < cluster->plan->nodes ? "; " : "";
    if (!node->up) {
      length += (size_t)snprintf(text + length, size - length, "node %zu is down%s", i + 1, end);
      continue;
    }
    const struct journal_status status = node->journal->functions->status(node->journal);
    length += (size_t)snprintf(
        text + length, size - length,
        "node %zu %s term %" PRIu64 ", log to %" PRIu64 ", committed %" PRIu64 ", applied %" PRIu64 "%s%s",
        i + 1, status.role == JOURNAL_LEADER ? "leads" : "follows in", status.term, status.last_index,
        status.commit_index, invariants_applied(cluster->invariants, i),
        status.snapshots.installing ? ", still receiving a snapshot" : "", end);
  }
}

/* Returns true if the cluster must become idle. That is not required of the shared journal with an unsafe
 * fence. */
static bool must_become_idle(const struct sim_cluster *cluster) {
  return !cluster_is_weak(cluster);
}

bool cluster_is_busy(struct sim_cluster *cluster, char *text, size_t size) {
  if (!must_become_idle(cluster))
    return false;
  for (size_t i = 0; i < cluster->plan->nodes; i++) {
    if ((int)i == cluster->absent)
      continue;
    if (sim_store_has_failed(cluster->world, i)) {
      /* make an idle node access its store and notice the failure */
      primary_state_hash(cluster->nodes[i].primary);
      snprintf(text, size, "node %zu keeps running although its store has failed", i + 1);
      return true;
    }
    const char *left =
        sim_cluster_is_member(cluster, i) ? primary_busy_with(cluster->nodes[i].primary) : NULL;
    if (left) {
      snprintf(text, size, "no requests are pending, but node %zu is still busy with %s", i + 1, left);
      return true;
    }
  }
  if (rows_detached(cluster->rows) == 0)
    return false;
  snprintf(text, size, "%" PRIu64 " deleted inodes are never reclaimed", rows_detached(cluster->rows));
  return true;
}

/* Runs the final checks. All nodes must be up, and all members must have applied the same entries. */
void cluster_check_end(struct sim_cluster *cluster) {
  const int primary = sim_cluster_primary(cluster);
  assert(primary >= 0);
  invariants_settled(cluster->invariants, invariants_applied(cluster->invariants, (size_t)primary));
  for (size_t i = 0; i < cluster->plan->nodes && !cluster->violated; i++) {
    if (!sim_cluster_is_member(cluster, i))
      continue;
    struct sim_node *node = &cluster->nodes[i];
    struct error error;
    const uint64_t hash = cluster_check_state(node);
    sim_fold(cluster->world, hash);
    invariants_state(cluster->invariants, i, hash);
    if (must_become_idle(cluster) && !primary_busy_with(node->primary) &&
        primary_audit_cache(node->primary, &error) != 0)
      cluster_note(cluster, "cache-coherent", "node %zu: %s", i + 1, error.message);
    if (!cluster_is_weak(cluster) && primary_audit(node->primary, &error) != 0)
      cluster_violate(cluster, EVIDENCE_INVARIANT, "tree", "node %zu: %s", i + 1, error.message);
  }
  /* With one outstanding operation, each request raises the client's retry floor, so only one result is
   * kept. */
  rows_check_answers(cluster->rows, cluster->plan->outstanding > 1 ? cluster->limits.retry_window + 1 : 1);
}

const bool *sim_cluster_violated(const struct sim_cluster *cluster) {
  return &cluster->violated;
}

void sim_cluster_report_violation(const struct sim_cluster *cluster, struct simulation_result *result) {
  result->evidence = cluster->evidence;
  snprintf(result->invariant, sizeof result->invariant, "%s", cluster->invariant);
  snprintf(result->text, sizeof result->text, "%s", cluster->text);
  result->at = cluster->violated_at;
  result->at_ns = cluster->violated_ns;
}

void sim_cluster_report(struct sim_cluster *cluster, struct simulation_result *result) {
  sim_cluster_report_violation(cluster, result);
  result->elections = invariants_elections(cluster->invariants);
  result->snapshots_sent = cluster->snapshots_installed;
  result->crashes = cluster->crashes;
  sessions_report(cluster->sessions, result);
}
