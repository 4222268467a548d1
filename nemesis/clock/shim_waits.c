/* shim_waits.c: makes the C library's timed waits end according to the node's own (skewed) clock. The
 * library's functions call each other directly, so each one needs its own override. */
#include <errno.h>
#include <mqueue.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/sem.h>
#include <sys/time.h>
#include <threads.h>
#include <unistd.h>

#include "nemesis/clock/shim.h"

/* The body of an override. `begin` initializes `wait`, or is false if the call needs no change. `call` is the
 * real function's call and must use the variable `time`. `timed_out` is true if its result, `status`, means a
 * timeout. */
#define RETURN_AFTER_WAIT(begin, call, timed_out)                                                            \
  struct wait wait;                                                                                          \
  if (!(begin))                                                                                              \
    return call;                                                                                             \
  for (;;) {                                                                                                 \
    time = wait_next(&wait);                                                                                 \
    const __auto_type status = call;                                                                         \
    if (!(timed_out) || wait_left_ns(&wait) == 0)                                                            \
      return status;                                                                                         \
  }
#define WAIT_FOR(call, timed_out) RETURN_AFTER_WAIT(wait_for(&wait, time), call, timed_out)
#define WAIT_UNTIL(clock, call, timed_out) RETURN_AFTER_WAIT(wait_until(&wait, clock, time), call, timed_out)
#define FAILS_WITH(code) (status < 0 && errno == (code))

/* ---- Sleeping ---- */

EXPORT int clock_nanosleep(clockid_t clock, int flags, const struct timespec *time, struct timespec *left) {
  if (flags & TIMER_ABSTIME) {
    /* The braces are needed, because the macro expands to several statements. */
    WAIT_UNTIL(clock, REAL(clock_nanosleep)(clock, flags, time, left), status == 0)
  }
  struct wait wait;
  if (!clock_is_skewed(clock) || !wait_for(&wait, time))
    return REAL(clock_nanosleep)(clock, flags, time, left);
  int status;
  do
    status = REAL(clock_nanosleep)(clock, flags, wait_next(&wait), NULL);
  while (status == 0 && wait_left_ns(&wait) > 0);
  if (status == EINTR && left)
    *left = skew_timespec(wait_left_ns(&wait));
  return status;
}

EXPORT int nanosleep(const struct timespec *duration, struct timespec *left) {
  const int status = clock_nanosleep(CLOCK_REALTIME, 0, duration, left);
  if (status != 0)
    errno = status;
  return status == 0 ? 0 : -1;
}

EXPORT int usleep(useconds_t duration_us) {
  const struct timespec duration = skew_timespec((int64_t)duration_us * 1000);
  return nanosleep(&duration, NULL);
}

EXPORT unsigned sleep(unsigned seconds) {
  struct timespec time = {.tv_sec = seconds};
  return nanosleep(&time, &time) == 0 ? 0 : (unsigned)time.tv_sec;
}

EXPORT int thrd_sleep(const struct timespec *duration, struct timespec *left) {
  const int status = clock_nanosleep(CLOCK_REALTIME, 0, duration, left);
  if (status == 0)
    return 0;
  return status == EINTR ? -1 : -2;
}

/* ---- Condition variables ----
 *
 * Waiting again would miss a signal sent between two waits. A wait that ends before its deadline is therefore
 * reported as a spurious wake-up, and the caller checks its predicate. */

EXPORT int pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *mutex, clockid_t clock,
                                  const struct timespec *time) {
  struct wait wait;
  if (!wait_until(&wait, clock, time))
    return REAL(pthread_cond_clockwait)(condition, mutex, clock, time);
  const int status = REAL(pthread_cond_clockwait)(condition, mutex, clock, wait_next(&wait));
  return status == ETIMEDOUT && wait_left_ns(&wait) > 0 ? 0 : status;
}

/* No function returns the clock of a condition variable. glibc keeps it in one bit, whose place differs even
 * between updates of one version. It is the only bit that is set in a new variable on the monotonic clock. */
static clockid_t clock_of(const pthread_cond_t *condition) {
  pthread_condattr_t attributes;
  pthread_cond_t monotonic = PTHREAD_COND_INITIALIZER;
  pthread_condattr_init(&attributes);
  pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
  pthread_cond_init(&monotonic, &attributes);
  const unsigned char *mask = (const unsigned char *)&monotonic, *bits = (const unsigned char *)condition;
  bool is_monotonic = false;
  for (size_t i = 0; i < sizeof monotonic; i++)
    is_monotonic |= mask[i] != 0 && (bits[i] & mask[i]) != 0;
  pthread_cond_destroy(&monotonic);
  pthread_condattr_destroy(&attributes);
  return is_monotonic ? CLOCK_MONOTONIC : CLOCK_REALTIME;
}

