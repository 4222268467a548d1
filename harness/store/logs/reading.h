/* reading.h: reads the logs of a run line by line, and dates their lines. */
#ifndef ASSAY_HARNESS_STORE_LOGS_READING_H
#define ASSAY_HARNESS_STORE_LOGS_READING_H

#include <stdio.h>

#include "base/base.h"

struct log_lines {
  FILE *file;
  char *line; /* Without its line break, and with spaces for NULs. The owner frees it. */
  size_t capacity;
};

/* Returns false at the end of the file. */
bool log_lines_next(struct log_lines *log);

struct log_clock {
  int node;              /* From 1 */
  FILE *sizes;           /* STORE_LOG_SIZES, or NULL */
  int64_t size, size_ns; /* The last line that was read from it */
};

struct log_clock log_clock_open(const char *run, int node);
void log_clock_close(struct log_clock *clock);

/* Returns the first recorded time at which the node's log had grown past the offset, or 0. Offsets must not
 * decrease. */
int64_t log_clock_time_ns(struct log_clock *clock, int64_t offset);

#endif
