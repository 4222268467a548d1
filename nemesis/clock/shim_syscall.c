/* shim_syscall.c: clocks, waits and timers that a node reaches through syscall(2). The C library has no futex
 * function, so the timed waits of libstdc++, Abseil and Rust arrive here. */
#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/sem.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "nemesis/clock/shim.h"
#include "nemesis/clock/timed_call.h"

#define ARGUMENTS 6

union argument {
  long number;
  void *pointer;
};

static long pass_on(long number, const union argument *a) {
  return REAL(syscall)(number, a[0].number, a[1].number, a[2].number, a[3].number, a[4].number, a[5].number);
}

/* Repeats a system call, whose timeout is a[index], until the wait is over. The call signals a timeout by
 * failing with `timeout_errno` or, if that is 0, by returning 0. */
static long repeat(struct wait *wait, long number, union argument *a, int index, int timeout_errno) {
  for (;;) {
    struct timespec next = *wait_next(wait);
    a[index].pointer = &next;
    const long status = pass_on(number, a);
    a[index].pointer = NULL;
    const bool timed_out = timeout_errno != 0 ? status < 0 && errno == timeout_errno : status == 0;
    if (!timed_out || wait_left_ns(wait) == 0)
      return status;
  }
}

/* Handles the calls whose time is a struct timespec that the kernel only reads. */
static long call_timed(const struct timed_call *call, union argument *a) {
  const struct timespec *time = a[call->time].pointer;
  const clockid_t clock = timed_call_clock(call, &a->number);
  struct wait wait;
  const bool converts = clock == CLOCK_RELATIVE ? wait_for(&wait, time) : wait_until(&wait, clock, time);
  return converts ? repeat(&wait, call->number, a, call->time, call->timeout_errno)
                  : pass_on(call->number, a);
}

/* Unlike their functions in the C library, ppoll and pselect6 write back the time left. */
static long call_and_update(long number, union argument *a, int index) {
  struct timespec *time = a[index].pointer;
  struct wait wait;
  if (!wait_for(&wait, time))
    return pass_on(number, a);
  long status;
  if (number == SYS_ppoll) {
    status = repeat(&wait, number, a, index, 0);
  } else {
    const sigset_t *const *mask = a[5].pointer;
    status = pselect((int)a[0].number, a[1].pointer, a[2].pointer, a[3].pointer, time, mask ? *mask : NULL);
  }
  *time = skew_timespec(wait_left_ns(&wait));
  return status;
}

static long call_clock_nanosleep(const union argument *a) {
  const int status = clock_nanosleep((clockid_t)a[0].number, (int)a[1].number, a[2].pointer, a[3].pointer);
  if (status != 0)
    errno = status;
  return status == 0 ? 0 : -1;
}

/* Since version 2.34, glibc's timer_t is the kernel's timer id, except for timers that start threads. */
static timer_t timer_of(long id) {
  return (union argument){.number = (int)id}.pointer;
}

/* Timers are recorded even before the clock is first set, because a later fault must affect them. */
static long call_timer(long number, union argument *a) {
  switch (number) {
  case SYS_timerfd_create:
    return timerfd_create((clockid_t)a[0].number, (int)a[1].number);
  case SYS_timerfd_settime:
    return timerfd_settime((int)a[0].number, (int)a[1].number, a[2].pointer, a[3].pointer);
  case SYS_timerfd_gettime:
    return timerfd_gettime((int)a[0].number, a[1].pointer);
#if __GLIBC_PREREQ(2, 34)
  case SYS_timer_create:
    if (pass_on(number, a) != 0)
      return -1;
    shim_timer_created(timer_of(*(int *)a[2].pointer), (clockid_t)a[0].number);
    return 0;
  case SYS_timer_settime:
    return timer_settime(timer_of(a[0].number), (int)a[1].number, a[2].pointer, a[3].pointer);
  case SYS_timer_gettime:
    return timer_gettime(timer_of(a[0].number), a[1].pointer);
  case SYS_timer_delete:
    return timer_delete(timer_of(a[0].number));
#endif
  case SYS_setitimer:
    return setitimer((__itimer_which_t)a[0].number, a[1].pointer, a[2].pointer);
  case SYS_getitimer:
    return getitimer((__itimer_which_t)a[0].number, a[1].pointer);
#ifdef SYS_alarm
  case SYS_alarm:
    return alarm((unsigned)a[0].number);
#endif
  default:
    return pass_on(number, a);
  }
}

static long call_skewed(long number, union argument *a) {
  const struct timed_call *timed = timed_call_find(number);
  switch (number) {
  case SYS_ppoll:
    return call_and_update(number, a, 2);
  case SYS_pselect6:
    return call_and_update(number, a, 4);
  case SYS_epoll_pwait:
    return epoll_pwait((int)a[0].number, a[1].pointer, (int)a[2].number, (int)a[3].number, a[4].pointer);
  case SYS_semtimedop:
    return semtimedop((int)a[0].number, a[1].pointer, (size_t)a[2].number, a[3].pointer);
  case SYS_nanosleep:
    return nanosleep(a[0].pointer, a[1].pointer);
  case SYS_clock_nanosleep:
    return call_clock_nanosleep(a);
  case SYS_clock_gettime:
    return a[1].pointer ? clock_gettime((clockid_t)a[0].number, a[1].pointer) : pass_on(number, a);
  case SYS_gettimeofday:
    return a[0].pointer ? gettimeofday(a[0].pointer, a[1].pointer) : pass_on(number, a);
#ifdef __x86_64__ /* Newer architectures do not have these calls. */
  case SYS_time:
    return time(a[0].pointer);
  case SYS_poll:
    return poll(a[0].pointer, (nfds_t)a[1].number, (int)a[2].number);
  case SYS_select:
    return select((int)a[0].number, a[1].pointer, a[2].pointer, a[3].pointer, a[4].pointer);
  case SYS_epoll_wait:
    return epoll_wait((int)a[0].number, a[1].pointer, (int)a[2].number, (int)a[3].number);
#endif
  default:
    return timed ? call_timed(timed, a) : call_timer(number, a);
  }
}

/* Always reads six arguments, as the C library does. */
EXPORT long syscall(long number, ...) {
  union argument a[ARGUMENTS];
  va_list list;
  va_start(list, number);
  for (int i = 0; i < ARGUMENTS; i++)
    a[i].number = va_arg(list, long);
  va_end(list);
  return skew_is_active() ? call_skewed(number, a) : call_timer(number, a);
}
