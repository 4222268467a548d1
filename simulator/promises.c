/* promises.c: see promises.h.
 *
 *   fault      lingers   nodes agree   clients recover    calm                        fault
 *   #########-----------|------------|-----------------[--------<hand-over>--------]#######
 *
 * After healing the clients ask in volleys: some of them at one moment, and then nobody until all are
 * answered. Under steady load a request that the primary has forgotten to wake is woken by the next one; in a
 * volley there is no next one. */
#include "simulator/promises.h"

#include <stdio.h>
#include <stdlib.h>

#include "simulator/client.h"
#include "simulator/plan/plan.h"
#include "simulator/service.h"
#include "workloads/workloads.h"

#define LOOK_NS (100 * NS_PER_MS)      /* between two looks whether the nodes agree */
#define CALM_WITHIN_NS (10 * NS_PER_S) /* after healing; else there are no volleys */
#define SLOW_DISK_NS (3 * NS_PER_S)    /* the longest that a request of a disk or a store takes */
#define SLOW_FRAME_TRIPS 100           /* … and a slow frame */
#define CLIENT_PAUSE_NS                                                                                      \
  (100 * NS_PER_MS)           /* the client library's longest, before it turns to another node               \
                               */
#define QUEUE_AGE_NS NS_PER_S /* of a request, beyond which a primary refuses others */

/* What one operation of the workloads may need. */
#define WRITES_OF_COMMIT 4    /* the write before it, a new segment, its own */
#define READS_OF_OPERATION 16 /* of the store, one after the other: paths, inodes, the client's rows */
#define STEPS_OF_RECLAIM 64   /* of a deleted subtree, one row at a time */
/* The last entry, the call to stand, the votes, the first entry of the new term, the news of its commit. */
#define COMMITS_OF_HAND_OVER 5

struct spans {
  struct calm_span *spans;
  size_t count, capacity;
};

/* What is promised in one weather, and when it was calm in it. */
struct season {
  bool fast;                 /* a commit takes far less than an election time-out */
  bool promises, hands_over; /* at all; for hand-overs too */
  struct calm_bounds bounds;
  struct spans periods, hand_overs;
};

struct sim_promises {
  struct sim_cluster *cluster;
  struct season planned, healed, *season; /* one of them: the present */
  int64_t quiet_ns; /* when nothing is left of the faults so far, but for nodes that are down or behind */
  uint64_t term;    /* that the nodes were seen to agree on since; 0: none */
  int64_t agreed_ns;
  int64_t calm_ns; /* since when it is; NEVER: it is not */
};

/* -- bounds --------------------------------------------------------------------------------------------- */

static int64_t trip_ns(const struct weather *weather) {
  return weather->delay_ns + weather->jitter_ns;
}

static int64_t election_ns(const struct plan *plan) {
  return (int64_t)plan->election_timeout_ms * NS_PER_MS;
}

static int64_t later(int64_t a_ns, int64_t b_ns) {
  return a_ns > b_ns ? a_ns : b_ns;
}

/* It may be slower than a good day, but in nothing else worse. */
static bool loses_nothing(const struct weather *weather) {
  struct weather calm = weather_calm();
  calm.delay_ns = weather->delay_ns;
  calm.jitter_ns = weather->jitter_ns;
  calm.disk_ns = weather->disk_ns;
  calm.disk_jitter_ns = weather->disk_jitter_ns;
  calm.store_ns = weather->store_ns;
  for (size_t i = 0; i < weather_parameter_count; i++)
    if (parameter_get(&weather_parameters[i], weather) > parameter_get(&weather_parameters[i], &calm))
      return false;
  for (size_t i = 0; i < SIMULATOR_NODES_MAX; i++)
    if (weather->clock_drift[i] > 0.1 || weather->clock_drift[i] < -0.1)
      return false;
  return true;
}

/* With such limits a master refuses or forgets in any weather. */
static bool limits_cost_errors(const struct plan *plan) {
  return plan->queue_limit != 0 || plan->limits.client_idle_s != 0 || plan->limits.read_queries != 0 ||
         (plan->limits.retry_window != 0 && plan->outstanding > 1);
}

/* An operation may find every other client's and a step of maintenance before it, each in an entry of its
 * own, and its client may try every node first. Where that takes longer than clients wait, or a commit so
 * long that followers may stand, nothing is promised. */
