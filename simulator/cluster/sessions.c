/* sessions.c: runs the clients' operations and records their history; the simulated workloads/session.c.
 *
 *   RESTING --think, generate, record--> BUSY --response, record--> RESTING
 *
 * After an unknown outcome (info), a session is NUMBERLESS until it gets a new client number.
 *
 * All clients work in the same bursts, with silence in between. In a burst they contend for the same names,
 * and silence costs nothing to simulate.
 *
 * Each session is one process of the history, with one operation at a time. The sessions of a team model
 * threads of one program: they share a client and a client number, which thus has several operations
 * outstanding. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "histories/histories.h"
#include "simulator/cluster/client.h"
#include "simulator/cluster/cluster_internal.h"
#include "simulator/scenarios/requests/mounted.h"
#include "simulator/scenarios/requests/odd.h"
#include "simulator/scenarios/requests/reply_checks.h"
#include "simulator/scenarios/requests/worker.h"
#include "workloads/workloads.h"

/* Extra client numbers per reservation. A session needs a new number after an unknown outcome. */
#define NUMBERS_SPARE 4
#define PROBE_DRAWS 16 /* maximum attempts to generate an operation of the probe burst's kind */
#define COMPETITORS 2  /* maximum number of clients that one mutation wakes */
#define WAVES 2        /* maximum length of a chain of clients waking each other */
#define THINK_RUSHED_NS (2 * NS_PER_MS)
#define RETRY_NS (50 * NS_PER_MS)
#define THINK_LIMIT_NS NS_PER_S           /* think time limit during the liveness check */
#define THINK_HEALED_NS (500 * NS_PER_MS) /* cap on the mean think time after healing */

enum sim_session_state { SESSION_NUMBERLESS, SESSION_RESTING, SESSION_BUSY, SESSION_STOPPED };

/* The kind of operations in a probe burst. */
enum probe_kind { PROBE_ANY, PROBE_READS, PROBE_MUTATIONS, PROBE_KINDS };

struct team {
  struct master_client *client, *reader; /* `reader` sends reads to any node; may be NULL */
  /* The two halves of the team's latest op id: its newest client number, and the last sequence number
   * used. */
  uint32_t number, sequence;
  size_t first; /* the node to try first */
  bool knows_one_node, learns, single_attempts;
};

struct sim_session {
  struct sessions *all;
  size_t index;
  enum sim_session_state state;
  struct team *team;
  struct random random;
  uint32_t number; /* process number in the history; 0 if none yet */
  /* Incremented for each pause. A wake-up that was scheduled with an older value is ignored. */
  uint64_t rest;
  struct request request;               /* the current operation */
  struct bytes text;                    /* storage for the request's strings */
  const struct sim_session *competitor; /* the session whose mutation woke this one, or NULL */
  /* Position in a chain of wake-ups: the competitor's wave plus one, or 0 if no mutation woke this
   * session. */
  unsigned wave;
  int64_t invoked_ns;
  unsigned open_attempts; /* attempts of the mutation that reached a node and were not refused */
  size_t position;        /* index of the operation in the history */
  bool foreign;           /* the operation did not come from the workload */
  bool answered; /* Since healing, an operation has succeeded, or failed because of the namespace's state. */
  /* The last outcome is unknown, so the history allows no more operations under this process number. */
  bool in_doubt;
  bool in_probe; /* has a pending request of a probe burst */
};

struct sessions {
  struct sim_cluster *cluster;
  struct generator *generator;
  struct odd *odd; /* NULL if the plan has no odd_operations */
  struct history *history;
  struct sim_session *sessions;
  size_t count;
  struct team *teams;
  size_t team_count;
  struct bytes may_fail; /* one byte per operation of the history: sessions_may_fail() */
  enum probe_kind probe_kind;
  struct master_client *control; /* reserves client numbers */
  uint32_t next_number, number_count;
  bool reserving;
  int64_t reserved_ns;
  uint64_t drawn;
  size_t rushed;       /* number of operations still to start with almost no pause */
  size_t next_omitted; /* cursor into plan->omitted */
  bool healed, stopped, ended;
  int64_t burst_begin_ns, burst_end_ns;
  struct random pace, race_random;
  uint64_t ok, fail, info;
  struct wakeup *wakeups;
};

