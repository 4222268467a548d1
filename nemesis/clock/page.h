/* page.h: the shared memory page that controls a running node's clock. The nemesis writes it (clock.c), and
 * the node reads it on every call, through the preloaded library (shim.c) or the tracer's vDSO (tracer/).
 *
 * The offset of a drifting clock is a straight line over true time, and every setting starts a new line:
 *
 *        offset  │            ╱ now: rate 2, from `from_ns` on
 *                │           ╱
 *                │──────────┘ before
 *                └──────────┬──────────── true CLOCK_MONOTONIC
 *                        from_ns, shortly after it was published
 *
 * The page also keeps the previous line. The two lines meet at a time that is still in the future when they
 * are published, so the node's monotonic clock changes its rate but never jumps, for any reader. The wall
 * clock may jump at that time.
 *
 * A line has a limit, after which the clock runs at the true rate. A line that moves the monotonic clock
 * towards the true time stops when it gets there, and a fast clock stops gaining at CLOCK_LEAD_MAX_NS.
 *
 * In a run with fast time, the clocks of all nodes first gain the same lead over the true time (struct
 * clock_speed). The lines then lie over that *shared* time, so a fault has the same effect at any speed.
 *
 * There is no lock. The writer fills the unused pair of lines and then increments `sequence`. A reader
 * retries if `sequence` changed during its read. A writer that dies halfway blocks no reader. */
#ifndef ASSAY_NEMESIS_CLOCK_PAGE_H
#define ASSAY_NEMESIS_CLOCK_PAGE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>

/* Environment variable that gives the shim the path of the page. */
#define CLOCK_PAGE_VARIABLE "ASSAY_CLOCK_PAGE"
/* Identifies this layout. A shim from an incompatible build rejects the page. */
#define CLOCK_PAGE_MAGIC UINT64_C(0x35656761706b6c63)
/* Maximum lead of a node's monotonic clock over the true time. The clock cannot go back, so a heal takes
 * longer than the lead. */
#define CLOCK_LEAD_MAX_NS INT64_C(20000000000)
/* The port on the page that client programs read */
#define CLOCK_NO_SERVER (-1)

struct clock_line {
  int64_t from_ns;      /* Shared CLOCK_MONOTONIC time from which the line applies. */
  int64_t wall_ns;      /* Offset of CLOCK_REALTIME at `from_ns`. */
  int64_t monotonic_ns; /* Offset of CLOCK_MONOTONIC at `from_ns`. */
  double rate;          /* Node seconds per shared second. */
};

/* Between two true CLOCK_MONOTONIC times, the shared time gains `gain` seconds in each second. It keeps that
 * lead afterwards. With all zeros, it is the true time. */
struct clock_speed {
  int64_t from_ns, until_ns, gain;
};

struct clock_lines {
  struct clock_line before, now;
  struct clock_speed speed;
};

/* The sockets of a process that has read a clock. Each implies those before it. */
enum { READER_HAS_SOCKET = 1, READER_LISTENS = 2, READER_HAS_PORT = 4, READERS_ALL = 7 };

/* Why the tracer cannot convert every deadline of a node. */
enum clock_refusal { REFUSAL_NONE, REFUSAL_IO_URING, REFUSAL_MEMORY, REFUSAL_FILTER, REFUSAL_TIMER };

struct clock_page {
  uint64_t magic;
  /* Number of settings so far. Its lowest bit selects the current entry of `lines`. */
  _Atomic uint64_t sequence;
  _Atomic int32_t reader;   /* Pid of the last process that mapped the page. */
  _Atomic uint64_t seen;    /* 1 + the latest `sequence` that a process used to read a clock, or 0. */
  int32_t port;             /* The node's port for clients, or CLOCK_NO_SERVER */
  _Atomic uint32_t readers; /* Since clock_page_watch(); READERS_ALL while there is no watch. */
  struct clock_lines lines[2];
  _Atomic uint32_t refusal; /* An enum clock_refusal. It is never cleared. */
  /* How far each true clock was ahead of CLOCK_MONOTONIC at the last setting. That changes only if the
   * machine's clock is set, or if it is suspended. */
  _Atomic int64_t ahead_ns[CLOCK_TAI + 1];
};

/* Returns a consistent copy of the lines. Read the true clock before calling this: if a newer setting arrives
 * in between, `before` still covers that time. */
static inline struct clock_lines clock_page_read(const struct clock_page *page) {
  struct clock_lines lines;
  uint64_t sequence;
  do {
    sequence = atomic_load_explicit(&page->sequence, memory_order_acquire);
    lines = page->lines[sequence & 1];
    atomic_thread_fence(memory_order_acquire);
  } while (atomic_load_explicit(&page->sequence, memory_order_relaxed) != sequence);
  return lines;
}

