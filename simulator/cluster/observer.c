/* observer.c: reports the journal's calls to its state machine to the invariants, and forwards them.
 *
 *   journal ──▶ machine (this file) ──▶ primary ──▶ store */
#include <inttypes.h>

#include "simulator/cluster/service.h"
#include "simulator/plan/events.h"

#define STATE_HASH_EVERY 32
#define PROBE_EVERY 4 /* entries between the extra read confirmations of a node */

uint64_t cluster_check_state(struct sim_node *node) {
  const struct sim_cluster *cluster = node->cluster;
  const uint64_t hash = primary_state_hash(node->primary);
  if (!node->ending)
    rows_check_state(cluster->rows, node->number, invariants_applied(cluster->invariants, node->number),
                     hash);
  return hash;
}

static void observe_state(struct sim_node *node) {
  const uint64_t hash = cluster_check_state(node);
  sim_fold(node->cluster->world, hash);
  if (!node->ending)
    invariants_state(node->cluster->invariants, node->number, hash);
}

static void durable(void *context, uint64_t *index, uint64_t *term) {
  struct sim_node *node = context;
  node->inner->durable(node->inner->context, index, term);
  if (node->dying)
    return;
  invariants_durable(node->cluster->invariants, node->number, *index);
  cluster_observe_cuts(node);
}

static bool is_full(void *context) {
  const struct sim_node *node = context;
  return node->inner->is_full(node->inner->context);
}

static void committed(void *context, uint64_t index, uint64_t term, const void *data, size_t size,
                      void *token) {
  struct sim_node *node = context;
  struct sim_cluster *cluster = node->cluster;
  if (!node->dying) {
    sim_fold(cluster->world, index << 8 | node->number);
    invariants_committed(cluster->invariants, node->number, index, term, data, size);
    rows_committed(cluster->rows, index, data, size);
    rows_check_clock(cluster->rows, (double)sim_now_ns(cluster->world) * cluster->fastest_clock);
    node->committed_term = term;
    cluster_observe_membership(node);
    if (sim_traced(cluster->world))
      sim_trace(cluster->world, "commit", (int)node->number, -1, 0,
                "index %" PRIu64 " of term %" PRIu64 ", %zu bytes", index, term, size);
    if (cluster->violated)
      return; /* the run is stopping, and this entry could trip the primary's assertions */
  }
  node->inner->committed(node->inner->context, index, term, data, size, token);
  if (!node->dying && !node->ending && index % STATE_HASH_EVERY == 0)
    observe_state(node);
  /* Clients avoid a node that has restarted, so without this no old frame would meet a read. */
  if (!node->dying && !node->ending && index % PROBE_EVERY == 0 &&
      sim_environment(cluster->world)->replay > 0)
    cluster_probe_confirmation(node);
}

/* Compares the log of a node that has just started with the writes that its disk had completed. */
static void check_recovered_log(const struct sim_node *node, uint64_t last_index) {
  const struct sim_durable_log log = sim_durable_log(node->cluster->world, node->number);
  if (node->term < log.term || last_index < log.last)
    cluster_note(node->cluster, "starts-complete",
                 "node %zu starts in term %" PRIu64 " with a log up to index %" PRIu64 ", but term %" PRIu64
                 " and index %" PRIu64 " were durable",
                 node->number + 1, node->term, last_index, log.term, log.last);
}

