/* reap.h: waits for a child process with a deadline. SIGKILL does not end a process that waits in the kernel
 * for a dead disk or file server, so a plain waitpid() after it may never return. */
#ifndef ASSAY_PROCESS_REAP_H
#define ASSAY_PROCESS_REAP_H

#include <stdbool.h>
#include <sys/types.h>

#include "base/time.h"

/* Reaps the child `pid` and stores its wait() status, unless `wait_status` is NULL. Returns false if it has
 * not exited when time_running_ns() reaches `deadline_ns`. The status is then that of a death by SIGKILL. */
bool reap_by(pid_t pid, int64_t deadline_ns, int *wait_status);

/* Kills a child that has not been reaped, and reaps it. Gives up after two seconds, like reap_by(). */
bool kill_and_reap(pid_t pid, int *wait_status);

#endif
