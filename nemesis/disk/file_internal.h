/* file_internal.h: what file.c shares with file_undo.c. */
#ifndef ASSAY_NEMESIS_DISK_FILE_INTERNAL_H
#define ASSAY_NEMESIS_DISK_FILE_INTERNAL_H

#include "nemesis/disk/file.h"

static inline uint64_t least(uint64_t a, uint64_t b) {
  return a < b ? a : b;
}

/* Applies a power loss that leaves `size` bytes. An unsynced reservation survives below that size, because a
 * program may conclude from the size that its fallocate() has survived. */
void file_lose_reserved(struct volume_file *file, uint64_t size);

#endif
