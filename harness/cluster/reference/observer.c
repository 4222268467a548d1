/* observer.c: reference_operations. It polls the status of every master ten times a second, for the display,
 * the choice of fault targets and the liveness check. The verdict on a history never depends on that. */
#include <inttypes.h>
#include <stdlib.h>

#include "harness/cluster/node_operations.h"
#include "harness/cluster/reference/members.h"
#include "harness/common/document.h"
#include "harness/common/secure.h"
#include "master/client/client.h"

#define POLL_INTERVAL_MS 100
#define HURRY_INTERVAL_MS 10 /* while a fault waits for a change of state */
/* A node that does not respond for this long counts as unreachable when fault targets are chosen. */
#define SILENCE_NS (500 * NS_PER_MS)
/* Hashing reads all tables, which is slow for a large state. */
#define HASH_TIMEOUT_NS (30 * NS_PER_S)

struct observer_node {
  struct observer *observer;
  size_t index;
  struct node_status status;
  int64_t seen_ns; /* when `status` arrived */
  bool polling;
  bool hashing; /* a request of the comparison is outstanding */
};

struct replica_report {
  /* True if all compared nodes returned a hash for the same applied index before the timeout. */
  bool comparable;
  bool equal;
  bool compared[CLUSTER_NODES_MAX];            /* true for each node that should serve */
  struct node_status nodes[CLUSTER_NODES_MAX]; /* each node's status in the comparison, or at the timeout */
};

struct comparison {
  bool running;
  /* Set once all nodes report the same applied index. The next round then requests their state hashes. */
  bool with_hash;
  size_t outstanding;
  int64_t deadline_ns;
  struct replica_report report;
};

struct observer {
  struct node_options options;
  struct tls_context *tls; /* NULL without TLS */
  struct members_client *members;
  struct master_client *client; /* client with a short timeout, for polling */
  struct master_client *hasher; /* client with a long timeout, for hashes */
  uv_timer_t timer;
  size_t count;
  struct observer_node nodes[CLUSTER_NODES_MAX];
  int primary;
  uint64_t term;
  struct comparison comparison;
  bool closing;
  int handles_open;
  void (*closed)(void *context);
  void *closed_context;
};

static void on_tick(uv_timer_t *timer);

static void emit(const struct observer *observer, json_t *event) {
  observer->options.emit(observer->options.context, event);
}

/* The cluster is settled if it has a primary, and every node that should serve responded to its last poll. */
static void report_settled(const struct observer *observer) {
  bool settled = observer->primary >= 0;
  for (size_t i = 0; i < observer->count; i++)
    if (cluster_node_serves(observer->options.cluster, i) &&
        observer->nodes[i].status.role == NODE_UNREACHABLE)
      settled = false;
  observer->options.settled(observer->options.context, settled, NULL);
}

/* Determines the primary and reports a change. The highest term wins, because a deposed primary may not know
 * it yet. */
static void elect(struct observer *observer) {
  int primary = -1;
  uint64_t term = 0;
  for (size_t i = 0; i < observer->count; i++) {
    const struct node_status *status = &observer->nodes[i].status;
    if (status->role == NODE_PRIMARY && status->term > term) {
      primary = (int)i;
      term = status->term;
    }
  }
  if (primary == observer->primary && (primary < 0 || term == observer->term))
    return;
  observer->primary = primary;
  if (primary >= 0)
    observer->term = term;
  const char *name = primary < 0 ? NULL : cluster_node_name(observer->options.cluster, (size_t)primary);
  emit(observer,
       json_pack("{s:s, s:s?, s:I}", "event", "primary", "node", name, "term", (json_int_t)observer->term));
  report_settled(observer);
}

static struct node_facts facts_of(const struct node_status *status) {
  return (struct node_facts){.known = status->role != NODE_UNREACHABLE,
                             .primary = status->role == NODE_PRIMARY,
                             .term = status->term,
                             .commit_index = status->commit_index,
                             .applied_index = status->applied_index,
                             .first_index = status->first_index,
                             .last_index = status->last_index,
                             .takes_snapshot = status->taking_snapshot,
                             .sends_snapshot = status->sending_snapshot,
                             .installs_snapshot = status->installing_snapshot,
                             .snapshots_begun = status->snapshots_begun};
}

