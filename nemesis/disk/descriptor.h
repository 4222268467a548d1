/* descriptor.h: the state of one open() of a file, which dup() and fork() share.
 *
 * FUSE has no ranged sync. The kernel sends a synchronous write as WRITE requests with O_DSYNC in their
 * flags, and then as the same FSYNC request that fsync() sends. This module tells the two apart:
 *
 *   buffered write          WRITE, FSYNC   The thread's next FSYNC belongs to the write.
 *   direct write            WRITE, FSYNC   The WRITE includes the sync, because no FSYNC may follow.
 *   direct, asynchronous    WRITE          /proc shows whether an FSYNC comes from a thread that is writing.
 *
 * In doubt an FSYNC covers the whole file, which cannot cause a false alarm. */
#ifndef ASSAY_NEMESIS_DISK_DESCRIPTOR_H
#define ASSAY_NEMESIS_DISK_DESCRIPTOR_H

#include "nemesis/disk/file.h"

/* What one sync has to make durable. */
struct sync_scope {
  struct byte_range range;
  uint64_t failures; /* The file's `failures` when the call began. A later one may have lost its data. */
};

struct disk_descriptor;

/* `file` must outlive the descriptor. */
struct disk_descriptor *descriptor_open(struct volume_file *file);
void descriptor_close(struct disk_descriptor *descriptor);

/* Returns the errno of the file's last failed writeback if this descriptor has not reported it yet, or else
 * 0. As on Linux, a new descriptor reports an earlier failure only if no other descriptor had. */
int descriptor_take_error(struct disk_descriptor *descriptor);

/* Records one request of a buffered synchronous write. `thread` is 0 if it is unknown. */
void descriptor_expect_sync(struct disk_descriptor *descriptor, pid_t thread, struct sync_scope write);
/* Records a direct synchronous write. */
void descriptor_note_direct_sync(struct disk_descriptor *descriptor);
/* Narrows `scope` if an FSYNC from `thread` ends a buffered synchronous write. Returns false if it ends a
 * direct one, which is durable already. */
bool descriptor_scope_sync(struct disk_descriptor *descriptor, pid_t thread, struct sync_scope *scope);

#endif
