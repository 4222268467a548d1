/* timed_call.c: see timed_call.h. */
#include "nemesis/clock/timed_call.h"

#include <errno.h>
#include <sys/syscall.h>

#include "nemesis/clock/page.h"

/* Numbers that older kernel headers lack. The system calls have the same number on all architectures. */
#define NR_EPOLL_PWAIT2 441
#define NR_FUTEX_WAITV 449
#define NR_FUTEX_WAIT 455

const struct timed_call timed_calls[] = {
    {SYS_futex, 3, ETIMEDOUT},
    {SYS_nanosleep, 0, .left = 1},
    {SYS_clock_nanosleep, 2, .left = 3},
    {SYS_epoll_pwait, 3, .format = AS_MILLISECONDS},
    {NR_EPOLL_PWAIT2, 3},
    {SYS_ppoll, 2, .left = 2},
    {SYS_pselect6, 4, .left = 4},
    {NR_FUTEX_WAITV, 3, ETIMEDOUT},
    {NR_FUTEX_WAIT, 4, ETIMEDOUT},
    {SYS_mq_timedsend, 4, ETIMEDOUT},
    {SYS_mq_timedreceive, 4, ETIMEDOUT},
    {SYS_rt_sigtimedwait, 2, EAGAIN},
    {SYS_semtimedop, 3, EAGAIN},
#ifdef __x86_64__ /* Newer architectures do not have these calls. */
    {SYS_epoll_wait, 3, .format = AS_MILLISECONDS},
    {SYS_poll, 2, .format = AS_MILLISECONDS},
    {SYS_select, 4, .format = AS_TIMEVAL, .left = 4},
#endif
};
const size_t timed_call_count = sizeof timed_calls / sizeof *timed_calls;

const struct timed_call *timed_call_find(long number) {
  for (size_t i = 0; i < timed_call_count; i++)
    if (timed_calls[i].number == number)
      return &timed_calls[i];
  return NULL;
}

static clockid_t futex_clock(int flags) {
  const unsigned operation = (unsigned)(flags & FUTEX_CMD_MASK);
  if (operation > OP_FUTEX_LOCK_PI2 || !(FUTEX_WAITS >> operation & 1))
    return CLOCK_NO_WAIT;
  if (operation == FUTEX_WAIT)
    return CLOCK_RELATIVE;
  return operation == FUTEX_LOCK_PI || (flags & FUTEX_CLOCK_REALTIME) ? CLOCK_REALTIME : CLOCK_MONOTONIC;
}

clockid_t timed_call_clock(const struct timed_call *call, const long *arguments) {
  switch (call->number) {
  case SYS_futex:
    return futex_clock((int)arguments[1]);
  case SYS_clock_nanosleep:
    if (!clock_is_skewed((clockid_t)arguments[0]))
      return CLOCK_NO_WAIT;
    return arguments[1] & TIMER_ABSTIME ? (clockid_t)arguments[0] : CLOCK_RELATIVE;
  case NR_FUTEX_WAITV:
    return (clockid_t)arguments[4];
  case NR_FUTEX_WAIT:
    return (clockid_t)arguments[5];
  case SYS_mq_timedsend:
  case SYS_mq_timedreceive:
    return CLOCK_REALTIME;
  default:
    return CLOCK_RELATIVE;
  }
}