static void on_status(void *context, const struct node_status *status) {
  struct observer_node *node = context;
  struct observer *observer = node->observer;
  node->polling = false;
  if (observer->closing)
    return;
  const bool changed = node->status.role != status->role;
  if (changed || (status->role == NODE_PRIMARY && node->status.term != status->term))
    emit(observer, json_pack("{s:s, s:s, s:s, s:I, s:I}", "event", "role", "node",
                             cluster_node_name(observer->options.cluster, node->index), "role",
                             node_role_name(status->role), "term", (json_int_t)status->term, "before_ns",
                             (json_int_t)node->seen_ns));
  node->status = *status;
  node->seen_ns = time_monotonic_ns();
  const struct node_facts facts = facts_of(status);
  nemesis_note_node(observer->options.nemesis, node->index, &facts);
  const uint64_t interval_ms =
      nemesis_is_watching(observer->options.nemesis) ? HURRY_INTERVAL_MS : POLL_INTERVAL_MS;
  if (!observer->closing && uv_timer_get_repeat(&observer->timer) != interval_ms)
    uv_timer_start(&observer->timer, on_tick, 0, interval_ms);
  elect(observer);
  if (changed)
    report_settled(observer);
}

static void comparison_end(struct observer *observer) {
  const struct replica_report *report = &observer->comparison.report;
  observer->comparison.running = false;
  json_t *nodes = json_array();
  for (size_t i = 0; i < observer->count; i++) {
    if (!report->compared[i])
      continue;
    const struct node_status *status = &report->nodes[i];
    char hash[20];
    snprintf(hash, sizeof hash, "%016" PRIx64, status->state_hash);
    json_array_append_new(
        nodes, json_pack("{s:s, s:s, s:I, s:s, s:I}", "node", cluster_node_name(observer->options.cluster, i),
                         "role", node_role_name(status->role), "applied", (json_int_t)status->applied_index,
                         "hash", hash, "inodes", (json_int_t)status->inodes));
  }
  emit(observer, json_pack("{s:s, s:b, s:b, s:o}", "event", "replicas", "comparable", report->comparable,
                           "equal", report->equal, "nodes", nodes));
}

/* Returns the status of the first node that takes part in the comparison. */
static const struct node_status *first_compared(const struct replica_report *report) {
  size_t first = 0;
  while (first + 1 < CLUSTER_NODES_MAX && !report->compared[first])
    first++;
  return &report->nodes[first];
}

static bool same_index(const struct observer *observer) {
  const struct replica_report *report = &observer->comparison.report;
  const struct node_status *first = first_compared(report);
  for (size_t i = 0; i < observer->count; i++)
    if (report->compared[i] &&
        (report->nodes[i].role == NODE_UNREACHABLE || report->nodes[i].applied_index != first->applied_index))
      return false;
  return true;
}

/* Called when all nodes have responded in one round. Finishes the comparison, moves on to hashing, or leaves
 * it to retry on the next tick. */
static void comparison_round_over(struct observer *observer) {
  struct comparison *comparison = &observer->comparison;
  struct replica_report *report = &comparison->report;
  if (!same_index(observer)) {
    comparison->with_hash = false;
    if (time_running_ns() >= comparison->deadline_ns)
      comparison_end(observer);
    return;
  }
  if (!comparison->with_hash) {
    comparison->with_hash = true;
    return;
  }
  report->comparable = true;
  report->equal = true;
  const struct node_status *first = first_compared(report);
  for (size_t i = 0; i < observer->count; i++)
    if (report->compared[i])
      report->equal = report->equal && report->nodes[i].state_hash == first->state_hash;
  comparison_end(observer);
}

static void on_compared(void *context, const struct node_status *status) {
  struct observer_node *node = context;
  struct observer *observer = node->observer;
  node->hashing = false;
  if (observer->closing)
    return;
  observer->comparison.report.nodes[node->index] = *status;
  if (--observer->comparison.outstanding == 0)
    comparison_round_over(observer);
}

static void compare_again(struct observer *observer) {
  struct comparison *comparison = &observer->comparison;
  if (!comparison->running || comparison->outstanding > 0)
    return;
  comparison->outstanding = observer->count;
  for (size_t i = 0; i < observer->count; i++) {
    comparison->report.compared[i] = cluster_node_serves(observer->options.cluster, i);
    assert(!observer->nodes[i].hashing);
    observer->nodes[i].hashing = true;
    master_client_status(comparison->with_hash ? observer->hasher : observer->client, i,
                         comparison->with_hash, on_compared, &observer->nodes[i]);
  }
}