EXPORT int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex,
                                  const struct timespec *time) {
  return pthread_cond_clockwait(condition, mutex, clock_of(condition), time);
}

EXPORT int cnd_timedwait(cnd_t *condition, mtx_t *mutex, const struct timespec *time) {
  struct wait wait;
  if (!wait_until(&wait, CLOCK_REALTIME, time))
    return REAL(cnd_timedwait)(condition, mutex, time);
  const int status = REAL(cnd_timedwait)(condition, mutex, wait_next(&wait));
  return status == thrd_timedout && wait_left_ns(&wait) > 0 ? thrd_success : status;
}

/* ---- Locks, threads and semaphores ---- */

EXPORT int pthread_mutex_timedlock(pthread_mutex_t *mutex, const struct timespec *time){
    WAIT_UNTIL(CLOCK_REALTIME, REAL(pthread_mutex_timedlock)(mutex, time), status == ETIMEDOUT)}

EXPORT int pthread_mutex_clocklock(pthread_mutex_t *mutex, clockid_t clock, const struct timespec *time){
    WAIT_UNTIL(clock, REAL(pthread_mutex_clocklock)(mutex, clock, time), status == ETIMEDOUT)}

EXPORT int mtx_timedlock(mtx_t *mutex, const struct timespec *time){
    WAIT_UNTIL(CLOCK_REALTIME, REAL(mtx_timedlock)(mutex, time), status == thrd_timedout)}

EXPORT int pthread_rwlock_timedrdlock(pthread_rwlock_t *lock, const struct timespec *time){
    WAIT_UNTIL(CLOCK_REALTIME, REAL(pthread_rwlock_timedrdlock)(lock, time), status == ETIMEDOUT)}

EXPORT int pthread_rwlock_timedwrlock(pthread_rwlock_t *lock, const struct timespec *time){
    WAIT_UNTIL(CLOCK_REALTIME, REAL(pthread_rwlock_timedwrlock)(lock, time), status == ETIMEDOUT)}

EXPORT int pthread_rwlock_clockrdlock(pthread_rwlock_t *lock, clockid_t clock, const struct timespec *time){
    WAIT_UNTIL(clock, REAL(pthread_rwlock_clockrdlock)(lock, clock, time), status == ETIMEDOUT)}

EXPORT int pthread_rwlock_clockwrlock(pthread_rwlock_t *lock, clockid_t clock, const struct timespec *time){
    WAIT_UNTIL(clock, REAL(pthread_rwlock_clockwrlock)(lock, clock, time), status == ETIMEDOUT)}

EXPORT int pthread_timedjoin_np(pthread_t thread, void **result, const struct timespec *time){
    WAIT_UNTIL(CLOCK_REALTIME, REAL(pthread_timedjoin_np)(thread, result, time), status == ETIMEDOUT)}

EXPORT
    int pthread_clockjoin_np(pthread_t thread, void **result, clockid_t clock, const struct timespec *time){
        WAIT_UNTIL(clock, REAL(pthread_clockjoin_np)(thread, result, clock, time), status == ETIMEDOUT)}

EXPORT int sem_timedwait(sem_t *semaphore, const struct timespec *time){
    WAIT_UNTIL(CLOCK_REALTIME, REAL(sem_timedwait)(semaphore, time), FAILS_WITH(ETIMEDOUT))}

EXPORT int sem_clockwait(sem_t *semaphore, clockid_t clock, const struct timespec *time){
    WAIT_UNTIL(clock, REAL(sem_clockwait)(semaphore, clock, time), FAILS_WITH(ETIMEDOUT))}

EXPORT int semtimedop(int set, struct sembuf *operations, size_t count, const struct timespec *time) {
  bool may_block = true; /* With IPC_NOWAIT, EAGAIN does not mean a timeout. */
  for (size_t i = 0; i < count; i++)
    may_block = may_block && !(operations[i].sem_flg & IPC_NOWAIT);
  WAIT_FOR(REAL(semtimedop)(set, operations, count, time), may_block && FAILS_WITH(EAGAIN))
}

/* ---- Messages and signals ---- */

EXPORT int mq_timedsend(mqd_t queue, const char *message, size_t size, unsigned priority,
                        const struct timespec *time){
    WAIT_UNTIL(CLOCK_REALTIME, REAL(mq_timedsend)(queue, message, size, priority, time),
               FAILS_WITH(ETIMEDOUT))}

EXPORT ssize_t
    mq_timedreceive(mqd_t queue, char *message, size_t size, unsigned *priority, const struct timespec *time){
        WAIT_UNTIL(CLOCK_REALTIME, REAL(mq_timedreceive)(queue, message, size, priority, time),
                   FAILS_WITH(ETIMEDOUT))}

EXPORT int sigtimedwait(const sigset_t *signals, siginfo_t *info, const struct timespec *time){
    WAIT_FOR(REAL(sigtimedwait)(signals, info, time), FAILS_WITH(EAGAIN))}

