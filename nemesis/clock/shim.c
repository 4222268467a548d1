/* shim.c: libassay-clock.so, which a node loads with LD_PRELOAD. It skews the node's clocks according to the
 * page that the nemesis writes (page.h). This file reads the clocks;
 * shim_waits.c, shim_timers.c and shim_syscall.c make waits and timers agree with them.
 *
 * The wall clocks have an offset and a rate; CLOCK_MONOTONIC and CLOCK_BOOTTIME have the rate only.
 * CLOCK_MONOTONIC_RAW follows only fast time. CPU time and the time stamps of files are unchanged, and so is
 * every call that bypasses the C library.
 *
 * A node that cannot map its page does not start, because a fault without effect would cause a false pass. */
#include "nemesis/clock/shim.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <unistd.h>

#include "nemesis/clock/page.h"

struct clock_page *skew_page; /* NULL until the constructor has run. */

void *shim_lookup(void **address, const char *name) {
  void *found = __atomic_load_n(address, __ATOMIC_ACQUIRE);
  if (found)
    return found;
  /* Before glibc 2.36, dlsym() returns the oldest version of a symbol, which has another timer_t. */
  if (strncmp(name, "timer_", strlen("timer_")) == 0)
    found = dlvsym(RTLD_NEXT, name, "GLIBC_2.3.3");
  if (!found)
    found = dlsym(RTLD_NEXT, name);
  __atomic_store_n(address, found, __ATOMIC_RELEASE);
  return found;
}

int64_t skew_true_ns(clockid_t clock) {
  struct timespec now = {0};
  REAL(clock_gettime)(clock, &now);
  return skew_nanoseconds(&now);
}

/* ---- Reading ---- */

bool skew_is_active(void) {
  return skew_page && atomic_load_explicit(&skew_page->sequence, memory_order_acquire) != 0;
}

void skew_note_drift(void) {
  shim_note_reader(skew_page);
}

EXPORT int clock_gettime(clockid_t clock, struct timespec *now) {
  if (!skew_page || !clock_is_on_page(clock))
    return REAL(clock_gettime)(clock, now);
  if (!clock_is_skewed(clock)) { /* This reading is no evidence that a fault had an effect. */
    *now = skew_timespec(clock_page_time_ns(skew_page, clock, skew_true_ns));
    return 0;
  }
  const uint64_t seen = atomic_load_explicit(&skew_page->sequence, memory_order_relaxed) + 1;
  if (atomic_load_explicit(&skew_page->seen, memory_order_relaxed) != seen)
    atomic_store_explicit(&skew_page->seen, seen, memory_order_relaxed);
  if (!skew_is_active())
    return REAL(clock_gettime)(clock, now);
  shim_note_reader(skew_page);
  *now = skew_timespec(clock_page_time_ns(skew_page, clock, skew_true_ns));
  return 0;
}

EXPORT int gettimeofday(struct timeval *restrict now, void *restrict zone) {
  if (zone)
    memset(zone, 0, sizeof(struct timezone));
  struct timespec time;
  clock_gettime(CLOCK_REALTIME, &time);
  *now = (struct timeval){.tv_sec = time.tv_sec, .tv_usec = time.tv_nsec / 1000};
  return 0;
}

EXPORT time_t time(time_t *now) {
  struct timespec time;
  clock_gettime(CLOCK_REALTIME_COARSE, &time);
  if (now)
    *now = time.tv_sec;
  return time.tv_sec;
}

EXPORT int timespec_get(struct timespec *now, int base) {
  return base == TIME_UTC && clock_gettime(CLOCK_REALTIME, now) == 0 ? base : 0;
}

/* -- Initialization -------------------------------------------------------------------------------------- */

__attribute__((noreturn)) static void fail(const char *path, const char *why) {
  fprintf(stderr, "libassay-clock: cannot use the clock page %s: %s\n", path, why);
  _exit(3);
}

__attribute__((constructor)) static void map_page(void) {
  const char *path = getenv(CLOCK_PAGE_VARIABLE);
  if (!path)
    fail("(none)", "missing environment variable " CLOCK_PAGE_VARIABLE);
  const int fd = open(path, O_RDWR | O_CLOEXEC);
  if (fd < 0)
    fail(path, strerror(errno));
  void *mapped = mmap(NULL, sizeof *skew_page, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (mapped == MAP_FAILED)
    fail(path, strerror(errno));
  close(fd);
  struct clock_page *found = mapped;
  if (found->magic != CLOCK_PAGE_MAGIC)
    fail(path, "it was created by a different build");
  atomic_store_explicit(&found->reader, getpid(), memory_order_release);
  skew_page = found;
}
