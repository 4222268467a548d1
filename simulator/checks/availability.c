/* availability.c: see availability.h.
 *
 *   fault      lingers   nodes agree   clients recover    fault-free                  fault
 *   #########-----------|------------|-----------------[--------<transfer>---------]#######
 *
 * After healing, the clients send probe bursts: several clients send one request at the same time, and
 * nothing else is sent until all have a response. Under steady load, the next request would hide a missed
 * wake-up in the primary. In a probe burst there is no next request. */
#include "simulator/checks/availability.h"

#include <stdio.h>
#include <stdlib.h>

#include "simulator/cluster/client.h"
#include "simulator/cluster/service.h"
#include "simulator/plan/plan.h"
#include "workloads/workloads.h"

#define CHECK_INTERVAL_NS (100 * NS_PER_MS) /* interval of the check whether the nodes agree */
/* Time after healing in which a fault-free period must begin; otherwise the probe bursts are skipped. */
#define RECOVERY_TIMEOUT_NS (10 * NS_PER_S)
#define SLOW_DISK_NS (3 * NS_PER_S) /* maximum duration of a slow disk or store request */
#define SLOW_FRAME_TRIPS 100 /* maximum delay of a slow frame, as a multiple of the one-way network delay */
#define CLIENT_PAUSE_NS (100 * NS_PER_MS) /* the client library's maximum backoff */
#define QUEUE_AGE_NS NS_PER_S             /* queueing delay at which a primary refuses new requests */

/* Upper bounds on the work for one workload operation. */
/* disk writes per commit: the preceding write, a new segment, and the entry's own write */
#define WRITES_OF_COMMIT 4
#define READS_OF_OPERATION 16 /* sequential store reads: paths, inodes and the client's rows */
#define STEPS_OF_RECLAIM 64   /* steps to reclaim a deleted subtree, one row each */
/* A leadership transfer takes five steps: the last entry, TimeoutNow, the votes, the first entry of the new
 * term, and the notification of its commit. */
#define COMMITS_OF_TRANSFER 5

struct spans {
  struct availability_span *spans;
  size_t count, capacity;
};

/* The availability bounds for one environment, and the fault-free periods observed in it. */
struct regime {
  bool fast; /* a commit takes less than a quarter of an election timeout */
  /* `promises` is true if the bounds apply in this environment, and `covers_transfers` if they also apply
   * during leadership transfers. */
  bool promises, covers_transfers;
  struct availability_bounds bounds;
  struct spans periods, transfers;
};

struct sim_promises {
  struct sim_cluster *cluster;
  struct regime planned, healed, *current; /* `current` points to `planned` or `healed` */
  /* Time at which the faults so far have ended, including their delayed effects. Nodes may still be down or
   * lagging after it. */
  int64_t quiet_ns;
  uint64_t term; /* term that the nodes have agreed on since agreed_ns; 0 if none */
  int64_t agreed_ns;
  int64_t fault_free_ns; /* start of the current fault-free period, or NEVER */
};

/* -- bounds --------------------------------------------------------------------------------------------- */

static int64_t trip_ns(const struct environment *environment) {
  return environment->delay_ns + environment->jitter_ns;
}

static int64_t election_ns(const struct plan *plan) {
  return (int64_t)plan->election_timeout_ms * NS_PER_MS;
}

static int64_t later(int64_t a_ns, int64_t b_ns) {
  return a_ns > b_ns ? a_ns : b_ns;
}

/* Returns true if the environment differs from the default only in its latencies: no loss, duplication, slow
 * frames or disk stalls, and at most 10 % clock drift. */
static bool loses_nothing(const struct environment *environment) {
  struct environment baseline = environment_default();
  baseline.delay_ns = environment->delay_ns;
  baseline.jitter_ns = environment->jitter_ns;
  baseline.disk_ns = environment->disk_ns;
  baseline.disk_jitter_ns = environment->disk_jitter_ns;
  baseline.store_ns = environment->store_ns;
  for (size_t i = 0; i < environment_parameter_count; i++)
    if (parameter_get(&environment_parameters[i], environment) >
        parameter_get(&environment_parameters[i], &baseline))
      return false;
  for (size_t i = 0; i < SIMULATOR_NODES_MAX; i++)
    if (environment->clock_drift[i] > 0.1 || environment->clock_drift[i] < -0.1)
      return false;
  return true;
}