/* A scheduled wake-up. sim_sessions_free() clears `all`, which cancels it. */
struct wakeup {
  struct wakeup *previous, *next;
  struct sessions *all;        /* NULL once the sessions are freed */
  struct sim_session *session; /* NULL to retry the reservation of client numbers */
  uint64_t rest;
};

static void start(struct sim_session *session);
static void provide_numbers(struct sessions *all);

/* -- time ----------------------------------------------------------------------------------------------- */

static void on_wakeup(void *owner, bool happens) {
  const struct wakeup wakeup = *(struct wakeup *)owner;
  if (wakeup.previous)
    wakeup.previous->next = wakeup.next;
  else if (wakeup.all)
    wakeup.all->wakeups = wakeup.next;
  if (wakeup.next)
    wakeup.next->previous = wakeup.previous;
  free(owner);
  if (!happens || !wakeup.all)
    return;
  if (!wakeup.session)
    provide_numbers(wakeup.all);
  else if (wakeup.session->rest == wakeup.rest)
    start(wakeup.session);
}

static void schedule_wakeup(struct sessions *all, struct sim_session *session, int64_t at_ns) {
  struct wakeup *wakeup = xmalloc(sizeof *wakeup);
  *wakeup = (struct wakeup){
      .next = all->wakeups, .all = all, .session = session, .rest = session ? session->rest : 0};
  if (wakeup->next)
    wakeup->next->previous = wakeup;
  all->wakeups = wakeup;
  sim_at(all->cluster->world, at_ns, on_wakeup, wakeup);
}

static int64_t draw_exponential(struct random *random, int64_t mean_ns) {
  return mean_ns > 0 ? (int64_t)random_exponential(random, (double)mean_ns) : 0;
}

/* Returns `at_ns` if it is within a burst, or else the start of the next burst. */
static int64_t in_burst(struct sessions *all, int64_t at_ns) {
  const struct plan *plan = all->cluster->plan;
  if (all->healed || plan->silence_ns <= 0 || plan->burst_ns <= 0)
    return at_ns;
  while (at_ns > all->burst_end_ns) {
    all->burst_begin_ns = all->burst_end_ns + draw_exponential(&all->pace, plan->silence_ns);
    all->burst_end_ns = all->burst_begin_ns + draw_exponential(&all->pace, plan->burst_ns);
  }
  return at_ns > all->burst_begin_ns ? at_ns : all->burst_begin_ns;
}

static bool is_done(const struct sim_session *session) {
  const struct sessions *all = session->all;
  if (all->stopped)
    return !session->in_probe;
  return all->healed ? session->answered && all->rushed == 0 : all->drawn >= all->cluster->plan->operations;
}

static void rest(struct sim_session *session) {
  struct sessions *all = session->all;
  session->state = is_done(session) ? SESSION_STOPPED : SESSION_RESTING;
  session->rest++;
  session->competitor = NULL;
  session->wave = 0;
  if (session->state == SESSION_STOPPED)
    return;
  const int64_t mean_ns = all->rushed > 0 ? THINK_RUSHED_NS : all->cluster->plan->think_ns;
  const bool brief = all->healed && mean_ns > THINK_HEALED_NS;
  const int64_t think_ns = draw_exponential(&session->random, brief ? THINK_HEALED_NS : mean_ns);
  const int64_t now_ns = sim_now_ns(all->cluster->world);
  schedule_wakeup(all, session, in_burst(all, now_ns + 1 + think_ns));
}

