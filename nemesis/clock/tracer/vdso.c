/* vdso.c: the replacement for the kernel's vDSO, through which programs read their clocks. No loader
 * processes it, so it must have no relocations, no writable variables and no calls to a library. */
#include "nemesis/clock/tracer/vdso.h"

#include <sys/syscall.h>
#include <sys/time.h>

#define SECOND_NS INT64_C(1000000000)

extern struct vdso_data vdso_data __attribute__((visibility("hidden")));

int vdso_clock_gettime(clockid_t clock, struct timespec *now) __asm__("__vdso_clock_gettime");
int vdso_gettimeofday(struct timeval *now, struct timezone *zone) __asm__("__vdso_gettimeofday");
time_t vdso_time(time_t *now) __asm__("__vdso_time");

static int64_t true_ns(clockid_t clock) {
  struct timespec now = {.tv_nsec = VDSO_WANTS_TRUE_TIME};
  vdso_data.kernel_gettime(clock, &now);
  return now.tv_sec * SECOND_NS + now.tv_nsec;
}

/* Makes a real system call after each setting and during a watch, so that the tracer notes this reader. */
static void report(void) {
  const uint64_t seen = atomic_load_explicit(&vdso_data.page.sequence, memory_order_relaxed) + 1;
  if (vdso_data.seen == seen &&
      (vdso_data.page.readers == READERS_ALL ||
       true_ns(CLOCK_MONOTONIC_COARSE) - vdso_data.reported_ns < VDSO_REPORT_INTERVAL_NS))
    return;
  vdso_data.seen = seen;
  vdso_data.reported_ns = true_ns(CLOCK_MONOTONIC_COARSE);
  long number = SYS_clock_gettime;
  __asm__ volatile("syscall" : "+a"(number) : "D"(CLOCK_MONOTONIC), "S"(0L) : "rcx", "r11", "memory");
}

static struct timespec own_time(clockid_t clock) {
  if (clock_is_skewed(clock))
    report();
  const int64_t own_ns = clock_page_time_ns(&vdso_data.page, clock, true_ns);
  return (struct timespec){own_ns / SECOND_NS, own_ns % SECOND_NS};
}

int vdso_clock_gettime(clockid_t clock, struct timespec *now) {
  if (!clock_is_on_page(clock))
    return vdso_data.kernel_gettime(clock, now);
  *now = own_time(clock);
  return 0;
}

int vdso_gettimeofday(struct timeval *now, struct timezone *zone) {
  const struct timespec time = own_time(CLOCK_REALTIME);
  if (now)
    *now = (struct timeval){time.tv_sec, time.tv_nsec / 1000};
  if (zone)
    *zone = (struct timezone){0};
  return 0;
}

time_t vdso_time(time_t *now) {
  const time_t seconds = own_time(CLOCK_REALTIME_COARSE).tv_sec;
  if (now)
    *now = seconds;
  return seconds;
}
