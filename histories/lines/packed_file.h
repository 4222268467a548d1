/* packed_file.h: the bytes of a file, decompressed when gzip or zstd made it. */
#ifndef ASSAY_HISTORIES_LINES_PACKED_FILE_H
#define ASSAY_HISTORIES_LINES_PACKED_FILE_H

#include "base/base.h"

struct packed_file;

/* What a file's name gains when zstd has compressed it. */
#define PACKED_SUFFIX ".zst"

/* Opens `path` or, when there is no such file, `path`.zst: a file that is compressed meanwhile is found under
 * one of the two. ERR_NOT_FOUND, ERR_IO. `path` stands in messages and must outlive it. */
int packed_file_open(const char *path, struct packed_file **file, struct error *error);

/* Up to `size` > 0 bytes; `got` is 0 only at the end. ERR_IO when the file cannot be read, ERR_BAD_INPUT when
 * what is compressed is damaged or ends too early. */
int packed_file_read(struct packed_file *file, void *data, size_t size, size_t *got, struct error *error);

/* -- Several readers of one file -- */

/* Its bytes, when it is a plain file on a disk; 0 when it is compressed or anything else. Known once
 * something was read. */
uint64_t packed_file_size(const struct packed_file *file);
/* Where the next bytes stand. */
uint64_t packed_file_position(const struct packed_file *file);
/* Reads from `begin` on; NULL when the system has no room for another. */
struct packed_file *packed_file_fork(const struct packed_file *file, uint64_t begin);
/* Ends before `end`. */
void packed_file_end_at(struct packed_file *file, uint64_t end);

void packed_file_close(struct packed_file *file); /* NULL is fine */

#endif
