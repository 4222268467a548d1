/* clock.h: what the reader found out about the times of a history. */
#ifndef ASSAY_HISTORIES_TIME_CLOCK_H
#define ASSAY_HISTORIES_TIME_CLOCK_H

#include "base/operations/consistency.h"
#include "histories/time/spelling.h"

struct history;

enum unit_source {
  UNIT_OF_FORMAT, /* The nanoseconds of Assay and Jepsen */
  UNIT_STATED,    /* By the flag, the header, the names or the times themselves */
  UNIT_UNKNOWN,   /* A verdict must hold in the finest and in the coarsest unit. */
};

/* A zeroed struct stands for exact nanoseconds. */
struct history_clock {
  const char *defect; /* Why differences of times mean nothing, or NULL */
  uint64_t defect_line;
  enum unit_source source;
  enum time_unit unit, finest, coarsest; /* How plain numbers were read, and the units that they may have */
  int64_t tick_ns;  /* The largest power of ten, up to 1 s, that divides all recorded times; or 0 */
  int64_t slack_ns; /* The most that the reader added to a time to order it after an equal one */
  /* If not 0, a line at whose time several processes went on to their next operations. To keep the order of
   * each, the reader made up an order between them, so real time is unreliable. */
  uint32_t tied_line;
  bool has_overlaps; /* Operations of one process were taken to be concurrent. */
};

/* Times that would order the events differently. A verdict counts only if it holds with them too. */
struct other_times {
  const char *refusal;      /* The message if it does not */
  bool only_widens;         /* They order fewer operations, so they cannot contradict a pass. */
  const int64_t *processes; /* By operation, as they were recorded; NULL if they stay the same */
  int64_t ns[];             /* By event */
};

static inline bool clock_is_doubtful(const struct history_clock *clock) {
  return clock->finest != clock->coarsest;
}

/* Returns how long a difference of the stored times is if they have the coarsest unit that they may have. */
static inline double clock_longest_ns(const struct history_clock *clock, double stored_ns) {
  if (!clock_is_doubtful(clock))
    return stored_ns;
  return stored_ns * (double)time_unit_ns(clock->coarsest) / (double)time_unit_ns(clock->unit);
}

/* Returns true if the history's times look like clock readings. Returns false if they look like sequence
 * numbers: no time exceeds 10 * (index + 1). */
bool history_is_timed(const struct history *history);
/* Returns ERR_BAD_INPUT if the history's level needs clock readings that it lacks. */
int history_check_timed(const struct history *history, struct error *error);
/* Returns a shallow copy whose level means what the history's would if its plain numbers had this unit. */
struct history history_in_unit(const struct history *history, enum time_unit unit);
/* Returns a new history that is ordered by `other`, which must be one of its members. */
struct history *history_by_other_times(const struct history *history, const struct other_times *other);

/* Says how the times were read, and how to correct that. The text is empty if their unit is certain. */
struct clock_remark {
  char text[200];
};
struct clock_remark clock_remark(const struct history_clock *clock);

#endif