/* Ends a session's pause early, within `trips` network delays. */
static void wake(struct sim_session *session, int64_t trips) {
  struct sessions *all = session->all;
  const struct environment *environment = sim_environment(all->cluster->world);
  const int64_t within_ns = trips * (environment->delay_ns + environment->jitter_ns);
  session->rest++;
  schedule_wakeup(all, session,
                  sim_now_ns(all->cluster->world) + random_between(&all->race_random, 0, within_ns));
}

/* Wakes other clients to race with this mutation: their requests arrive just before it, or before it commits.
 * A rename is twice as likely to wake them, because it has two names. */
static void wake_competitors(struct sim_session *session) {
  struct sessions *all = session->all;
  const double names = session->request.args.kind == OPERATION_RENAME ? 2 : 1;
  if (all->healed || session->wave == WAVES ||
      !random_chance(&all->race_random, names * all->cluster->plan->races))
    return;
  const size_t first = (size_t)random_below(&all->race_random, all->count);
  for (size_t i = 0, woken = 0; i < all->count && woken < COMPETITORS; i++) {
    struct sim_session *other = &all->sessions[(first + i) % all->count];
    if (other->state != SESSION_RESTING || other->competitor)
      continue;
    other->competitor = session;
    other->wave = session->wave + 1;
    wake(other, 1);
    woken++;
  }
}

/* Wakes clients so that their requests arrive while the new leader is still establishing itself. */
void sessions_elected(struct sessions *all) {
  for (size_t i = 0; i < all->count && !all->healed; i++)
    if (all->sessions[i].state == SESSION_RESTING &&
        random_chance(&all->race_random, all->cluster->plan->election_wakes))
      wake(&all->sessions[i], 4);
}

/* -- client numbers -------------------------------------------------------------------------------------- */

static uint32_t block_size(const struct sessions *all) {
  return (uint32_t)all->count + NUMBERS_SPARE;
}

static void reserved(void *context, const struct reply *reply) {
  struct sessions *all = context;
  if (all->ended)
    return;
  if (reply->outcome != OUTCOME_OK) {
    schedule_wakeup(all, NULL, sim_now_ns(all->cluster->world) + RETRY_NS);
    return;
  }
  all->reserving = false;
  all->reserved_ns = sim_now_ns(all->cluster->world);
  if (reply->first_client < all->next_number + all->number_count)
    cluster_note(all->cluster, "unique-ids", "client number %" PRIu32 " is issued twice",
                 reply->first_client);
  all->next_number = reply->first_client;
  all->number_count = block_size(all);
  provide_numbers(all);
}

static void provide_numbers(struct sessions *all) {
  bool wanted = false;
  for (size_t i = 0; i < all->count; i++) {
    struct sim_session *session = &all->sessions[i];
    if (session->state != SESSION_NUMBERLESS)
      continue;
    wanted = true;
    if (all->number_count == 0)
      break;
    all->number_count--;
    session->number = session->team->number = all->next_number++;
    session->team->sequence = 0;
    session->in_doubt = false;
    rest(session);
    wanted = false;
  }
  if (!wanted || all->stopped)
    return;
  all->reserving = true;
  master_client_reserve(all->control, block_size(all), reserved, all);
}

static void await_number(struct sim_session *session) {
  struct sessions *all = session->all;
  const int64_t idle_ns = (int64_t)all->cluster->plan->limits.client_idle_s * NS_PER_S;
  session->state = SESSION_NUMBERLESS;
  if (idle_ns > 0 && sim_now_ns(all->cluster->world) - all->reserved_ns > idle_ns / 2)
    all->number_count = 0; /* the master is about to expire the unused numbers */
  if (!all->reserving)
    provide_numbers(all);
}

/* -- operations ------------------------------------------------------------------------------------------ */

static void fold_text(struct sim_world *world, struct text text) {
  if (text.data)
    sim_fold(world, checksum(text.data, text.size));
}

