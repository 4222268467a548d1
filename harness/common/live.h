/* live.h: the status line of a run in progress. It is redrawn in place on a terminal, and printed
 * periodically otherwise. */
#ifndef ASSAY_HARNESS_COMMON_LIVE_H
#define ASSAY_HARNESS_COMMON_LIVE_H

#include <stdint.h>
#include <stdio.h>

#include "base/base.h"

struct live {
  FILE *out;
  bool terminal;
  bool shown; /* a status line is on the screen */
  int64_t printed_ns;
  struct bytes waiting; /* messages that the output has not taken yet */
};

struct live_status {
  int64_t elapsed_ns;
  bool violation;    /* the online checker has found a violation */
  bool is_weak;      /* the level is not linearizable */
  const char *phase; /* name of the phase; NULL during the main load phase */
  int64_t rate;      /* operations per second */
  int64_t ok, fail, info;
  const char *primary; /* name of the primary; NULL if there is none */
  bool leaderless;     /* The system has no way to report its primary, so the line mentions none. */
  uint64_t term;
  const char *faults; /* names of the active faults; "" if none */
};

/* Formats the status line, at most `columns` wide. The faults and the primary come first, and counters that
 * do not fit are omitted. The caller frees the result. */
char *live_text(const struct live_status *facts, size_t columns);

/* File in the run directory that receives the status once a second, one JSON object per line, so that other
 * processes can follow the run. The last object contains only the phase. */
#define LIVE_RECORD_FILE "logs/progress.jsonl"
/* Appends one status record. `out` may be NULL. Errors are ignored, because the run does not depend on the
 * file. */
void live_record(FILE *out, const struct live_status *facts);
/* Appends the final record and closes the file. */
void live_record_end(FILE *out);

void live_open(struct live *live, FILE *out);
void live_show(struct live *live, const struct live_status *facts);
/* Like live_show(), but shows arbitrary text. */
void live_line(struct live *live, const char *line);

/* Prints a message on its own line above the status line. If that would block the caller's event loop, a
 * later call prints it. */
void live_print(struct live *live, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Prints the messages that wait, and erases the status line so that other output starts in the first column.
 */
void live_close(struct live *live);

#endif
