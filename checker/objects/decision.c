#include "checker/objects/decision.h"

#include <stdlib.h>

#include "checker/objects/explain/explain.h"
#include "checker/objects/sessions/sessions.h"

/* Time limit of an object's first search. If that is not enough, results that directly contradict each other
 * are looked for, which is faster than a longer search. */
#define SHORT_SEARCH_NS (NS_PER_S / 4)
#define SHORT_SEARCH_CALL_NS (10 * NS_PER_MS / 1000) /* Added to the time limit for each call */

struct deciding {
  const struct history *history;
  struct objects *objects;
  struct order_budget *budget;
  struct decision decision;
};

/* Records the linearization points of one object's calls. Each call takes effect as early as it can: at its
 * invocation, or right after the previous call in the order. That is always before its own completion. */
static void record_order(struct decision *decision, const struct object_calls *part,
                         const struct order *order) {
  uint32_t event = 0;
  for (uint32_t i = 0; i < order->count; i++) {
    const struct call *call = &part->calls[order->calls[i]];
    if (call->invoke > event)
      event = call->invoke;
    decision->placements[decision->placement_count++] = (struct placement){event, call->operation};
  }
}

/* Searches one object for at most `limit_ns`. Returns true if that decides it. */
static bool search_for(struct deciding *deciding, struct undecided_object *object, int64_t limit_ns) {
  struct decision *decision = &deciding->decision;
  struct order_budget *budget = deciding->budget;
  const int64_t deadline_ns = budget->deadline_ns, end_ns = time_monotonic_ns() + limit_ns;
  struct order order;
  assert(!decision->failed);
  budget->deadline_ns = end_ns;
  const enum order_end end =
      consistency_has_sessions(deciding->history->conventions.consistency)
          ? sessions_order(deciding->history, deciding->objects->model, object->part, budget, &order)
          : order_find(deciding->objects->model, object->part, budget, &order);
  budget->deadline_ns = deadline_ns;
  if (!order.is_direct)
    decision->method = "search";
  if (end == ORDER_FOUND) {
    record_order(decision, object->part, &order);
    free(order.calls);
  } else if (end == ORDER_NONE) {
    decision->failed = object->part;
    decision->stuck = order.stuck;
  } else {
    const bool lacks_memory = time_monotonic_ns() < end_ns;
    object->stuck = order.stuck;
    object->tried_ns = lacks_memory ? INT64_MAX : limit_ns;
  }
  return end != ORDER_BUDGET;
}

/* Returns true if some results of the object contradict each other directly. */
static bool refute(struct deciding *deciding, const struct object_calls *part) {
  const int64_t deadline_ns = deciding->budget->deadline_ns;
  if (time_monotonic_ns() >= deadline_ns ||
      consistency_has_sessions(deciding->history->conventions.consistency))
    return false;
  const uint32_t contradicted =
      explain_refute(deciding->objects->model, deciding->history, part, deadline_ns);
  if (contradicted == NONE)
    return false;
  deciding->decision.method = "refutation";
  deciding->decision.failed = part;
  deciding->decision.stuck = contradicted;
  return true;
}

static int64_t time_left_ns(const struct deciding *deciding) {
  return deciding->budget->deadline_ns - time_monotonic_ns();
}

static void search_briefly(struct deciding *deciding) {
  struct decision *decision = &deciding->decision;
  const uint32_t count = deciding->objects->part_count;
  for (uint32_t i = 0; i < count && !decision->failed; i++) {
    struct undecided_object object = {.part = &deciding->objects->parts[i]};
    const int64_t short_ns = SHORT_SEARCH_NS + object.part->count * SHORT_SEARCH_CALL_NS,
                  share_ns = time_left_ns(deciding) / (count - i + decision->undecided_count);
    if (!search_for(deciding, &object, short_ns < share_ns ? short_ns : share_ns) &&
        !refute(deciding, object.part))
      decision->undecided[decision->undecided_count++] = object;
  }
}

/* Shares `time_ns` among the undecided objects. A search starts from the beginning, so it is repeated only
 * with more time than before. Returns true if any object was decided. */
static bool search_again(struct deciding *deciding, int64_t time_ns) {
  struct decision *decision = &deciding->decision;
  const int64_t end_ns = time_monotonic_ns() + time_ns;
  const uint32_t count = decision->undecided_count;
  decision->undecided_count = 0;
  for (uint32_t i = 0; i < count; i++) {
    struct undecided_object object = decision->undecided[i];
    const int64_t share_ns = (end_ns - time_monotonic_ns()) / (count - i);
    if (decision->failed || share_ns <= 0 || share_ns <= object.tried_ns ||
        !search_for(deciding, &object, share_ns))
      decision->undecided[decision->undecided_count++] = object;
  }
  return decision->undecided_count < count;
}

struct decision decision_make(const struct history *history, struct objects *objects,
                              struct order_budget *budget) {
  struct deciding deciding = {history, objects, budget, {.method = "direct"}};
  struct decision *decision = &deciding.decision;
  size_t call_count = 0;
  for (uint32_t i = 0; i < objects->part_count; i++)
    call_count += objects->parts[i].count;
  decision->placements = xmalloc((call_count + 1) * sizeof *decision->placements);
  decision->undecided = xmalloc((objects->part_count + (size_t)1) * sizeof *decision->undecided);
  search_briefly(&deciding);
  if (decision->undecided_count > 1)
    search_again(&deciding, time_left_ns(&deciding) / 4);
  while (search_again(&deciding, time_left_ns(&deciding)))
    continue;
  assert(decision->placement_count <= call_count);
  if (decision->failed)
    decision->verdict = VERDICT_INVALID;
  else
    decision->verdict = decision->undecided_count > 0 ? VERDICT_UNKNOWN : VERDICT_VALID;
  return *decision;
}

void decision_free(struct decision *decision) {
  free(decision->placements);
  free(decision->undecided);
  *decision = (struct decision){0};
}
