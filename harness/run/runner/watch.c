#include "harness/run/runner/watch.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/base.h"

#define PACE_MAX_NS (50 * NS_PER_MS)
/* Minimum time between fsyncs. More frequent ones would add noticeable load. */
#define SYNC_PACE_NS (100 * NS_PER_MS)

/* Runs in the loop's thread pool. Uses fsync() rather than fdatasync() to catch stalls of the file system's
 * journal too. Write errors are ignored, because the masters report a full disk themselves. */
static void write_and_sync(uv_work_t *work) {
  struct watch *watch = work->data;
  if (pwrite(watch->file, &watch->sync_began_ns, sizeof watch->sync_began_ns, 0) > 0)
    fsync(watch->file);
  watch->sync_ended_ns = time_monotonic_ns();
}

static void close_file(struct watch *watch) {
  if (watch->file >= 0)
    close(watch->file);
  watch->file = -1;
}

static void on_synced(uv_work_t *work, int status) {
  struct watch *watch = work->data;
  (void)status;
  watch->syncing = false;
  if (!watch->watching)
    close_file(watch);
  if (watch->sync_ended_ns - watch->sync_began_ns > watch->stall_ns)
    watch->stalled(watch->context, "disk", watch->sync_began_ns, watch->sync_ended_ns);
}

static void wake(struct watch *watch, const char *cause) {
  const int64_t before_ns = watch->woken_ns;
  watch->woken_ns = time_monotonic_ns();
  if (watch->woken_ns - before_ns > TIME_STALL_NS)
    watch->stalled_ns = watch->woken_ns;
  if (watch->woken_ns - before_ns > watch->pace_ns + watch->stall_ns)
    watch->stalled(watch->context, cause, before_ns, watch->woken_ns);
}

static void on_timer(uv_timer_t *timer) {
  struct watch *watch = timer->data;
  wake(watch, "processors");
  if (watch->file < 0 || watch->syncing || watch->woken_ns - watch->sync_began_ns < SYNC_PACE_NS)
    return;
  watch->sync_began_ns = watch->woken_ns;
  watch->syncing = uv_queue_work(timer->loop, &watch->sync, write_and_sync, on_synced) == 0;
}

/* Creates and unlinks a temporary file. Some file systems do not support O_TMPFILE. */
static int open_nameless(const char *directory) {
  char *path = path_join(directory, ".watch-XXXXXX");
  const int file = mkostemp(path, O_CLOEXEC);
  if (file >= 0)
    unlink(path);
  free(path);
  return file;
}

void watch_start(struct watch *watch, uv_loop_t *loop, const char *directory, int64_t stall_ns,
                 watch_stalled *stalled, void *context) {
  const uint64_t pace_ms = 1 + (uint64_t)((stall_ns < PACE_MAX_NS ? stall_ns : PACE_MAX_NS) / NS_PER_MS);
  *watch = (struct watch){.watching = true,
                          .is_strict = directory != NULL,
                          .stall_ns = stall_ns,
                          .pace_ns = (int64_t)pace_ms * NS_PER_MS,
                          .woken_ns = time_monotonic_ns(),
                          .stalled = stalled,
                          .context = context};
  watch->file = directory ? open_nameless(directory) : -1;
  uv_timer_init(loop, &watch->timer);
  watch->timer.data = watch->sync.data = watch;
  uv_timer_start(&watch->timer, on_timer, pace_ms, pace_ms);
}

void watch_note_delay(struct watch *watch, const char *cause) {
  if (watch->watching)
    wake(watch, cause);
}

void watch_stop(struct watch *watch) {
  if (!watch->watching)
    return;
  watch->watching = watch->is_strict = false;
  uv_close((uv_handle_t *)&watch->timer, NULL);
  if (!watch->syncing)
    close_file(watch);
  wake(watch, "processors"); /* catch a stall that ended just before this call */
}
