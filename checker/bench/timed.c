#include "checker/bench/timed.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "checker/bench/objects.h"
#include "checker/bench/server.h"

#define BURST_PERIOD_NS (50 * NS_PER_MS)
#define BURST_HOLD_NS (40 * NS_PER_MS)
#define LATE_NS (200 * NS_PER_MS)
#define VERY_LATE_NS (2 * NS_PER_S)
#define STRAGGLE_OPERATIONS 40
#define QUIET_DIRECTORY "/quiet" /* a directory that is never read */

enum step_kind { STEP_INVOKE, STEP_EFFECT, STEP_COMPLETE };

struct timed_step {
  int64_t at_ns;
  uint64_t tie_breaker; /* random tie-breaker for steps at the same time */
  enum step_kind kind;
  size_t client;   /* NO_CLIENT for an effect whose result never reaches the client */
  size_t position; /* index of the operation in the history, once it is invoked */
};

struct timed_client {
  int64_t process;
  enum outcome outcome;
  struct answer answer;
  uint64_t entry; /* journal index at which the current operation took effect; 0 until then, or if unknown */
};

/* The simulated outcome of an operation. */
enum fate { FATE_ANSWERED, FATE_REFUSED, FATE_UNKNOWN_DONE, FATE_UNKNOWN_STRAGGLES, FATE_UNKNOWN_LOST };

struct timed_world {
  const struct timed_simulation *timed;
  const struct history_simulation *simulation;
  struct random random;
  struct history *history;
  struct simulated_server *server;
  struct timed_client *clients;
  struct timed_step *steps; /* binary min-heap, ordered by time */
  size_t step_count, step_capacity;
  int64_t now_ns;
  uint64_t entry;
  char unseen_path[48];
};

/* -- The queue of scheduled steps ------------------------------------------------------------------------ */

static bool is_before(const struct timed_step *a, const struct timed_step *b) {
  return (COMPARE(a->at_ns, b->at_ns) ?: COMPARE(a->tie_breaker, b->tie_breaker)) < 0;
}

static void schedule(struct timed_world *world, int64_t at_ns, enum step_kind kind, size_t client,
                     size_t position) {
  const struct timed_step step = {at_ns, random_next(&world->random), kind, client, position};
  ARRAY_MAKE_ROOM(world->steps, world->step_count, world->step_capacity);
  size_t at = world->step_count++;
  for (; at > 0 && is_before(&step, &world->steps[(at - 1) / 2]); at = (at - 1) / 2)
    world->steps[at] = world->steps[(at - 1) / 2];
  world->steps[at] = step;
}

static struct timed_step take_earliest(struct timed_world *world) {
  struct timed_step *steps = world->steps;
  const struct timed_step earliest = steps[0], last = steps[--world->step_count];
  size_t at = 0;
  for (size_t child = 1; child < world->step_count; at = child, child = 2 * at + 1) {
    child += child + 1 < world->step_count && is_before(&steps[child + 1], &steps[child]);
    if (!is_before(&steps[child], &last))
      break;
    steps[at] = steps[child];
  }
  steps[at] = last;
  return earliest;
}

/* -- Delays ---------------------------------------------------------------------------------------------- */

static bool chance(struct timed_world *world, double probability) {
  return random_chance(&world->random, probability);
}

static int64_t draw_time(struct timed_world *world, double mean_ns) {
  const double factor = chance(world, world->timed->pace.stall) ? 20 : 1;
  return 1 + (int64_t)random_exponential(&world->random, factor * mean_ns);
}

static int64_t next_invocation(struct timed_world *world) {
  if (world->timed->shapes & SHAPE_BURSTS)
    return (world->now_ns / BURST_PERIOD_NS + 1) * BURST_PERIOD_NS;
  return world->now_ns + draw_time(world, world->timed->pace.think_ns);
}

static bool is_slow(const struct timed_world *world, size_t client) {
  return (world->timed->shapes & SHAPE_LONG) && client % 4 == 1;
}

/* Estimates the time, in ns, that the clients need for this many operations, leaving out the slow clients of
 * SHAPE_LONG. */
static int64_t duration_of(const struct timed_world *world, size_t operations) {
  const struct pace *pace = &world->timed->pace;
  const size_t clients = world->simulation->clients,
               quick = world->timed->shapes & SHAPE_LONG ? clients - (clients + 2) / 4 : clients;
  const double cycle_ns =
      world->timed->shapes & SHAPE_BURSTS ? (double)BURST_PERIOD_NS : pace->think_ns + 2 * pace->one_way_ns;
  return 1 + (int64_t)(cycle_ns * (double)operations / (double)quick);
}

