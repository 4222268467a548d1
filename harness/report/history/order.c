#include "harness/report/history/order.h"

#include <stdlib.h>

#include "checker/checker.h"

#define TIMEOUT_NS (3 * NS_PER_S)

/* Stores an order and puts each linearization point halfway between the earliest and latest times that the
 * order allows. Both bounds are non-decreasing along the order, so the points are too. */
static void place(struct longest_order *order, const struct history *history, uint32_t events,
                  const uint32_t *linearization, size_t count) {
  const bool timed = history_is_timed(history);
  longest_order_free(order);
  order->places = xcalloc(history->count + 1, sizeof *order->places);
  order->points = xcalloc(history->count + 1, sizeof *order->points);
  order->count = count;
  order->events = events;
  int64_t earliest = INT64_MIN;
  for (size_t i = 0; i < count; i++) {
    const int64_t invoked = order_time(&history->operations[linearization[i]], false, timed);
    earliest = invoked > earliest ? invoked : earliest;
    order->places[linearization[i]] = (uint32_t)i + 1;
    order->points[linearization[i]] = earliest;
  }
  int64_t latest = INT64_MAX;
  for (size_t i = count; i-- > 0;) {
    const struct operation *operation = &history->operations[linearization[i]];
    int64_t *point = &order->points[linearization[i]];
    if (operation->complete_event != NO_EVENT && operation->outcome != OUTCOME_INFO &&
        order_time(operation, true, timed) < latest)
      latest = order_time(operation, true, timed);
    if (latest == INT64_MAX)
      latest = *point;
    *point += (latest - *point) / 2;
  }
}

void longest_order_take(struct longest_order *order, const struct history *history,
                        const uint32_t *linearization, size_t count) {
  place(order, history, history->event_count, linearization, count);
}

/* Returns the prefix of the history with this many events. Operations keep their positions. */
static struct history *prefix_of(const struct history *history, uint32_t events) {
  bool *keep = xcalloc(history->count + 1, sizeof *keep), *open = xcalloc(history->count + 1, sizeof *open);
  for (size_t i = 0; i < history->count; i++) {
    keep[i] = history->operations[i].invoke_event < events;
    open[i] = history->operations[i].complete_event >= events;
  }
  struct history *prefix = history_subset(history, keep, open);
  free(keep);
  free(open);
  return prefix;
}

/* Checks a prefix and stores its order if it is linearizable. */
static enum verdict try_prefix(struct longest_order *order, const struct history *history, uint32_t events,
                               const struct check_options *options) {
  struct history *part = events < history->event_count ? prefix_of(history, events) : NULL;
  struct check_result result = {0};
  const enum verdict verdict =
      check_history(part ? part : history, options, &result, NULL) == 0 ? result.verdict : VERDICT_UNKNOWN;
  if (verdict == VERDICT_VALID)
    place(order, history, events, result.linearization, result.linearization_count);
  check_result_free(&result);
  history_free(part);
  return verdict;
}

/* Every extension of a non-linearizable prefix is non-linearizable, so the boundary can be found by
 * bisection. It is usually at or just before the end of the counterexample, so the backward steps start small
 * and grow until they halve the remaining range. */
void longest_order_find(struct longest_order *order, const struct history *history, uint32_t wrong_events,
                        const char *initial) {
  const int64_t deadline_ns = time_monotonic_ns() + TIMEOUT_NS;
  struct check_options options = {.initial = initial, .threads = processor_count()};
  uint32_t right_events = 0;
  for (uint64_t step = 1; right_events + 1 < wrong_events; step = step < UINT32_MAX ? 8 * step : step) {
    const uint32_t half = (wrong_events - right_events) / 2;
    const uint32_t events = wrong_events - (step < half ? (uint32_t)step : half);
    options.time_budget_ns = deadline_ns - time_monotonic_ns();
    const enum verdict verdict =
        options.time_budget_ns > 0 ? try_prefix(order, history, events, &options) : VERDICT_UNKNOWN;
    if (verdict == VERDICT_UNKNOWN)
      return;
    *(verdict == VERDICT_VALID ? &right_events : &wrong_events) = events;
  }
  order->stuck = right_events < history->event_count;
}

char *longest_order_explain(const struct longest_order *order, const struct history *history,
                            const char *initial) {
  const struct check_options options = {.time_budget_ns = TIMEOUT_NS,
                                        .minimise = true,
                                        .minimise_time_ns = TIMEOUT_NS / 6,
                                        .initial = initial,
                                        .in_program = true,
                                        .threads = processor_count()};
  struct history *part = prefix_of(history, order->events + 1);
  struct check_result result = {0};
  const bool is_explained = check_history(part, &options, &result, NULL) == 0 &&
                            result.verdict == VERDICT_INVALID && result.explanation;
  char *why = is_explained ? xstrdup(result.explanation) : NULL;
  if (why)
    why[strcspn(why, "\n")] = '\0'; /* keep only the first line of the explanation */
  check_result_free(&result);
  history_free(part);
  return why;
}

void longest_order_free(struct longest_order *order) {
  free(order->places);
  free(order->points);
  *order = (struct longest_order){0};
}
