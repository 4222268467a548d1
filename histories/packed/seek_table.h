/* seek_table.h: where the frames of a zstd file begin, so that it can be read from the middle. The table
 * stands in a last frame that zstd steps over ("Zstandard Seekable Format" 0.1.0, without its checksums):
 *
 *   frame 0 | frame 1 | … | magic, size | packed size, plain size of each frame | count, 0, magic */
#ifndef ASSAY_HISTORIES_PACKED_SEEK_TABLE_H
#define ASSAY_HISTORIES_PACKED_SEEK_TABLE_H

#include "base/base.h"

/* One place, in bytes of the file and in bytes of what it holds. */
struct frame_boundary {
  uint64_t packed, plain;
};

/* Where each frame ends; the first begins at 0. All zero is a valid empty one. */
struct seek_table {
  struct frame_boundary *ends;
  size_t count, capacity;
};

void seek_table_add(struct seek_table *table, uint32_t packed_size, uint32_t plain_size);
/* Where that frame begins; for `count`, where the last one ends. */
struct frame_boundary seek_table_begin(const struct seek_table *table, size_t frame);
/* Appends the table's own frame. */
void seek_table_encode(const struct seek_table *table, struct bytes *out);
/* Fills an empty table from a file of `size` bytes. It stays empty unless the file ends with one that tells
 * of all that stands before it. */
void seek_table_read(int descriptor, uint64_t size, struct seek_table *table);
void seek_table_free(struct seek_table *table);

#endif
