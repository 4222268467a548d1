/* reservations.c: passes the preallocated ranges of all files from one process of a disk to the next, in a
 * file in the hidden directory.
 *
 * The underlying file system cannot supply them: SEEK_HOLE reports preallocated space as a hole, tmpfs has no
 * FIEMAP, and XFS preallocates on its own. */
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdlib.h>
#include <unistd.h>

#include "nemesis/disk/volume.h"

#define FILE_NAME "reservations"

/* The file is an array of these records, sorted by inode number. */
struct reservation {
  uint64_t inode;
  struct byte_range range;
};

static void append_file(void *context, struct disk_inode *inode) {
  for (size_t i = 0; i < inode->file.reserved.count; i++) {
    const struct reservation record = {inode->number, inode->file.reserved.items[i]};
    bytes_append(context, &record, sizeof record);
  }
}

int reservations_save(struct volume *volume) {
  struct bytes saved = {0};
  inodes_visit(&volume->inodes, append_file, &saved);
  if (saved.size == 0)
    return 0;
  qsort(saved.data, saved.size / sizeof(struct reservation), sizeof(struct reservation), compare_uint64);
  const int fd = openat(volume->names.hidden_fd, FILE_NAME, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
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

static int restore_file(struct volume *volume, const FTSENT *entry, const struct bytes *saved) {
  const struct reservation *records = (const void *)saved->data;
  const size_t count = saved->size / sizeof *records;
  const uint64_t number = entry->fts_statp->st_ino;
  for (size_t at = COUNT_WHILE(i, count, records[i].inode < number);
       at < count && records[at].inode == number; at++) {
    struct disk_inode *inode;
    const int status = inodes_open(&volume->inodes, AT_FDCWD, entry->fts_path, &inode);
    if (status != 0)
      return status;
    file_restore_reserved(&inode->file, records[at].range);
    inodes_forget(&volume->inodes, inode, 1);
  }
  return 0;
}

/* Visits the tree at once, before a new file can get the inode number of a file that was lost. */
int reservations_restore(struct volume *volume, const char *data, const struct bytes *saved) {
  if (saved->size == 0)
    return 0;
  FTS *tree = fts_open((char *[]){(char *)data, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
  if (!tree)
    return -errno;
  int status = 0;
  for (const FTSENT *entry; status == 0 && (entry = fts_read(tree));)
    if (entry->fts_info == FTS_F)
      status = restore_file(volume, entry, saved);
  fts_close(tree);
  return status;
}