static void fold_answer(struct sim_world *world, enum outcome outcome, const struct answer *answer) {
  sim_fold(world, (uint64_t)outcome << 32 | (uint64_t)answer->code);
  if (outcome != OUTCOME_OK)
    return;
  sim_fold(world, answer->creator);
  sim_fold(world, answer->version << 2 | (uint64_t)answer->exists << 1 | answer->completed);
  sim_fold(world, answer->length << 16 ^ answer->child_count);
  fold_text(world, answer->value);
  for (size_t i = 0; i < answer->entry_count; i++) {
    fold_text(world, answer->entries[i].name);
    sim_fold(world, answer->entries[i].creator);
  }
  for (size_t i = 0; i < answer->block_entry_count; i++)
    sim_fold(world, answer->blocks[i].block ^ answer->blocks[i].length << 1 ^ answer->blocks[i].committed);
  for (size_t i = 0; i < answer->item_count; i++)
    sim_fold(world, answer->items[i].creator ^ answer->items[i].version);
}

static void trace_operation(struct sim_session *session, const char *kind,
                            const struct operation *operation) {
  struct sim_world *world = session->all->cluster->world;
  char text[400];
  if (!sim_traced(world))
    return;
  if (operation)
    operation_print(operation, text, sizeof text);
  else
    arguments_print(session->all->history->operations[session->position].arguments, text, sizeof text);
  const uint64_t op_id = session->request.op_id;
  sim_trace(world, kind, -2 - (int)session->index, -1, 0, "%" PRIu32 "-%" PRIu32 " %s",
            op_id ? (uint32_t)(op_id >> 32) : session->number, (uint32_t)op_id, text);
}

static void count(struct sessions *all, enum outcome outcome) {
  if (outcome == OUTCOME_OK)
    all->ok++;
  else if (outcome == OUTCOME_FAIL)
    all->fail++;
  else
    all->info++;
}

void sessions_arrived(struct sessions *all, const struct request *request) {
  for (size_t i = 0; request->op_id != 0 && i < all->count; i++) {
    struct sim_session *session = &all->sessions[i];
    const uint64_t op_id = session->state == SESSION_BUSY ? session->request.op_id : 0;
    session->open_attempts += op_id == request->op_id;
    if (op_id >> 32 == request->retry_floor >> 32 && op_id < request->retry_floor)
      cluster_note(all->cluster, "retry-floor",
                   "a retry floor lets the master forget %" PRIu64 "-%" PRIu32
                   ", for which client %zu is still waiting",
                   op_id >> 32, (uint32_t)op_id, i + 1);
  }
}

void sessions_refused(struct sessions *all, uint64_t op_id) {
  for (size_t i = 0; i < all->count; i++)
    if (all->sessions[i].state == SESSION_BUSY && all->sessions[i].request.op_id == op_id)
      all->sessions[i].open_attempts--;
}

static void check_answer(const struct sim_session *session, const struct reply *reply) {
  struct sim_cluster *cluster = session->all->cluster;
  const int64_t took_ns = sim_now_ns(cluster->world) - session->invoked_ns,
                timeout_ns = cluster->plan->request_timeout_ns;
  const char *invariant =
      reply_violates(reply, took_ns, timeout_ns, !session->team->single_attempts, session->open_attempts);
  if (invariant)
    cluster_note(cluster, invariant,
                 "the %s of client %zu ends with \"%s\" after %.3f s, with a timeout of %.3f s",
                 operation_name(session->request.args.kind), session->index + 1,
                 answer_name(reply->answer.code), (double)took_ns / 1e9, (double)timeout_ns / 1e9);
}

