/* stacks.h: records where a hung process is stuck, before it is killed.
 *
 * For every thread it saves what /proc shows: the state, the kernel wait channel and the current system call.
 * It adds the call stack if eu-stack (Debian: elfutils) is installed and may trace the process. Each dump is
 * appended to RUN/logs/stacks-<name>.txt with its time and reason.
 *
 * The functions block, but only for a bounded time. eu-stack must stop a process to read it, and a process
 * that waits in the kernel for a dead disk cannot be stopped at all. */
#ifndef ASSAY_HARNESS_CLUSTER_STACKS_H
#define ASSAY_HARNESS_CLUSTER_STACKS_H

#include <limits.h>
#include <sys/types.h>

#include "base/base.h"

struct stacks {
  char run[PATH_MAX];  /* the run's directory, with symbolic links resolved */
  const char *why;     /* reason for the dump, such as "it did not exit when asked to stop" */
  int64_t deadline_ns; /* after this time, eu-stack is skipped and only /proc is read */
};

struct stacks stacks_begin(const char *run, const char *why);

/* Dumps one process. Missing information is noted in the file; a failure to write the file is logged. */
void stacks_write(const struct stacks *stacks, const char *name, pid_t pid);

/* Dumps the master called `name`, or all masters if `name` is NULL. It finds only those on this machine, by
 * their working directory RUN/nodes/<name>. It omits the remaining processes shortly after the deadline, or
 * after a stop signal (stops.h). */
void stacks_write_masters(const struct stacks *stacks, const char *name);

#endif
