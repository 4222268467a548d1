/* check.c: runs the frontier engine on a complete history. */
#include <stdlib.h>
#include <string.h>

#include "base/base.h"
#include "checker/fs/frontier/internal.h"

static void see(struct key_table *table, uint64_t key) {
  *key_table_place(table, key) = 0;
}

/* Records the creators and values that a result shows. An operation that reports itself as the creator does
 * not count. */
static void see_answer(struct frontier_observed *observed, const struct answer *answer, uint64_t op_id) {
  if ((answer->seen & SEEN_CREATOR) && answer->creator != op_id)
    see(&observed->creators, answer->creator);
  if (answer->seen & SEEN_VALUE)
    see(&observed->values, text_hash(answer->value));
  for (size_t i = 0; i < answer->entry_count; i++)
    if (answer->entries[i].has_creator)
      see(&observed->creators, answer->entries[i].creator);
  for (size_t i = 0; i < answer->item_count; i++)
    see_answer(observed, &answer->items[i], op_id);
}

static void see_all(struct frontier_observed *observed, const struct history *history,
                    const uint32_t *positions, uint32_t count) {
  see(&observed->values, 0);
  for (uint32_t i = 0; i < count; i++) {
    const struct operation *operation = &history->operations[positions[i]];
    if (operation->outcome == OUTCOME_OK)
      see_answer(observed, operation->answer, operation->op_id);
  }
}

/* The invocation or completion of an operation. */
struct part_event {
  uint32_t event, index; /* `index` is an index into `positions` */
};

static int compare_events(const void *x, const void *y) {
  const uint32_t a = ((const struct part_event *)x)->event, b = ((const struct part_event *)y)->event;
  return COMPARE(a, b);
}

static struct part_event *events_of(const struct history *history, const uint32_t *positions, uint32_t count,
                                    uint32_t *event_count) {
  struct part_event *events = xmalloc((2 * (size_t)count + 1) * sizeof *events);
  *event_count = 0;
  for (uint32_t i = 0; i < count; i++) {
    const struct operation *operation = &history->operations[positions[i]];
    events[(*event_count)++] = (struct part_event){operation->invoke_event, i};
    if (operation->complete_event != NO_EVENT)
      events[(*event_count)++] = (struct part_event){operation->complete_event, i};
  }
  qsort(events, *event_count, sizeof *events, compare_events);
  return events;
}

static void feed_event(struct frontier *frontier, const struct operation *operation, uint32_t position,
                       uint32_t event, struct act **act) {
  if (operation->invoke_event == event)
    *act = frontier_invoke(frontier, operation->arguments, operation->op_id, position);
  else
    frontier_complete(frontier, *act, operation->outcome, operation->answer);
}

#define DEADLINE_CHECK_EVENTS 64u /* events between two checks of the deadline and the memory use */

void frontier_check(const struct history *history, const uint32_t *positions, uint32_t count,
                    int64_t deadline_ns, const struct frontier_options *options,
                    struct frontier_verdict *verdict) {
  *verdict = (struct frontier_verdict){0};
  struct frontier_observed observed = {0};
  struct frontier_options own = *options;
  own.observed = &observed;
  see_all(&observed, history, positions, count);
  struct frontier *frontier = frontier_new(&own);
  struct act **acts = xcalloc(count + 1, sizeof *acts);
  uint32_t event_count;
  struct part_event *events = events_of(history, positions, count, &event_count);
  bool late = false;
  for (uint32_t i = 0; i < event_count && !late && frontier_state(frontier) != FRONTIER_ENDED; i++) {
    const uint32_t position = positions[events[i].index];
    feed_event(frontier, &history->operations[position], position, events[i].event, &acts[events[i].index]);
    verdict->event = events[i].event;
    if (frontier_state(frontier) == FRONTIER_HOLDS)
      verdict->proved = events[i].event;
    if (i % DEADLINE_CHECK_EVENTS != 0)
      continue;
    late = time_running_ns() > deadline_ns;
    if (frontier_bytes(frontier) > verdict->peak_bytes)
      verdict->peak_bytes = frontier_bytes(frontier);
  }
  if (!late && frontier_state(frontier) != FRONTIER_ENDED)
    frontier_finish(frontier);
  verdict->state = late ? FRONTIER_LOST : frontier_state(frontier);
  verdict->counters = *frontier_counters(frontier);
  if (options->order && verdict->state == FRONTIER_HOLDS)
    verdict->order = frontier_placings(frontier, &verdict->order_count);
  for (size_t i = 0; i < verdict->order_count; i++)
    verdict->order[i].event = events[verdict->order[i].event].event;
  free((void *)acts);
  free(events);
  frontier_free(frontier);
  key_table_free(&observed.creators);
  key_table_free(&observed.values);
}
