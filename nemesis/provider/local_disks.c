/* local_disks.c: fault-injecting disks under the data directories of local nodes. */
#include "nemesis/provider/local_disks.h"

#include <stdlib.h>

#include "nemesis/cluster/sandbox.h"
#include "nemesis/disk/sync/sync_filter.h"
#include "nemesis/places/places.h"
#include "nemesis/provider/local.h"

struct local_disks {
  struct error lack;    /* Why there are no disks. The code is 0 if they are mounted. */
  struct error warning; /* The code is 0 unless the disks are mounted and cannot receive sync(2). */
  int sync_listeners[CLUSTER_NODES_MAX];
  struct disk *disks[CLUSTER_NODES_MAX];
  struct disk_counters begun[CLUSTER_NODES_MAX]; /* Each disk's counters at the start of its last fault. */
  struct disk_rotten rotten[CLUSTER_NODES_MAX];
  bool rots[CLUSTER_NODES_MAX]; /* The corruption in `rotten` has not been undone yet. */
};

static int open_all(struct local_disks *disks, const struct cluster *cluster, struct error *error) {
  int status = 0;
  for (size_t i = 0; i < cluster->size && status == 0; i++) {
    char *data = path_join(cluster->nodes[i].directory, "data");
    char *hidden = path_join(cluster->nodes[i].directory, "hidden");
    status = disk_open(cluster->nodes[i].name, data, hidden,
                       cluster->system->posix_names ? NAMES_OF_DIRECTORY : NAMES_OF_JOURNAL,
                       cluster->places ? &cluster->places->nodes[i] : NULL, &disks->disks[i], error);
    free(data);
    free(hidden);
  }
  return status;
}

static void close_all(struct local_disks *disks) {
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++) {
    disk_close(disks->disks[i]);
    disks->disks[i] = NULL;
  }
}

static void probe_sync_filter(struct local_disks *disks) {
  struct error cause = {0};
  if (sync_filter_supported(&cause) != 0)
    error_set(
        &disks->warning, ERR_UNSUPPORTED,
        "sync(2) and syncfs(2) make nothing durable on the simulated disks, so a violation after a power loss is inconclusive: %s",
        cause.message);
}

struct local_disks *local_disks_new(const struct cluster *cluster, unsigned needs) {
  struct local_disks *disks = xcalloc(1, sizeof *disks);
  if (!(needs & CAPABILITY_BIT(CAN_DISK)))
    error_set(&disks->lack, ERR_UNSUPPORTED,
              "the nodes were started on ordinary disks: select a disk fault when starting the "
              "cluster");
  else if (!sandbox_inside())
    error_set(&disks->lack, ERR_UNSUPPORTED,
              "disk faults need a sandbox, which cleans up their mounts: use the netns provider");
  else if (open_all(disks, cluster, &disks->lack) != 0)
    close_all(disks);
  else
    probe_sync_filter(disks);
  return disks;
}

void local_disks_free(struct local_disks *disks) {
  close_all(disks);
  free(disks);
}

const char *local_disks_lack(const struct local_disks *disks) {
  return disks->lack.code ? disks->lack.message : NULL;
}

int local_disks_prepare(struct local_disks *disks, size_t node, struct process_options *options,
                        struct error *error) {
  if (!disks->disks[node] || disks->warning.code != 0)
    return 0;
  options->sync_listener = &disks->sync_listeners[node];
  return disk_sync_listener(disks->disks[node], &disks->sync_listeners[node], error);
}

bool local_disks_total(struct local_disks *disks, size_t node, struct disk_counters *counters) {
  return disks->disks[node] && disk_read_counters(disks->disks[node], counters, NULL) == 0;
}

int local_disks_write_back_one(struct local_disks *disks, size_t node, struct error *error) {
  return disks->disks[node] ? disk_write_back(disks->disks[node], 0, error) : 0;
}

int local_disks_write_back(struct local_disks *disks, struct error *error) {
  int status = 0;
  for (size_t i = 0; i < CLUSTER_NODES_MAX && status == 0; i++)
    status = local_disks_write_back_one(disks, i, error);
  return status;
}

/* ---- Members of struct provider_functions ---- */

const char *local_disk_warning(const struct cluster *cluster) {
  const struct local_disks *disks = local_disks(cluster);
  return disks->warning.code != 0 ? disks->warning.message : NULL;
}

const char *local_lacking_disk_call(const struct cluster *cluster) {
  const struct local_disks *disks = local_disks(cluster);
  const char *call = NULL;
  for (size_t i = 0; i < cluster->size && disks->disks[i] && !call; i++)
    call = disk_lacking_call(disks->disks[i]);
  return call;
}

int local_check_disks(struct cluster *cluster, struct error *error) {
  struct local_disks *disks = local_disks(cluster);
  int status = 0;
  for (size_t i = 0; i < cluster->size && disks->disks[i] && status == 0; i++)
    status = disk_check(disks->disks[i], error);
  return status;
}

static int begin(struct local_disks *disks, size_t node, struct error *error) {
  return disk_read_counters(disks->disks[node], &disks->begun[node], error);
}

int local_set_disk(struct cluster *cluster, size_t node, const struct disk_fault *fault,
                   struct error *error) {
  struct local_disks *disks = local_disks(cluster);
  const int status = fault ? begin(disks, node, error) : 0;
  return status != 0 ? status : disk_set(disks->disks[node], fault, error);
}

int local_lose_power(struct cluster *cluster, size_t node, const struct disk_loss *loss,
                     struct error *error) {
  struct local_disks *disks = local_disks(cluster);
  int status = begin(disks, node, error);
  if (status == 0)
    status = disk_lose_power(disks->disks[node], loss, error);
  return status != 0 ? status : local_reboot(cluster, node, error);
}

bool local_can_rot(const struct cluster *cluster, size_t node, const struct disk_rot *rot,
                   struct error *error) {
  return disk_can_rot(local_disks(cluster)->disks[node], rot, error);
}

int local_rot_disk(struct cluster *cluster, size_t node, const struct disk_rot *rot, struct error *error) {
  struct local_disks *disks = local_disks(cluster);
  struct disk_rotten *rotten = &disks->rotten[node];
  int status = begin(disks, node, error);
  if (status == 0)
    status = disk_rot(disks->disks[node], rot, rotten, error);
  disks->rots[node] = status == 0;
  if (status == 0)
    log_info("node %s: %zu bytes of %s %s at offset %llu", cluster->nodes[node].name, rotten->size,
             rotten->path, rotten->cut ? "truncated" : "changed", (unsigned long long)rotten->offset);
  return status;
}

int local_restore_disk(struct cluster *cluster, size_t node, struct error *error) {
  struct local_disks *disks = local_disks(cluster);
  const int status = disks->rots[node] ? disk_restore(disks->disks[node], &disks->rotten[node], error) : 0;
  disks->rots[node] = disks->rots[node] && status != 0;
  return status;
}

int local_count_disk(struct cluster *cluster, size_t node, struct disk_counters *counters,
                     struct error *error) {
  struct local_disks *disks = local_disks(cluster);
  struct disk_counters now;
  const int status = disk_read_counters(disks->disks[node], &now, error);
  if (status == 0)
    *counters = disk_counters_since(&disks->begun[node], &now);
  return status;
}
