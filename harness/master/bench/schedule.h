/* schedule.h: the schedule of an open loop. Requests are due at an even rate, regardless of the responses.
 *
 * The latency of a request is measured from when it was due, not from when it was sent. A server that stalls
 * for one second is thus charged for every request of that second, and not only for the few that were
 * outstanding ("coordinated omission"). This module reads no clock: the caller passes the time. */
#ifndef ASSAY_HARNESS_MASTER_BENCH_SCHEDULE_H
#define ASSAY_HARNESS_MASTER_BENCH_SCHEDULE_H

#include <stdbool.h>
#include <stdint.h>

#define RATE_MAX 10000000u

struct load_schedule {
  int64_t start_ns;
  uint64_t rate;  /* requests per second, 1 to RATE_MAX */
  uint64_t taken; /* number of requests taken so far */
};

/* Returns the time at which the next request is due. */
int64_t schedule_next_ns(const struct load_schedule *schedule);

/* If the next request is due at or before `now_ns`, counts it as taken and returns true. In either case,
 * stores that request's due time in *due_ns. */
bool schedule_take(struct load_schedule *schedule, int64_t now_ns, int64_t *due_ns);

#endif
