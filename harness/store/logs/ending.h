/* ending.h: finds in a node's log why one of its processes ended. */
#ifndef ASSAY_HARNESS_STORE_LOGS_ENDING_H
#define ASSAY_HARNESS_STORE_LOGS_ENDING_H

#include "base/base.h"

struct log_ending {
  char line[300]; /* With its secrets masked; empty if the process logged nothing */
  bool is_panic;  /* The line reports a panic, a failed assertion or a fatal signal. */
};

/* Reads the log between two offsets. Returns its panic, or else the last line that is not part of a stack
 * trace, routine, a mere exit status or from the shutdown after an error, or else the last line. */
struct log_ending log_ending_of(const char *run, const char *node, int64_t from, int64_t to);

#endif
