/* skew.c: see skew.h. The shim calls these functions in signal handlers. */
#include "nemesis/clock/skew.h"

#include <stddef.h>

/* About 126 years. The sum of two such times fits into 64 bits. */
#define NEVER_NS (INT64_C(4000000000) * SECOND_NS)

int64_t skew_nanoseconds(const struct timespec *time) {
  return time->tv_sec >= NEVER_NS / SECOND_NS ? NEVER_NS : (int64_t)time->tv_sec * SECOND_NS + time->tv_nsec;
}

struct timespec skew_timespec(int64_t time_ns) {
  const int64_t rest_ns = time_ns % SECOND_NS;
  const int64_t fraction_ns = rest_ns < 0 ? rest_ns + SECOND_NS : rest_ns;
  return (struct timespec){.tv_sec = (time_ns - fraction_ns) / SECOND_NS, .tv_nsec = fraction_ns};
}

bool skew_is_valid(const struct timespec *time) {
  return time && time->tv_sec >= 0 && time->tv_nsec >= 0 && time->tv_nsec < SECOND_NS;
}

int64_t skew_own_ns(clockid_t clock) {
  if (!skew_is_active())
    return skew_true_ns(clock);
  if (skew_rate() != 1)
    skew_note_drift();
  return clock_page_time_ns(skew_page, clock, skew_true_ns);
}

double skew_rate(void) {
  if (!skew_is_active())
    return 1;
  const int64_t now_ns = skew_true_ns(CLOCK_MONOTONIC);
  const struct clock_lines lines = clock_page_read(skew_page);
  const int64_t shared_ns = clock_shared_ns(&lines.speed, now_ns);
  return clock_line_rate(clock_line_at(&lines, shared_ns), shared_ns) *
         (double)clock_speed_at(&lines.speed, now_ns);
}

/* Returns the shared time from `now_ns` on in which the node's clock advances by `own_ns`. */
static int64_t shared_duration_ns(const struct clock_lines *lines, int64_t now_ns, int64_t own_ns) {
  const struct clock_line *line = clock_line_at(lines, now_ns);
  /* If the line reaches its limit during the wait, the clock drifts less than its rate implies. */
  const double unlimited_ns = (double)own_ns / line->rate;
  const int64_t end_ns = now_ns + (unlimited_ns < (double)NEVER_NS ? (int64_t)unlimited_ns : NEVER_NS);
  if (clock_line_rate(line, end_ns) == line->rate)
    return end_ns - now_ns + 1; /* The + 1 rounds up. */
  return own_ns - (clock_line_drift(line, end_ns) - clock_line_drift(line, now_ns));
}

int64_t skew_true_duration_ns(int64_t own_ns) {
  if (!skew_is_active())
    return own_ns;
  const int64_t now_ns = skew_true_ns(CLOCK_MONOTONIC);
  const struct clock_lines lines = clock_page_read(skew_page);
  const int64_t speed = clock_speed_at(&lines.speed, now_ns);
  return (shared_duration_ns(&lines, clock_shared_ns(&lines.speed, now_ns), own_ns) + speed - 1) / speed;
}

bool wait_for(struct wait *wait, const struct timespec *duration) {
  if (!skew_is_active() || !skew_is_valid(duration) || skew_nanoseconds(duration) == 0)
    return false;
  *wait = (struct wait){.deadline_ns = skew_own_ns(CLOCK_MONOTONIC) + skew_nanoseconds(duration)};
  return true;
}

bool wait_until(struct wait *wait, clockid_t clock, const struct timespec *deadline) {
  if (!skew_is_active() || !clock_is_skewed(clock) || !skew_is_valid(deadline))
    return false;
  *wait = (struct wait){.deadline_ns = skew_nanoseconds(deadline), .absolute = true, .clock = clock};
  if (clock != CLOCK_MONOTONIC) {
    wait->deadline_ns -= skew_own_ns(clock);
    wait->deadline_ns += skew_own_ns(CLOCK_MONOTONIC);
  }
  return true;
}

int64_t wait_left_ns(const struct wait *wait) {
  const int64_t left_ns = wait->deadline_ns - skew_own_ns(CLOCK_MONOTONIC);
  return left_ns > 0 ? left_ns : 0;
}

/* A slow clock may be healed at any time, and a wait that was stretched tenfold would then last far too long.
 * One kernel wait is therefore limited to the time that the node requested, or to one second if that is
 * longer. */
const struct timespec *wait_next(struct wait *wait) {
  const int64_t left_ns = wait_left_ns(wait), longest_ns = left_ns > SECOND_NS ? left_ns : SECOND_NS;
  const int64_t needed_ns = left_ns > 0 ? skew_true_duration_ns(left_ns) : 0;
  const int64_t next_ns = needed_ns < longest_ns ? needed_ns : longest_ns;
  wait->next = skew_timespec(wait->absolute ? skew_true_ns(wait->clock) + next_ns : next_ns);
  return &wait->next;
}

int skew_milliseconds(const struct timespec *duration) {
  const int64_t duration_ms = (skew_nanoseconds(duration) + MILLISECOND_NS - 1) / MILLISECOND_NS;
  return duration_ms > INT32_MAX ? INT32_MAX : (int)duration_ms;
}

/* ---- Timers ---- */

struct skew_timer skew_timer_of(clockid_t clock, bool absolute, const struct itimerspec *value,
                                int64_t *left_ns) {
  *left_ns = skew_nanoseconds(&value->it_value) - (absolute ? skew_own_ns(clock) : 0);
  return (struct skew_timer){.armed = skew_nanoseconds(&value->it_value) > 0,
                             .deadline_ns = skew_own_ns(CLOCK_MONOTONIC) + *left_ns,
                             .interval_ns = skew_nanoseconds(&value->it_interval),
                             .rate = 1};
}

struct itimerspec skew_timer_arm(struct skew_timer *timer, int64_t left_ns) {
  timer->rate = skew_rate();
  struct itimerspec value = {.it_value = skew_timespec(left_ns > 0 ? skew_true_duration_ns(left_ns) : 1)};
  if (timer->interval_ns > 0)
    value.it_interval =
        skew_timespec(timer->rate == 1 ? timer->interval_ns : skew_true_duration_ns(timer->interval_ns));
  return value;
}

int64_t skew_timer_left_ns(const struct skew_timer *timer) {
  const int64_t left_ns = timer->deadline_ns - skew_own_ns(CLOCK_MONOTONIC);
  if (left_ns > 0)
    return left_ns;
  return timer->interval_ns > 0 ? timer->interval_ns + left_ns % timer->interval_ns : 1;
}

void skew_timer_show(const struct skew_timer *timer, struct itimerspec *value) {
  if (timer->armed && skew_is_active() && skew_nanoseconds(&value->it_value) > 0)
    *value = (struct itimerspec){skew_timespec(timer->interval_ns), skew_timespec(skew_timer_left_ns(timer))};
}

struct timeval skew_timeval(const struct timespec *time) {
  const struct timespec rounded = skew_timespec(skew_nanoseconds(time) + 999);
  return (struct timeval){rounded.tv_sec, rounded.tv_nsec / 1000};
}

unsigned skew_alarm_seconds(const struct timeval *left) {
  const bool rounds_up = left->tv_usec >= 500000 || (left->tv_sec == 0 && left->tv_usec > 0);
  return (unsigned)left->tv_sec + rounds_up;
}
