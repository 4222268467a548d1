/* lone_parts.h: what the files of the lone node share. */
#ifndef ASSAY_MASTER_RAFT_TEST_LONE_PARTS_H
#define ASSAY_MASTER_RAFT_TEST_LONE_PARTS_H

#include "lone_node.h"

struct timer {
  void (*fired)(void *owner); /* NULL: free */
  void *owner;
  int64_t at_ns; /* INT64_MAX: not set */
};

/* A callback that is to come; one of its functions is set. */
struct call {
  const bool *waits;
  void *owner;
  int status;
  void (*run)(void *owner);
  void (*done)(void *owner, int status);
  void (*created)(void *owner, int status, struct disk_file *file);
  void (*opened)(void *owner, struct snapshot *snapshot, const struct error *error);
  snapshot_read_done *read;
  snapshot_receive_done *received;
  void *made;
  struct snapshot_range missing;
};

void lone_later(struct call call);

extern const struct state_machine lone_state_machine;
extern const struct error lone_broken;

/* Between two events: fails the test unless the driver's members are what driver.h says of them. `calls` are
 * the callbacks that are to come. */
void lone_check_driver(const struct call *calls, size_t count);
/* Blocks of memory that this program and raft hold. */
long lone_blocks(void);

#endif