static void on_tick(uv_timer_t *timer) {
  struct observer *observer = timer->data;
  for (size_t i = 0; i < observer->count; i++) {
    struct observer_node *node = &observer->nodes[i];
    if (node->polling)
      continue;
    node->polling = true;
    master_client_status(observer->client, i, false, on_status, node);
  }
  compare_again(observer);
}

static int open_client(const struct observer *observer, int64_t timeout_ns, struct master_client **client,
                       struct error *error) {
  const char *addresses[CLUSTER_NODES_MAX];
  for (size_t i = 0; i < observer->count; i++)
    addresses[i] = cluster_client_address(observer->options.cluster, i);
  const struct master_client_options options = {
      .addresses = addresses,
      .address_count = observer->count,
      .request_timeout_ns = timeout_ns,
      .connect_timeout_ns = SILENCE_NS,
      .attempt_timeout_ns = timeout_ns,
      .tls = observer->tls,
  };
  return master_client_open(observer->options.loop, &options, client, error);
}

static void on_disagree(void *context, const char *message) {
  log_warn("%s", message);
  emit(context, json_pack("{s:s, s:b, s:s}", "event", "members", "agree", false, "message", message));
}

static int observer_open(const struct node_options *options, void **state, struct error *error) {
  assert(options->nemesis);
  struct observer *observer = xcalloc(1, sizeof *observer);
  *observer = (struct observer){.options = *options, .count = cluster_size(options->cluster), .primary = -1};
  int status = options->certificates ? secure_open(NULL, options->certificates, &observer->tls, error) : 0;
  if (status == 0)
    status = open_client(observer, SILENCE_NS, &observer->client, error);
  if (status == 0)
    status = open_client(observer, HASH_TIMEOUT_NS, &observer->hasher, error);
  if (status == 0)
    status = members_open(options->loop, options->cluster, observer->tls, on_disagree, observer,
                          &observer->members, error);
  if (status != 0) {
    if (observer->client)
      master_client_close(observer->client, NULL, NULL);
    if (observer->hasher)
      master_client_close(observer->hasher, NULL, NULL);
    free(observer);
    return status;
  }
  for (size_t i = 0; i < observer->count; i++)
    observer->nodes[i] = (struct observer_node){.observer = observer, .index = i};
  uv_timer_init(options->loop, &observer->timer);
  observer->timer.data = observer;
  uv_timer_start(&observer->timer, on_tick, 0, POLL_INTERVAL_MS);
  *state = observer;
  return 0;
}

static void observer_ask_members(void *state, size_t node, const struct members_request *request,
                                 members_callback *callback, void *context) {
  const struct observer *observer = state;
  members_ask(observer->members, node, request, callback, context);
}

/* Compares the state hashes once all nodes have applied the same index, as they do without load. */
static void observer_compare(void *state, int64_t timeout_ns) {
  struct observer *observer = state;
  assert(!observer->comparison.running);
  observer->comparison = (struct comparison){.running = true, .deadline_ns = time_running_ns() + timeout_ns};
}

static void part_closed(void *owner) {
  struct observer *observer = owner;
  if (--observer->handles_open > 0)
    return;
  void (*closed)(void *) = observer->closed;
  void *context = observer->closed_context;
  tls_context_free(observer->tls);
  free(observer);
  closed(context);
}

static void timer_closed(uv_handle_t *handle) {
  part_closed(handle->data);
}

static void observer_close(void *state, void (*closed)(void *context), void *context) {
  struct observer *observer = state;
  assert(!observer->closing);
  observer->closing = true;
  observer->closed = closed;
  observer->closed_context = context;
  observer->handles_open = 4;
  members_close(observer->members, part_closed, observer);
  master_client_close(observer->client, part_closed, observer);
  master_client_close(observer->hasher, part_closed, observer);
  uv_close((uv_handle_t *)&observer->timer, timer_closed);
}

const struct node_operations reference_operations = {observer_open, observer_ask_members, observer_compare,
                                                     observer_close};