/* ---- File descriptors ---- */

EXPORT int ppoll(struct pollfd *fds, nfds_t count, const struct timespec *time,
                 const sigset_t *mask){WAIT_FOR(REAL(ppoll)(fds, count, time, mask), status == 0)}

EXPORT int poll(struct pollfd *fds, nfds_t count, int timeout_ms) {
  const struct timespec timeout = skew_timespec(timeout_ms * MILLISECOND_NS);
  return ppoll(fds, count, timeout_ms < 0 ? NULL : &timeout, NULL);
}

/* Programs built with _FORTIFY_SOURCE call __poll_chk() and __ppoll_chk(). The C library's versions abort if
 * `count` exceeds the array. */
int __poll_chk(struct pollfd *fds, nfds_t count, int timeout_ms, size_t size);
int __ppoll_chk(struct pollfd *fds, nfds_t count, const struct timespec *time, const sigset_t *mask,
                size_t size);

EXPORT int __poll_chk(struct pollfd *fds, nfds_t count, int timeout_ms, size_t size) {
  return size / sizeof *fds < count ? REAL(__poll_chk)(fds, count, timeout_ms, size)
                                    : poll(fds, count, timeout_ms);
}

EXPORT int __ppoll_chk(struct pollfd *fds, nfds_t count, const struct timespec *time, const sigset_t *mask,
                       size_t size){WAIT_FOR(REAL(__ppoll_chk)(fds, count, time, mask, size), status == 0)}

EXPORT int epoll_pwait(int epoll, struct epoll_event *events, int max, int timeout_ms, const sigset_t *mask) {
  if (timeout_ms <= 0)
    return REAL(epoll_pwait)(epoll, events, max, timeout_ms, mask);
  const struct timespec timeout = skew_timespec(timeout_ms * MILLISECOND_NS), *time = &timeout;
  WAIT_FOR(REAL(epoll_pwait)(epoll, events, max, skew_milliseconds(time), mask), status == 0)
}

EXPORT int epoll_wait(int epoll, struct epoll_event *events, int max, int timeout_ms) {
  return epoll_pwait(epoll, events, max, timeout_ms, NULL);
}

#if __GLIBC_PREREQ(2, 35)
EXPORT int epoll_pwait2(int epoll, struct epoll_event *events, int max, const struct timespec *time,
                        const sigset_t *mask) {
  WAIT_FOR(REAL(epoll_pwait2)(epoll, events, max, time, mask), status == 0)
}
#endif

/* Copies the words that hold `count` descriptors; a caller's set may be smaller than an fd_set. */
static void copy_set(fd_set *to, const fd_set *from, int count) {
  if (to && from)
    memcpy(to, from, (size_t)((count + NFDBITS - 1) / NFDBITS) * sizeof(fd_mask));
}

/* A timeout clears the sets, so they are restored before the next wait. */
static int select_until(struct wait *wait, int count, fd_set *sets[3], const sigset_t *mask) {
  if (count < 0 || count > FD_SETSIZE) { /* The sets are too large to save, so wait only once. */
    const struct timespec duration = skew_timespec(skew_true_duration_ns(wait_left_ns(wait)));
    return REAL(pselect)(count, sets[0], sets[1], sets[2], &duration, mask);
  }
  fd_set saved[3];
  for (int i = 0; i < 3; i++)
    copy_set(&saved[i], sets[i], count);
  for (;;) {
    const int status = REAL(pselect)(count, sets[0], sets[1], sets[2], wait_next(wait), mask);
    if (status != 0 || wait_left_ns(wait) == 0)
      return status;
    for (int i = 0; i < 3; i++)
      copy_set(sets[i], &saved[i], count);
  }
}

EXPORT int pselect(int count, fd_set *read, fd_set *write, fd_set *except, const struct timespec *time,
                   const sigset_t *mask) {
  struct wait wait;
  if (!wait_for(&wait, time))
    return REAL(pselect)(count, read, write, except, time, mask);
  return select_until(&wait, count, (fd_set *[]){read, write, except}, mask);
}

EXPORT int select(int count, fd_set *read, fd_set *write, fd_set *except, struct timeval *time) {
  struct wait wait;
  /* Linux accepts more than a second in tv_usec. */
  if (!time || time->tv_sec < 0 || time->tv_sec > INT32_MAX || time->tv_usec < 0 ||
      !wait_for(&wait,
                &(struct timespec){time->tv_sec + time->tv_usec / 1000000, time->tv_usec % 1000000 * 1000}))
    return REAL(select)(count, read, write, except, time);
  const int status = select_until(&wait, count, (fd_set *[]){read, write, except}, NULL);
  const struct timespec left = skew_timespec(wait_left_ns(&wait));
  TIMESPEC_TO_TIMEVAL(time, &left);
  return status;
}
