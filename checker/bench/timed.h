/* timed.h: histories of clients with clocks, on a network that delays.
 *
 * Where checker/test/simulator.h lets clients take turns, here every step takes a time that is drawn, and
 * steps happen in the order of their times. So an operation can outlive its client:
 *
 *   answered    invoke ──request──▶ effect ──answer──▶ ok ──think──▶ invoke …
 *   unknown     invoke ──────time-out──────▶ info ──think──▶ invoke …
 *                  └──▶ effect, or none          └─ ─ ─ late: up to 2 s ─ ─ ─▶ effect
 *
 * All operations have completed when the history ends. */
#ifndef ASSAY_CHECKER_BENCH_TIMED_H
#define ASSAY_CHECKER_BENCH_TIMED_H

#include "checker/test/simulator.h"

/* Times are exponentially distributed; these are their means. */
struct pace {
  double think_ns, one_way_ns;
  double stall;    /* chance of any of them to be twenty times as long */
  double straggle; /* chance of an unknown operation that had no effect in time to have it a few dozen
                      operations later */
  double refusal;  /* chance of an operation to be refused, without effect */
  int64_t
      timeout_ns; /* after which a client gives up an unknown outcome; 0: when the answer would have come */
};

enum timed_shape {
  /* Of the unknown operations that take effect, two in five do so after their client gave up: most within
   * 200 ms, the others within 2 s. */
  SHAPE_LATE = 1 << 0,
  /* Every 50 ms all clients invoke at once; 40 ms later the answers begin to come. */
  SHAPE_BURSTS = 1 << 1,
  /* An operation of every fourth client lasts as long as the history, and takes effect anywhere in it. */
  SHAPE_LONG = 1 << 2,
  /* Every second operation creates a name or writes a value that no answer shows, and times out. */
  SHAPE_UNSEEN = 1 << 3,
};

struct timed_simulation {
  /* `source` must be given; `rotation`, `files` and `outages` mean nothing. With `hints` every operation has
   * an entry of the journal to itself, reads too. */
  struct history_simulation simulation;
  struct pace pace;
  unsigned shapes;      /* of enum timed_shape */
  uint64_t directories; /* /d0, /d1 …: the first operations that are drawn make them, one after the other */
};

/* The same simulation makes the same history; the caller frees it. */
struct history *simulate_timed_history(const struct timed_simulation *timed);

#endif
