/* world.c: the event loop, random streams, node lifetimes, deferred calls, the digest and the trace. */
#include "simulator/world/world.h"

#include <assert.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "simulator/world/world_internal.h"

/* Maximum delay of a deferred call. Calls that are deferred during the delay run together with it. */
#define TURN_NS 20000

/* -- events --------------------------------------------------------------------------------------------- */

void sim_schedule(struct sim_world *world, struct sim_event *event, int64_t at_ns) {
  if (event->list)
    list_remove(event);
  queue_set(&world->queue, event, at_ns < world->now_ns ? world->now_ns : at_ns);
}

void sim_cancel(struct sim_world *world, struct sim_event *event) {
  if (event->list)
    list_remove(event);
  if (event->queued)
    queue_remove(&world->queue, event);
}

static void begin_transition(struct sim_world *world, const struct sim_event *event) {
  world->transitions++;
  if (world->options.progress)
    *world->options.progress = (struct sim_progress){world->transitions, world->now_ns};
  sim_fold(world, (uint64_t)world->now_ns);
  sim_fold(world, (uint64_t)event->kind << 8 | (event->node ? event->node->number + 1 : 0));
}

static void dispatch(struct sim_world *world, struct sim_event *event) {
  const struct sim_world_node *node = event->node;
  begin_transition(world, event);
  world->acting = node;
  event->run(event,
             !node || (node->alive && (event->incarnation == 0 || event->incarnation == node->incarnation)));
  world->acting = NULL;
  if (world->happened)
    world->happened(world->watcher, node ? (int)node->number : -1);
}

void sim_watch(struct sim_world *world, void (*happened)(void *owner, int node), void *owner) {
  world->happened = happened;
  world->watcher = owner;
}

void sim_after(struct sim_world *world, void (*run)(void *owner, bool happens), void *owner) {
  ARRAY_MAKE_ROOM(world->afters, world->after_count, world->after_capacity);
  world->afters[world->after_count++] = (struct after){run, owner};
}

static void end_event(struct sim_world *world, bool happens) {
  for (size_t i = 0; i < world->after_count; i++) {
    const struct after after = world->afters[i];
    after.run(after.owner, happens);
  }
  world->after_count = 0;
}

/* Returns the next event without dequeuing it, or NULL if none is due by `until_ns`. Events of paused nodes
 * are moved to their waiting lists. */
static struct sim_event *next_event(struct sim_world *world, int64_t until_ns) {
  for (;;) {
    struct sim_event *event = world->ready.first;
    if (!event) {
      event = queue_next(&world->queue);
      if (!event || event->at_ns > until_ns)
        return NULL;
    }
    struct sim_world_node *node = event->node;
    if (!node || !node->paused)
      return event;
    if (!event->list) {
      world->now_ns = event->at_ns;
      queue_remove_next(&world->queue);
    } else {
      list_remove(event);
    }
    list_append(&node->waiting, event);
  }
}

bool sim_run(struct sim_world *world, int64_t until_ns, const bool *stop) {
  for (;;) {
    if (world->after_count > 0)
      end_event(world, true);
    if (stop && *stop)
      return false;
    struct sim_event *event = next_event(world, until_ns);
    if (!event)
      break;
    if (world->options.until > 0 && world->transitions + 1 >= world->options.until)
      return false;
    if (world->transitions + 1 == world->options.break_at)
      raise(SIGTRAP);
    if (event->list) {
      list_remove(event);
    } else {
      world->now_ns = event->at_ns;
      queue_remove_next(&world->queue);
    }
    dispatch(world, event);
  }
  if (world->now_ns < until_ns)
    world->now_ns = until_ns;
  return true;
}

struct outside {
  struct sim_event event;
  struct sim_world *world;
  void (*run)(void *owner, bool happens);
  void *owner;
};

static void run_outside(struct sim_event *event, bool happens) {
  struct outside *outside = CONTAINER_OF(event, struct outside, event);
  void (*run)(void *owner, bool happens) = outside->run;
  void *owner = outside->owner;
  pool_give(&outside->world->pool, outside, sizeof *outside);
  run(owner, happens);
}

void sim_at(struct sim_world *world, int64_t at_ns, void (*run)(void *owner, bool happens), void *owner) {
  struct outside *outside = pool_take(&world->pool, sizeof *outside);
  *outside = (struct outside){
      .event = {.kind = EVENT_OUTSIDE, .run = run_outside}, .world = world, .run = run, .owner = owner};
  sim_schedule(world, &outside->event, at_ns);
}

struct sim_timer {
  struct sim_event event;
  struct sim_world *world;
  void (*fired)(void *owner);
  void *owner;
};

