#include "checker/objects/decision.h"

#include <stdlib.h>

#include "checker/common/batches.h"
#include "checker/objects/explain/explain.h"
#include "checker/objects/sessions/sessions.h"

/* Time limit of an object's first search. If that is not enough, results that directly contradict each other
 * are looked for, which is faster than a longer search. */
#define SHORT_SEARCH_NS (NS_PER_S / 4)
#define SHORT_SEARCH_CALL_NS (10 * NS_PER_MS / 1000) /* Added to the time limit for each call */

/* An object that a round has to decide. */
struct open_object {
  struct object_calls *part;
  size_t first_placement;   /* Its range in the decision's `placements` begins here */
  uint32_t placement_count; /* Set if it is linearizable */
  uint32_t stuck;
  enum order_end end;
  int64_t tried_ns;       /* Time limit of its last search */
  uint64_t lacked_memory; /* The memory limit that a search exceeded, or 0 */
};

/* A range of a round's objects that one thread decides in order. */
struct object_batch {
  uint32_t first, end;
  struct order_budget budget;
  const char *method; /* NULL if no object needed more than a direct decision */
  const struct open_object *failed;
};

/* One attempt at each undecided object. */
struct round {
  const struct history *history;
  const struct object_model *model;
  struct placement *placements;
  struct open_object **objects;
  uint32_t count, threads;
  bool is_brief;
  int64_t end_ns;
  _Atomic uint32_t waiting; /* The objects that will still need a share of the round's time */
  struct object_batch *batches;
  struct batches workers;
};

/* Records the linearization points of one object's calls. Each call takes effect as early as it can: at its
 * invocation, or right after the previous call in the order. That is always before its own completion. */
static void record_order(struct placement *placements, const struct object_calls *part,
                         const struct order *order) {
  uint32_t event = 0;
  assert(order->count <= part->count);
  for (uint32_t i = 0; i < order->count; i++) {
    const struct call *call = &part->calls[order->calls[i]];
    if (call->invoke > event)
      event = call->invoke;
    placements[i] = (struct placement){event, call->operation};
  }
}

/* Searches one object for at most `limit_ns`. */
static void search_for(const struct round *round, struct object_batch *batch, struct open_object *object,
                       int64_t limit_ns) {
  struct order_budget *budget = &batch->budget;
  struct order order;
  budget->deadline_ns = time_running_ns() + limit_ns;
  object->end = consistency_has_sessions(round->history->conventions.consistency)
                    ? sessions_order(round->history, round->model, object->part, budget, &order)
                    : order_find(round->model, object->part, budget, &order);
  object->stuck = order.stuck;
  object->tried_ns = limit_ns;
  if (!order.is_direct)
    batch->method = "search";
  if (object->end == ORDER_FOUND) {
    record_order(round->placements + object->first_placement, object->part, &order);
    object->placement_count = order.count;
    free(order.calls);
  } else if (object->end == ORDER_BUDGET && time_running_ns() < budget->deadline_ns) {
    object->lacked_memory = budget->memory_limit;
  }
}

/* Looks for results of the object that contradict each other directly. */
static void refute(const struct round *round, struct object_batch *batch, struct open_object *object) {
  if (time_running_ns() >= round->end_ns || consistency_has_sessions(round->history->conventions.consistency))
    return;
  const uint32_t contradicted = explain_refute(round->model, round->history, object->part, round->end_ns);
  if (contradicted == NONE)
    return;
  batch->method = "refutation";
  object->end = ORDER_NONE;
  object->stuck = contradicted;
}

static int64_t share_of_time_ns(const struct round *round, uint32_t waiting) {
  return (round->end_ns - time_running_ns()) / ((waiting + round->threads - 1) / round->threads);
}

static void search_briefly(struct round *round, struct object_batch *batch, struct open_object *object) {
  const int64_t short_ns = SHORT_SEARCH_NS + object->part->count * SHORT_SEARCH_CALL_NS,
                share_ns = share_of_time_ns(round, atomic_load(&round->waiting));
  search_for(round, batch, object, short_ns < share_ns ? short_ns : share_ns);
  if (object->end == ORDER_BUDGET)
    refute(round, batch, object);
  else
    atomic_fetch_sub(&round->waiting, 1);
}

/* A search starts from the beginning, so it is repeated only with more of what it lacked. */
static void search_again(struct round *round, struct object_batch *batch, struct open_object *object) {
  const int64_t share_ns = share_of_time_ns(round, atomic_fetch_sub(&round->waiting, 1));
  const bool has_more = object->lacked_memory > 0 ? batch->budget.memory_limit > object->lacked_memory
                                                  : share_ns > object->tried_ns;
  if (share_ns <= 0 || !has_more)
    return;
  object->lacked_memory = 0;
  search_for(round, batch, object, share_ns);
}

