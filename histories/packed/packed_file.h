/* packed_file.h: reads a file with transparent gzip or zstd decompression, and compresses files with zstd. */
#ifndef ASSAY_HISTORIES_PACKED_PACKED_FILE_H
#define ASSAY_HISTORIES_PACKED_PACKED_FILE_H

#include "base/base.h"
#include "histories/read_budget.h"

struct packed_file;

/* The suffix of a file that zstd has compressed. */
#define PACKED_SUFFIX ".zst"

/* Opens `path`, or `path`.zst if it does not exist, so a file is found even while it is being compressed.
 * Returns ERR_NOT_FOUND or ERR_IO on failure. `path` is used in messages and must outlive the file. */
int packed_file_open(const char *path, struct packed_file **file, struct error *error);
/* Like packed_file_open(), but reads return ERR_BUDGET once `budget`, which may be NULL, is spent. */
int packed_file_open_within(const char *path, struct read_budget *budget, struct packed_file **file,
                            struct error *error);

/* Reads up to `size` > 0 bytes; `got` is 0 only at the end. Returns ERR_IO on a read error, and ERR_BAD_INPUT
 * if compressed data is damaged or truncated. For a regular file, no byte is returned before its frame's
 * checksum is verified, unless the frame exceeds 8 MiB, which Assay's frames never do. */
int packed_file_read(struct packed_file *file, void *data, size_t size, size_t *got, struct error *error);

/* Returns true if packed_file_read() would decompress the open regular file. */
bool packed_file_is_compressed(int fd);

/* ---- Reading one file in parallel ---- */

/* Returns the uncompressed size of a regular file that is plain or has a seek table. Returns 0 for other
 * files, which do not support the functions below. Valid after the first read. All offsets below count
 * uncompressed bytes. */
uint64_t packed_file_size(const struct packed_file *file);
/* Returns the offset of the next byte. */
uint64_t packed_file_position(const struct packed_file *file);
/* Returns a second reader that starts at `begin`, or NULL if the system is out of resources. */
struct packed_file *packed_file_fork(const struct packed_file *file, uint64_t begin);
/* Makes the reader stop at offset `end`. */
void packed_file_end_at(struct packed_file *file, uint64_t end);

void packed_file_close(struct packed_file *file); /* Accepts NULL */

/* ---- Compressing ---- */

/* The suffix of a compressed file while it is being written. Such a file is unusable. */
#define PACKED_PARTIAL_SUFFIX PACKED_SUFFIX ".part"
/* The uncompressed size of a frame. A reader that starts in the middle wastes at most this much
 * decompression. */
#define PACKED_FRAME_SIZE ((size_t)4 << 20)

/* Replaces `path` with `path`.zst, which has checksummed frames of `frame_size` plain bytes and a seek table.
 * One of the two files is complete at all times, and after an error `path` is unchanged. Errors are
 * ERR_NOT_FOUND, ERR_NO_SPACE, ERR_IO, ERR_EXISTS if `path`.zst has other contents, and ERR_UNAVAILABLE if
 * `path` is locked by packed_file_hold(), changes meanwhile or is already being compressed. */
int packed_file_compress(const char *path, size_t frame_size, struct error *error);

/* Waits until `path` is not being compressed, and prevents compression until the returned descriptor is
 * closed. Use this between listing a directory and reading its files. Returns -1 if there is no such plain
 * file. */
int packed_file_hold(const char *path);

#endif
