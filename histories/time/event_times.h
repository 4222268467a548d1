/* event_times.h: gives the events of a history their times and their order.
 *
 * The parser adds events in the order of the file, and only collects their times, because the unit may depend
 * on all of them. Afterwards, unit.c converts them. Then sort.c orders the events by time if the file has
 * records or the user asks for it; otherwise order.c compares the times with the order of the lines. */
#ifndef ASSAY_HISTORIES_TIME_EVENT_TIMES_H
#define ASSAY_HISTORIES_TIME_EVENT_TIMES_H

#include "histories/histories.h"

/* The process of a record that names none, until sort.c gives it a spare one. */
#define NO_PROCESS INT64_MIN
#define OF_NEMESIS UINT32_MAX

struct timed_event {
  struct written_time time; /* After the conversion, `whole` has the nanoseconds. */
  uint32_t owner;           /* As in history_events(), or OF_NEMESIS */
  uint32_t line;            /* In the user's file */
};

enum event_order {
  ORDER_OF_LINES,
  ORDER_OF_MERGED_LINES,
  ORDER_OF_RECORDS,           /* A return and a call with the same time are concurrent. */
  ORDER_OF_HALF_OPEN_RECORDS, /* The return comes first. */
};

struct event_times {
  const char *name;
  struct history *history;
  struct timed_event *all;
  size_t count, capacity;
  enum event_order order;
  enum time_unit given_unit; /* From the flag or the header */
  bool has_indexes;
  bool has_format_unit; /* The file is Jepsen's, which counts nanoseconds. */
  bool must_not_decrease;
  const char *member;  /* The name of the times in the file, or NULL for "time" */
  const char *mixture; /* Set by the conversion: why the times cannot be compared with each other, or NULL */
  int64_t rounding_ns; /* Set by the conversion: how far a time that follows from a duration may be off */
  struct error *error;
};

void event_times_add(struct event_times *times, struct timed_event event);
/* Sets the times, the order and the clock of the history. Returns ERR_BAD_INPUT if the order is unclear. */
int event_times_apply(struct event_times *times);
void event_times_free(struct event_times *times);

/* ---- For the files of this folder ---- */

int event_times_convert(struct event_times *times); /* unit.c */
int event_times_compare(struct event_times *times); /* order.c */
int event_times_sort(struct event_times *times);    /* sort.c */

/* Returns ERR_BAD_INPUT with a problem in the event's line. */
int event_times_defect(const struct event_times *times, const struct timed_event *event, const char *problem);
/* Returns the recorded times, in memory of the history. Call it while the events have the history's order. */
struct other_times *event_times_recorded(const struct event_times *times, const char *refusal);

static inline bool event_is_invocation(const struct timed_event *event) {
  return event->owner % 2 == 0;
}

static inline struct operation *event_operation(const struct event_times *times,
                                                const struct timed_event *event) {
  assert(event->owner / 2 < times->history->count);
  return &times->history->operations[event->owner / 2];
}

/* Returns false for the nemesis and for an info, whose times order no operations. */
static inline bool event_needs_time(const struct event_times *times, const struct timed_event *event) {
  return event->owner != OF_NEMESIS &&
         (event_is_invocation(event) || event_operation(times, event)->outcome != OUTCOME_INFO);
}

#endif
