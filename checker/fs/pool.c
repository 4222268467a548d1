#include "checker/fs/pool.h"

#include <stdlib.h>
#include <string.h>

#include "base/base.h"
#include "checker/common/batches.h"
#include "checker/common/intern.h"
#include "checker/common/placement.h"
#include "checker/fs/model/step.h"
#include "checker/fs/refute/refute.h"
#include "checker/fs/search/search.h"

/* State limit for a component in the first pass: FIRST_PASS_STATES plus FIRST_PASS_FACTOR per operation. */
#define FIRST_PASS_STATES 200000u
#define FIRST_PASS_FACTOR 16

enum component_state { COMPONENT_NOT_BEGUN, COMPONENT_LEFT, COMPONENT_HOLDS, COMPONENT_FAILED };

struct component {
  enum component_state state;
  uint32_t placed; /* number of operations in this component's linearization */
  uint32_t failed; /* history event at which the component failed */
  uint32_t proved; /* the component is linearizable up to this history event */
};

/* A range of components that one thread checks in order, stopping at the first failure. */
struct component_batch {
  uint32_t first, end;
  uint32_t failed;
  struct search_result found; /* result of the failed search, without its order */
  const char *method;
  enum search_pass pass; /* last search pass that any component of the batch needed */
  struct budget budget;
  struct check_counters counters;
};

struct component_pool;
typedef enum component_state decide_component(struct component_pool *pool, struct component_batch *batch,
                                              uint32_t component);

struct component_pool {
  const struct history *history;
  const struct components *components;
  const struct component_pool_options *options;
  struct component *states;
  struct placement *placements;
  /* State of the current pass. */
  decide_component *decide;
  struct component_batch *batches;
  uint32_t batch_count;
};

static uint32_t operations_of(const struct component_pool *pool, uint32_t component) {
  return pool->components->first[component + 1] - pool->components->first[component];
}

/* -- Checking one component ------------------------------------------------------------------------------ */

static void note_proved(struct component *self, uint32_t event) {
  self->proved = event > self->proved ? event : self->proved;
}

/* Maps an event of the problem to the event of the history. The end of the problem maps to the end of the
 * history. */
static uint32_t original_event(const struct component_pool *pool, const struct problem *problem,
                               uint32_t event) {
  return event < problem->event_count ? problem->events[event].original : pool->history->event_count;
}

static void keep_order(struct component_pool *pool, uint32_t component, const struct problem *problem,
                       const struct search_result *found) {
  struct placement *placements = pool->placements + pool->components->first[component];
  pool->states[component].placed = found->order_count;
  for (uint32_t i = 0; i < found->order_count; i++) {
    placements[i] = (struct placement){original_event(pool, problem, found->order_events[i]),
                                       problem->steps[found->order[i]].operation};
  }
}

static enum component_state search_component(struct component_pool *pool, struct component_batch *batch,
                                             uint32_t component, uint64_t state_limit) {
  const uint32_t *positions = pool->components->positions + pool->components->first[component];
  struct problem *problem = problem_new(pool->history, positions, operations_of(pool, component), NULL, true);
  struct component *self = &pool->states[component];
  struct search_result found;
  batch->budget.state_limit = state_limit;
  search_run(problem, &batch->budget, &batch->counters, &found);
  self->failed = original_event(pool, problem, found.event);
  note_proved(self, original_event(pool, problem, found.proved));
  enum component_state state = COMPONENT_LEFT;
  if (found.end == SEARCH_LINEARIZABLE) {
    keep_order(pool, component, problem, &found);
    state = COMPONENT_HOLDS;
  } else if (found.end == SEARCH_IMPOSSIBLE || found.end == SEARCH_REFUTED) {
    batch->method = found.end == SEARCH_REFUTED ? "refutation" : "search";
    batch->found = found;
    batch->found.order = batch->found.order_events = NULL;
    found.core = NULL;
    state = COMPONENT_FAILED;
  }
  if (found.end != SEARCH_LIMIT)
    batch->pass = found.pass > batch->pass ? found.pass : batch->pass;
  if (state != COMPONENT_LEFT) {
    batch->counters.unknown_dropped += problem->dropped;
    batch->counters.unknown_promoted += problem->promoted;
  }
  search_result_free(&found);
  problem_free(problem);
  return state;
}

/* First pass. If there are several components, it limits the states searched in each, so that an easy
 * violation is found before a hard component uses up the budget. */
static enum component_state decide_first(struct component_pool *pool, struct component_batch *batch,
                                         uint32_t component) {
  const uint64_t limit = FIRST_PASS_STATES + (uint64_t)FIRST_PASS_FACTOR * operations_of(pool, component);
  const bool is_limited = pool->components->count > 1 || pool->options->is_brief;
  return search_component(pool, batch, component, is_limited ? limit : 0);
}

static enum component_state decide_again(struct component_pool *pool, struct component_batch *batch,
                                         uint32_t component) {
  return search_component(pool, batch, component, 0);
}

/* -- Running batches in parallel ------------------------------------------------------------------------- */

static bool decide_batch(void *context, uint32_t index) {
  struct component_pool *pool = context;
  struct component_batch *batch = &pool->batches[index];
  for (uint32_t i = batch->first; i < batch->end && time_running_ns() < pool->options->deadline_ns; i++) {
    pool->states[i].state = pool->decide(pool, batch, i);
    if (pool->states[i].state == COMPONENT_FAILED) {
      batch->failed = i;
      return false;
    }
  }
  return true;
}

static int compare_bytes(const void *x, const void *y) {
  const uint64_t a = *(const uint64_t *)x, b = *(const uint64_t *)y;
  return a > b ? -1 : a < b;
}

