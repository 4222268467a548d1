/* sync_all.c: makes a whole volume durable, for sync(2) and syncfs(2). */
#include <errno.h>
#include <stdlib.h>

#include "nemesis/disk/volume.h"

struct pinned_files {
  struct disk_inode **items;
  size_t count, capacity;
};

static void pin_if_dirty(void *context, struct disk_inode *inode) {
  struct pinned_files *files = context;
  if (inode->directory || file_is_clean(&inode->file))
    return;
  inode->pins++; /* The table is locked. */
  ARRAY_MAKE_ROOM(files->items, files->count, files->capacity);
  files->items[files->count++] = inode;
}

/* A failure is counted before data is marked as lost, so that no concurrent sync can miss both. */
int volume_sync_all(struct volume_mount *mount) {
  struct volume *volume = mount->volume;
  volume->unfinished_syncs++;
  bool failed = switch_sync(mount, volume->root) != 0;
  if (failed && switch_is_off(mount))
    return -ESHUTDOWN;
  if (failed)
    volume->failed_syncs++;
  struct pinned_files files = {0};
  inodes_visit(&volume->inodes, pin_if_dirty, &files);
  for (size_t i = 0; i < files.count; i++) {
    struct volume_file *file = &files.items[i]->file;
    uint64_t synced = 0;
    if (!failed && file_sync(file, WHOLE_FILE, &synced) != 0) {
      failed = true;
      volume->failed_syncs++;
    }
    if (failed)
      file_doom(file, WHOLE_FILE, EIO);
    mount->tally.bytes_synced += synced;
    inodes_unpin(&volume->inodes, files.items[i]);
  }
  free((void *)files.items);
  if (!failed)
    names_commit(&volume->names);
  volume->unfinished_syncs--;
  return volume->failed_syncs;
}
