/* times.h: checks whether the order of the lines is plausible, given their recorded times.
 *
 * The order of the lines is authoritative, and times may lag: a thread reads the clock, and other threads
 * write their lines before it writes its own. But once a process has written a line, its next time must be
 * later than all times before that line. A violation of this usually means that the files of several clients
 * were concatenated. */
#ifndef ASSAY_HISTORIES_LINES_TIMES_H
#define ASSAY_HISTORIES_LINES_TIMES_H

#include "histories/lines/processes.h"

/* A fall: a line whose time `to` is earlier than the time `from` of a previous line. */
struct fall {
  double from, to;
  uint64_t line; /* Number of that line; 0 if there is no fall */
};

/* Statistics of the times, in the file's own unit. Zero it before the first line. */
struct times {
  uint64_t count; /* Number of operation lines */
  bool unusable;  /* True if some line has no numeric time */
  bool disturbed; /* True if some process has a line with an earlier time than its own previous line */
  bool mixed;     /* True if other lines come between an invocation and its completion */
  double earliest, latest;
  int64_t latest_ns; /* For times_note_clock() */
  bool has_latest_ns;
  int64_t last_process;
  uint64_t falls;
  struct fall longest;     /* The largest fall */
  struct fall unexplained; /* The largest fall that a delayed thread cannot explain */
};

enum times_verdict {
  TIMES_FIT,
  TIMES_DOUBTFUL,  /* The times go backwards a little, for no known reason */
  TIMES_CONTRADICT /* The lines are not in the real order */
};

/* Records the next operation line of a process. `time` is NULL if the line has no numeric time. */
void times_note(struct times *times, struct process_state *process, bool invocation, const double *time,
                uint64_t line);

struct line_time {
  int64_t unit_ns; /* 0 if the line has no usable time */
  int64_t recorded_ns, ordered_ns;
  uint64_t line; /* In the user's file */
};

/* Updates `clock` with the next operation line, until it has a defect. */
void times_note_clock(struct times *times, struct history_clock *clock, struct line_time time);

/* Judges all recorded times, and sets `fall` to the clearest evidence. */
enum times_verdict times_check(const struct times *times, struct fall *fall);

#endif