/* Delays from the invocation to the effect and to the completion. */
struct delays {
  int64_t effect_ns, complete_ns;
};

static struct delays draw_delays(struct timed_world *world, size_t client, enum fate fate) {
  const struct timed_simulation *timed = world->timed;
  struct delays delays = {.effect_ns = draw_time(world, timed->pace.one_way_ns)};
  int64_t held_ns = timed->shapes & SHAPE_BURSTS ? BURST_HOLD_NS : 0;
  if (is_slow(world, client)) {
    held_ns = duration_of(world, world->simulation->operations);
    delays.effect_ns = random_between(&world->random, 1, held_ns);
  }
  delays.complete_ns =
      (delays.effect_ns > held_ns ? delays.effect_ns : held_ns) + draw_time(world, timed->pace.one_way_ns);
  if (fate >= FATE_UNKNOWN_DONE && timed->pace.timeout_ns > 0 && !is_slow(world, client))
    delays.complete_ns = timed->pace.timeout_ns;
  if (fate == FATE_UNKNOWN_DONE && (timed->shapes & SHAPE_LATE) && chance(world, 0.4))
    delays.effect_ns =
        delays.complete_ns + (chance(world, 0.7) ? random_between(&world->random, 1, LATE_NS)
                                                 : random_between(&world->random, LATE_NS, VERY_LATE_NS));
  if (fate == FATE_UNKNOWN_STRAGGLES)
    delays.effect_ns =
        delays.complete_ns + random_between(&world->random, 1, duration_of(world, STRAGGLE_OPERATIONS));
  return delays;
}

/* ---- Operations ---- */

static enum fate draw_unknown(struct timed_world *world) {
  const double straggle = world->timed->pace.straggle;
  if (chance(world, 0.5))
    return FATE_UNKNOWN_DONE;
  return straggle > 0 && chance(world, straggle) ? FATE_UNKNOWN_STRAGGLES : FATE_UNKNOWN_LOST;
}

/* Generates a write that is never observed. Only a create in QUIET_DIRECTORY may take effect, because clients
 * could read any other write. */
static enum fate draw_unseen(struct timed_world *world, size_t client, struct arguments *args) {
  const struct workload_source *source = world->simulation->source;
  if (world->simulation->objects) {
    do
      source->draw(source->context, client, args);
    while (!simulated_call_writes(args));
    return FATE_UNKNOWN_LOST;
  }
  const bool quiet = chance(world, 1. / 3);
  if (quiet)
    snprintf(world->unseen_path, sizeof world->unseen_path, QUIET_DIRECTORY "/u%zu", world->history->count);
  else
    snprintf(world->unseen_path, sizeof world->unseen_path, "/d%" PRIu64 "/u%zu",
             random_below(&world->random, world->timed->directories), world->history->count);
  *args = (struct arguments){.kind = OPERATION_CREATE, .path = text_of(world->unseen_path)};
  return quiet ? draw_unknown(world) : FATE_UNKNOWN_LOST;
}

static enum fate draw_operation(struct timed_world *world, size_t client, struct arguments *args) {
  const struct workload_source *source = world->simulation->source;
  if ((world->timed->shapes & SHAPE_UNSEEN) && chance(world, 0.5))
    return draw_unseen(world, client, args);
  source->draw(source->context, client, args);
  if (chance(world, world->simulation->unknown))
    return draw_unknown(world);
  return chance(world, world->timed->pace.refusal) ? FATE_REFUSED : FATE_ANSWERED;
}

static size_t record_invocation(struct timed_world *world, size_t client, const struct arguments *args) {
  const bool named =
      !world->simulation->anonymous && args->kind != OPERATION_CALL && operation_is_mutation(args->kind);
  return history_invoke(world->history, world->clients[client].process, named ? world->history->count + 1 : 0,
                        args, world->now_ns);
}