static void answered(void *context, const struct reply *reply) {
  static const char *const kinds[] = {"ok", "fail", "info"};
  struct sim_session *session = context;
  struct sessions *all = session->all;
  if (all->ended)
    return;
  struct sim_world *world = all->cluster->world;
  const struct arguments *args = &session->request.args;
  const enum outcome outcome = reply->outcome;
  const struct answer specified = mounted_answer_as_specified(args, &reply->answer);
  check_answer(session, reply);
  history_complete(all->history, session->position, outcome, &specified, sim_now_ns(world));
  struct operation *operation = &all->history->operations[session->position];
  operation->node = reply->node ? (int32_t)reply->node : -1;
  history_set_hints(all->history, operation, (struct hints){reply->commit, reply->term});
  fold_answer(world, outcome, &reply->answer);
  trace_operation(session, kinds[outcome], operation);
  count(all, outcome);
  if (all->cluster->reports && outcome == OUTCOME_OK && args->kind == OPERATION_ADD_BLOCK)
    reports_learn(all->cluster->reports, reply->answer.block);
  if (all->cluster->worker && outcome == OUTCOME_OK && args->kind == OPERATION_ADD_BLOCK)
    sim_worker_learn(all->cluster->worker, reply->answer.block, args->path);
  if (!session->foreign)
    generator_learn(all->generator, session->index, args, outcome, &reply->answer);
  if (outcome == OUTCOME_OK || answer_is_observation(reply->answer.code))
    session->answered = true;
  session->in_doubt = outcome == OUTCOME_INFO;
  session->in_probe = false;
  if (outcome == OUTCOME_INFO && !is_done(session))
    await_number(session);
  else
    rest(session);
}

/* Returns true if the shrinker removed this operation. It is still generated, to keep the random streams
 * aligned. */
static bool is_omitted(struct sessions *all) {
  const struct plan *plan = all->cluster->plan;
  const uint64_t number = all->drawn++;
  while (all->next_omitted < plan->omitted_count && plan->omitted[all->next_omitted] < number)
    all->next_omitted++;
  return !all->healed && all->next_omitted < plan->omitted_count &&
         plan->omitted[all->next_omitted] == number;
}

static void draw_operation(struct sim_session *session, struct arguments *drawn) {
  struct sessions *all = session->all;
  /* Do not race with a replaced operation (see replace_operation()) that has a destination: the workload
   * would parse that path as one of its own names. */
  if (session->competitor &&
      !(session->competitor->foreign && session->competitor->request.args.destination.size > 0)) {
    generator_next_against(all->generator, session->index, &session->competitor->request.args, drawn);
    return;
  }
  unsigned left = session->in_probe && all->probe_kind != PROBE_ANY ? PROBE_DRAWS : 1;
  do
    generator_next(all->generator, session->index, drawn);
  while (--left > 0 && operation_is_mutation(drawn->kind) != (all->probe_kind == PROBE_MUTATIONS));
}

/* Replaces the operation with a recursive delete of a random ancestor, since workloads rarely delete much.
 * Other clients keep using the subtree's names while it is reclaimed. */
static bool delete_above(struct sim_session *session, struct arguments *drawn) {
  size_t size = 0, above = 0;
  for (size_t i = 1; i < drawn->path.size; i++)
    if (drawn->path.data[i] == '/' && random_below(&session->random, ++above) == 0)
      size = i;
  if (size > 0)
    *drawn = (struct arguments){
        .kind = OPERATION_DELETE, .path = text_make(drawn->path.data, size), .recursive = true};
  return size > 0;
}

static bool happens(struct sim_session *session, double chance) {
  return chance > 0 && !session->all->healed && random_chance(&session->random, chance);
}

/* Randomly replaces the workload's operation with a mount, an odd operation or a subtree delete. Returns true
 * if it did. */
static bool replace_operation(struct sim_session *session, struct arguments *drawn) {
  const struct sim_cluster *cluster = session->all->cluster;
  if (happens(session, cluster->plan->mount_operations))
    *drawn = mounted_draw(cluster->mounted, &session->random);
  else if (happens(session, cluster->plan->odd_operations))
    odd_change(session->all->odd, &session->random, drawn);
  else
    return operation_is_mutation(drawn->kind) && happens(session, cluster->plan->subtree_deletes) &&
           delete_above(session, drawn);
  return true;
}

