#include "checker/common/rewrite.h"

#include <stdlib.h>
#include <string.h>

#include "checker/common/intern.h"

struct rewriting {
  const struct history *original;
  struct history view; /* Shares the arguments, results and texts of the original */
  uint32_t *origins;   /* For each operation of the view: its position in the original */
  uint32_t *places;    /* The inverse; NONE for an operation that the view lacks */
  struct region memory;
};

static void add_invocation(struct rewriting *rewriting, uint32_t position) {
  struct history *view = &rewriting->view;
  assert(rewriting->places[position] == NONE);
  rewriting->places[position] = (uint32_t)view->count;
  rewriting->origins[view->count] = position;
  view->operations[view->count] = rewriting->original->operations[position];
  view->operations[view->count++].invoke_event = view->event_count++;
}

static bool is_invoked_by(const struct operation *observer, int64_t time_ns, int64_t bound_ns) {
  return observer->invoke_time_ns <= time_ns ||
         (uint64_t)observer->invoke_time_ns - (uint64_t)time_ns <= (uint64_t)bound_ns;
}

/* Merges the invocations of the observers, which keep their order, with all other events. */
static void add_events(struct rewriting *rewriting, const bool *observes) {
  const struct history *history = rewriting->original;
  const struct consistency consistency = history->conventions.consistency;
  const int64_t bound_ns = consistency.bound_ns + history->clock.slack_ns;
  uint32_t *events = history_events(history);
  uint32_t next = consistency.level == CONSISTENCY_STALE ? 0 : (uint32_t)history->count;
  for (uint32_t event = 0; event < history->event_count; event++) {
    const uint32_t position = events[event] / 2;
    const bool completes = events[event] % 2;
    const struct operation *operation = &history->operations[position];
    const int64_t time_ns = completes ? operation->complete_time_ns : operation->invoke_time_ns;
    for (; next < history->count &&
           (next <= position || is_invoked_by(&history->operations[next], time_ns, bound_ns));
         next++)
      if (observes[next])
        add_invocation(rewriting, next);
    if (!completes && !observes[position])
      add_invocation(rewriting, position);
    else if (completes && rewriting->places[position] != NONE)
      rewriting->view.operations[rewriting->places[position]].complete_event = rewriting->view.event_count++;
  }
  assert(consistency.level == CONSISTENCY_WRITES || rewriting->view.event_count == history->event_count);
  free(events);
}

static void reorder_candidates(struct rewriting *rewriting) {
  for (const struct member_candidate **link = &rewriting->view.candidates; *link;) {
    struct member_candidate *copy = region_take(&rewriting->memory, sizeof *copy);
    struct text *values = region_take(&rewriting->memory, (rewriting->view.count + 1) * sizeof *values);
    for (size_t i = 0; i < rewriting->view.count; i++)
      values[i] = (*link)->values[rewriting->origins[i]];
    *copy = **link;
    copy->values = values;
    *link = copy;
    link = &copy->next;
  }
}

/* ---- Translating the result ---- */

struct example_entry {
  struct operation operation;
  enum reason_role role;
};

static int compare_entries(const void *a, const void *b) {
  const struct example_entry *x = a, *y = b;
  return COMPARE(x->operation.invoke_index, y->operation.invoke_index);
}

/* Gives a counterexample the recorded order of events, which is that of their indexes. `roles` may be NULL.
 */
static void restore_order(struct history *example, enum reason_role *roles) {
  struct example_entry *entries = xmalloc((example->count + 1) * sizeof *entries);
  uint64_t *indexes = xmalloc((2 * example->count + 1) * sizeof *indexes);
  uint32_t count = 0;
  for (size_t i = 0; i < example->count; i++) {
    entries[i] = (struct example_entry){example->operations[i], roles ? roles[i] : REASON_SHOWED};
    indexes[count++] = example->operations[i].invoke_index;
    if (example->operations[i].complete_event != NO_EVENT)
      indexes[count++] = example->operations[i].complete_index;
  }
  assert(count == example->event_count);
  qsort(entries, example->count, sizeof *entries, compare_entries);
  qsort(indexes, count, sizeof *indexes, compare_uint64);
  for (size_t i = 0; i < example->count; i++) {
    struct operation *operation = &example->operations[i];
    *operation = entries[i].operation;
    operation->invoke_event = COUNT_WHILE(j, count, indexes[j] < operation->invoke_index);
    if (operation->complete_event != NO_EVENT)
      operation->complete_event = COUNT_WHILE(j, count, indexes[j] < operation->complete_index);
    if (roles)
      roles[i] = entries[i].role;
  }
  free(indexes);
  free(entries);
}

static void restore_example(struct consistency consistency, struct history *example, enum reason_role *roles,
                            char **explanation) {
  restore_order(example, roles);
  example->conventions.consistency = consistency;
  if (consistency.level != CONSISTENCY_STALE || !*explanation)
    return;
  struct bytes text = {0};
  bytes_append_format(
      &text, "%s\nThis counts each read, and each error that shows the state, as invoked %s earlier.",
      *explanation, consistency_bound(consistency.bound_ns).text);
  free(*explanation);
  *explanation = (char *)text.data;
}

static void restore_result(const struct rewriting *rewriting, struct check_result *result) {
  const struct consistency consistency = rewriting->original->conventions.consistency;
  assert(!result->steps); /* Only queues have them. */
  for (size_t i = 0; i < result->linearization_count; i++)
    result->linearization[i] = rewriting->origins[result->linearization[i]];
  if (result->counterexample)
    restore_example(consistency, result->counterexample, result->roles, &result->explanation);
  for (uint32_t i = 0; i < result->survey.count; i++)
    restore_example(consistency, result->survey.kinds[i].counterexample, NULL,
                    &result->survey.kinds[i].explanation);
  result->proved_events = 0; /* It counted the events of the view. */
}

int rewrite_and_check(const struct history *history, const bool *observes, history_checker *check,
                      const struct check_options *options, struct check_result *result, struct error *error) {
  const enum consistency_level level = history->conventions.consistency.level;
  assert(level == CONSISTENCY_STALE || level == CONSISTENCY_WRITES);
  /* The view keeps the bound only for explanations and for name caches. */
  const struct consistency plain = {.bound_ns = history->conventions.consistency.bound_ns};
  struct rewriting rewriting = {.original = history, .view = history_at_level(history, plain)};
  const size_t capacity = history->count + 1;
  rewriting.view.count = rewriting.view.event_count = 0;
  rewriting.view.operations = region_take(&rewriting.memory, capacity * sizeof *history->operations);
  rewriting.origins = region_take(&rewriting.memory, capacity * sizeof(uint32_t));
  rewriting.places =
      memset(region_take(&rewriting.memory, capacity * sizeof(uint32_t)), 0xff, capacity * sizeof(uint32_t));
  add_events(&rewriting, observes);
  reorder_candidates(&rewriting);
  const int status = check(&rewriting.view, options, result, error);
  if (status == 0)
    restore_result(&rewriting, result);
  region_free(&rewriting.memory);
  return status;
}
