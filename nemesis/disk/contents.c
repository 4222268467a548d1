/* contents.c: the FUSE handlers that read, write and sync a file.
 *
 * The kernel's page cache plays the part of the node's. It is written through, so the disk sees every write
 * at once, but it sees a read only if that bypasses the cache or misses it. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>

#include "nemesis/disk/volume.h"

void contents_read(fuse_req_t request, fuse_ino_t number, size_t size, off_t offset,
                   struct fuse_file_info *info) {
  /* A page fault has the flags of the mapped descriptor, but no lock owner. */
  const bool is_direct = (info->flags & O_DIRECT) != 0 && info->lock_owner != 0;
  const int refused = switch_read(mount_of(request));
  if (refused != 0) {
    fuse_reply_err(request, refused);
    return;
  }
  struct volume_file *file = &inode_of(request, number)->file;
  char *buffer = xmalloc(size);
  fuse_reply_buf(request, buffer, file_read_uncached(file, buffer, size, (uint64_t)offset, is_direct));
  free(buffer);
}

/* ---- Syncs ---- */

struct sync_call {
  struct volume_mount *mount;
  struct disk_inode *inode;
  struct disk_descriptor *descriptor; /* NULL on a shared store. */
  struct sync_scope scope;
  bool data_only;
  bool excludes_writes; /* The kernel holds the inode's lock, as it does for an FSYNC. */
};

static struct sync_call sync_call_of(fuse_req_t request, fuse_ino_t number,
                                     const struct fuse_file_info *info) {
  struct disk_inode *inode = inode_of(request, number);
  assert(mount_of(request)->is_shared == !descriptor_of(info));
  return (struct sync_call){.mount = mount_of(request),
                            .inode = inode,
                            .descriptor = descriptor_of(info),
                            .scope = {WHOLE_FILE, inode->file.failures}};
}

static void fail_writeback(const struct sync_call *call, int number) {
  call->mount->volume->failed_syncs++;
  if (call->excludes_writes)
    page_cache_fill(call->mount, call->inode, call->scope.range);
  file_doom(&call->inode->file, call->scope.range, number);
}

/* Syncs the data, subject to the faults that are set. Returns 0 or an errno. */
static int sync_data(const struct sync_call *call) {
  struct volume_file *file = &call->inode->file;
  int number = switch_sync(call->mount, call->inode);
  if (number != 0 && switch_is_off(call->mount)) {
    /* The writeback is in flight, so the power loss decides which sectors arrive. */
    file->sync_interrupted = true;
    return number;
  }
  if (number == 0)
    call->mount->tally.bytes_synced += file_sync(file, call->scope.range);
  if (!call->descriptor)
    return number; /* A shared store loses nothing. */
  if (number != 0)
    fail_writeback(call, number);
  const int earlier = descriptor_take_error(call->descriptor);
  if (number == 0 && file->failures != call->scope.failures)
    number = file->failure_errno;
  return number != 0 ? number : earlier;
}

/* Syncs the data and then the metadata. Returns 0 or an errno. */
static int make_durable(const struct sync_call *call) {
  struct volume *volume = call->mount->volume;
  const int number = sync_data(call);
  if (number != 0)
    return number;
  if (volume->durable_names == NAMES_OF_JOURNAL && file_needs_commit(&call->inode->file, call->data_only))
    names_commit(&volume->names);
  else if (volume->durable_names == NAMES_OF_DIRECTORY && !call->data_only)
    names_sync(&volume->names, call->inode);
  return 0;
}

void contents_sync(fuse_req_t request, fuse_ino_t number, int data_only, struct fuse_file_info *info) {
  struct sync_call call = sync_call_of(request, number, info);
  call.data_only = data_only != 0;
  call.excludes_writes = true;
  const bool is_needed =
      !call.descriptor || descriptor_scope_sync(call.descriptor, fuse_req_ctx(request)->pid, &call.scope);
  fuse_reply_err(request, is_needed ? make_durable(&call) : 0);
}

/* ---- Writes ---- */

/* Handles the sync of a write with O_DSYNC, which O_SYNC, RWF_DSYNC and RWF_SYNC also set. Returns 0 or an
 * errno. See descriptor.h; the writes of a shared store are all direct.
 *
 * Clearing FUSE_CAP_ASYNC_DIO would give every direct write an FSYNC, but io_submit() would then block until
 * the write is durable. That would hide the bug of a system that acknowledges a write before its completion.
 */
static int sync_write(const struct sync_call *call, pid_t thread, bool is_direct) {
  if (call->descriptor && !is_direct) {
    descriptor_expect_sync(call->descriptor, thread, call->scope);
    return 0;
  }
  if (call->descriptor)
    descriptor_note_direct_sync(call->descriptor);
  return make_durable(call);
}

static enum write_origin origin_of(const struct volume_mount *mount, const struct fuse_file_info *info) {
  if (info->writepage)
    return WRITE_FROM_MAPPING;
  return mount->is_shared || (info->flags & O_DIRECT) != 0 ? WRITE_DIRECT : WRITE_BUFFERED;
}

void contents_write(fuse_req_t request, fuse_ino_t number, const char *data, size_t size, off_t offset,
                    struct fuse_file_info *info) {
  struct sync_call call = sync_call_of(request, number, info);
  struct volume_file *file = &call.inode->file;
  const enum write_origin origin = origin_of(call.mount, info);
  size_t written = size;
  int refused = switch_write(call.mount, call.inode, (uint64_t)offset, &written, origin);
  if (refused == 0)
    refused = -file_write(file, data, written, (uint64_t)offset, origin == WRITE_BUFFERED);
  if (refused != 0)
    written = 0;
  if (written < size && origin == WRITE_BUFFERED)
    page_cache_drop_refused(call.mount, number, offset + (off_t)written, size - written);
  if (refused != 0) {
    if (origin == WRITE_FROM_MAPPING)
      file->may_skip_syncs = true;
    fuse_reply_err(request, refused);
    return;
  }
  call.mount->tally.bytes_written += written;
  call.scope.range = (struct byte_range){(uint64_t)offset, (uint64_t)offset + written};
  call.data_only = (info->flags & O_SYNC) != O_SYNC;
  if ((info->flags & O_DSYNC) != 0 && origin != WRITE_FROM_MAPPING)
    refused = sync_write(&call, fuse_req_ctx(request)->pid, origin == WRITE_DIRECT);
  if (refused != 0)
    fuse_reply_err(request, refused);
  else
    fuse_reply_write(request, written);
}