/* Returns an upper bound on the memory in use at one time: the sum of the `threads` largest batch peaks. */
static uint64_t bytes_held(const struct component_pool *pool, unsigned threads) {
  uint64_t *peaks = xmalloc((pool->batch_count + (size_t)1) * sizeof *peaks), sum = 0;
  for (uint32_t i = 0; i < pool->batch_count; i++)
    peaks[i] = pool->batches[i].budget.bytes_peak;
  qsort(peaks, pool->batch_count, sizeof *peaks, compare_bytes);
  for (uint32_t i = 0; i < pool->batch_count && i < threads; i++)
    sum += peaks[i];
  free(peaks);
  return sum;
}

static void add_counters(struct check_counters *sum, const struct check_counters *more) {
  sum->states += more->states;
  sum->branches += more->branches;
  sum->absorbed += more->absorbed;
  sum->memo_hits += more->memo_hits;
  sum->unknown_dropped += more->unknown_dropped;
  sum->unknown_promoted += more->unknown_promoted;
}

/* Groups the components that are in `state` into batches of about `operations` operations each. */
static void list_batches(struct component_pool *pool, enum component_state state, uint32_t operations) {
  const uint32_t count = pool->components->count;
  uint32_t gathered = operations;
  pool->batches = xcalloc(count + (size_t)1, sizeof *pool->batches);
  pool->batch_count = 0;
  for (uint32_t i = 0; i < count; i++) {
    if (pool->states[i].state != state) {
      gathered = operations; /* a batch must be a contiguous range */
      continue;
    }
    if (gathered >= operations) {
      pool->batches[pool->batch_count++] = (struct component_batch){.first = i, .failed = NONE};
      gathered = 0;
    }
    pool->batches[pool->batch_count - 1].end = i + 1;
    gathered += operations_of(pool, i);
  }
}

/* Runs `decide` in parallel on all components that are in `state`. */
static void run_pass(struct component_pool *pool, enum component_state state, uint32_t operations,
                     decide_component *decide, struct check_counters *counters,
                     struct pool_verdict *verdict) {
  list_batches(pool, state, operations);
  struct batches workers = {.count = pool->batch_count, .run = decide_batch, .context = pool};
  const uint32_t wanted = pool->options->threads;
  const uint32_t threads = pool->batch_count < wanted ? pool->batch_count : wanted;
  for (uint32_t i = 0; i < pool->batch_count; i++)
    pool->batches[i].budget = (struct budget){.deadline_ns = pool->options->deadline_ns,
                                              .memory_limit = pool->options->memory_limit / threads,
                                              .first_failed = &workers.first_failed,
                                              .number = i,
                                              .refutes = refute_single_inode};
  pool->decide = decide;
  batches_run(&workers, threads);
  for (uint32_t i = 0; i < pool->batch_count && verdict->failed == NONE; i++) {
    const struct component_batch *batch = &pool->batches[i];
    add_counters(counters, &batch->counters);
    verdict->method = batch->method ? batch->method : verdict->method;
    verdict->pass = batch->pass > verdict->pass ? batch->pass : verdict->pass;
    verdict->failed = batch->failed;
    verdict->found = batch->found;
  }
  for (uint32_t i = 0; i < pool->batch_count; i++)
    if (pool->batches[i].failed != verdict->failed)
      search_result_free(&pool->batches[i].found);
  const uint64_t held = bytes_held(pool, threads);
  verdict->peak_bytes = held > verdict->peak_bytes ? held : verdict->peak_bytes;
  free(pool->batches);
}

/* -- Combining the results ------------------------------------------------------------------------------- */

static void merge_orders(struct component_pool *pool, struct pool_verdict *verdict) {
  const struct components *components = pool->components;
  /* Make the components' orders contiguous. An order has unused slots if it leaves out operations. */
  for (uint32_t i = 0; i < components->count; i++) {
    memmove(pool->placements + verdict->order_count, pool->placements + components->first[i],
            pool->states[i].placed * sizeof *pool->placements);
    verdict->order_count += pool->states[i].placed;
  }
  verdict->order = placements_merge(pool->placements, verdict->order_count, pool->history->event_count);
}

static void sum_up(struct component_pool *pool, struct pool_verdict *verdict) {
  verdict->proved_events = pool->history->event_count;
  for (uint32_t i = 0; i < pool->components->count; i++) {
    const struct component *self = &pool->states[i];
    if (self->state == COMPONENT_HOLDS)
      continue;
    verdict->undecided++;
    verdict->proved_events = self->proved < verdict->proved_events ? self->proved : verdict->proved_events;
  }
  if (verdict->failed != NONE)
    verdict->failed_event = pool->states[verdict->failed].failed;
  else if (verdict->undecided == 0 && !pool->options->omits_order)
    merge_orders(pool, verdict);
}

void pool_decide(const struct history *history, const struct components *components,
                 const struct component_pool_options *options, struct check_counters *counters,
                 struct pool_verdict *verdict) {
  const uint32_t count = components->count, operations = components->first[count];
  struct component_pool pool = {.history = history,
                                .components = components,
                                .options = options,
                                .states = xcalloc(count + (size_t)1, sizeof *pool.states),
                                .placements = xmalloc((operations + (size_t)1) * sizeof *pool.placements)};
  *verdict = (struct pool_verdict){.failed = NONE, .method = "search"};
  run_pass(&pool, COMPONENT_NOT_BEGUN, BATCH_OPERATIONS, decide_first, counters, verdict);
  if (verdict->failed == NONE && count > 1 && !options->is_brief)
    run_pass(&pool, COMPONENT_LEFT, 1, decide_again, counters, verdict);
  sum_up(&pool, verdict);
  verdict->peak_bytes += count * sizeof *pool.states + operations * sizeof *pool.placements;
  free(pool.states);
  free(pool.placements);
}