static void start(struct sim_session *session) {
  struct sessions *all = session->all;
  struct team *team = session->team;
  struct sim_world *world = all->cluster->world;
  struct arguments drawn;
  if (session->state != SESSION_RESTING)
    return;
  if (is_done(session)) {
    session->state = SESSION_STOPPED;
    return;
  }
  all->rushed -= all->rushed > 0;
  draw_operation(session, &drawn);
  session->competitor = NULL;
  session->foreign = replace_operation(session, &drawn);
  if (is_omitted(all)) {
    rest(session);
    return;
  }
  struct request *request = &session->request;
  const bool reads = !operation_is_mutation(drawn.kind);
  request->op_id = reads ? 0 : (uint64_t)team->number << 32 | ++team->sequence;
  arguments_keep(&drawn, bytes_reserve(&session->text, arguments_size(&drawn)), &request->args);
  const struct arguments specified = mounted_as_specified(all->cluster->mounted, &request->args);
  session->open_attempts = 0;
  session->invoked_ns = sim_now_ns(world);
  session->position =
      history_invoke(all->history, session->number, request->op_id, &specified, session->invoked_ns);
  bytes_append_u8(&all->may_fail, team->knows_one_node || team->single_attempts);
  sim_fold(world, request->op_id << 8 | (uint64_t)drawn.kind);
  fold_text(world, request->args.path);
  trace_operation(session, "invoke", NULL);
  session->state = SESSION_BUSY;
  const bool anywhere = reads && session->index < all->cluster->plan->any_readers;
  master_client_submit(anywhere ? team->reader : team->client, request, answered, session);
  if (!reads)
    wake_competitors(session);
}

/* -- setup and control ----------------------------------------------------------------------------------- */

/* Opens a team whose first session is `index`. As in workloads/session.c, neighbours prefer different
 * nodes. */
static void open_team(struct sessions *all, size_t index) {
  const size_t number = all->team_count++;
  struct team *team = &all->teams[number];
  const size_t first = workload_knows_one_node(number) ? number / 8 * 2 + number % 2 : number;
  struct sim_client_options options = {.number = index,
                                       .first = first % all->cluster->plan->nodes,
                                       .only_first = workload_knows_one_node(number),
                                       .learns = all->cluster->plan->hints &&
                                                 !cluster_members_are_fixed(all->cluster),
                                       .single_attempts = number == 1 && all->cluster->plan->single_attempts};
  *team = (struct team){.client = sim_client_open(all->cluster, &options),
                        .first = options.first,
                        .learns = options.learns,
                        .knows_one_node = options.only_first,
                        .single_attempts = options.single_attempts};
  options.any_node = true;
  if (index < all->cluster->plan->any_readers)
    team->reader = sim_client_open(all->cluster, &options);
}

static void open_session(struct sessions *all, size_t index) {
  const size_t outstanding = all->cluster->plan->outstanding;
  if (outstanding == 0 || index % outstanding == 0)
    open_team(all, index);
  all->sessions[index] =
      (struct sim_session){.all = all, .index = index, .team = &all->teams[all->team_count - 1]};
  sim_stream(all->cluster->world, "session", index, &all->sessions[index].random);
}

struct sessions *sessions_new(struct sim_cluster *cluster) {
  const struct plan *plan = cluster->plan;
  struct sessions *all = xcalloc(1, sizeof *all);
  struct error error;
  all->cluster = cluster;
  all->count = plan->clients;
  all->history = history_new();
  all->odd = plan->odd_operations > 0 ? odd_new() : NULL;
  sim_stream(cluster->world, "pace", 0, &all->pace);
  sim_stream(cluster->world, "meetings", 0, &all->race_random);
  struct random workload;
  sim_stream(cluster->world, "workload", 0, &workload);
  const struct generator_options options = {.workload = plan->workload,
                                            .seed = random_next(&workload),
                                            .operations_per_set = plan->operations_per_set,
                                            .prefix_names = plan->prefix_names};
  const int status = generator_new(&options, &all->generator, &error);
  assert(status == 0 && "the plan's workload was validated");
  all->sessions = xcalloc(all->count, sizeof *all->sessions);
  all->teams = xcalloc(all->count, sizeof *all->teams);
  for (size_t i = 0; i < all->count; i++)
    open_session(all, i);
  all->control = sim_client_open(cluster, &(struct sim_client_options){.number = all->count});
  all->burst_end_ns = draw_exponential(&all->pace, plan->burst_ns);
  provide_numbers(all);
  return all;
}

