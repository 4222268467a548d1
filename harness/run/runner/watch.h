/* watch.h: detects stalls of the harness itself, so that a slow machine is not mistaken for a slow service.
 * It watches for a late timer and for a slow fsync of a small private file. */
#ifndef ASSAY_HARNESS_RUN_RUNNER_WATCH_H
#define ASSAY_HARNESS_RUN_RUNNER_WATCH_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

/* Reports a stall. `of` is "processors", "disk" or a cause given to watch_note_delay(). The times are
 * monotonic. */
typedef void watch_stalled(void *context, const char *of, int64_t from_ns, int64_t to_ns);

/* A stall detector. A zeroed struct is inactive. */
struct watch {
  uv_timer_t timer;
  uv_work_t sync;
  int file; /* an unlinked temporary file; negative if the disk is not watched */
  bool watching, syncing;
  bool is_strict;     /* it was started with a directory */
  int64_t stalled_ns; /* the end of the last stall that was longer than TIME_STALL_NS, or 0 */
  int64_t stall_ns, pace_ns, woken_ns, sync_began_ns, sync_ended_ns;
  watch_stalled *stalled;
  void *context;
};

/* Starts watching on `loop`. Calls `stalled` after each delay longer than `stall_ns`. The disk that holds
 * `directory` is watched too, unless that is NULL or no file can be created there. */
void watch_start(struct watch *watch, uv_loop_t *loop, const char *directory, int64_t stall_ns,
                 watch_stalled *stalled, void *context);

/* Attributes the time for which the caller has just blocked the loop to `cause` instead of the machine. */
void watch_note_delay(struct watch *watch, const char *cause);

/* Stops watching. An fsync in progress may still be reported, so `watch` must stay valid until the loop has
 * ended. */
void watch_stop(struct watch *watch);

#endif