static void run_timer(struct sim_event *event, bool happens) {
  const struct sim_timer *timer = CONTAINER_OF(event, struct sim_timer, event);
  assert(happens && "timers must be freed before the world");
  timer->fired(timer->owner);
}

struct sim_timer *sim_timer_new(struct sim_world *world, void (*fired)(void *owner), void *owner) {
  struct sim_timer *timer = xcalloc(1, sizeof *timer);
  *timer = (struct sim_timer){
      .event = {.kind = EVENT_OUTSIDE, .run = run_timer}, .world = world, .fired = fired, .owner = owner};
  return timer;
}

void sim_timer_set(struct sim_timer *timer, int64_t at_ns) {
  sim_schedule(timer->world, &timer->event, at_ns);
}

void sim_timer_free(struct sim_timer *timer) {
  sim_cancel(timer->world, &timer->event);
  free(timer);
}

int64_t sim_now_ns(const struct sim_world *world) {
  return world->now_ns;
}

uint64_t sim_transitions(const struct sim_world *world) {
  return world->transitions;
}

/* -- randomness, digest, trace --------------------------------------------------------------------------- */

void sim_stream(const struct sim_world *world, const char *name, uint64_t number, struct random *random) {
  const uint64_t named = checksum_fold(world->options.seed, name, strlen(name));
  random_seed(random, checksum_fold(named, &number, sizeof number));
}

void sim_fold(struct sim_world *world, uint64_t value) {
  const unsigned __int128 product = (unsigned __int128)(world->digest ^ value) * UINT64_C(0x9fb21c651e98df25);
  world->digest = ((uint64_t)product ^ (uint64_t)(product >> 64)) + UINT64_C(0x9e3779b97f4a7c15);
}

uint64_t sim_digest(const struct sim_world *world) {
  return world->digest;
}

int sim_acting(const struct sim_world *world) {
  return world->acting ? (int)world->acting->number : -1;
}

bool sim_traced(const struct sim_world *world) {
  return world->options.trace != NULL;
}

void sim_trace(struct sim_world *world, const char *kind, int node, int peer, uint64_t frame,
               const char *format, ...) {
  if (!world->options.trace)
    return;
  char text[512];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(text, sizeof text, format, arguments);
  va_end(arguments);
  const struct transition transition = {.number = world->transitions,
                                        .time_ns = world->now_ns,
                                        .kind = kind,
                                        .node = node,
                                        .peer = peer,
                                        .frame = frame,
                                        .text = text};
  world->options.trace(world->options.trace_context, &transition);
}

/* -- deferred calls ------------------------------------------------------------------------------------- */

static uint64_t random_bits(void *context) {
  return random_next(&((struct sim_world_node *)context)->random);
}

/* Runs the deferred calls. Calls that they defer run in the next turn. */
static void run_deferred(struct sim_world_node *node) {
  const struct deferred_calls now = node->deferred;
  node->deferred = node->running;
  node->running = (struct deferred_calls){0};
  for (size_t i = 0; i < now.count; i++)
    now.calls[i].run(now.calls[i].owner);
  node->running = now;
  node->running.count = 0;
}

static void turn(struct sim_event *event, bool happens) {
  if (happens)
    run_deferred(event->node);
}

static void defer(void *context, void (*run)(void *owner), void *owner) {
  struct sim_world_node *node = context;
  struct deferred_calls *deferred = &node->deferred;
  ARRAY_MAKE_ROOM(deferred->calls, deferred->count, deferred->capacity);
  deferred->calls[deferred->count++] = (struct deferred_call){.run = run, .owner = owner};
  if (deferred->count > 1 || !node->alive)
    return;
  node->turn.incarnation = node->incarnation;
  sim_schedule(node->sim, &node->turn,
               node->sim->now_ns + (int64_t)random_below(&node->loop_random, TURN_NS + 1));
}

/* -- pauses, crashes and restarts ------------------------------------------------------------------------ */

static void resume(struct sim_world_node *node) {
  sim_cancel(node->sim, &node->resume);
  node->paused = false;
  list_move(&node->waiting, &node->sim->ready);
}

static void run_resume(struct sim_event *event, bool happens) {
  if (happens)
    resume(CONTAINER_OF(event, struct sim_world_node, resume));
}

void sim_pause(struct sim_world *world, size_t number, int64_t until_ns) {
  struct sim_world_node *node = &world->nodes[number];
  assert(node->alive);
  node->paused = true;
  sim_schedule(world, &node->resume, until_ns);
}

bool sim_paused(const struct sim_world *world, size_t node) {
  return world->nodes[node].paused;
}

bool sim_alive(const struct sim_world *world, size_t node) {
  return world->nodes[node].alive;
}

