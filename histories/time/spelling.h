/* spelling.h: reads one time as a recorder wrote it. docs/reference/times.md lists the spellings. */
#ifndef ASSAY_HISTORIES_TIME_SPELLING_H
#define ASSAY_HISTORIES_TIME_SPELLING_H

#include "base/base.h"

enum time_unit { UNIT_NONE, UNIT_NS, UNIT_US, UNIT_MS, UNIT_S };

static inline int64_t time_unit_ns(enum time_unit unit) {
  static const int64_t sizes[] = {0, 1, NS_PER_US, NS_PER_MS, NS_PER_S};
  return sizes[unit];
}

const char *time_unit_name(enum time_unit unit); /* Such as "milliseconds" */
/* Returns the unit that a word such as "ms" or "millis" means, or UNIT_NONE. */
enum time_unit time_unit_named(struct text word);
/* Returns the unit in the name of a time, as in "start_ms", "endMicros" or "time (s)", or UNIT_NONE. */
enum time_unit time_unit_in_name(struct text name);

enum time_form {
  TIME_ABSENT,
  TIME_UNREADABLE,
  TIME_NEVER,  /* Infinity, 2^63 - 1 and above, or a date such as Go's zero time */
  TIME_NUMBER, /* This form and the later ones have a value. The later ones are in nanoseconds. */
  TIME_WITH_UNIT,
  TIME_OF_DAY,
  TIME_LOCAL_DATE,
  TIME_DATE,
};

struct written_time {
  int64_t whole; /* Rounded down */
  uint32_t billionths;
  uint8_t form; /* enum time_form */
  uint8_t unit; /* enum time_unit */
  bool has_point;
  bool is_duration : 1; /* It counts from the other time of its record. */
  bool is_guessed : 1;  /* Only the name of its member suggests that it is the line's time. */
};

static inline bool time_has_value(const struct written_time *time) {
  return time->form >= TIME_NUMBER;
}

static inline struct written_time time_of_integer(int64_t number, enum time_unit unit) {
  return (struct written_time){.whole = number, .form = TIME_NUMBER, .unit = (uint8_t)unit};
}

/* Reads a valid JSON value, which may be absent. A plain number gets `unit`. */
struct written_time time_read(struct text json, enum time_unit unit);
/* Returns the last date, time of day or Unix time in the text, or an absent text. Whatever collects a log
 * puts its own time, or a file name, before that of the logger. */
struct text time_find(struct text text);

#endif
