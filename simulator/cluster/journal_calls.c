/* journal_calls.c: intercepts the primary's calls to its journal, to reject batches and to check the
 * invariant confirmed-afresh.
 *
 * A wrong read confirmation causes a stale read only if another node commits a write at that moment. So the
 * cause is checked: a confirmation must cover all that was committed before the call, and must rest on
 * evidence that was produced after the call. */
#include <inttypes.h>
#include <stdlib.h>

#include "simulator/cluster/cluster_internal.h"

struct confirmation {
  struct sim_node *node;
  uint64_t called_at; /* the transition of the call */
  uint64_t committed; /* the highest index that any node had applied by then */
  void (*done)(void *context, int status, uint64_t read_index); /* may be NULL */
  void *context;
};

static struct sim_node *node_of(const struct journal *journal) {
  const struct sim_node *node = CONTAINER_OF(journal->functions, const struct sim_node, intercepted);
  return &node->cluster->nodes[node->number];
}

/* Rejects batches at random, like a journal whose disk is briefly full or that has too much in flight. */
static int append_or_refuse(struct journal *journal, const void *data, size_t size, void *token) {
  const struct sim_node *node = node_of(journal);
  struct sim_cluster *cluster = node->cluster;
  if (cluster->healed || !random_chance(&cluster->refusals, cluster->plan->refused_batches))
    return node->functions->append(journal, data, size, token);
  sim_trace(cluster->world, "fault", (int)node->number, -1, 0, "the journal refuses a batch of %zu bytes",
            size);
  return random_chance(&cluster->refusals, 0.5) ? ERR_NO_SPACE : ERR_OVERLOADED;
}

/* Returns true if the node has heard enough that dates from transition `since` or later: from the shared
 * store, as a follower from any peer, or as a leader from a majority. */
static bool has_fresh_evidence(const struct sim_node *node, uint64_t since) {
  const struct sim_cluster *cluster = node->cluster;
  const struct sim_heard *heard = sim_heard(cluster->world, node->number);
  if (cluster->options->shared)
    return heard->store >= since;
  size_t voters = 0, votes = 0;
  for (size_t i = 0; i < cluster->plan->nodes; i++) {
    const bool fresh = heard->peers[i] >= since;
    if (fresh && node->role != JOURNAL_LEADER)
      return true;
    if (!cluster_is_member(cluster, node->number, i, true))
      continue;
    voters++;
    votes += fresh || i == node->number;
  }
  return 2 * votes > voters;
}

static void check_confirmation(const struct confirmation *call, uint64_t read_index) {
  const struct sim_node *node = call->node;
  if (read_index < call->committed)
    cluster_note(node->cluster, "confirmed-afresh",
                 "node %zu confirms a read at index %" PRIu64 ", but %" PRIu64
                 " was committed before the read began",
                 node->number + 1, read_index, call->committed);
  else if (!has_fresh_evidence(node, call->called_at))
    cluster_note(node->cluster, "confirmed-afresh",
                 "node %zu confirms a read that began at transition %" PRIu64 " on evidence from before it",
                 node->number + 1, call->called_at);
}

static void confirmed(void *context, int status, uint64_t read_index) {
  const struct confirmation call = *(struct confirmation *)context;
  free(context);
  if (status == 0 && !call.node->dying)
    check_confirmation(&call, read_index);
  if (call.done)
    call.done(call.context, status, read_index);
}

static void confirm(struct journal *journal, void (*done)(void *context, int status, uint64_t read_index),
                    void *context) {
  struct sim_node *node = node_of(journal);
  struct confirmation *call = xmalloc(sizeof *call);
  *call = (struct confirmation){.node = node,
                                .called_at = sim_transitions(node->cluster->world),
                                .committed = invariants_highest(node->cluster->invariants),
                                .done = done,
                                .context = context};
  node->functions->confirm(journal, confirmed, call);
}

void cluster_probe_confirmation(struct sim_node *node) {
  confirm(node->journal, NULL, NULL);
}

void cluster_intercept_journal(struct sim_node *node) {
  node->functions = node->journal->functions;
  node->intercepted = *node->functions;
  node->intercepted.confirm = confirm;
  if (node->cluster->plan->refused_batches > 0)
    node->intercepted.append = append_or_refuse;
  node->journal->functions = &node->intercepted;
}