const struct world *sim_interface(struct sim_world *world, size_t node) {
  return &world->nodes[node].interface;
}

const struct sim_heard *sim_heard(const struct sim_world *world, size_t node) {
  return &world->nodes[node].heard;
}

static void lose_power(struct sim_world_node *node) {
  sim_clock_lose_power(node);
  sim_disk_lose_power(node);
  sim_rows_lose_power(node);
}

void sim_lose_power(struct sim_world *world, size_t node) {
  assert(!world->nodes[node].alive);
  if (world->page_cache)
    lose_power(&world->nodes[node]);
}

void sim_crash(struct sim_world *world, size_t number, bool orderly) {
  struct sim_world_node *node = &world->nodes[number];
  assert(node->alive);
  node->alive = false;
  resume(node);
  sim_cancel(world, &node->turn);
  node->received = NULL;
  sim_clock_crash(node);
  sim_durability_crash(node);
  sim_disk_crash(node, orderly);
  if (!orderly && !world->page_cache)
    lose_power(node);
  sim_rows_crash(node, orderly);
  sim_shared_crash(node);
}

bool sim_drain_node(struct sim_world *world, size_t number, const bool *done) {
  struct sim_world_node *node = &world->nodes[number];
  assert(!node->alive);
  while (!*done) {
    if (sim_disk_refuse_first(node) || sim_shared_refuse_first(node))
      continue;
    if (node->deferred.count == 0)
      return false;
    run_deferred(node);
  }
  return true;
}

void sim_revive(struct sim_world *world, size_t number) {
  struct sim_world_node *node = &world->nodes[number];
  assert(!node->alive && node->deferred.count == 0 && !node->rows.open);
  while (sim_disk_refuse_first(node)) /* leftover removals, which have no callback */
    ;
  node->alive = true;
  node->incarnation++;
}

void sim_wipe(struct sim_world *world, size_t number) {
  struct sim_world_node *node = &world->nodes[number];
  while (node->disk.file_count > 0)
    sim_drop_file(world, number, node->disk.files[0]->name);
  sim_rows_wipe(node);
  node->log = (struct written_log){0};
  node->machine++;
  sim_network_forget(node);
}

/* -- creation and destruction ---------------------------------------------------------------------------- */

static void open_node(struct sim_world *world, size_t number) {
  struct sim_world_node *node = &world->nodes[number];
  *node = (struct sim_world_node){.sim = world, .number = number, .alive = true, .incarnation = 1};
  node->resume = (struct sim_event){.kind = EVENT_RESUME, .run = run_resume};
  node->turn = (struct sim_event){.kind = EVENT_TURN, .run = turn, .node = node};
  sim_stream(world, "node", number, &node->random);
  sim_stream(world, "loop", number, &node->loop_random);
  node->interface = (struct world){.context = node, .random = random_bits, .defer = defer};
  sim_clock_functions(&node->interface);
  sim_network_functions(&node->interface);
  sim_disk_functions(&node->interface);
  sim_clock_open(node);
  sim_disk_open(node);
  sim_rows_open(node);
}

struct sim_world *sim_world_new(const struct sim_world_options *options) {
  assert(options->nodes >= 1 && options->nodes <= NODES_MAX);
  struct sim_world *world = xcalloc(1, sizeof *world);
  world->options = *options;
  world->page_cache = options->environment.page_cache;
  world->node_count = options->nodes;
  for (size_t i = 0; i < options->nodes; i++)
    open_node(world, i);
  sim_network_open(world);
  if (options->shared) {
    sim_shared_open(world);
    sim_zookeeper_open(world);
  }
  return world;
}

static void end_list(struct event_list *list) {
  while (list->first) {
    struct sim_event *event = list->first;
    list_remove(event);
    event->run(event, false);
  }
}

void sim_world_free(struct sim_world *world) {
  end_event(world, false);
  sim_zookeeper_stop(world);
  for (size_t i = 0; i < world->node_count; i++) {
    list_move(&world->nodes[i].waiting, &world->ready);
    list_move(&world->nodes[i].held, &world->ready);
  }
  end_list(&world->ready);
  while (world->queue.count > 0) {
    struct sim_event *event = queue_next(&world->queue);
    queue_remove_next(&world->queue);
    event->run(event, false);
  }
  for (size_t i = 0; i < world->node_count; i++) {
    struct sim_world_node *node = &world->nodes[i];
    sim_network_forget(node);
    sim_disk_free(node);
    sim_rows_free(node);
    free(node->deferred.calls);
    free(node->running.calls);
  }
  sim_shared_free(world);
  sim_zookeeper_free(world);
  bytes_free(&world->listener.written);
  free(world->afters);
  queue_free(&world->queue);
  pool_free(&world->pool);
  free(world);
}
