/* time.h: the system clocks. Code that also runs in the simulator must not use them; it receives the time
 * from its caller. */
#ifndef ASSAY_TIME_H
#define ASSAY_TIME_H

#include <stdint.h>

#define NS_PER_US INT64_C(1000)
#define NS_PER_MS INT64_C(1000000)
#define NS_PER_S INT64_C(1000000000)

/* Returns CLOCK_MONOTONIC, which is shared by all processes of a machine and never goes backwards. */
int64_t time_monotonic_ns(void);

/* Returns the clock for deadlines: CLOCK_MONOTONIC without the stalls since time_watch_stalls(). A stall is a
 * time in which the process could not run, as in a suspended job. The clock counts at most TIME_STALL_NS of
 * each. Its values mean nothing to another process, and must not be recorded. */
int64_t time_running_ns(void);
/* Returns the time that this clock has left out so far. */
int64_t time_stalled_ns(void);
#define TIME_STALL_NS (500 * NS_PER_MS)

/* Starts a thread that notices stalls, unless this process has one. A child does not inherit it. A process
 * with threads can enter no user or mount namespace, so the commands that have deadlines call this. */
void time_watch_stalls(void);

/* Like poll(2), with a deadline of time_running_ns(). It goes on after a signal. */
struct pollfd;
int time_poll_until(struct pollfd *descriptors, unsigned count, int64_t deadline_ns);

/* `start_ns` is an earlier result of time_running_ns(). */
static inline double time_seconds_since(int64_t start_ns) {
  return (double)(time_running_ns() - start_ns) / (double)NS_PER_S;
}

/* Returns CLOCK_REALTIME in nanoseconds since the epoch. This clock may jump. */
int64_t time_wall_ns(void);

/* Returns the CPU time used by all threads of this process (CLOCK_PROCESS_CPUTIME_ID). */
int64_t time_processor_ns(void);

#endif
