/* packed_file.h: the bytes of a file, decompressed when gzip or zstd made it; and how one is compressed. */
#ifndef ASSAY_HISTORIES_PACKED_PACKED_FILE_H
#define ASSAY_HISTORIES_PACKED_PACKED_FILE_H

#include "base/base.h"

struct packed_file;

/* What a file's name gains when zstd has compressed it. */
#define PACKED_SUFFIX ".zst"

/* Opens `path` or, when there is no such file, `path`.zst: a file that is compressed meanwhile is found under
 * one of the two. ERR_NOT_FOUND, ERR_IO. `path` stands in messages and must outlive it. */
int packed_file_open(const char *path, struct packed_file **file, struct error *error);

/* Up to `size` > 0 bytes; `got` is 0 only at the end. ERR_IO when the file cannot be read, ERR_BAD_INPUT when
 * what is compressed is damaged or ends too early. Of a file on a disk no byte is handed out before the
 * checksum of its frame was seen, unless that frame has more than 8 MiB, as none of ours has. */
int packed_file_read(struct packed_file *file, void *data, size_t size, size_t *got, struct error *error);

/* -- Several readers of one file -- */

/* How many plain bytes it holds, when it is a file on a disk that is plain or has a seek table; else 0, and
 * what follows here is not for it. Known once something was read. All places are those of plain bytes. */
uint64_t packed_file_size(const struct packed_file *file);
/* Where the next bytes stand. */
uint64_t packed_file_position(const struct packed_file *file);
/* Reads from `begin` on; NULL when the system has no room for another. */
struct packed_file *packed_file_fork(const struct packed_file *file, uint64_t begin);
/* Ends before `end`. */
void packed_file_end_at(struct packed_file *file, uint64_t end);

void packed_file_close(struct packed_file *file); /* NULL is fine */

/* -- Compressing -- */

/* Of the file that is being written. It is of no use to anybody. */
#define PACKED_PARTIAL_SUFFIX PACKED_SUFFIX ".part"
/* Whoever begins in the middle decompresses up to so much in vain. */
#define PACKED_FRAME_SIZE ((size_t)4 << 20)

/* Replaces `path` by `path`.zst: frames of `frame_size` plain bytes with checksums, and a seek table. However
 * it ends, and whoever reads meanwhile, one of the two is whole; after an error `path` is as it was.
 * ERR_NOT_FOUND, ERR_NO_SPACE, ERR_IO; ERR_EXISTS: `path`.zst holds something else; ERR_UNAVAILABLE: `path`
 * is held, written to, or being compressed. */
int packed_file_compress(const char *path, size_t frame_size, struct error *error);

/* For who reads a directory and then its files: waits while `path` is being compressed, and keeps that from
 * beginning until the descriptor is closed. -1: there is no such plain file. */
int packed_file_hold(const char *path);

#endif
