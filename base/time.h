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

/* `start_ns` is an earlier result of time_monotonic_ns(). */
static inline double time_seconds_since(int64_t start_ns) {
  return (double)(time_monotonic_ns() - start_ns) / (double)NS_PER_S;
}

/* Returns CLOCK_REALTIME in nanoseconds since the epoch. This clock may jump. */
int64_t time_wall_ns(void);

/* Returns the CPU time used by all threads of this process (CLOCK_PROCESS_CPUTIME_ID). */
int64_t time_processor_ns(void);

#endif
