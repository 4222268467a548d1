/* intervals.h: collects operations that each have a call time and a return time, and writes them as lines in
 * time order. */
#ifndef ASSAY_HISTORIES_RECORDS_INTERVALS_H
#define ASSAY_HISTORIES_RECORDS_INTERVALS_H

#include "histories/foreign/foreign.h"

struct timed_operation {
  /* In the file's own unit. A long double holds every 64-bit integer exactly. */
  long double call_time, return_time;
  struct text process; /* As JSON; absent if the file names none */
  /* The members of its lines other than "time", "process" and "type", each after a comma */
  struct text invocation, completion;
  enum outcome outcome; /* OUTCOME_INFO needs no return time, and its completion may be absent */
  bool needs_process;   /* True if its meaning depends on its process */
  struct text_place place;
};

/* A zeroed struct is empty. */
struct intervals {
  /* True if an operation that returns at some time precedes one that is called at that time. Otherwise they
   * are concurrent. */
  bool are_half_open;
  int64_t unit_ns;         /* The unit of the times if the file names it, or 0 */
  bool has_points;         /* A time was written with a decimal point, even if it is whole. */
  struct history *texts;   /* Owns the texts of the operations */
  struct bytes operations; /* Array of struct timed_operation */
};

/* Adds an operation, and copies its texts. */
void intervals_add(struct intervals *intervals, struct timed_operation operation);

/* The first operations that got a spare process. A line of 0 means none. */
struct spare_uses {
  struct text_place overlap; /* It overlaps another operation of its process. */
  struct text_place needed;  /* It needs its process. */
};

/* Appends the lines of all operations to `foreign`, and frees `intervals`. A process has one operation at a
 * time, so an operation gets a spare process if it has none or overlaps another one of its own. */
struct spare_uses intervals_write(struct intervals *intervals, struct foreign *foreign);
void intervals_free(struct intervals *intervals);

#endif
