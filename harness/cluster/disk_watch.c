#include "harness/cluster/disk_watch.h"

#include <stdlib.h>

#include "harness/common/document.h"

/* A disk that has failed holds the node's call for a few seconds. */
#define INTERVAL_MS 200

struct disk_watch {
  uv_timer_t timer;
  struct cluster *cluster;
  void (*emit)(void *context, json_t *event);
  void *context;
  bool has_failed, has_reported_lack;
};

static void report_lack(struct disk_watch *watch) {
  const char *call = cluster_lacking_disk_call(watch->cluster);
  if (!call || watch->has_reported_lack)
    return;
  watch->has_reported_lack = true;
  watch->emit(watch->context,
              json_pack("{s:s, s:s++, s:s}", "event", "notice", "message", "warning: a node used ", call,
                        ", which the file system of the store does not support", "lacking_call", call));
}

static void report_failure(struct disk_watch *watch) {
  struct error error = {0};
  if (watch->has_failed || cluster_check_disks(watch->cluster, &error) == 0)
    return;
  watch->has_failed = true;
  watch->emit(watch->context,
              json_pack("{s:s, s:o, s:b, s:b}", "event", "error", "message", document_text(error.message),
                        "disk_failure", true, "out_of_space", error.code == ERR_NO_SPACE));
  cluster_kill_all(watch->cluster);
}

static void on_timer(uv_timer_t *timer) {
  struct disk_watch *watch = CONTAINER_OF(timer, struct disk_watch, timer);
  report_lack(watch);
  report_failure(watch);
}

struct disk_watch *disk_watch_start(uv_loop_t *loop, struct cluster *cluster,
                                    void (*emit)(void *context, json_t *event), void *context) {
  struct disk_watch *watch = xmalloc(sizeof *watch);
  *watch = (struct disk_watch){.cluster = cluster, .emit = emit, .context = context};
  uv_timer_init(loop, &watch->timer);
  if (!cluster_lacks(cluster, CAN_DISK) || !cluster_lacks(cluster, CAN_STORE))
    uv_timer_start(&watch->timer, on_timer, 0, INTERVAL_MS);
  return watch;
}

static void on_closed(uv_handle_t *handle) {
  free(CONTAINER_OF((uv_timer_t *)handle, struct disk_watch, timer));
}

void disk_watch_stop(struct disk_watch *watch) {
  on_timer(&watch->timer);
  uv_close((uv_handle_t *)&watch->timer, on_closed);
}
