/* shim.c: libassay-clock.so, which a node loads with LD_PRELOAD. It skews the node's clocks according to the
 * page that the nemesis writes (page.h). This file reads the clocks and converts between own and true time;
 * shim_waits.c, shim_timers.c and shim_syscall.c make waits and timers agree with them.
 *
 * The wall clocks have an offset and a rate; CLOCK_MONOTONIC and CLOCK_BOOTTIME have the rate only.
 * CLOCK_MONOTONIC_RAW, CPU time and the time stamps of files are unchanged, and so is every call that
 * bypasses the C library.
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

/* About 126 years. The sum of two such times fits into 64 bits. */
#define NEVER_NS (INT64_C(4000000000) * SECOND_NS)

static struct clock_page *page; /* NULL until the constructor has run. */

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

int64_t shim_nanoseconds(const struct timespec *time) {
  return time->tv_sec >= NEVER_NS / SECOND_NS ? NEVER_NS : (int64_t)time->tv_sec * SECOND_NS + time->tv_nsec;
}

struct timespec shim_timespec(int64_t time_ns) {
  const int64_t rest_ns = time_ns % SECOND_NS;
  const int64_t fraction_ns = rest_ns < 0 ? rest_ns + SECOND_NS : rest_ns;
  return (struct timespec){.tv_sec = (time_ns - fraction_ns) / SECOND_NS, .tv_nsec = fraction_ns};
}

bool shim_is_valid(const struct timespec *time) {
  return time && time->tv_sec >= 0 && time->tv_nsec >= 0 && time->tv_nsec < SECOND_NS;
}

static int64_t true_ns(clockid_t clock) {
  struct timespec now = {0};
  REAL(clock_gettime)(clock, &now);
  return shim_nanoseconds(&now);
}

/* ---- Reading ---- */

bool shim_is_active(void) {
  return page && atomic_load_explicit(&page->sequence, memory_order_acquire) != 0;
}

static bool is_wall(clockid_t clock) {
  return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_REALTIME_ALARM ||
         clock == CLOCK_TAI;
}

bool shim_skews(clockid_t clock) {
  return is_wall(clock) || clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE ||
         clock == CLOCK_BOOTTIME || clock == CLOCK_BOOTTIME_ALARM;
}

/* A thread that was preempted between reading the clock and reading the page may find that the page no longer
 * has the line of that moment, and tries again. The coarse clock lags anyway and needs no second try. */
int64_t shim_own_ns(clockid_t clock) {
  if (!shim_is_active())
    return true_ns(clock);
  if (shim_rate() != 1) /* Timeouts and timers feel a drift even if the program never reads the time. */
    shim_note_reader(page);
  const clockid_t monotonic = clock == CLOCK_MONOTONIC_COARSE ? clock : CLOCK_MONOTONIC;
  int64_t now_ns, monotonic_ns;
  struct clock_lines lines;
  do {
    now_ns = true_ns(clock);
    monotonic_ns = clock == monotonic ? now_ns : true_ns(monotonic);
    lines = clock_page_read(page);
  } while (monotonic_ns < lines.before.from_ns && monotonic == CLOCK_MONOTONIC);
  const struct clock_line *line = clock_line_at(&lines, monotonic_ns);
  return now_ns + (is_wall(clock) ? line->wall_ns : line->monotonic_ns) +
         clock_line_drift(line, monotonic_ns);
}

EXPORT int clock_gettime(clockid_t clock, struct timespec *now) {
  if (!page || !shim_skews(clock))
    return REAL(clock_gettime)(clock, now);
  const uint64_t seen = atomic_load_explicit(&page->sequence, memory_order_relaxed) + 1;
  if (atomic_load_explicit(&page->seen, memory_order_relaxed) != seen)
    atomic_store_explicit(&page->seen, seen, memory_order_relaxed);
  if (!shim_is_active())
    return REAL(clock_gettime)(clock, now);
  shim_note_reader(page);
  *now = shim_timespec(shim_own_ns(clock));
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

/* ---- Converting durations ---- */

double shim_rate(void) {
  if (!shim_is_active())
    return 1;
  const int64_t now_ns = true_ns(CLOCK_MONOTONIC);
  const struct clock_lines lines = clock_page_read(page);
  return clock_line_rate(clock_line_at(&lines, now_ns), now_ns);
}

int64_t shim_true_duration_ns(int64_t own_ns) {
  if (!shim_is_active())
    return own_ns;
  const int64_t now_ns = true_ns(CLOCK_MONOTONIC);
  const struct clock_lines lines = clock_page_read(page);
  const struct clock_line *line = clock_line_at(&lines, now_ns);
  /* If the line reaches its limit during the wait, the clock drifts less than its rate implies. */
  const double unlimited_ns = (double)own_ns / line->rate;
  const int64_t end_ns = now_ns + (unlimited_ns < (double)NEVER_NS ? (int64_t)unlimited_ns : NEVER_NS);
  if (clock_line_rate(line, end_ns) == line->rate)
    return end_ns - now_ns + 1; /* The + 1 rounds up. */
  return own_ns - (clock_line_drift(line, end_ns) - clock_line_drift(line, now_ns));
}

bool wait_for(struct wait *wait, const struct timespec *duration) {
  if (!shim_is_active() || !shim_is_valid(duration) || shim_nanoseconds(duration) == 0)
    return false;
  *wait = (struct wait){.deadline_ns = shim_own_ns(CLOCK_MONOTONIC) + shim_nanoseconds(duration)};
  return true;
}

bool wait_until(struct wait *wait, clockid_t clock, const struct timespec *deadline) {
  if (!shim_is_active() || !shim_skews(clock) || !shim_is_valid(deadline))
    return false;
  *wait = (struct wait){.deadline_ns = shim_nanoseconds(deadline), .absolute = true, .clock = clock};
  if (clock != CLOCK_MONOTONIC) {
    wait->deadline_ns -= shim_own_ns(clock);
    wait->deadline_ns += shim_own_ns(CLOCK_MONOTONIC);
  }
  return true;
}

int64_t wait_left_ns(const struct wait *wait) {
  const int64_t left_ns = wait->deadline_ns - shim_own_ns(CLOCK_MONOTONIC);
  return left_ns > 0 ? left_ns : 0;
}

/* A slow clock may be healed at any time, and a wait that was stretched tenfold would then last far too long.
 * One kernel wait is therefore limited to the time that the node requested, or to one second if that is
 * longer. */
const struct timespec *wait_next(struct wait *wait) {
  const int64_t left_ns = wait_left_ns(wait), longest_ns = left_ns > SECOND_NS ? left_ns : SECOND_NS;
  const int64_t needed_ns = left_ns > 0 ? shim_true_duration_ns(left_ns) : 0;
  const int64_t next_ns = needed_ns < longest_ns ? needed_ns : longest_ns;
  wait->next = shim_timespec(wait->absolute ? true_ns(wait->clock) + next_ns : next_ns);
  return &wait->next;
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
  void *mapped = mmap(NULL, sizeof *page, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (mapped == MAP_FAILED)
    fail(path, strerror(errno));
  close(fd);
  struct clock_page *found = mapped;
  if (found->magic != CLOCK_PAGE_MAGIC)
    fail(path, "it was created by a different build");
  atomic_store_explicit(&found->reader, getpid(), memory_order_release);
  page = found;
}