void sim_sessions_free(struct sessions *all) {
  all->ended = true;
  for (struct wakeup *at = all->wakeups, *next; at; at = next) {
    next = at->next;
    *at = (struct wakeup){0};
  }
  for (size_t i = 0; i < all->team_count; i++) {
    master_client_close(all->teams[i].client, NULL, NULL);
    if (all->teams[i].reader)
      master_client_close(all->teams[i].reader, NULL, NULL);
  }
  for (size_t i = 0; i < all->count; i++)
    bytes_free(&all->sessions[i].text);
  master_client_close(all->control, NULL, NULL);
  generator_free(all->generator);
  history_free(all->history);
  odd_free(all->odd);
  bytes_free(&all->may_fail);
  free(all->teams);
  free(all->sessions);
  free(all);
}

void sessions_healed(struct sessions *all) {
  all->healed = true;
  for (size_t i = 0; i < all->count; i++) {
    struct sim_session *session = &all->sessions[i];
    session->answered = false;
    if (session->state == SESSION_RESTING)
      rest(session);
    else if (session->state == SESSION_STOPPED)
      await_number(session);
  }
}

void sessions_rush(struct sessions *all, size_t operations) {
  all->rushed = operations;
  sessions_healed(all);
}

void sessions_stop(struct sessions *all) {
  all->stopped = true;
}

void sessions_start_probe(struct sessions *all, int64_t at_ns, int64_t within_ns, struct random *random) {
  assert(all->stopped);
  const double share = 0.3 + 0.7 * random_unit(random);
  all->probe_kind = (enum probe_kind)random_below(random, PROBE_KINDS);
  for (size_t i = 0; i < all->count; i++) {
    struct sim_session *session = &all->sessions[i];
    if (session->state != SESSION_STOPPED || session->in_doubt || session->team->knows_one_node ||
        !random_chance(random, share))
      continue;
    session->in_probe = true;
    session->state = SESSION_RESTING;
    session->rest++;
    schedule_wakeup(all, session, at_ns + random_between(random, 0, within_ns));
  }
}

bool sessions_in_probe(const struct sessions *all) {
  for (size_t i = 0; i < all->count; i++)
    if (all->sessions[i].in_probe)
      return true;
  return false;
}

bool sessions_may_fail(const struct sessions *all, const struct operation *operation) {
  return all->may_fail.data[operation - all->history->operations];
}

static bool can_find_primary(const struct sessions *all, const struct team *team) {
  return !team->knows_one_node ||
         (team->learns && !all->stopped && (int)team->first != all->cluster->absent &&
          sim_cluster_is_member(all->cluster, team->first));
}

size_t sessions_waiting(const struct sessions *all, char *names, size_t size) {
  size_t waiting = 0, length = 0;
  if (size > 0)
    *names = '\0';
  for (size_t i = 0; i < all->count; i++) {
    if (all->sessions[i].answered || !can_find_primary(all, all->sessions[i].team))
      continue;
    waiting++;
    if (length < size)
      length += (size_t)snprintf(names + length, size - length, "%s%zu", waiting > 1 ? ", " : "", i + 1);
  }
  return waiting;
}

void sessions_report(struct sessions *all, struct simulation_result *result) {
  result->operations = all->history->count;
  result->ok = all->ok;
  result->fail = all->fail;
  result->info = all->info;
}

const struct history *sessions_history(const struct sessions *all) {
  return all->history;
}

struct history *sessions_take_history(struct sessions *all) {
  struct history *taken = all->history;
  all->history = NULL;
  return taken;
}
