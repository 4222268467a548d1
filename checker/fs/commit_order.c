#include "checker/fs/commit_order.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "checker/common/events.h"
#include "checker/common/intern.h"
#include "checker/fs/pool.h"
#include "checker/fs/replay/replay.h"

/* Commit indices do not constrain operations of unknown outcome. If these stay open for more events in total,
 * searching the reordered events is no faster than searching the history. */
#define OPEN_EVENTS_MAX 10000000u
#define SPARSE 8u /* renumber the indices if their range exceeds this many times their count */

/* Summary of the commit indices in a history. */
struct index_span {
  uint64_t first, last; /* lowest and highest commit index */
  uint32_t answered; /* number of operations that succeeded or failed with an error that reveals the state */
  uint32_t indexed;  /* number of `answered` operations that have a commit index */
  uint64_t open;     /* sum, over all unknown-outcome operations, of the events for which each stays open */
};

struct reordering {
  const struct history *history;
  const struct index_span *span;
  struct commit_order *result;
  uint64_t *indices;  /* sorted distinct commit indices; NULL if their range is dense */
  size_t index_count; /* length of `indices`, or of the whole range if it is dense */
  uint32_t *events;   /* the reordered events: 2 * operation index, plus 1 for a completion */
  uint32_t event_count;
};

static bool has_index(const struct operation *operation) {
  return operation_commit(operation) != 0 && operation->outcome != OUTCOME_INFO;
}

static struct index_span span_of(const struct history *history) {
  struct index_span span = {.first = UINT64_MAX};
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    if (!operation_matters(operation))
      continue;
    if (operation->outcome == OUTCOME_INFO) {
      span.open += history->event_count - operation->invoke_event;
      continue;
    }
    span.answered++;
    if (operation_commit(operation) != 0) {
      span.indexed++;
      span.first = operation_commit(operation) < span.first ? operation_commit(operation) : span.first;
      span.last = operation_commit(operation) > span.last ? operation_commit(operation) : span.last;
    }
  }
  return span;
}

/* -- Reordering events by commit index ------------------------------------------------------------------- */

static void number_indices(struct reordering *reordering) {
  const struct history *history = reordering->history;
  const uint64_t width = reordering->span->last - reordering->span->first;
  reordering->index_count = (size_t)width + 1;
  if (width <= (uint64_t)SPARSE * reordering->span->indexed)
    return;
  reordering->indices = xmalloc(reordering->span->indexed * sizeof *reordering->indices);
  size_t count = 0;
  for (size_t i = 0; i < history->count; i++)
    if (has_index(&history->operations[i]) && operation_matters(&history->operations[i]))
      reordering->indices[count++] = operation_commit(&history->operations[i]);
  qsort(reordering->indices, count, sizeof *reordering->indices, compare_uint64);
  reordering->index_count = 0;
  for (size_t i = 0; i < count; i++)
    if (i == 0 || reordering->indices[i] != reordering->indices[i - 1])
      reordering->indices[reordering->index_count++] = reordering->indices[i];
}

/* Returns the sort key of an operation that has a commit index. The mutations of a journal entry sort before
 * the reads that saw that entry. */
static uint32_t moment_of(const struct reordering *reordering, const struct operation *operation) {
  uint64_t number = operation_commit(operation) - reordering->span->first;
  if (reordering->indices)
    number = (size_t)((const uint64_t *)bsearch(&operation->hints->commit, reordering->indices,
                                                reordering->index_count, sizeof(uint64_t), compare_uint64) -
                      reordering->indices);
  return (uint32_t)(2 * number + !operation_is_mutation(operation->arguments->kind));
}

/* The sort key (`moment`) of an event, or NONE if the checker ignores its operation. `waits` is set if the
 * operation has no commit index, so that its key is derived from other operations. */
struct event_moment {
  uint32_t moment;
  bool completes, waits;
};

static struct event_moment *mark_moments(const struct reordering *reordering) {
  const struct history *history = reordering->history;
  struct event_moment *moments = xmalloc((history->event_count + (size_t)1) * sizeof *moments);
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    const bool waits = !has_index(operation);
    uint32_t moment = NONE;
    if (operation_matters(operation))
      moment = waits ? 0 : moment_of(reordering, operation);
    moments[operation->invoke_event] = (struct event_moment){moment, false, waits};
    if (operation->complete_event != NO_EVENT)
      moments[operation->complete_event] = (struct event_moment){moment, true, waits};
  }
  return moments;
}

/* Assigns sort keys to operations without a commit index. Such an operation starts after all operations that
 * completed before its invocation, and ends at the lowest key of any operation invoked after its completion.
 * Returns the first invocation whose index is below that of an earlier completion, or NONE if the indices
 * respect real time. */
static uint32_t find_moments(const struct reordering *reordering, struct event_moment *moments) {
  const uint32_t event_count = reordering->history->event_count;
  uint32_t latest = 0; /* highest key of any completed operation */
  for (uint32_t event = 0; event < event_count; event++) {
    struct event_moment *entry = &moments[event];
    if (entry->moment == NONE)
      continue;
    if (entry->waits)
      entry->moment = latest;
    else if (entry->completes)
      latest = entry->moment > latest ? entry->moment : latest;
    else if (entry->moment < latest)
      return event;
  }
  uint32_t soonest = (uint32_t)(2 * reordering->index_count - 1); /* lowest key of any later invocation */
  for (uint32_t event = event_count; event-- > 0;) {
    struct event_moment *entry = &moments[event];
    if (entry->moment == NONE)
      continue;
    if (entry->waits && entry->completes)
      entry->moment = soonest;
    else if (!entry->waits && !entry->completes)
      soonest = entry->moment < soonest ? entry->moment : soonest;
  }
  return NONE;
}

