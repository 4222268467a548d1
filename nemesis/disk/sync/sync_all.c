/* sync_all.c: makes a whole volume durable, for sync(2) and syncfs(2). */
#include <errno.h>
#include <stdlib.h>

#include "nemesis/disk/control.h"
#include "nemesis/disk/volume.h"

/* A failure is counted before data is marked as lost, so that no concurrent sync can miss both. */
int volume_sync_all(struct volume_mount *mount) {
  struct volume *volume = mount->volume;
  volume->unfinished_syncs++;
  const bool failed = switch_sync(mount, volume->inodes.root) != 0;
  if (failed && switch_is_off(mount))
    return -ESHUTDOWN;
  if (failed)
    volume->failed_syncs++;
  struct inode_list files = inodes_select(&volume->inodes, file_may_be_dirty);
  for (size_t i = 0; i < files.count; i++)
    if (failed)
      file_doom(&files.items[i]->file, WHOLE_FILE, EIO);
    else
      mount->tally.bytes_synced += file_write_back(&files.items[i]->file);
  inodes_release(&volume->inodes, &files);
  if (!failed)
    names_commit(&volume->names);
  volume->unfinished_syncs--;
  return volume->failed_syncs;
}

static bool is_mappable(const struct volume_file *file) {
  return file->mappable_opens > 0;
}

static int by_number(const void *left, const void *right) {
  const struct disk_inode *const *a = left, *const *b = right;
  return COMPARE((*a)->number, (*b)->number);
}

void volume_list_mappable(struct volume *volume, struct mappable_files *files) {
  assert(files->size == 0);
  struct inode_list all = inodes_select(&volume->inodes, is_mappable);
  if (all.count > 0)
    qsort((void *)all.items, all.count, sizeof *all.items, by_number);
  size_t next = COUNT_WHILE(i, all.count, all.items[i]->number <= files->last_number);
  for (; next < all.count && files->size + PATH_MAX <= sizeof files->paths; next++) {
    char buffer[PATH_MAX];
    const char *path = inode_path(&volume->inodes, all.items[next], buffer);
    files->last_number = all.items[next]->number;
    if (path)
      files->size = (size_t)(stpcpy(files->paths + files->size, path + 1) + 1 - files->paths);
  }
  inodes_release(&volume->inodes, &all);
}
