/* processes.h: finds the processes of a node on this machine, and reads their files in /proc. */
#ifndef ASSAY_HARNESS_CLUSTER_PROCESSES_H
#define ASSAY_HARNESS_CLUSTER_PROCESSES_H

#include <sys/types.h>

#include "base/base.h"

#define PROCESSES_MAX 32

struct processes {
  pid_t pids[PROCESSES_MAX]; /* Parents come before their children. */
  size_t count;
  size_t omitted;
};

/* Returns `first` and its descendants, without the shells and the processes of Assay that only wait for them.
 */
struct processes processes_below(pid_t first);

struct process_text {
  char text[256];
};

/* Returns the path of a file of the process, such as "maps" or "task/7/comm". */
struct process_text process_path(pid_t pid, const char *name);
/* Returns the first line of that file, or "?". */
struct process_text process_line(pid_t pid, const char *name);
/* Returns a value of a file in the format of "status", or "?". */
struct process_text process_member(pid_t pid, const char *name, const char *member);

/* Returns the pid that the process sees for itself. */
pid_t process_own_pid(pid_t pid);
/* Returns false once the process has exited, even if it was not reaped yet. */
bool process_is_alive(pid_t pid);

#endif