/* Sorts the events by key with a stable counting sort. */
static void sort_events(struct reordering *reordering, const uint32_t *events,
                        const struct event_moment *moments) {
  const uint32_t event_count = reordering->history->event_count;
  uint32_t *starts = xcalloc(2 * reordering->index_count + 1, sizeof *starts);
  for (uint32_t event = 0; event < event_count; event++)
    if (moments[event].moment != NONE)
      starts[moments[event].moment + 1]++;
  for (size_t i = 1; i <= 2 * reordering->index_count; i++)
    starts[i] += starts[i - 1];
  reordering->event_count = starts[2 * reordering->index_count];
  reordering->events = xmalloc((event_count + (size_t)1) * sizeof *reordering->events);
  for (uint32_t event = 0; event < event_count; event++)
    if (moments[event].moment != NONE)
      reordering->events[starts[moments[event].moment]++] = events[event];
  free(starts);
}

static void set_objection(struct reordering *reordering, const struct operation *operation, const char *why) {
  struct bytes text = {0};
  char line[300];
  arguments_print(operation->arguments, line, sizeof line);
  bytes_append_format(&text, "%s (index %" PRIu64 ") returned commit index %" PRIu64 ", %s", line,
                      operation->invoke_index, operation_commit(operation), why);
  bytes_append_u8(&text, 0);
  reordering->result->objection = (char *)text.data;
}

/* Reorders the events by commit index. Returns false if the indices contradict real time. */
static bool reorder_events(struct reordering *reordering) {
  number_indices(reordering);
  struct event_moment *moments = mark_moments(reordering);
  uint32_t *events = history_events(reordering->history);
  const uint32_t early = find_moments(reordering, moments);
  if (early == NONE)
    sort_events(reordering, events, moments);
  else
    set_objection(reordering, &reordering->history->operations[events[early] / 2],
                  "which is lower than that of an operation that completed before it was invoked");
  free(events);
  free(moments);
  return early == NONE;
}

/* -- Finding an order for the reordered events ----------------------------------------------------------- */

/* Returns true if the order respects real-time precedence. */
static bool keeps_real_time(const struct history *history, const uint32_t *order, size_t count) {
  uint32_t latest = 0; /* latest invocation so far */
  for (size_t i = 0; i < count; i++) {
    const struct operation *operation = &history->operations[order[i]];
    if (operation->outcome != OUTCOME_INFO && operation->complete_event < latest)
      return false;
    latest = operation->invoke_event > latest ? operation->invoke_event : latest;
  }
  return true;
}

/* Returns a history with the reordered events, which shares everything but its array of operations with the
 * original. Fills in each operation's position in the original. */
static struct history reordered_history(const struct reordering *reordering, uint32_t *origins) {
  const struct history *history = reordering->history;
  uint32_t *places = xmalloc((history->count + 1) * sizeof *places);
  struct history view = *history;
  view.operations = xmalloc((history->count + 1) * sizeof *view.operations);
  view.count = 0;
  view.event_count = reordering->event_count;
  for (uint32_t event = 0; event < reordering->event_count; event++) {
    const uint32_t position = reordering->events[event] / 2;
    if (reordering->events[event] % 2 == 1) {
      view.operations[places[position]].complete_event = event;
      continue;
    }
    places[position] = (uint32_t)view.count;
    origins[view.count] = position;
    view.operations[view.count] = history->operations[position];
    view.operations[view.count++].invoke_event = event;
  }
  free(places);
  return view;
}

/* Needed if replay gives up, as it does when one entry holds many mutations of the same file. */
static void search_reordered(struct reordering *reordering, int64_t deadline_ns, uint64_t memory_limit) {
  struct commit_order *result = reordering->result;
  uint32_t *origins = xmalloc((reordering->history->count + 1) * sizeof *origins);
  const struct history view = reordered_history(reordering, origins);
  const struct component_pool_options options = {
      .threads = 1, .deadline_ns = deadline_ns, .memory_limit = memory_limit, .is_brief = true};
  struct components components;
  struct pool_verdict found;
  components_find(&view, &components);
  pool_decide(&view, &components, &options, &(struct check_counters){0}, &found);
  for (size_t i = 0; found.order && i < found.order_count; i++)
    found.order[i] = origins[found.order[i]];
  result->order = found.order;
  result->order_count = found.order_count;
  result->peak_bytes += found.peak_bytes + view.count * sizeof *view.operations;
  if (found.failed != NONE && found.failed_event < view.event_count)
    set_objection(reordering, &reordering->history->operations[reordering->events[found.failed_event] / 2],
                  "but its result does not match the state produced by the entries up to that index");
  search_result_free(&found.found);
  components_free(&components);
  free(view.operations);
  free(origins);
}

void order_by_commit_index(const struct history *history, int64_t deadline_ns, uint64_t memory_limit,
                           struct commit_order *result) {
  *result = (struct commit_order){0};
  const struct index_span span = span_of(history);
  if (span.indexed <= span.answered / 2)
    return;
  struct reordering reordering = {.history = history, .span = &span, .result = result};
  if (reorder_events(&reordering)) {
    struct replay_result found;
    replay_history(history, reordering.events, reordering.event_count, deadline_ns, memory_limit, &found);
    result->order = found.order;
    result->order_count = found.order_count;
    result->peak_bytes = found.peak_bytes;
    if (result->order == NULL && span.open <= OPEN_EVENTS_MAX)
      search_reordered(&reordering, deadline_ns, memory_limit);
  }
  result->peak_bytes += history->event_count * (2 * sizeof *reordering.events + sizeof(struct event_moment));
  if (result->order && !keeps_real_time(history, result->order, result->order_count)) {
    free(result->order);
    result->order = NULL;
  }
  free(reordering.indices);
  free(reordering.events);
}
