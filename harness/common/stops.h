/* stops.h: catches the stop signals (SIGINT, SIGTERM, SIGHUP) for commands that start processes or have a
 * result to print. On the first signal, such a command stops its work and reports what it has found so far.
 * Signals that were ignored at startup, as under nohup, stay ignored. */
#ifndef ASSAY_HARNESS_COMMON_STOPS_H
#define ASSAY_HARNESS_COMMON_STOPS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* Ignores SIGPIPE for the rest of the process, so that a command keeps working after the reader of its output
 * has exited. stops_catch() calls this too. */
void stops_ignore_sigpipe(void);

/* Returns false if `output` is a pipe without a reader or a terminal that was closed. */
bool stops_has_reader(int output);

/* Starts to count stop signals instead of terminating. Calls may be nested, and all levels share one
 * count. */
void stops_catch(void);
/* Undoes one stops_catch(). The outermost call restores the previous signal actions. */
void stops_release(void);

/* Returns the number of stop signals received since the outermost stops_catch(). */
int stops_count(void);

/* stops_wait_for() waits until `fd` is readable or at end of file, and then returns WAIT_ENDED. It returns
 * WAIT_TOO_LONG after `timeout_ns`, and WAIT_STOPPED if a stop signal arrives or has arrived since
 * stops_catch(). */
enum stops_wait { WAIT_ENDED, WAIT_TOO_LONG, WAIT_STOPPED };
enum stops_wait stops_wait_for(int fd, int64_t timeout_ns);

/* Waits up to `timeout_ns` for a child to exit, with the same results as stops_wait_for(), and kills it
 * unless the result is WAIT_ENDED. Reaps it and stores its wait() status. */
enum stops_wait stops_reap(pid_t child, int64_t timeout_ns, int *wait_status);

#endif
