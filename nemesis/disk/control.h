/* control.h: the request and response that a disk's owner exchanges with the disk's helper process. */
#ifndef ASSAY_NEMESIS_DISK_CONTROL_H
#define ASSAY_NEMESIS_DISK_CONTROL_H

#include <sys/ioctl.h>

#include "nemesis/disk/disk.h"
#include "nemesis/disk/fuse_helper.h"

enum disk_command {
  COMMAND_NONE,
  COMMAND_SET,
  COMMAND_COUNT,
  COMMAND_LOSE,
  COMMAND_SETTLE,
  COMMAND_WRITE_BACK
};

struct disk_question {
  enum disk_command command;
  struct disk_fault fault; /* For COMMAND_SET. */
  /* For COMMAND_LOSE. The process exits after responding to COMMAND_LOSE or to COMMAND_SETTLE, which makes
   * everything durable. */
  struct disk_loss loss;
  int64_t age_ns; /* For COMMAND_WRITE_BACK. */
};

struct disk_answer {
  struct fuse_helper_answer done;
  struct disk_counters counters;
  struct disk_places places;
};

/* The main function of a disk's process. Mounts the disk, sends one response when it is ready, and then
 * serves requests. All descriptors except `control` and standard error must be closed. */
__attribute__((noreturn)) void daemon_run(int control, const char *data, const char *hidden,
                                          enum disk_names names, struct node_places *places);

/* An ioctl on the mount that calls volume_sync_all() and returns its result. */
#define DISK_SYNC_ALL _IO(0xA5, 0x59)

/* A part of the list of files that are open for reading and writing, and so may have dirty mapped pages. */
struct mappable_files {
  uint64_t last_number; /* The inode number after which the next part begins. 0 requests the first part. */
  size_t size;          /* Number of bytes in `paths`. 0 means that the list has ended. */
  char paths[3 * PATH_MAX]; /* Paths relative to the mount, each with a terminating zero. */
};
/* An ioctl on the mount that replaces its argument with the next part. */
#define DISK_LIST_MAPPABLE _IOWR(0xA5, 0x5A, struct mappable_files)

/* The main function of the process that serves sync(2) and syncfs(2) for the disk mounted on `data`. Sends a
 * struct fuse_helper_answer when it is ready, and then accepts filters (sync_filter.h) from `control`. */
__attribute__((noreturn)) void sync_listener_run(int control, const char *data);

#endif
