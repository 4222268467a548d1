/* file_internal.h: what file.c shares with file_undo.c. */
#ifndef ASSAY_NEMESIS_DISK_FILE_INTERNAL_H
#define ASSAY_NEMESIS_DISK_FILE_INTERNAL_H

#include "nemesis/disk/file.h"

static inline uint64_t least(uint64_t a, uint64_t b) {
  return a < b ? a : b;
}

static inline uint64_t greatest(uint64_t a, uint64_t b) {
  return a > b ? a : b;
}

static inline uint64_t sector_of(uint64_t offset) {
  return offset / SECTOR_SIZE;
}

static inline uint64_t sectors_up_to(uint64_t offset) {
  return (offset + SECTOR_SIZE - 1) / SECTOR_SIZE;
}

/* Reads from the underlying file, and returns the number of bytes. Gives up if that fails. */
size_t file_read_tree(const struct volume_file *file, void *buffer, size_t size, uint64_t offset);
/* Writes all bytes to the underlying file. Returns 0 or tree_error(). */
int file_write_tree(const struct volume_file *file, const void *data, size_t size, uint64_t offset);

/* Applies a power loss that leaves `size` bytes. An unsynced reservation survives below that size, because a
 * program may conclude from the size that its fallocate() has survived. */
void file_lose_reserved(struct volume_file *file, uint64_t size);

#endif