/* Returns true if the plan's limits make a master refuse requests or forget clients even without faults. */
static bool limits_cost_errors(const struct plan *plan) {
  return plan->queue_limit != 0 || plan->limits.client_idle_s != 0 || plan->limits.read_queries != 0 ||
         plan->limits.effects_bytes != 0 || plan->limits.listings_bytes != 0 ||
         plan->limits.queue_bytes != 0 || (plan->limits.retry_window != 0 && plan->outstanding > 1);
}

/* Computes the bounds for an environment. In the worst case, an operation waits for one entry per client plus
 * a maintenance step, and its client tries every node first. No bounds apply if that exceeds the client
 * timeouts, or if commits are slow enough to cause elections. */
static struct regime regime_of(const struct sim_cluster *cluster, const struct environment *environment) {
  const struct plan *plan = cluster->plan;
  const int64_t commit_ns =
      2 * trip_ns(environment) + WRITES_OF_COMMIT * (environment->disk_ns + environment->disk_jitter_ns);
  const int64_t read_ns = 2 * environment->store_ns;
  /* Reclaiming has priority in a batch, and may fill a small one. */
  const int64_t reclaim_ns = plan->limits.batch_bytes != 0 ? STEPS_OF_RECLAIM * commit_ns : 0;
  /* Raft sends only once per heartbeat to a follower that was silent or rejected an entry. */
  const int64_t probe_ns = (int64_t)plan->heartbeat_ms * NS_PER_MS;
  const int64_t serve_ns =
      ((int64_t)plan->clients + 1) * (commit_ns + READS_OF_OPERATION * read_ns) + reclaim_ns + probe_ns;
  const int64_t find_ns = (int64_t)plan->nodes * (CLIENT_PAUSE_NS + 4 * trip_ns(environment));
  struct regime regime = {.bounds = {.answer_ns = find_ns + serve_ns,
                                     .transfer_ns = COMMITS_OF_TRANSFER * commit_ns + find_ns + serve_ns}};
  regime.fast = 4 * commit_ns < election_ns(plan);
  regime.promises = plan->promises && !cluster_members_are_fixed(cluster) && loses_nothing(environment) &&
                    !limits_cost_errors(plan) && serve_ns < plan->attempt_timeout_ns &&
                    serve_ns < QUEUE_AGE_NS && regime.bounds.answer_ns < plan->request_timeout_ns &&
                    regime.fast && 2 * trip_ns(environment) < CLIENT_CONNECT_NS;
  regime.covers_transfers = regime.bounds.answer_ns + regime.bounds.transfer_ns < plan->request_timeout_ns;
  return regime;
}

static bool injects_client_errors(const struct plan *plan) {
  return plan->refused_batches > 0 || plan->lost_answers > 0 || plan->late_messages > 0 ||
         plan->subtree_deletes > 0 || plan->table_errors > 0 || plan->call_errors > 0 ||
         plan->odd_operations > 0 || plan->mount_operations > 0 || plan->backups > 0;
}

static void offered(void *owner);

struct sim_promises *sim_promises_new(struct sim_cluster *cluster) {
  struct sim_promises *promises = xcalloc(1, sizeof *promises);
  const struct environment healed = environment_default();
  promises->cluster = cluster;
  promises->planned = regime_of(cluster, &cluster->plan->environment);
  promises->planned.promises &= !injects_client_errors(cluster->plan);
  promises->healed = regime_of(cluster, &healed);
  promises->current = &promises->planned;
  promises->fault_free_ns = NEVER;
  cluster->offered = offered;
  cluster->offered_owner = promises;
  return promises;
}

static void free_regime(struct regime *regime) {
  free(regime->periods.spans);
  free(regime->transfers.spans);
}

