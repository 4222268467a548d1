/* skew.h: converts times, waits and timers between a node's own time, which it reads, and the kernel's true
 * time. The shim and the tracer both link it, so that a fault has the same effect under either. */
#ifndef ASSAY_NEMESIS_CLOCK_SKEW_H
#define ASSAY_NEMESIS_CLOCK_SKEW_H

#include <sys/time.h>

#include "nemesis/clock/page.h"

#define SECOND_NS INT64_C(1000000000)
#define MILLISECOND_NS INT64_C(1000000)

/* ---- Defined by the shim and by the tracer ---- */

extern struct clock_page *skew_page;
/* Returns false while calls may be passed on unchanged. `skew_page` is then not used. */
bool skew_is_active(void);
int64_t skew_true_ns(clockid_t clock);
/* Called whenever own time is taken from a drifting clock, which timeouts and timers feel too. */
void skew_note_drift(void);

/* ---- Times and waits ---- */

/* Converts a time to ns. The result is capped at about 126 years, since programs pass the largest time_t for
 * "never". */
int64_t skew_nanoseconds(const struct timespec *time);
struct timespec skew_timespec(int64_t time_ns);
/* Returns false for NULL and for a time that the kernel rejects. */
bool skew_is_valid(const struct timespec *time);

/* Returns the node's reading of a clock for which clock_is_on_page() holds. */
int64_t skew_own_ns(clockid_t clock);
/* Returns the current rate of the node's clock, in node seconds per true second. */
double skew_rate(void);
/* Returns the true time in which the node's clock advances by `own_ns`, assuming that the clock is not set
 * again. */
int64_t skew_true_duration_ns(int64_t own_ns);

/* A timed wait. The clock may be set while a thread waits, so the wait is a loop of kernel waits:
 *
 *   if (!wait_for(&wait, timeout))
 *     return call(timeout);
 *   do
 *     status = call(wait_next(&wait));
 *   while (status == TIMED_OUT && wait_left_ns(&wait) > 0);
 *
 * A jump of the wall clock does not change a wait that has begun. */
struct wait {
  int64_t deadline_ns; /* Deadline on the node's own monotonic clock. */
  bool absolute;
  clockid_t clock; /* The clock of an absolute wait. */
  struct timespec next;
};

/* These two initialize `wait`. They return false if the call must be passed on unchanged: skew_is_active()
 * is false, faults do not change `clock`, the time is NULL or invalid, or the duration is zero. */
bool wait_for(struct wait *wait, const struct timespec *duration);
bool wait_until(struct wait *wait, clockid_t clock, const struct timespec *deadline);
/* Returns the argument for the next kernel wait: a true duration, or a true deadline on the caller's clock.
 */
const struct timespec *wait_next(struct wait *wait);
/* Returns the time until the deadline on the node's clock, or 0 if it has passed. */
int64_t wait_left_ns(const struct wait *wait);

/* Returns a duration in whole milliseconds. Rounds up, so that no wait is too short. */
int skew_milliseconds(const struct timespec *duration);

/* ---- Timers ---- */

/* A timer outlives the call that arms it, and a periodic one may never be armed again. Its deadline is
 * therefore kept in own time, and the kernel's timer is armed again when the rate changes. */
struct skew_timer {
  bool armed;
  int64_t deadline_ns, interval_ns; /* First expiry and period, both on the node's own monotonic clock. */
  double rate;                      /* The clock's rate when the kernel timer was last armed. */
};

/* Returns the timer that a node asks for with a valid setting, and stores the own time until it expires. */
struct skew_timer skew_timer_of(clockid_t clock, bool absolute, const struct itimerspec *value,
                                int64_t *left_ns);
/* Returns the relative setting that makes the kernel's timer expire after `left_ns` of own time, and then
 * periodically if it has an interval. Updates the timer's `rate`. */
struct itimerspec skew_timer_arm(struct skew_timer *timer, int64_t left_ns);
/* Returns the own time until the next expiry of an armed timer. */
int64_t skew_timer_left_ns(const struct skew_timer *timer);
/* Converts the kernel's view of a timer to own time. */
void skew_timer_show(const struct skew_timer *timer, struct itimerspec *value);

/* Rounds up, because zero disarms a timer. */
struct timeval skew_timeval(const struct timespec *time);
/* Returns the result of alarm(2): the time left in the nearest second, but never rounded to zero. */
unsigned skew_alarm_seconds(const struct timeval *left);

#endif
