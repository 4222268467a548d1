/* excerpts.h: reads a bounded part of a node's log, and leaves out the lines that only repeat others. */
#ifndef ASSAY_HARNESS_STORE_LOGS_EXCERPTS_H
#define ASSAY_HARNESS_STORE_LOGS_EXCERPTS_H

#include "base/base.h"

/* Opens a file of a run, which may come from someone else. Returns -1 unless it is a regular file that
 * `assay pack` would include, and no link leads to it. */
int log_excerpt_open(const char *run, const char *name);

struct log_range {
  int64_t from, to; /* Offsets. A line belongs to the range in which it begins. */
  size_t most_bytes, most_lines;
};

/* Appends the lines as escaped HTML, and says what it left out. A few lines about errors and leaders may
 * exceed `most_lines`. Returns the number of the others. */
size_t log_excerpt_append(struct bytes *page, int fd, struct log_range range);

#endif
