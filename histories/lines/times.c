#include "histories/lines/times.h"

/* A backward step in time of more than this fraction of the history's whole time span is too large to be
 * lag. */
#define LONG_PART 0.25
/* In a file whose operations never interleave, this many backward steps in time show that the lines are out
 * of order. */
#define MANY_FALLS 4

static void note_fall(struct fall *longest, double from, double to, uint64_t line) {
  if (from > to && (longest->line == 0 || from - to > longest->from - longest->to))
    *longest = (struct fall){from, to, line};
}

void times_note(struct times *times, struct process_state *process, bool invocation, const double *time,
                uint64_t line) {
  times->unusable |= !time;
  if (times->unusable)
    return;
  if (times->count++ == 0)
    times->earliest = times->latest = *time;
  times->mixed |= !invocation && times->last_process != process->process;
  times->last_process = process->process;
  times->falls += *time < times->latest;
  note_fall(&times->longest, times->latest, *time, line);
  if (process->is_timed) {
    times->disturbed |= *time < process->time;
    note_fall(&times->unexplained, process->latest_before, *time, line);
  }
  if (*time > times->latest)
    times->latest = *time;
  if (*time < times->earliest)
    times->earliest = *time;
  process->is_timed = true;
  process->time = *time;
  process->latest_before = times->latest;
}

void times_note_clock(struct times *times, struct history_clock *clock, struct line_time time) {
  assert(!clock->defect);
  if (!times->has_latest_ns || time.recorded_ns > times->latest_ns)
    times->latest_ns = time.recorded_ns;
  times->has_latest_ns = true;
  assert(time.ordered_ns >= times->latest_ns);
  const uint64_t added_ns = (uint64_t)time.ordered_ns - (uint64_t)times->latest_ns;
  if (clock->unit_ns == 0 && time.recorded_ns != 0) /* Zero has every unit. */
    clock->unit_ns = time.unit_ns;
  if (time.unit_ns == 0)
    clock->defect = "this time is missing, not a number or too large";
  else if (time.recorded_ns != 0 && time.unit_ns != clock->unit_ns)
    clock->defect =
        "this time reads as another unit than the earlier ones (integers are nanoseconds, fractions usually seconds)";
  else if (added_ns == (uint64_t)clock->slack_ns + 1)
    clock->slack_ns++; /* Each tie adds 1 ns. A line that was written late is no tie. */
  if (clock->defect)
    clock->defect_line = time.line;
}

enum times_verdict times_check(const struct times *times, struct fall *fall) {
  const double long_fall = (times->latest - times->earliest) * LONG_PART;
  const struct fall *longest = &times->longest, *unexplained = &times->unexplained;
  *fall = (struct fall){0};
  if (times->unusable || longest->line == 0)
    return TIMES_FIT;
  *fall = *longest;
  if (!times->mixed && !times->disturbed &&
      (times->falls >= MANY_FALLS || longest->from - longest->to > long_fall))
    return TIMES_CONTRADICT;
  *fall = *unexplained;
  if (unexplained->line == 0)
    return TIMES_FIT;
  return unexplained->from - unexplained->to > long_fall ? TIMES_CONTRADICT : TIMES_DOUBTFUL;
}
