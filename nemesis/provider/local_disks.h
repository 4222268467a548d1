/* local_disks.h: fault-injecting disks under the data directories of local nodes. */
#ifndef ASSAY_NEMESIS_PROVIDER_LOCAL_DISKS_H
#define ASSAY_NEMESIS_PROVIDER_LOCAL_DISKS_H

#include "nemesis/cluster/cluster.h"

struct local_disks;

/* Mounts a disk over every node's data directory if `needs` has CAN_DISK. A failure is not an error;
 * local_disks_lack() reports it. */
struct local_disks *local_disks_new(const struct cluster *cluster, unsigned needs);
/* Unmounts the disks. No node may be running. */
void local_disks_free(struct local_disks *disks);
/* Returns NULL if the disks are mounted, or the reason why they are not. */
const char *local_disks_lack(const struct local_disks *disks);
/* Sets `options->sync_listener` if the node has a disk and this machine can intercept its syncs. */
int local_disks_prepare(struct local_disks *disks, size_t node, struct process_options *options,
                        struct error *error);
/* Reads the counters since the mount. Returns false if the node has no working disk. */
bool local_disks_total(struct local_disks *disks, size_t node, struct disk_counters *counters);
/* Makes everything on the disks durable, if there are any. */
int local_disks_write_back(struct local_disks *disks, struct error *error);
int local_disks_write_back_one(struct local_disks *disks, size_t node, struct error *error);

/* Members of struct provider_functions. */
const char *local_disk_warning(const struct cluster *cluster);
const char *local_lacking_disk_call(const struct cluster *cluster);
int local_check_disks(struct cluster *cluster, struct error *error);
int local_set_disk(struct cluster *cluster, size_t node, const struct disk_fault *fault, struct error *error);
int local_lose_power(struct cluster *cluster, size_t node, const struct disk_loss *loss, struct error *error);
bool local_can_rot(const struct cluster *cluster, size_t node, const struct disk_rot *rot,
                   struct error *error);
int local_rot_disk(struct cluster *cluster, size_t node, const struct disk_rot *rot, struct error *error);
int local_restore_disk(struct cluster *cluster, size_t node, struct error *error);
int local_count_disk(struct cluster *cluster, size_t node, struct disk_counters *counters,
                     struct error *error);

#define LOCAL_DISKS                                                                                          \
  .set_disk = local_set_disk, .lose_power = local_lose_power, .can_rot = local_can_rot,                      \
  .rot_disk = local_rot_disk, .restore_disk = local_restore_disk, .count_disk = local_count_disk,            \
  .disk_warning = local_disk_warning, .lacking_disk_call = local_lacking_disk_call,                          \
  .check_disks = local_check_disks

#endif
