#include "histories/time/event_times.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/pages.h"
#include "histories/arena.h"

void event_times_add(struct event_times *times, struct timed_event event) {
  if (times->count == times->capacity) {
    times->capacity = times->count > 0 ? 2 * times->count : 64;
    times->all = pages_resize(times->all, times->count * sizeof event, times->capacity * sizeof event);
  }
  times->all[times->count++] = event;
}

void event_times_free(struct event_times *times) {
  pages_free(times->all, times->capacity * sizeof *times->all);
  *times = (struct event_times){0};
}

int event_times_defect(const struct event_times *times, const struct timed_event *event,
                       const char *problem) {
  return error_set(times->error, ERR_BAD_INPUT, "%s:%" PRIu32 ": %s", times->name, event->line, problem);
}

/* Stores the times in the history, raised just enough to agree with the order of the events. */
static void store_times(const struct event_times *times) {
  struct history *history = times->history;
  int64_t latest_ns = INT64_MIN;
  size_t first = 0, nemesis = 0;
  while (first < times->count && !time_has_value(&times->all[first].time))
    first++;
  const int64_t first_ns = first < times->count ? times->all[first].time.whole : 0;
  history->arena->last_time_ns = INT64_MIN;
  history->arena->last_was_completion = false;
  for (const struct timed_event *event = times->all; event < times->all + times->count; event++) {
    const bool completes = event->owner != OF_NEMESIS && !event_is_invocation(event);
    const int64_t recorded_ns = time_has_value(&event->time) ? event->time.whole : first_ns;
    if (event->owner == OF_NEMESIS) { /* It may have another clock, so it must not move the clients' times. */
      history->nemesis[nemesis++].time_ns = MAX(recorded_ns, history->arena->last_time_ns);
      continue;
    }
    const int64_t time_ns = history_time_in_order(history, recorded_ns, completes);
    latest_ns = MAX(latest_ns, recorded_ns);
    history->clock.slack_ns = MAX(history->clock.slack_ns, time_ns - latest_ns);
    for (size_t i = nemesis; i > 0 && history->nemesis[i - 1].time_ns > time_ns; i--)
      history->nemesis[i - 1].time_ns = time_ns;
    if (completes)
      event_operation(times, event)->complete_time_ns = time_ns;
    if (!completes || history->lacks_invocations)
      event_operation(times, event)->invoke_time_ns = time_ns;
  }
  assert(nemesis == history->nemesis_count);
}

struct other_times *event_times_recorded(const struct event_times *times, const char *refusal) {
  struct history *history = times->history;
  struct other_times *other =
      history_allocate(history, sizeof *other + history->event_count * sizeof *other->ns);
  *other =
      (struct other_times){history_copy_text(history, refusal, strlen(refusal)).data, times->rounding_ns > 0};
  int64_t time_ns = INT64_MIN;
  size_t count = 0;
  for (const struct timed_event *event = times->all; event < times->all + times->count; event++) {
    if (event->owner == OF_NEMESIS)
      continue;
    time_ns = time_has_value(&event->time) ? event->time.whole : time_ns;
    const int64_t added_ns = event->time.is_duration ? times->rounding_ns : 0;
    if (__builtin_add_overflow(time_ns, event_is_invocation(event) ? -added_ns : added_ns,
                               &other->ns[count++]))
      other->ns[count - 1] = time_ns;
  }
  assert(count == history->event_count);
  return other;
}

int event_times_apply(struct event_times *times) {
  if (times->count == 0)
    return 0;
  int status = event_times_convert(times);
  if (status == 0 && times->order == ORDER_OF_LINES)
    status = event_times_compare(times);
  else if (status == 0 &&
           !times->history->lacks_invocations) /* Otherwise only the order of each process counts. */
    status = event_times_sort(times);
  if (status != 0)
    return status;
  store_times(times);
  if (times->rounding_ns > 1)
    times->history->other_times = event_times_recorded(
        times,
        "the history is invalid only if its times and durations are exact, and valid if they were rounded; record the time of each call and of each return");
  return 0;
}

struct history *history_by_other_times(const struct history *history, const struct other_times *other) {
  const int64_t *other_ns = other->ns;
  struct history *copy = history_copy(history);
  struct event_times times = {.name = "", .history = copy, .order = ORDER_OF_MERGED_LINES};
  uint32_t *owners = history_events(history);
  copy->format = history->format;
  copy->sessionless_line = other->processes ? 0 : history->sessionless_line;
  for (size_t i = 0; other->processes && i < history->count; i++)
    copy->operations[i].process = other->processes[i];
  for (uint32_t event = 0; event < history->event_count; event++) {
    const int64_t invoked_ns = other_ns[history->operations[owners[event] / 2].invoke_event];
    event_times_add(&times, (struct timed_event){time_of_integer(MAX(other_ns[event], invoked_ns), UNIT_NS),
                                                 owners[event], 1});
  }
  event_times_sort(&times); /* With these times, it can object only to the holders of locks, after sorting. */
  store_times(&times);
  event_times_free(&times);
  free(owners);
  return copy;
}
