#include <inttypes.h>

#include "histories/histories.h"

/* If a file has no times, history_time_in_order() just counts events, and hand-written files use 1, 2, 3 or
 * 10, 20, 30. A real nanosecond clock advances by more than 10 per event. */
bool history_is_timed(const struct history *history) {
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    if ((uint64_t)operation->invoke_time_ns > 10 * (operation->invoke_index + 1) ||
        (operation->complete_event != NO_EVENT &&
         (uint64_t)operation->complete_time_ns > 10 * (operation->complete_index + 1)))
      return true;
  }
  return false;
}

int history_check_timed(const struct history *history, struct error *error) {
  if (history->conventions.consistency.level != CONSISTENCY_STALE || history->count <= 1)
    return 0;
  if (history->clock.defect)
    return error_set(error, ERR_BAD_INPUT,
                     "line %" PRIu64
                     ": the level %s needs clock times, but %s, or choose a level without a bound",
                     history->clock.defect_line, consistency_name(history->conventions.consistency).text,
                     history->clock.defect);
  if (history_is_timed(history))
    return 0;
  return error_set(
      error, ERR_BAD_INPUT,
      "the level %s needs clock times, but this history only counts its events; record \"time\", name its unit with --time-unit, or choose a level without a bound",
      consistency_name(history->conventions.consistency).text);
}

struct history history_in_unit(const struct history *history, enum time_unit unit) {
  struct history same = *history;
  struct consistency *level = &same.conventions.consistency;
  if (level->level != CONSISTENCY_STALE || unit == history->clock.unit)
    return same;
  const double bound_ns =
      (double)level->bound_ns * (double)time_unit_ns(history->clock.unit) / (double)time_unit_ns(unit);
  level->bound_ns = bound_ns < 4e18 ? (int64_t)bound_ns : INT64_MAX / 2;
  if (unit > history->clock.unit) { /* A nanosecond that the reader added now counts as a whole unit. */
    level->bound_ns -= history->clock.slack_ns;
    same.clock.slack_ns = 0;
  }
  if (level->bound_ns <= 0)
    *level = (struct consistency){0};
  return same;
}

struct clock_remark clock_remark(const struct history_clock *clock) {
  struct clock_remark remark = {""};
  if (clock_is_doubtful(clock))
    snprintf(remark.text, sizeof remark.text,
             "the times were read as %s, but may be any unit from %s to %s; name it with --time-unit",
             time_unit_name(clock->unit), time_unit_name(clock->finest), time_unit_name(clock->coarsest));
  return remark;
}