void sim_promises_free(struct sim_promises *promises) {
  promises->cluster->offered = NULL;
  free_regime(&promises->planned);
  free_regime(&promises->healed);
  free(promises);
}

/* -- fault-free periods ---------------------------------------------------------------------------------- */

static void add_span(struct spans *spans, int64_t from_ns, int64_t to_ns) {
  ARRAY_MAKE_ROOM(spans->spans, spans->count, spans->capacity);
  spans->spans[spans->count++] = (struct availability_span){from_ns, to_ns};
}

static bool run_until(struct sim_cluster *cluster, int64_t until_ns) {
  return sim_run(cluster->world, later(until_ns, sim_now_ns(cluster->world)), &cluster->violated);
}

/* Returns the current term if all nodes are healthy members, follow one primary and have applied all
 * committed entries, and no membership change or snapshot transfer is in progress. Otherwise returns 0. */
static uint64_t agreed_term(const struct sim_cluster *cluster) {
  const int primary = sim_cluster_primary(cluster);
  if (primary < 0 || cluster->changes_pending > 0 ||
      cluster_status(cluster, (size_t)primary).role != ROLE_PRIMARY)
    return 0;
  const uint64_t term = cluster->nodes[primary].term;
  for (size_t i = 0; i < cluster->plan->nodes; i++) {
    const struct sim_node *node = &cluster->nodes[i];
    if (!node->up || node->ending || node->exit_expected_until_ns >= sim_now_ns(cluster->world) ||
        sim_store_has_failed(cluster->world, i) || node->term != term ||
        node->leader != (uint64_t)primary + 1 ||
        invariants_applied(cluster->invariants, i) != invariants_highest(cluster->invariants) ||
        !sim_cluster_is_member(cluster, i))
      return 0;
    const struct journal_status status = cluster_status(cluster, i).journal;
    if (status.disk_full || status.snapshots.sending || status.snapshots.installing)
      return 0;
  }
  return term;
}

/* Starts a fault-free period once the nodes have agreed long enough for timers and connections to recover. */
static void check_agreement(struct sim_promises *promises) {
  const struct plan *plan = promises->cluster->plan;
  const int64_t now_ns = sim_now_ns(promises->cluster->world);
  const int64_t recovery_ns = later(2 * election_ns(plan), plan->attempt_timeout_ns + CLIENT_CONNECT_NS);
  if (promises->fault_free_ns != NEVER || now_ns < promises->quiet_ns ||
      (promises->term != 0 && now_ns < promises->agreed_ns + recovery_ns))
    return;
  const uint64_t term = agreed_term(promises->cluster);
  if (term != 0 && term == promises->term) {
    promises->fault_free_ns = now_ns;
    sim_trace(promises->cluster->world, "calm", -1, -1, 0,
              "fault-free period begins: responses are due within %.1f ms",
              (double)promises->current->bounds.answer_ns / 1e6);
  } else if (term != 0) {
    promises->term = term;
    promises->agreed_ns = now_ns;
  }
}

/* Ends the current fault-free period. The next one cannot begin within `for_ns`. */
static void disturb(struct sim_promises *promises, int64_t for_ns) {
  const int64_t now_ns = sim_now_ns(promises->cluster->world);
  if (promises->fault_free_ns < now_ns)
    add_span(&promises->current->periods, promises->fault_free_ns, now_ns - 1);
  promises->fault_free_ns = NEVER;
  promises->term = 0;
  promises->quiet_ns = later(promises->quiet_ns, now_ns + for_ns);
}

/* Records a leadership transfer within a fault-free period and returns true. Returns false if the bounds do
 * not cover it, for example because it overlaps another transfer. */
static bool record_transfer(struct sim_promises *promises) {
  struct regime *regime = promises->current;
  const struct spans *earlier = &regime->transfers;
  const int64_t now_ns = sim_now_ns(promises->cluster->world);
  if (promises->fault_free_ns == NEVER || !regime->covers_transfers ||
      (earlier->count > 0 && earlier->spans[earlier->count - 1].to_ns >= now_ns))
    return false;
  add_span(&regime->transfers, now_ns, now_ns + regime->bounds.transfer_ns);
  return true;
}

