/* disk_watch.h: notices when the simulated disks reach a limit of the test machine, so that the limit is not
 * blamed on the system. It emits the events "error" and "notice" of owner.h. */
#ifndef ASSAY_HARNESS_CLUSTER_DISK_WATCH_H
#define ASSAY_HARNESS_CLUSTER_DISK_WATCH_H

#include <jansson.h>
#include <uv.h>

#include "nemesis/nemesis.h"

struct disk_watch;

/* `emit` takes ownership of its event. If a disk fails, all nodes are killed. */
struct disk_watch *disk_watch_start(uv_loop_t *loop, struct cluster *cluster,
                                    void (*emit)(void *context, json_t *event), void *context);
/* Checks the disks once more, and frees the watch. */
void disk_watch_stop(struct disk_watch *watch);

#endif