/* Returns the shared CLOCK_MONOTONIC time at a true one. */
static inline int64_t clock_shared_ns(const struct clock_speed *speed, int64_t true_ns) {
  const int64_t fast_ns = (true_ns < speed->until_ns ? true_ns : speed->until_ns) - speed->from_ns;
  return true_ns + (fast_ns > 0 ? speed->gain * fast_ns : 0);
}

/* Returns the shared seconds per true second. */
static inline int64_t clock_speed_at(const struct clock_speed *speed, int64_t true_ns) {
  return true_ns >= speed->from_ns && true_ns < speed->until_ns ? 1 + speed->gain : 1;
}

/* Returns the line that applies at a shared CLOCK_MONOTONIC time. */
static inline const struct clock_line *clock_line_at(const struct clock_lines *lines, int64_t shared_ns) {
  return shared_ns < lines->now.from_ns ? &lines->before : &lines->now;
}

/* Returns the drift at which the line stops drifting, which is where the monotonic offset next reaches 0 or
 * CLOCK_LEAD_MAX_NS. Returns INT64_MIN or INT64_MAX if it never reaches either. */
static inline int64_t clock_line_limit(const struct clock_line *line) {
  if (line->rate <= 1)
    return line->monotonic_ns > 0 ? -line->monotonic_ns : INT64_MIN;
  if (line->monotonic_ns < 0)
    return -line->monotonic_ns;
  return line->monotonic_ns <= CLOCK_LEAD_MAX_NS ? CLOCK_LEAD_MAX_NS - line->monotonic_ns : INT64_MAX;
}

/* Returns the offset that the rate has added since the line began. A double is exact to the nanosecond for
 * months. */
static inline int64_t clock_line_drift(const struct clock_line *line, int64_t shared_ns) {
  const double drift_ns = (line->rate - 1) * (double)(shared_ns - line->from_ns);
  const int64_t limit_ns = clock_line_limit(line);
  const bool at_limit = line->rate > 1 ? drift_ns >= (double)limit_ns : drift_ns <= (double)limit_ns;
  return at_limit && line->rate != 1 ? limit_ns : (int64_t)drift_ns;
}

/* Returns the rate at a shared time: line->rate, or 1 once the line has reached
 * clock_line_limit(). */
static inline double clock_line_rate(const struct clock_line *line, int64_t shared_ns) {
  return clock_line_drift(line, shared_ns) == clock_line_limit(line) ? 1 : line->rate;
}

static inline bool clock_is_wall(clockid_t clock) {
  return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_REALTIME_ALARM ||
         clock == CLOCK_TAI;
}

/* Returns true for the clocks that faults change. */
static inline bool clock_is_skewed(clockid_t clock) {
  return clock_is_wall(clock) || clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE ||
         clock == CLOCK_BOOTTIME || clock == CLOCK_BOOTTIME_ALARM;
}

/* Returns true for the clocks that a node reads from the page. No fault changes CLOCK_MONOTONIC_RAW, but it
 * follows the shared time, because servers such as TiKV measure their leases with it. */
static inline bool clock_is_on_page(clockid_t clock) {
  return clock_is_skewed(clock) || clock == CLOCK_MONOTONIC_RAW;
}

/* Returns the node's reading of such a clock. `true_ns` reads one of the kernel's clocks.
 *
 * The result depends on a single reading. A second one for the drift would let a slow clock step back. */
static inline int64_t clock_page_time_ns(const struct clock_page *page, clockid_t clock,
                                         int64_t (*true_ns)(clockid_t)) {
  int64_t own_ns;
  uint64_t sequence;
  do {
    sequence = atomic_load_explicit(&page->sequence, memory_order_acquire);
    const struct clock_lines *lines = &page->lines[sequence & 1];
    const int64_t now_ns = true_ns(clock);
    const int64_t monotonic_ns = now_ns - page->ahead_ns[clock];
    int64_t shared_ns = clock_shared_ns(&lines->speed, monotonic_ns);
    own_ns = now_ns + (shared_ns - monotonic_ns);
    if (clock == CLOCK_REALTIME_COARSE && shared_ns < lines->now.from_ns)
      shared_ns = lines->now.from_ns; /* It shows a jump at once, and not after the kernel's next tick. */
    const struct clock_line *line = clock_line_at(lines, shared_ns);
    if (clock != CLOCK_MONOTONIC_RAW)
      own_ns += (clock_is_wall(clock) ? line->wall_ns : line->monotonic_ns) +
                (line->rate == 1 ? 0 : clock_line_drift(line, shared_ns));
    atomic_thread_fence(memory_order_acquire);
  } while (atomic_load_explicit(&page->sequence, memory_order_relaxed) != sequence);
  return own_ns;
}

#endif
