/* mounts.h: the workloads of a mounted file system, and what the harness and assay-posix agree on
 * (docs/reference/file-workloads.md). */
#ifndef ASSAY_BASE_OPERATIONS_MOUNTS_H
#define ASSAY_BASE_OPERATIONS_MOUNTS_H

#include "base/operations/models.h"

/* A search takes those before MOUNT_SEARCHED in this order. Locks precede the workloads that rely on them. */
enum mount_workload {
  MOUNT_POSIX,
  MOUNT_LOCK,
  MOUNT_APPEND,
  MOUNT_OVERWRITE,
  MOUNT_UNLOCKED_APPEND,
  MOUNT_WORKLOADS,
  MOUNT_SEARCHED = MOUNT_UNLOCKED_APPEND
};
#define MOUNT_WORKLOAD_NAMES "posix, lock, append, overwrite or unlocked-append"

/* What --leave-out can name besides the functions of the model posix, whose bits are the lower ones. */
enum mount_part {
  PART_FCNTL = 1 << MODEL_FUNCTIONS_MAX,
  PART_FLOCK = PART_FCNTL << 1,
  PART_FSTAT = PART_FCNTL << 2,
  PART_PAGES = PART_FCNTL << 3,
  PART_APPEND = PART_FCNTL << 4,
  PART_OVERWRITE = PART_FCNTL << 5,
};
#define MOUNT_PART_NAMES "readdir:pages, lock, fcntl, flock, append, overwrite and fstat"

extern const struct mount_workload_entry {
  const char *name;
  enum model_id model;
  unsigned needs; /* At least one of these parts must remain. */
} mount_workloads[MOUNT_WORKLOADS];

/* Returns MOUNT_WORKLOADS for an unknown name or NULL. */
enum mount_workload mount_workload_named(const char *name);
bool mount_workload_can_run(enum mount_workload workload, unsigned omitted);

/* Returns the parts and functions that a comma-separated list names. Ignores other names. */
unsigned mount_parts_named(const char *list);

/* Returns true if the name or key of a file selects flock instead of fcntl. */
bool mount_uses_flock(struct text file);

/* The variables that the harness gives to the probe and the clients. The last two are decimal numbers. */
#define MOUNT_WORKLOAD_VARIABLE "ASSAY_MOUNT_WORKLOAD"
#define MOUNT_OMITTED_VARIABLE "ASSAY_MOUNT_OMITTED"
#define MOUNT_SETTLE_VARIABLE "ASSAY_MOUNT_SETTLE_NS"

/* The beginnings of results, as JSON. */
#define MOUNT_CORRUPT "\"corrupt: "
#define MOUNT_WRONG_SIZE MOUNT_CORRUPT "fstat "
#define MOUNT_WRONG_LISTING MOUNT_CORRUPT "a listing "
#define MOUNT_TORN "\"torn by a write of unknown outcome\""

#endif