static int64_t slow_frame_ns(const struct plan *plan) {
  return SLOW_FRAME_TRIPS * trip_ns(&plan->environment);
}

/* Ends the fault-free period, unless the fault is a leadership transfer that the bounds cover. Slowed disk
 * requests and frames may outlast their fault, so the next period is delayed for those too. */
void sim_promises_on_fault(void *owner, enum fault_kind kind, int64_t for_ns) {
  struct sim_promises *promises = owner;
  int64_t lingers_ns = 0;
  if (kind == FAULT_DISK_SLOW)
    lingers_ns = SLOW_DISK_NS;
  else if (kind == FAULT_LINK_MESS)
    lingers_ns = slow_frame_ns(promises->cluster->plan);
  if (kind != FAULT_MEMBERSHIP_TRANSFER || !record_transfer(promises))
    disturb(promises, for_ns + lingers_ns);
}

/* Called when a node takes a snapshot to send. If the log keeps few trailing entries, even a briefly lagging
 * follower needs a snapshot without any fault. In such plans, this ends the fault-free period. */
static void offered(void *owner) {
  struct sim_promises *promises = owner;
  const struct plan *plan = promises->cluster->plan;
  if (plan->snapshot_trailing < PLAN_TRAILING || plan->limits.trailing_bytes != 0)
    disturb(promises, 0);
}

bool sim_promises_run_faults(struct sim_promises *promises) {
  struct sim_cluster *cluster = promises->cluster;
  const int64_t end_ns = cluster->plan->duration_ns;
  for (int64_t at_ns = CHECK_INTERVAL_NS; promises->planned.promises && at_ns < end_ns;
       at_ns += CHECK_INTERVAL_NS) {
    if (!run_until(cluster, at_ns))
      return false;
    check_agreement(promises);
  }
  if (!run_until(cluster, end_ns))
    return false;
  /* Healing ends all faults, but slow requests that are already in progress continue. */
  const struct plan *plan = cluster->plan;
  const bool slow =
      promises->quiet_ns > end_ns || !loses_nothing(&plan->environment) || !promises->planned.fast;
  promises->quiet_ns = 0;
  disturb(promises, (slow ? later(SLOW_DISK_NS, slow_frame_ns(plan)) : 0) +
                        (plan->late_messages > 0 ? sim_latest_message_ns(plan) : 0));
  promises->current = &promises->healed;
  return true;
}

/* -- after healing -------------------------------------------------------------------------------------- */

/* Transfers leadership to a random other voter, if there is one. */
static void transfer_leadership(struct sim_promises *promises, struct random *random) {
  struct sim_cluster *cluster = promises->cluster;
  const size_t nodes = cluster->plan->nodes, first = (size_t)random_below(random, nodes);
  for (size_t i = 0; i < nodes; i++) {
    const size_t node = (first + i) % nodes;
    if ((int)node == sim_cluster_primary(cluster) || !sim_cluster_votes(cluster, node))
      continue;
    if (!record_transfer(promises))
      return;
    sim_trace(cluster->world, "calm", -1, -1, 0, "requesting a leadership transfer to n%zu", node + 1);
    sim_cluster_transfer(cluster, node);
    return;
  }
}

/* Runs one probe burst. With a transfer, the requests start just before it or at a random step of it. */
static bool run_probe(struct sim_promises *promises, bool with_transfer, struct random *random) {
  struct sim_cluster *cluster = promises->cluster;
  const int64_t step_ns = trip_ns(sim_environment(cluster->world)), now_ns = sim_now_ns(cluster->world);
  const int64_t offset_ns = with_transfer ? random_between(random, -2 * step_ns, 6 * step_ns) : 0;
  sessions_start_probe(cluster->sessions, now_ns + later(offset_ns, 0), step_ns, random);
  if (!run_until(cluster, now_ns - offset_ns))
    return false;
  if (with_transfer)
    transfer_leadership(promises, random);
  while (sessions_in_probe(cluster->sessions))
    if (!run_until(cluster, sim_now_ns(cluster->world) + 4 * step_ns))
      return false;
  const struct spans *transfers = &promises->healed.transfers;
  return !with_transfer || transfers->count == 0 ||
         run_until(cluster, transfers->spans[transfers->count - 1].to_ns + 1);
}

