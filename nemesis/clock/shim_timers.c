/* shim_timers.c: makes timerfd, POSIX timers and ITIMER_REAL expire according to the node's own (skewed)
 * clock.
 *
 * A thread rearms the timers when the rate changes. It starts when the process first arms a timer. */
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "nemesis/clock/shim.h"

/* Timers beyond this limit run on true time. */
#define TIMERS_MAX 4096
#define WATCH_INTERVAL_NS (10 * MILLISECOND_NS)

enum timer_kind { TIMER_UNUSED, TIMER_FD, TIMER_POSIX, TIMER_REAL };

struct timer_name {
  enum timer_kind kind;
  int fd;
  timer_t id;
};

struct timer {
  struct timer_name name;
  clockid_t clock;
  struct skew_timer own;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct timer timers[TIMERS_MAX];
static size_t timer_count;
static bool is_watched;

/* Signal handlers may arm timers, so signals are blocked while the mutex is held. */
static sigset_t lock(void) {
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  pthread_mutex_lock(&mutex);
  return before;
}

static void unlock(const sigset_t *before) {
  pthread_mutex_unlock(&mutex);
  pthread_sigmask(SIG_SETMASK, before, NULL);
}

static struct timer *find(struct timer_name name) {
  for (struct timer *timer = timers; timer < timers + timer_count; timer++)
    if (timer->name.kind == name.kind && timer->name.fd == name.fd && timer->name.id == name.id)
      return timer;
  return NULL;
}

/* Records a new timer. If faults do not change `clock`, removes any entry with that name instead. */
static void record(struct timer_name name, clockid_t clock) {
  const sigset_t signals = lock();
  struct timer *timer = find(name);
  if (!timer)
    timer = find((struct timer_name){.kind = TIMER_UNUSED});
  if (!timer && timer_count < TIMERS_MAX)
    timer = &timers[timer_count++];
  if (timer)
    *timer = clock_is_skewed(clock) ? (struct timer){.name = name, .clock = clock} : (struct timer){0};
  unlock(&signals);
}

/* ---- The kernel's timers ---- */

static struct itimerspec from_itimerval(const struct itimerval *value) {
  return (struct itimerspec){.it_interval = {value->it_interval.tv_sec, value->it_interval.tv_usec * 1000},
                             .it_value = {value->it_value.tv_sec, value->it_value.tv_usec * 1000}};
}

static struct itimerval to_itimerval(const struct itimerspec *value) {
  return (struct itimerval){skew_timeval(&value->it_interval), skew_timeval(&value->it_value)};
}

static int kernel_set(struct timer_name name, int flags, const struct itimerspec *value,
                      struct itimerspec *old) {
  if (name.kind == TIMER_FD)
    return REAL(timerfd_settime)(name.fd, flags, value, old);
  if (name.kind == TIMER_POSIX)
    return REAL(timer_settime)(name.id, flags, value, old);
  struct itimerval converted = to_itimerval(value), before = {0};
  const int status = REAL(setitimer)(ITIMER_REAL, &converted, &before);
  if (old)
    *old = from_itimerval(&before);
  return status;
}

static int kernel_get(struct timer_name name, struct itimerspec *value) {
  if (name.kind == TIMER_FD)
    return REAL(timerfd_gettime)(name.fd, value);
  if (name.kind == TIMER_POSIX)
    return REAL(timer_gettime)(name.id, value);
  struct itimerval now = {0};
  const int status = REAL(getitimer)(ITIMER_REAL, &now);
  *value = from_itimerval(&now);
  return status;
}

static int arm(struct timer *timer, int64_t left_ns, struct itimerspec *old) {
  const struct itimerspec value = skew_timer_arm(&timer->own, left_ns);
  return kernel_set(timer->name, 0, &value, old);
}

/* ---- Following the rate ---- */

static void rearm(struct timer *timer) {
  struct itimerspec now;
  struct pollfd expired = {.fd = timer->name.fd, .events = POLLIN};
  if (kernel_get(timer->name, &now) != 0) { /* The descriptor was closed. */
    timer->own.armed = false;
    return;
  }
  /* Arming a timerfd discards unread expirations, so a timer that has some is made to expire again at
   * once. */
  const bool unread = timer->name.kind == TIMER_FD && poll(&expired, 1, 0) > 0;
  if (skew_nanoseconds(&now.it_value) == 0 && (timer->own.interval_ns == 0 || timer->name.kind == TIMER_FD))
    timer->own.armed = false;
  else
    arm(timer, unread ? 0 : skew_timer_left_ns(&timer->own), NULL);
}

static void *watch(void *unused) {
  for (;;) {
    REAL(clock_nanosleep)(CLOCK_MONOTONIC, 0, &(struct timespec){.tv_nsec = WATCH_INTERVAL_NS}, NULL);
    pthread_mutex_lock(&mutex);
    const double rate = skew_rate();
    for (struct timer *timer = timers; timer < timers + timer_count; timer++)
      if (timer->own.armed && timer->own.rate != rate)
        rearm(timer);
    pthread_mutex_unlock(&mutex);
  }
  return unused;
}

/* The thread inherits the blocked signals of lock(), so it receives none of the node's. */
static void start_watching(void) {
  pthread_t thread;
  if (!is_watched && pthread_create(&thread, NULL, watch, NULL) == 0) {
    pthread_detach(thread);
    is_watched = true;
  }
}

/* A forked child inherits only the timerfds, and its parent keeps rearming those. */
static void reset_in_child(void) {
  pthread_mutex_init(&mutex, NULL);
  is_watched = false;
  for (struct timer *timer = timers; timer < timers + timer_count; timer++) {
    timer->own.armed = false;
    if (timer->name.kind == TIMER_POSIX)
      *timer = (struct timer){0};
  }
}

__attribute__((constructor)) static void init_timers(void) {
  record((struct timer_name){.kind = TIMER_REAL}, CLOCK_MONOTONIC);
  pthread_atfork(NULL, NULL, reset_in_child);
}

/* ---- Overrides ---- */

/* TIMER_ABSTIME and TFD_TIMER_ABSTIME are the same bit. */
static int set_recorded(struct timer *timer, int flags, const struct itimerspec *value,
                        struct itimerspec *old) {
  int64_t left_ns;
  struct timer next = *timer;
  next.own = skew_timer_of(timer->clock, flags & TIMER_ABSTIME, value, &left_ns);
  const int status = next.own.armed && skew_is_active() ? arm(&next, left_ns, old)
                                                        : kernel_set(next.name, flags, value, old);
  if (status != 0)
    return status;
  if (old)
    skew_timer_show(&timer->own, old);
  *timer = next;
  if (next.own.armed)
    start_watching();
  return 0;
}

static int set(struct timer_name name, int flags, const struct itimerspec *value, struct itimerspec *old) {
  const sigset_t signals = lock();
  struct timer *timer = find(name);
  const bool valid = value && skew_is_valid(&value->it_value) && skew_is_valid(&value->it_interval);
  const int status =
      timer && valid ? set_recorded(timer, flags, value, old) : kernel_set(name, flags, value, old);
  unlock(&signals);
  return status;
}

static int get(struct timer_name name, struct itimerspec *value) {
  const sigset_t signals = lock();
  const int status = kernel_get(name, value);
  const struct timer *timer = find(name);
  if (status == 0 && timer)
    skew_timer_show(&timer->own, value);
  unlock(&signals);
  return status;
}

EXPORT int timerfd_create(clockid_t clock, int flags) {
  const int fd = REAL(timerfd_create)(clock, flags);
  if (fd >= 0)
    record((struct timer_name){.kind = TIMER_FD, .fd = fd}, clock);
  return fd;
}

EXPORT int timerfd_settime(int fd, int flags, const struct itimerspec *value, struct itimerspec *old) {
  return set((struct timer_name){.kind = TIMER_FD, .fd = fd}, flags, value, old);
}

EXPORT int timerfd_gettime(int fd, struct itimerspec *value) {
  return get((struct timer_name){.kind = TIMER_FD, .fd = fd}, value);
}

void shim_timer_created(timer_t id, clockid_t clock) {
  record((struct timer_name){.kind = TIMER_POSIX, .id = id}, clock);
}

EXPORT int timer_create(clockid_t clock, struct sigevent *event, timer_t *id) {
  const int status = REAL(timer_create)(clock, event, id);
  if (status == 0)
    shim_timer_created(*id, clock);
  return status;
}

EXPORT int timer_delete(timer_t id) {
  /* Recording a clock that is never skewed removes the timer's entry. */
  record((struct timer_name){.kind = TIMER_POSIX, .id = id}, CLOCK_MONOTONIC_RAW);
  return REAL(timer_delete)(id);
}

EXPORT int timer_settime(timer_t id, int flags, const struct itimerspec *value, struct itimerspec *old) {
  return set((struct timer_name){.kind = TIMER_POSIX, .id = id}, flags, value, old);
}

EXPORT int timer_gettime(timer_t id, struct itimerspec *value) {
  return get((struct timer_name){.kind = TIMER_POSIX, .id = id}, value);
}

EXPORT int setitimer(__itimer_which_t which, const struct itimerval *value, struct itimerval *old) {
  struct itimerspec converted = {0}, before;
  if (value)
    converted = from_itimerval(value);
  if (which != ITIMER_REAL || !skew_is_valid(&converted.it_value) || !skew_is_valid(&converted.it_interval))
    return REAL(setitimer)(which, value, old);
  const int status = set((struct timer_name){.kind = TIMER_REAL}, 0, &converted, &before);
  if (status == 0 && old)
    *old = to_itimerval(&before);
  return status;
}

EXPORT int getitimer(__itimer_which_t which, struct itimerval *value) {
  struct itimerspec now;
  if (which != ITIMER_REAL)
    return REAL(getitimer)(which, value);
  const int status = get((struct timer_name){.kind = TIMER_REAL}, &now);
  if (status == 0)
    *value = to_itimerval(&now);
  return status;
}

EXPORT unsigned alarm(unsigned seconds) {
  struct itimerval old = {0};
  setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_sec = seconds}, &old);
  return skew_alarm_seconds(&old.it_value);
}

EXPORT useconds_t ualarm(useconds_t value_us, useconds_t interval_us) {
  struct itimerval old;
  if (setitimer(ITIMER_REAL, &(struct itimerval){{0, interval_us}, {0, value_us}}, &old) != 0)
    return (useconds_t)-1;
  return (useconds_t)(old.it_value.tv_sec * 1000000 + old.it_value.tv_usec);
}