static struct season season_of(const struct sim_cluster *cluster, const struct weather *weather) {
  const struct plan *plan = cluster->plan;
  const int64_t commit_ns =
      2 * trip_ns(weather) + WRITES_OF_COMMIT * (weather->disk_ns + weather->disk_jitter_ns);
  const int64_t read_ns = 2 * weather->store_ns;
  /* Reclaiming comes first in a batch, and may fill a small one. */
  const int64_t reclaim_ns = plan->limits.batch_bytes != 0 ? STEPS_OF_RECLAIM * commit_ns : 0;
  /* To a follower that has been silent, or has refused an entry, raft sends once a heartbeat. */
  const int64_t probe_ns = (int64_t)plan->heartbeat_ms * NS_PER_MS;
  const int64_t serve_ns =
      ((int64_t)plan->clients + 1) * (commit_ns + READS_OF_OPERATION * read_ns) + reclaim_ns + probe_ns;
  const int64_t find_ns = (int64_t)plan->nodes * (CLIENT_PAUSE_NS + 4 * trip_ns(weather));
  struct season season = {.bounds = {.answer_ns = find_ns + serve_ns,
                                     .hand_over_ns = COMMITS_OF_HAND_OVER * commit_ns + find_ns + serve_ns}};
  season.fast = 4 * commit_ns < election_ns(plan);
  season.promises = plan->promises && !cluster_members_are_fixed(cluster) && loses_nothing(weather) &&
                    !limits_cost_errors(plan) && serve_ns < plan->attempt_timeout_ns &&
                    serve_ns < QUEUE_AGE_NS && season.bounds.answer_ns < plan->request_timeout_ns &&
                    season.fast && 2 * trip_ns(weather) < CLIENT_CONNECT_NS;
  season.hands_over = season.bounds.answer_ns + season.bounds.hand_over_ns < plan->request_timeout_ns;
  return season;
}

static bool troubles_clients(const struct plan *plan) {
  return plan->refused_batches > 0 || plan->lost_answers > 0 || plan->late_messages > 0 ||
         plan->subtree_deletes > 0 || plan->table_errors > 0 || plan->odd_operations > 0 ||
         plan->mount_operations > 0 || plan->backups > 0;
}

static void offered(void *owner);

struct sim_promises *sim_promises_new(struct sim_cluster *cluster) {
  struct sim_promises *promises = xcalloc(1, sizeof *promises);
  const struct weather healed = weather_calm();
  promises->cluster = cluster;
  promises->planned = season_of(cluster, &cluster->plan->weather);
  promises->planned.promises &= !troubles_clients(cluster->plan);
  promises->healed = season_of(cluster, &healed);
  promises->season = &promises->planned;
  promises->calm_ns = NEVER;
  cluster->offered = offered;
  cluster->offered_owner = promises;
  return promises;
}

static void free_season(struct season *season) {
  free(season->periods.spans);
  free(season->hand_overs.spans);
}

void sim_promises_free(struct sim_promises *promises) {
  promises->cluster->offered = NULL;
  free_season(&promises->planned);
  free_season(&promises->healed);
  free(promises);
}

/* -- when it is calm ------------------------------------------------------------------------------------ */

static void add_span(struct spans *spans, int64_t from_ns, int64_t to_ns) {
  ARRAY_MAKE_ROOM(spans->spans, spans->count, spans->capacity);
  spans->spans[spans->count++] = (struct calm_span){from_ns, to_ns};
}

static bool run_until(struct sim_cluster *cluster, int64_t until_ns) {
  return sim_run(cluster->world, later(until_ns, sim_now_ns(cluster->world)), &cluster->violated);
}