static bool run_until_fault_free(struct sim_promises *promises) {
  struct sim_cluster *cluster = promises->cluster;
  const struct plan *plan = cluster->plan;
  const int64_t until_ns = later(promises->quiet_ns, sim_now_ns(cluster->world)) + RECOVERY_TIMEOUT_NS;
  if (!promises->healed.promises)
    return true;
  for (size_t i = 0; i < plan->nodes; i++)
    if (!sim_cluster_is_member(cluster, i))
      return true; /* a removed node is never added back, so the nodes cannot agree */
  while (promises->fault_free_ns == NEVER && sim_now_ns(cluster->world) < until_ns) {
    if (!run_until(cluster, sim_now_ns(cluster->world) + CHECK_INTERVAL_NS))
      return false;
    check_agreement(promises);
  }
  return true;
}

bool sim_promises_await_fault_free(struct sim_promises *promises, bool *fault_free) {
  if (!run_until_fault_free(promises))
    return false;
  *fault_free = promises->fault_free_ns != NEVER;
  disturb(promises, 0);
  return true;
}

bool sim_promises_run_probes(struct sim_promises *promises) {
  struct sim_cluster *cluster = promises->cluster;
  const struct plan *plan = cluster->plan;
  if (plan->volleys == 0)
    return true;
  if (!run_until_fault_free(promises))
    return false;
  struct random random;
  sim_stream(cluster->world, "volleys", 0, &random);
  for (size_t left = plan->volleys, transfers = plan->hand_overs;
       left > 0 && promises->fault_free_ns != NEVER; left--) {
    const bool with_transfer = random_below(&random, left) < transfers;
    transfers -= with_transfer;
    if (!run_probe(promises, with_transfer, &random))
      return false;
  }
  if (promises->fault_free_ns != NEVER && !run_until(cluster, sim_now_ns(cluster->world) + 1))
    return false;
  disturb(promises, 0);
  return true;
}

/* -- checking -------------------------------------------------------------------------------------------- */

static bool is_exempt(void *context, const struct operation *operation) {
  return sessions_may_fail(context, operation);
}

static uint64_t judge_regime(struct sim_cluster *cluster, const struct regime *regime) {
  const struct history *history = sessions_history(cluster->sessions);
  const struct availability_periods conditions = {.periods = regime->periods.spans,
                                                  .period_count = regime->periods.count,
                                                  .transfers = regime->transfers.spans,
                                                  .transfer_count = regime->transfers.count,
                                                  .exempt = is_exempt,
                                                  .context = cluster->sessions};
  struct availability_result result;
  if (conditions.period_count == 0)
    return 0;
  availability_judge(history, &conditions, &regime->bounds, &result);
  /* Report errors before latency: a failed operation is usually late too, and the error is more
   * informative. */
  static const enum availability_rule order[AVAILABILITY_RULES] = {AVAILABILITY_TRANSFER, AVAILABILITY_ERRORS,
                                                                   AVAILABILITY_RESPONSE_TIME};
  for (size_t i = 0; i < AVAILABILITY_RULES; i++) {
    const enum availability_rule promise = order[i];
    char name[32], text[AVAILABILITY_TEXT_SIZE];
    if (!result.promises[promise].broken)
      continue;
    snprintf(name, sizeof name, "calm-%s", availability_rule_name(promise));
    availability_explain(history, &regime->bounds, &result, promise, 0, text, sizeof text);
    cluster_violate(cluster, EVIDENCE_INVARIANT, name, "%s", text);
  }
  return result.judged;
}

uint64_t sim_promises_judge(struct sim_promises *promises) {
  const uint64_t judged = judge_regime(promises->cluster, &promises->planned);
  return judged + judge_regime(promises->cluster, &promises->healed);
}
