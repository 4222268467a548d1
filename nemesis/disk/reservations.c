/* reservations.c: passes the unwritten space of all files from one process of a disk to the next, in a file
 * in the hidden directory.
 *
 * The underlying file system cannot supply it: SEEK_HOLE reports preallocated space as a hole, tmpfs has no
 * FIEMAP, and XFS preallocates on its own. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "nemesis/disk/volume.h"

#define FILE_NAME "unwritten-space"

/* The file has one record for each file of the tree. Its reserved ranges follow, and then its path. */
struct space_record {
  uint64_t data_end;
  size_t range_count;
  size_t path_size; /* Includes the terminating zero, and the padding that aligns the next record. */
};

static void append_file(struct bytes *saved, const struct volume_file *file, const char *path) {
  const size_t length = strlen(path), alignment = alignof(struct space_record);
  const struct space_record record = {file->data_end, file->reserved.count,
                                      (length / alignment + 1) * alignment};
  bytes_append(saved, &record, sizeof record);
  bytes_append(saved, file->reserved.items, record.range_count * sizeof(struct byte_range));
  bytes_append(saved, path, length);
  for (size_t i = length; i < record.path_size; i++)
    bytes_append_u8(saved, 0);
}

int reservations_save(struct volume *volume) {
  struct bytes saved = {0};
  struct inode_list files = inodes_select(&volume->inodes, file_has_unwritten_space);
  for (size_t i = 0; i < files.count; i++) {
    char buffer[PATH_MAX];
    const char *path = inode_path(&volume->inodes, files.items[i], buffer);
    if (path)
      append_file(&saved, &files.items[i]->file, path + 1);
  }
  inodes_release(&volume->inodes, &files);
  if (saved.size == 0)
    return 0;
  const int fd = openat(volume->inodes.hidden->fd, FILE_NAME, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  const int status = fd >= 0 && file_write_all(fd, saved.data, saved.size) == 0 ? 0 : -errno;
  if (fd >= 0)
    close(fd);
  bytes_free(&saved);
  return status;
}

int reservations_read(const char *hidden, struct bytes *saved) {
  char *path = path_join(hidden, FILE_NAME);
  const int status = !file_exists(path) || file_read(path, saved, NULL) == 0 ? 0 : -EIO;
  free(path);
  return status;
}

/* Returns the inode at `path` with one lookup, or NULL. Modifies `path`. */
static struct disk_inode *find_path(struct inodes *inodes, char *path) {
  struct disk_inode *inode = inodes->root;
  for (const char *name; inode && (name = strsep(&path, "/"));) {
    struct disk_inode *directory = inode;
    if (inodes_find(inodes, directory, name, &inode) != 0)
      inode = NULL;
    inodes_forget(inodes, directory, 1);
  }
  return inode;
}

void reservations_restore(struct volume *volume, struct bytes *saved) {
  for (size_t at = 0; at + sizeof(struct space_record) <= saved->size;) {
    struct space_record *record = (void *)(saved->data + at);
    const struct ranges reserved = {.items = (void *)(record + 1), .count = record->range_count};
    at += sizeof *record + reserved.count * sizeof *reserved.items + record->path_size;
    if (at > saved->size)
      return; /* The earlier process was killed while it wrote the file. */
    struct disk_inode *inode = find_path(&volume->inodes, (char *)(reserved.items + reserved.count));
    if (!inode)
      continue;
    file_restore_space(&inode->file, record->data_end, &reserved);
    inodes_forget(&volume->inodes, inode, 1);
  }
}
