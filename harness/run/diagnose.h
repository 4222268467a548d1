/* diagnose.h: the diagnostics that are kept for a failed run, in addition to its processes' logs.
 *
 *   nodes/<name>/core…   core dumps of masters, up to CORE_BYTES_MAX each (nemesis/cluster/node.h)
 *   logs/stacks-….txt    stack traces of processes that hung (harness/cluster/stacks.h)
 *   kernel.log           kernel messages from the time of the run
 *   diagnostics.txt      which of these exist, how to open them, and why the others are missing
 *
 * Diagnostics never affect the verdict, which depends only on histories and liveness. */
#ifndef ASSAY_HARNESS_RUN_DIAGNOSE_H
#define ASSAY_HARNESS_RUN_DIAGNOSE_H

#include <time.h>

#include "base/base.h"

struct diagnosis {
  const char *program; /* the nodes' executable or a placeholder, for the gdb command line */
  time_t began;
};

/* Records the start time. Call it before the run. */
void diagnose_begin(struct diagnosis *diagnosis, const char *program);

/* Writes kernel.log and diagnostics.txt after the run. Anything unavailable is explained in diagnostics.txt;
 * only a failure to write a file is logged. */
void diagnose_write(const struct diagnosis *diagnosis, const char *run);

/* Removes core dumps and stack traces after a successful run. */
void diagnose_discard(const struct diagnosis *diagnosis, const char *run);

/* Interprets the content of /proc/sys/kernel/core_pattern. Returns NULL if core dumps go to the working
 * directory. Otherwise writes the reason why not to `out` and returns it. */
const char *diagnose_core_pattern(const char *pattern, char *out, size_t size);

#endif