static void invoke(struct timed_world *world, size_t client) {
  struct arguments args;
  const enum fate fate = draw_operation(world, client, &args);
  const size_t position = record_invocation(world, client, &args);
  const struct delays delays = draw_delays(world, client, fate);
  struct timed_client *caller = &world->clients[client];
  /* Start with a rejection or a timeout. take_effect() replaces it if the client gets a result. */
  caller->outcome = fate == FATE_REFUSED ? OUTCOME_FAIL : OUTCOME_INFO;
  caller->answer = simulated_no_answer(&args, caller->outcome);
  caller->entry = 0;
  if (fate != FATE_REFUSED && fate != FATE_UNKNOWN_LOST)
    schedule(world, world->now_ns + delays.effect_ns, STEP_EFFECT, fate == FATE_ANSWERED ? client : NO_CLIENT,
             position);
  schedule(world, world->now_ns + delays.complete_ns, STEP_COMPLETE, client, position);
}

static void take_effect(struct timed_world *world, size_t client, size_t position) {
  struct answer answer;
  simulated_server_execute(world->server, position, client, &answer);
  world->entry++;
  if (client == NO_CLIENT) {
    simulated_answer_free(&answer);
    return;
  }
  struct timed_client *caller = &world->clients[client];
  caller->outcome = answer.code == ANSWER_OK ? OUTCOME_OK : OUTCOME_FAIL;
  caller->answer = answer;
  caller->entry = world->entry;
}

static void complete(struct timed_world *world, size_t client, size_t position) {
  const struct workload_source *source = world->simulation->source;
  struct timed_client *caller = &world->clients[client];
  struct operation *operation = &world->history->operations[position];
  history_complete(world->history, position, caller->outcome, &caller->answer, world->now_ns);
  if (world->simulation->hints && caller->entry > 0)
    history_set_hints(world->history, operation, (struct hints){.commit = caller->entry, .term = 1});
  const struct arguments arguments = operation_arguments(operation);
  if (source->learn)
    source->learn(source->context, client, &arguments, caller->outcome, &caller->answer);
  simulated_answer_free(&caller->answer);
  if (caller->outcome == OUTCOME_INFO)
    caller->process += (int64_t)world->simulation->clients;
}

/* Runs one operation on client 0, with no concurrent operations. */
static void do_alone(struct timed_world *world, const struct arguments *args) {
  const size_t position = record_invocation(world, 0, args);
  take_effect(world, 0, position);
  world->now_ns += NS_PER_US;
  complete(world, 0, position);
  world->now_ns += NS_PER_US;
}

static void make_directories(struct timed_world *world) {
  const struct workload_source *source = world->simulation->source;
  for (uint64_t i = 0; i < world->timed->directories; i++) {
    struct arguments args;
    source->draw(source->context, 0, &args);
    do_alone(world, &args);
  }
  if (world->timed->shapes & SHAPE_UNSEEN)
    do_alone(world, &(struct arguments){.kind = OPERATION_MKDIR, .path = TEXT(QUIET_DIRECTORY)});
}

static void run(struct timed_world *world) {
  const size_t operations = world->history->count + world->simulation->operations;
  for (size_t i = 0; i < world->simulation->clients; i++)
    schedule(world, next_invocation(world), STEP_INVOKE, i, 0);
  while (world->step_count > 0) {
    const struct timed_step step = take_earliest(world);
    world->now_ns = step.at_ns;
    if (step.kind == STEP_EFFECT) {
      take_effect(world, step.client, step.position);
    } else if (step.kind == STEP_COMPLETE) {
      complete(world, step.client, step.position);
      schedule(world, next_invocation(world), STEP_INVOKE, step.client, 0);
    } else if (world->history->count < operations) {
      invoke(world, step.client);
    }
    simulated_server_tick(world->server);
  }
}

struct history *simulate_timed_history(const struct timed_simulation *timed) {
  const struct history_simulation *simulation = &timed->simulation;
  struct timed_world world = {.timed = timed,
                              .simulation = simulation,
                              .history = history_new(),
                              .clients = xcalloc(simulation->clients, sizeof *world.clients)};
  struct random parent; /* split off a new stream, because the workload source uses the same seed */
  random_seed(&parent, simulation->seed);
  world.random = random_split(&parent);
  world.server = simulated_server_new(simulation, world.history, false);
  for (size_t i = 0; i < simulation->clients; i++)
    world.clients[i].process = (int64_t)i;
  if (simulation->objects)
    world.history->model = text_of(object_class_name(simulation->objects->class));
  else
    make_directories(&world);
  run(&world);
  simulated_server_free(world.server);
  free(world.steps);
  free(world.clients);
  return world.history;
}
