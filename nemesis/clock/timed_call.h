/* timed_call.h: the system calls that wait until a timeout, and where each has its time. */
#ifndef ASSAY_NEMESIS_CLOCK_TIMED_CALL_H
#define ASSAY_NEMESIS_CLOCK_TIMED_CALL_H

#include <linux/futex.h>
#include <stddef.h>
#include <time.h>

/* Results of timed_call_clock() that are no clocks. */
#define CLOCK_RELATIVE 100
#define CLOCK_NO_WAIT 101

#define OP_FUTEX_LOCK_PI2 13 /* Older kernel headers lack it. */
/* The operations of futex(2) whose fourth argument is a time, as a bit set. */
#define FUTEX_WAITS                                                                                          \
  (1 << FUTEX_WAIT | 1 << FUTEX_LOCK_PI | 1 << FUTEX_WAIT_BITSET | 1 << FUTEX_WAIT_REQUEUE_PI |              \
   1 << OP_FUTEX_LOCK_PI2)

enum time_format { AS_TIMESPEC, AS_TIMEVAL, AS_MILLISECONDS };

struct timed_call {
  long number;
  int time;          /* The index of the argument. */
  int timeout_errno; /* 0 if the call returns 0 after a timeout. */
  enum time_format format;
  int left; /* The index of the argument that receives the time left, or 0 for none. */
};

extern const struct timed_call timed_calls[];
extern const size_t timed_call_count;

/* Returns NULL if the system call has no timeout. */
const struct timed_call *timed_call_find(long number);
/* Returns the clock of the call's deadline, or CLOCK_RELATIVE for a duration. Returns CLOCK_NO_WAIT if these
 * six arguments have no time, or a duration that faults do not change. */
clockid_t timed_call_clock(const struct timed_call *call, const long *arguments);

#endif
