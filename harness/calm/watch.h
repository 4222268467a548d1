/* watch.h: notices when the harness itself is held up, so that a slow machine is not taken for a slow
 * service: a timer that comes late, and a sync of a small file of its own that takes long. */
#ifndef ASSAY_HARNESS_CALM_WATCH_H
#define ASSAY_HARNESS_CALM_WATCH_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

/* `of` is "processors" or "disk"; times are monotonic. */
typedef void watch_stalled(void *context, const char *of, int64_t from_ns, int64_t to_ns);

/* All zero: it does not watch. */
struct watch {
  uv_timer_t timer;
  uv_work_t sync;
  int file; /* without a name; below 0: there is none, and the disk is not watched */
  bool watching, syncing;
  int64_t stall_ns, pace_ns, woken_ns, sync_began_ns, sync_ended_ns;
  watch_stalled *stalled;
  void *context;
};

/* Tells, on `loop`, of every delay of more than `stall_ns` when it is over. The disk is that of `directory`;
 * one that takes no file is not watched. */
void watch_start(struct watch *watch, uv_loop_t *loop, const char *directory, int64_t stall_ns,
                 watch_stalled *stalled, void *context);

/* A sync under way is still told of. `watch` must live until the loop has ended. */
void watch_stop(struct watch *watch);

#endif