static bool decide_batch(void *context, uint32_t index) {
  struct round *round = context;
  struct object_batch *batch = &round->batches[index];
  for (uint32_t i = batch->first; i < batch->end && !batch->failed; i++) {
    (round->is_brief ? search_briefly : search_again)(round, batch, round->objects[i]);
    if (round->objects[i]->end == ORDER_NONE)
      batch->failed = round->objects[i];
  }
  return !batch->failed;
}

static void list_batches(struct round *round) {
  round->batches = xmalloc((round->count + (size_t)1) * sizeof *round->batches);
  round->workers = (struct batches){.run = decide_batch, .context = round};
  for (uint32_t first = 0, end = 0; first < round->count; first = end) {
    size_t calls = 0;
    do
      calls += round->objects[end++]->part->count;
    while (round->is_brief && end < round->count && calls < BATCH_OPERATIONS);
    round->batches[round->workers.count++] = (struct object_batch){.first = first, .end = end};
  }
}

static void add_batch(const struct object_batch *batch, struct order_budget *budget,
                      struct decision *decision) {
  budget->states += batch->budget.states;
  budget->branches += batch->budget.branches;
  budget->absorbed += batch->budget.absorbed;
  budget->seen += batch->budget.seen;
  order_budget_note(budget, batch->budget.peak_bytes);
  if (batch->method)
    decision->method = batch->method;
  if (batch->failed) {
    decision->failed = batch->failed->part;
    decision->stuck = batch->failed->stuck;
  }
}

/* Gives the undecided objects until `end_ns`, and removes those that it decides from the round. Returns true
 * if there were any. */
static bool run_round(struct round *round, uint32_t threads, int64_t end_ns, struct order_budget *budget,
                      struct decision *decision) {
  const uint32_t count = round->count;
  if (decision->failed || count == 0)
    return false;
  list_batches(round);
  round->threads = threads < round->workers.count ? threads : round->workers.count;
  round->end_ns = end_ns;
  atomic_store(&round->waiting, count);
  for (uint32_t i = 0; i < round->workers.count; i++)
    round->batches[i].budget = (struct order_budget){
        .memory_limit = budget->memory_limit / round->threads,
        /* The first round is short, and must find the same violation with any threads. */
        .first_failed = round->is_brief ? NULL : &round->workers.first_failed};
  batches_run(&round->workers, round->threads);
  for (uint32_t i = 0; i < round->workers.count && !decision->failed; i++)
    add_batch(&round->batches[i], budget, decision);
  free(round->batches);
  round->count = 0;
  for (uint32_t i = 0; i < count; i++)
    if (round->objects[i]->end == ORDER_BUDGET)
      round->objects[round->count++] = round->objects[i];
  round->is_brief = false;
  return round->count < count;
}

static void conclude(const struct open_object *objects, uint32_t count, struct decision *decision) {
  decision->undecided = xmalloc((count + (size_t)1) * sizeof *decision->undecided);
  for (const struct open_object *object = objects; object < objects + count; object++) {
    if (object->end == ORDER_BUDGET)
      decision->undecided[decision->undecided_count++] =
          (struct undecided_object){object->part, object->stuck};
    if (object->first_placement > decision->placement_count)
      memmove(decision->placements + decision->placement_count,
              decision->placements + object->first_placement,
              object->placement_count * sizeof *decision->placements);
    decision->placement_count += object->placement_count;
  }
  decision->verdict = decision->undecided_count > 0 ? VERDICT_UNKNOWN : VERDICT_VALID;
}

struct decision decision_make(const struct history *history, struct objects *objects, uint32_t threads,
                              struct order_budget *budget) {
  const uint32_t count = objects->part_count;
  struct open_object *all = xmalloc((count + (size_t)1) * sizeof *all);
  struct round round = {.history = history,
                        .model = objects->model,
                        .objects = xmalloc((count + (size_t)1) * sizeof *round.objects),
                        .count = count,
                        .is_brief = true};
  size_t call_count = 0;
  assert(threads > 0);
  for (uint32_t i = 0; i < count; i++) {
    all[i] = (struct open_object){&objects->parts[i], call_count, .end = ORDER_BUDGET};
    round.objects[i] = &all[i];
    call_count += objects->parts[i].count;
  }
  round.placements = xmalloc((call_count + 1) * sizeof *round.placements);
  struct decision decision = {.verdict = VERDICT_INVALID, .method = "direct", .placements = round.placements};

  const int64_t deadline_ns = budget->deadline_ns;
  run_round(&round, threads, deadline_ns, budget, &decision);
  const int64_t now_ns = time_running_ns();
  if (round.count > threads)
    run_round(&round, threads, now_ns + (deadline_ns - now_ns) / 4, budget, &decision);
  while (run_round(&round, threads, deadline_ns, budget, &decision))
    continue;
  /* An object may need the memory of all threads. */
  while (threads > 1 && run_round(&round, 1, deadline_ns, budget, &decision))
    continue;

  if (!decision.failed)
    conclude(all, count, &decision);
  free(round.objects);
  free(all);
  return decision;
}

void decision_free(struct decision *decision) {
  free(decision->placements);
  free(decision->undecided);
  *decision = (struct decision){0};
}