static void role(void *context, enum journal_role new_role, uint64_t term, uint64_t leader) {
  struct sim_node *node = context;
  struct sim_cluster *cluster = node->cluster;
  const bool led = node->role == JOURNAL_LEADER, starts = node->term == 0;
  node->role = new_role;
  node->term = term;
  node->leader = leader;
  if (!node->dying) {
    const struct journal_status status = node->journal->functions->status(node->journal);
    sim_fold(cluster->world, term << 8 | (uint64_t)new_role << 4 | leader);
    if (starts)
      check_recovered_log(node, status.last_index);
    invariants_role(cluster->invariants, node->number, new_role, term, status.last_index);
    cluster_observe_membership(node);
    events_role(cluster, node->number, led);
    if (sim_traced(cluster->world))
      sim_trace(cluster->world, "role", (int)node->number, -1, 0, "%s of term %" PRIu64 ", leader %" PRIu64,
                new_role == JOURNAL_LEADER ? "leader" : "follower", term, leader);
    if (cluster->violated)
      return;
  }
  node->inner->role(node->inner->context, new_role, term, leader);
  if (led && !node->dying && !node->ending)
    cluster_check_state(node);
  if (new_role != JOURNAL_LEADER || node->dying)
    return;
  if (cluster->sessions)
    sessions_elected(cluster->sessions);
  if (cluster->elected)
    cluster->elected(cluster->elected_owner);
}

static void snapshot_open(void *context,
                          void (*done)(void *done_context, struct snapshot *snapshot,
                                       const struct error *error),
                          void *done_context) {
  struct sim_node *node = context;
  if (!node->dying && !node->ending)
    observe_state(node);
  if (node->cluster->offered)
    node->cluster->offered(node->cluster->offered_owner);
  node->inner->snapshot_open(node->inner->context, done, done_context);
}

static void make_durable(void *context) {
  const struct sim_node *node = context;
  node->inner->make_durable(node->inner->context);
}

static void receive_begin(void *context, uint64_t index, uint64_t term, const struct snapshot_file *files,
                          size_t file_count, snapshot_receive_done *done, void *owner) {
  struct sim_node *node = context;
  node->receiving_index = index;
  node->receiving_term = term;
  node->inner->receive_begin(node->inner->context, index, term, files, file_count, done, owner);
}

static void receive_write(void *context, uint64_t file, uint64_t offset, const void *data, size_t size,
                          snapshot_receive_done *done, void *owner) {
  const struct sim_node *node = context;
  node->inner->receive_write(node->inner->context, file, offset, data, size, done, owner);
}

static void receive_prepare(void *context, snapshot_receive_done *done, void *owner) {
  const struct sim_node *node = context;
  node->inner->receive_prepare(node->inner->context, done, owner);
}

static int receive_install(void *context, struct error *error) {
  struct sim_node *node = context;
  struct sim_cluster *cluster = node->cluster;
  const int status = node->inner->receive_install(node->inner->context, error);
  const bool published = status == 0 || status == ERR_UNAVAILABLE;
  if (!published || node->dying)
    return status;
  /* With the shared journal, the installed state replaces the node's own, so reset its tracked indexes. */
  if (cluster->options->shared)
    invariants_wiped(cluster->invariants, node->number);
  if (status != 0 || node->receiving_index == 0)
    return status;
  cluster->snapshots_installed++;
  invariants_installed(cluster->invariants, node->number, node->receiving_index, node->receiving_term);
  observe_state(node);
  if (sim_traced(cluster->world))
    sim_trace(cluster->world, "snapshot", (int)node->number, -1, 0, "installed, up to index %" PRIu64,
              node->receiving_index);
  return 0;
}

static void receive_forget(void *context, uint64_t index) {
  const struct sim_node *node = context;
  node->inner->receive_forget(node->inner->context, index);
}

static void journal_fatal(void *context, const struct error *error) {
  struct sim_node *node = context;
  node->inner->fatal(node->inner->context, error);
}

void cluster_observe_primary(struct sim_node *node) {
  node->inner = primary_state_machine(node->primary);
  node->machine = *node->inner;
  node->machine.context = node;
  node->machine.durable = durable;
  node->machine.committed = committed;
  node->machine.is_full = is_full;
  node->machine.role = role;
  node->machine.snapshot_open = snapshot_open;
  node->machine.receive_begin = receive_begin;
  node->machine.receive_write = receive_write;
  node->machine.make_durable = make_durable;
  node->machine.receive_prepare = receive_prepare;
  node->machine.receive_install = receive_install;
  node->machine.receive_forget = receive_forget;
  node->machine.fatal = journal_fatal;
}