/* The term in which all nodes are members, follow one primary, and have applied all; 0: they do not. */
static uint64_t agreed_term(const struct sim_cluster *cluster) {
  const int primary = sim_cluster_primary(cluster);
  if (primary < 0 || cluster->changes_asked > 0 ||
      cluster_status(cluster, (size_t)primary).role != ROLE_PRIMARY)
    return 0;
  const uint64_t term = cluster->nodes[primary].term;
  for (size_t i = 0; i < cluster->plan->nodes; i++) {
    const struct sim_node *node = &cluster->nodes[i];
    if (!node->up || node->ending || node->excused_until_ns >= sim_now_ns(cluster->world) ||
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

/* It is calm when the nodes have agreed for as long as timers and connections remember a fault. */
static void look(struct sim_promises *promises) {
  const struct plan *plan = promises->cluster->plan;
  const int64_t now_ns = sim_now_ns(promises->cluster->world);
  const int64_t recovery_ns = later(2 * election_ns(plan), plan->attempt_timeout_ns + CLIENT_CONNECT_NS);
  if (promises->calm_ns != NEVER || now_ns < promises->quiet_ns ||
      (promises->term != 0 && now_ns < promises->agreed_ns + recovery_ns))
    return;
  const uint64_t term = agreed_term(promises->cluster);
  if (term != 0 && term == promises->term) {
    promises->calm_ns = now_ns;
    sim_tell(promises->cluster->world, "calm", -1, -1, 0, "it is calm: answers come within %.1f ms",
             (double)promises->season->bounds.answer_ns / 1e6);
  } else if (term != 0) {
    promises->term = term;
    promises->agreed_ns = now_ns;
  }
}

/* It is not calm from now on, and not before so long has passed. */
static void disturb(struct sim_promises *promises, int64_t for_ns) {
  const int64_t now_ns = sim_now_ns(promises->cluster->world);
  if (promises->calm_ns < now_ns)
    add_span(&promises->season->periods, promises->calm_ns, now_ns - 1);
  promises->calm_ns = NEVER;
  promises->term = 0;
  promises->quiet_ns = later(promises->quiet_ns, now_ns + for_ns);
}

/* One at a time: clients are not promised the patience for several. */
static bool takes_hand_over(struct sim_promises *promises) {
  struct season *season = promises->season;
  const struct spans *earlier = &season->hand_overs;
  const int64_t now_ns = sim_now_ns(promises->cluster->world);
  if (promises->calm_ns == NEVER || !season->hands_over ||
      (earlier->count > 0 && earlier->spans[earlier->count - 1].to_ns >= now_ns))
    return false;
  add_span(&season->hand_overs, now_ns, now_ns + season->bounds.hand_over_ns);
  return true;
}

static int64_t slow_frame_ns(const struct plan *plan) {
  return SLOW_FRAME_TRIPS * trip_ns(&plan->weather);
}

/* What a fault has made slow is under way when it is over. */
void sim_promises_struck(void *owner, enum fault_kind kind, int64_t for_ns) {
  struct sim_promises *promises = owner;
  const int64_t lingers_ns = kind == FAULT_DISK_SLOW   ? SLOW_DISK_NS
                             : kind == FAULT_LINK_MESS ? slow_frame_ns(promises->cluster->plan)
                                                       : 0;
  if (kind != FAULT_MEMBERSHIP_TRANSFER || !takes_hand_over(promises))
    disturb(promises, for_ns + lingers_ns);
}

/* Where the log keeps next to nothing behind a snapshot, a follower that is a moment late needs one, in any
 * weather. */
static void offered(void *owner) {
  struct sim_promises *promises = owner;
  const struct plan *plan = promises->cluster->plan;
  if (plan->snapshot_trailing < PLAN_TRAILING || plan->limits.trailing_bytes != 0)
    disturb(promises, 0);
}

bool sim_promises_run_faults(struct sim_promises *promises) {
  struct sim_cluster *cluster = promises->cluster;
  const int64_t end_ns = cluster->plan->duration_ns;
  for (int64_t at_ns = LOOK_NS; promises->planned.promises && at_ns < end_ns; at_ns += LOOK_NS) {
    if (!run_until(cluster, at_ns))
      return false;
    look(promises);
  }
  if (!run_until(cluster, end_ns))
    return false;
  /* Healing ends every fault, but not what is under way. */
  const struct plan *plan = cluster->plan;
  const bool slow = promises->quiet_ns > end_ns || !loses_nothing(&plan->weather) || !promises->planned.fast;
  promises->quiet_ns = 0;
  disturb(promises, (slow ? later(SLOW_DISK_NS, slow_frame_ns(plan)) : 0) +
                        (plan->late_messages > 0 ? sim_latest_message_ns(plan) : 0));
  promises->season = &promises->healed;
  return true;
}

/* -- after healing -------------------------------------------------------------------------------------- */

/* To any other voter, if there is one. */
static void hand_over(struct sim_promises *promises, struct random *random) {
  struct sim_cluster *cluster = promises->cluster;
  const size_t nodes = cluster->plan->nodes, first = (size_t)random_below(random, nodes);
  for (size_t i = 0; i < nodes; i++) {
    const size_t node = (first + i) % nodes;
    if ((int)node == sim_cluster_primary(cluster) || !sim_cluster_votes(cluster, node))
      continue;
    if (!takes_hand_over(promises))
      return;
    sim_tell(cluster->world, "calm", -1, -1, 0, "the primary is asked to hand over to n%zu", node + 1);
    sim_cluster_transfer(cluster, node);
    return;
  }
}

/* The clients begin while a hand-over is at any of its steps, or just before it. */
static bool run_volley(struct sim_promises *promises, bool hands_over, struct random *random) {
  struct sim_cluster *cluster = promises->cluster;
  const int64_t step_ns = trip_ns(sim_weather(cluster->world)), now_ns = sim_now_ns(cluster->world);
  const int64_t offset_ns = hands_over ? random_between(random, -2 * step_ns, 6 * step_ns) : 0;
  sessions_volley(cluster->sessions, now_ns + later(offset_ns, 0), step_ns, random);
  if (!run_until(cluster, now_ns - offset_ns))
    return false;
  if (hands_over)
    hand_over(promises, random);
  while (sessions_in_volley(cluster->sessions))
    if (!run_until(cluster, sim_now_ns(cluster->world) + 4 * step_ns))
      return false;
  const struct spans *handed = &promises->healed.hand_overs;
  return !hands_over || handed->count == 0 || run_until(cluster, handed->spans[handed->count - 1].to_ns + 1);
}

static bool run_until_calm(struct sim_promises *promises) {
  struct sim_cluster *cluster = promises->cluster;
  const struct plan *plan = cluster->plan;
  const int64_t until_ns = later(promises->quiet_ns, sim_now_ns(cluster->world)) + CALM_WITHIN_NS;
  if (!promises->healed.promises)
    return true;
  for (size_t i = 0; i < plan->nodes; i++)
    if (!sim_cluster_is_member(cluster, i))
      return true; /* and nobody will add it */
  while (promises->calm_ns == NEVER && sim_now_ns(cluster->world) < until_ns) {
    if (!run_until(cluster, sim_now_ns(cluster->world) + LOOK_NS))
      return false;
    look(promises);
  }
  return true;
}

bool sim_promises_await_calm(struct sim_promises *promises, bool *calm) {
  if (!run_until_calm(promises))
    return false;
  *calm = promises->calm_ns != NEVER;
  disturb(promises, 0);
  return true;
}

bool sim_promises_run_volleys(struct sim_promises *promises) {
  struct sim_cluster *cluster = promises->cluster;
  const struct plan *plan = cluster->plan;
  if (plan->volleys == 0)
    return true;
  if (!run_until_calm(promises))
    return false;
  struct random random;
  sim_stream(cluster->world, "volleys", 0, &random);
  for (size_t left = plan->volleys, hand_overs = plan->hand_overs; left > 0 && promises->calm_ns != NEVER;
       left--) {
    const bool hands_over = random_below(&random, left) < hand_overs;
    hand_overs -= hands_over;
    if (!run_volley(promises, hands_over, &random))
      return false;
  }
  if (promises->calm_ns != NEVER && !run_until(cluster, sim_now_ns(cluster->world) + 1))
    return false;
  disturb(promises, 0);
  return true;
}

/* -- judging -------------------------------------------------------------------------------------------- */

static bool is_exempt(void *context, const struct operation *operation) {
  return sessions_take_chances(context, operation);
}

static uint64_t judge_season(struct sim_cluster *cluster, const struct season *season) {
  const struct history *history = sessions_history(cluster->sessions);
  const struct calm_weather weather = {.periods = season->periods.spans,
                                       .period_count = season->periods.count,
                                       .hand_overs = season->hand_overs.spans,
                                       .hand_over_count = season->hand_overs.count,
                                       .exempt = is_exempt,
                                       .context = cluster->sessions};
  struct calm_result result;
  if (weather.period_count == 0)
    return 0;
  calm_judge(history, &weather, &season->bounds, &result);
  /* Who ends in an error has waited too long as well: the error says more. */
  static const enum calm_promise order[CALM_PROMISES] = {CALM_HAND_OVER, CALM_ERRORS, CALM_IN_TIME};
  for (size_t i = 0; i < CALM_PROMISES; i++) {
    const enum calm_promise promise = order[i];
    char name[32], text[CALM_TEXT_SIZE];
    if (!result.promises[promise].broken)
      continue;
    snprintf(name, sizeof name, "calm-%s", calm_promise_name(promise));
    calm_say(history, &season->bounds, &result, promise, 0, text, sizeof text);
    cluster_violate(cluster, EVIDENCE_INVARIANT, name, "%s", text);
  }
  return result.judged;
}

uint64_t sim_promises_judge(struct sim_promises *promises) {
  const uint64_t judged = judge_season(promises->cluster, &promises->planned);
  return judged + judge_season(promises->cluster, &promises->healed);
}
