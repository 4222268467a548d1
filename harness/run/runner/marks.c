/* marks.c: see internal.h. The size of a log at known times dates its lines, whatever their format is and
 * whatever a fault does to the node's clock. */
#include <sys/stat.h>
#include <time.h>

#include "harness/run/runner/internal.h"
#include "harness/store/store.h"

#define LOG_SIZES_MS 50

void runner_note_wall_clock(struct runner *runner) {
  const int64_t wall_ns = time_wall_ns(), now_ns = time_monotonic_ns();
  const time_t seconds = wall_ns / NS_PER_S;
  struct tm local = {0};
  localtime_r(&seconds, &local);
  runner_note(runner,
              json_pack("{s:s, s:I, s:I, s:I}", "event", "wall-clock", "unix_ns", (json_int_t)wall_ns,
                        "utc_offset_seconds", (json_int_t)local.tm_gmtoff, "time_ns", (json_int_t)now_ns));
}

void runner_note_log_sizes(struct runner *runner) {
  if (runner->plan->settings->cluster.provider ==
      PROVIDER_SSH) /* Its logs are copied long after they were written. */
    return;
  struct bytes path = {0}, sizes = {0};
  int64_t total = 0;
  for (size_t node = 1; node <= CLUSTER_NODES_MAX; node++) {
    struct stat info;
    bytes_clear(&path);
    bytes_append_format(&path, "%s/nodes/n%zu/log", runner->plan->run, node);
    if (stat((const char *)path.data, &info) != 0)
      break;
    bytes_append_format(&sizes, "%s%lld", node > 1 ? "," : "", (long long)info.st_size);
    total += info.st_size;
  }
  bytes_clear(&path);
  bytes_append_format(&path, "%s/" STORE_LOG_SIZES, runner->plan->run);
  FILE *file = total > 0 && total != runner->log_bytes ? fopen((const char *)path.data, "ae") : NULL;
  if (file) { /* A missing line only makes the times in the report coarser. */
    fprintf(file, "{\"time_ns\":%lld,\"bytes\":[%s]}\n", (long long)time_monotonic_ns(),
            (const char *)sizes.data);
    fclose(file);
  }
  runner->log_bytes = total;
  bytes_free(&sizes);
  bytes_free(&path);
}

static void on_log_timer(uv_timer_t *timer) {
  runner_note_log_sizes(timer->data);
}

void runner_watch_log_sizes(struct runner *runner) {
  uv_timer_init(&runner->loop, &runner->log_timer);
  runner->log_timer.data = runner;
  uv_timer_start(&runner->log_timer, on_log_timer, LOG_SIZES_MS, LOG_SIZES_MS);
}
