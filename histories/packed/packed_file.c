#include "histories/packed/packed_file.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include "histories/packed/seek_table.h"

#define PACKED_SIZE ((size_t)256 << 10)
/* Maximum number of decompressed bytes that are held back until their checksum is verified. */
#define HELD_MAX_SIZE (2 * PACKED_FRAME_SIZE)

enum packing { PACKING_UNKNOWN, PACKING_NONE, PACKING_GZIP, PACKING_ZSTD };

struct packed_file {
  const char *path;
  int descriptor;
  struct read_budget *budget; /* May be NULL */
  /* Size of the file on disk; 0 if it is not a regular file and so must be read sequentially */
  uint64_t size;
  uint64_t offset;     /* File offset of the next read */
  uint64_t position;   /* Uncompressed offset of the next byte */
  uint64_t begin, end; /* The uncompressed range that this reader returns */
  enum packing packing;
  bool ended;     /* True at the end of the file */
  bool in_member; /* True inside a gzip member or zstd frame */
  z_stream gzip;
  ZSTD_DStream *zstd;
  struct seek_table table; /* Empty if the file has none */
  size_t frame;            /* Index of the current frame */
  size_t at, left;         /* Offset and length of the unused bytes in `packed` */
  struct bytes plain;      /* The most recently decompressed bytes */
  size_t plain_at;         /* Number of bytes of `plain` already returned */
  unsigned char packed[PACKED_SIZE];
};

/* Tries the plain name first. Compression creates the new name before it removes the old one, so one of them
 * is found. */
static int open_either(const char *path, int flags) {
  char packed[PATH_MAX];
  const int descriptor = open(path, flags);
  if (descriptor >= 0 || errno != ENOENT ||
      snprintf(packed, sizeof packed, "%s" PACKED_SUFFIX, path) >= (int)sizeof packed)
    return descriptor;
  return open(packed, flags);
}

int packed_file_open(const char *path, struct packed_file **file, struct error *error) {
  return packed_file_open_within(path, NULL, file, error);
}

/* Without O_NONBLOCK, opening a FIFO would wait for its writer regardless of the budget. */
int packed_file_open_within(const char *path, struct read_budget *budget, struct packed_file **file,
                            struct error *error) {
  const int descriptor = open_either(path, O_RDONLY | O_CLOEXEC | (budget ? O_NONBLOCK : 0));
  if (descriptor < 0)
    return error_set_errno(error, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "cannot open %s", path);
  *file = xcalloc(1, sizeof **file);
  (*file)->path = path;
  (*file)->budget = budget;
  (*file)->descriptor = descriptor;
  (*file)->end = UINT64_MAX;
  struct stat status;
  if (fstat(descriptor, &status) == 0 && S_ISREG(status.st_mode))
    (*file)->size = (uint64_t)status.st_size;
  return 0;
}

uint64_t packed_file_size(const struct packed_file *file) {
  if (!file)
    return 0;
  return file->packing == PACKING_NONE ? file->size : seek_table_begin(&file->table, file->table.count).plain;
}

uint64_t packed_file_position(const struct packed_file *file) {
  return file->position > file->begin ? file->position : file->begin;
}

/* Accepts the largest window that `zstd --long` can write. Returns NULL if there is no memory. */
static ZSTD_DStream *decompressor_new(void) {
  ZSTD_DStream *zstd = ZSTD_createDStream();
  if (zstd)
    ZSTD_DCtx_setParameter(zstd, ZSTD_d_windowLogMax, ZSTD_dParam_getBounds(ZSTD_d_windowLogMax).upperBound);
  return zstd;
}

/* Positions a new reader at the frame that contains its first byte. */
static void seek_frame(struct packed_file *file, const struct seek_table *table) {
  const size_t size = table->count * sizeof *table->ends;
  file->table = (struct seek_table){memcpy(xmalloc(size), table->ends, size), table->count, table->count};
  while (file->frame < table->count && table->ends[file->frame].plain <= file->begin)
    file->frame++;
  file->offset = seek_table_begin(table, file->frame).packed;
  file->position = seek_table_begin(table, file->frame).plain;
}

struct packed_file *packed_file_fork(const struct packed_file *file, uint64_t begin) {
  assert(packed_file_size(file) > 0);
  const int descriptor = fcntl(file->descriptor, F_DUPFD_CLOEXEC, 0);
  if (descriptor < 0)
    return NULL;
  struct packed_file *other = xcalloc(1, sizeof *other);
  other->path = file->path;
  other->budget = file->budget;
  other->descriptor = descriptor;
  other->size = file->size;
  other->offset = other->position = other->begin = begin;
  other->end = UINT64_MAX;
  other->packing = file->packing;
  if (file->packing == PACKING_NONE)
    return other;
  seek_frame(other, &file->table);
  other->zstd = decompressor_new();
  if (other->zstd)
    return other;
  packed_file_close(other);
  return NULL;
}

void packed_file_end_at(struct packed_file *file, uint64_t end) {
  file->end = end;
}

void packed_file_close(struct packed_file *file) {
  if (!file)
    return;
  if (file->packing == PACKING_GZIP)
    inflateEnd(&file->gzip);
  ZSTD_freeDStream(file->zstd);
  seek_table_free(&file->table);
  bytes_free(&file->plain);
  close(file->descriptor);
  free(file);
}

static int read_file(struct packed_file *file, void *data, size_t size, size_t *got, struct error *error) {
  ssize_t count;
  do {
    if (file->budget && file->size == 0)
      read_budget_await(file->budget, file->descriptor);
    if (read_budget_check(file->budget, file->path, error) != 0)
      return ERR_BUDGET;
    count = file->size > 0 ? pread(file->descriptor, data, size, (off_t)file->offset)
                           : read(file->descriptor, data, size);
  } while (count < 0 && (errno == EINTR || errno == EAGAIN));
  if (count < 0)
    return error_set_errno(error, ERR_IO, "cannot read %s", file->path);
  file->ended = count == 0;
  file->offset += (size_t)count;
  *got = (size_t)count;
  return 0;
}

/* Reads more compressed bytes if none are left and the file has not ended. */
static int refill(struct packed_file *file, struct error *error) {
  if (file->left > 0 || file->ended)
    return 0;
  file->at = 0;
  return read_file(file, file->packed, sizeof file->packed, &file->left, error);
}

/* Returns true for the magic number of a zstd frame or a skippable frame (RFC 8878, sections 3.1.1 and
 * 3.1.2). pzstd begins with a skippable frame. */
static bool begins_as_zstd(const unsigned char *at) {
  const uint32_t magic = le32_load(at);
  return magic == 0xFD2FB528 || (magic & ~0xFu) == 0x184D2A50;
}

static bool begins_as_gzip(const unsigned char *at) {
  return at[0] == 0x1F && at[1] == 0x8B;
}

bool packed_file_is_compressed(int fd) {
  unsigned char head[sizeof(uint32_t)] = {0};
  return pread(fd, head, sizeof head, 0) > 0 && (begins_as_gzip(head) || begins_as_zstd(head));
}

static int damaged(const struct packed_file *file, const char *why, struct error *error) {
  return error_set(error, ERR_BAD_INPUT, "%s: the compressed data is corrupt (%s); use another copy",
                   file->path, why);
}

/* Detects the compression from the first bytes (for gzip: RFC 1952, section 2.3.1). A pipe may deliver them
 * one at a time. */
static int recognise(struct packed_file *file, struct error *error) {
  while (file->left < sizeof(uint32_t) && !file->ended) {
    size_t more = 0;
    const int result =
        read_file(file, file->packed + file->left, sizeof file->packed - file->left, &more, error);
    if (result != 0)
      return result;
    file->left += more;
  }
  file->packing = PACKING_NONE;
  if (file->left >= sizeof(uint16_t) && begins_as_gzip(file->packed)) {
    /* Adding 16 accepts only the gzip format. */
    if (inflateInit2(&file->gzip, MAX_WBITS + 16) != Z_OK)
      return error_set(error, ERR_NO_MEMORY, "%s: not enough memory to decompress it", file->path);
    file->packing = PACKING_GZIP;
  } else if (file->left >= sizeof(uint32_t) && begins_as_zstd(file->packed)) {
    file->packing = PACKING_ZSTD;
    seek_table_read(file->descriptor, file->size, &file->table);
    file->zstd = decompressor_new();
    if (!file->zstd)
      return error_set(error, ERR_NO_MEMORY, "%s: not enough memory to decompress it", file->path);
  } else {
    seek_table_read(file->descriptor, file->size, &file->table);
    if (file->table.count > 0)
      return damaged(file, "the file ends like zstd, but does not begin like it", error);
  }
  return 0;
}

static int read_plain(struct packed_file *file, void *data, size_t size, size_t *got, struct error *error) {
  if (file->left == 0)
    return file->ended ? 0 : read_file(file, data, size, got, error);
  *got = size < file->left ? size : file->left;
  memcpy(data, file->packed + file->at, *got);
  file->at += *got;
  file->left -= *got;
  return 0;
}

/* step_gzip() and step_zstd() each decompress some of the buffered bytes into `data`. */
static int step_gzip(struct packed_file *file, void *data, size_t size, size_t *got, struct error *error) {
  z_stream *stream = &file->gzip;
  /* Skip zero padding after a member, as on tapes. gzip does the same. */
  while (!file->in_member && file->left > 0 && file->packed[file->at] == 0) {
    file->at++;
    file->left--;
  }
  if (file->left == 0)
    return 0;
  if (!file->in_member)
    inflateReset(stream);
  stream->next_in = file->packed + file->at;
  stream->avail_in = (uInt)file->left;
  stream->next_out = data;
  stream->avail_out = (uInt)size;
  const int result = inflate(stream, Z_NO_FLUSH);
  file->at += file->left - stream->avail_in;
  file->left = stream->avail_in;
  *got = size - stream->avail_out;
  file->in_member = result != Z_STREAM_END;
  if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR)
    return damaged(file, stream->msg ? stream->msg : "zlib rejects them", error);
  return 0;
}

/* Checks the end of a frame against the seek table. With a wrong table, parallel readers would skip lines.
 * Every frame end is checked by one of the readers. */
static int end_frame(struct packed_file *file, uint64_t position, struct error *error) {
  if (file->frame >= file->table.count)
    return 0;
  const struct frame_boundary end = file->table.ends[file->frame++];
  return end.packed == file->offset - file->left && end.plain == position
             ? 0
             : damaged(file, "the seek table does not match them", error);
}

static int step_zstd(struct packed_file *file, void *data, size_t size, size_t *got, struct error *error) {
  ZSTD_inBuffer in = {file->packed + file->at, file->left, 0};
  ZSTD_outBuffer out = {data, size, 0};
  const size_t result = ZSTD_decompressStream(file->zstd, &out, &in);
  const bool foreign = ZSTD_getErrorCode(result) == ZSTD_error_prefix_unknown;
  const uint64_t position = file->position + file->plain.size;
  if (foreign && (position > 0 || file->table.count > 0))
    return damaged(file, "the file contains data that is not a zstd frame", error);
  if (foreign) /* lz4 uses the same skippable frames. */
    return error_set(error, ERR_BAD_INPUT,
                     "%s: the file contains data that is not a zstd frame; if lz4 wrote it, unpack it with "
                     "lz4 -d",
                     file->path);
  if (ZSTD_getErrorCode(result) == ZSTD_error_memory_allocation)
    return error_set(error, ERR_NO_MEMORY,
                     "%s: not enough memory for its compression window; compress it without zstd --long",
                     file->path);
  if (ZSTD_isError(result))
    return damaged(file, ZSTD_getErrorName(result), error);
  file->at += in.pos;
  file->left -= in.pos;
  file->in_member = result != 0;
  *got = out.pos;
  return result == 0 ? end_frame(file, position + out.pos, error) : 0;
}

/* Decompresses a whole zstd frame or gzip member, up to HELD_MAX_SIZE, so that the checksum at its end is
 * verified first. Otherwise damage would produce wrong bytes and be reported as a syntax error. Data from a
 * pipe is returned without waiting. */
static int decompress_more(struct packed_file *file, struct error *error) {
  struct bytes *plain = &file->plain;
  const size_t enough = file->size > 0 ? HELD_MAX_SIZE : 1;
  int result = 0;
  plain->size = file->plain_at = 0;
  while (result == 0 && (plain->size == 0 || (file->in_member && plain->size < enough))) {
    result = refill(file, error);
    if (result != 0 || (file->left == 0 && !file->in_member))
      break;
    const size_t left = file->left;
    size_t got = 0;
    result = (file->packing == PACKING_GZIP ? step_gzip : step_zstd)(file, bytes_reserve(plain, PACKED_SIZE),
                                                                     PACKED_SIZE, &got, error);
    plain->size += got;
    if (result == 0 && got == 0 && file->left == left && file->ended)
      result = damaged(file, "they end too early", error);
  }
  if (result != 0)
    plain->size = 0;
  return result;
}

static int read_next(struct packed_file *file, void *data, size_t size, size_t *got, struct error *error) {
  *got = 0;
  int result = file->packing == PACKING_UNKNOWN ? recognise(file, error) : 0;
  if (result != 0 || file->packing == PACKING_NONE)
    return result ? result : read_plain(file, data, size, got, error);
  if (file->plain_at == file->plain.size)
    result = decompress_more(file, error);
  const size_t left = file->plain.size - file->plain_at;
  *got = size < left ? size : left;
  if (*got > 0)
    memcpy(data, file->plain.data + file->plain_at, *got);
  file->plain_at += *got;
  return result;
}

/* Reads up to `size` bytes, but not past offset `limit`. */
static int read_to(struct packed_file *file, uint64_t limit, void *data, size_t size, size_t *got,
                   struct error *error) {
  *got = 0;
  if (file->position >= limit)
    return 0;
  const uint64_t most = limit - file->position;
  const int result = read_next(file, data, size < most ? size : (size_t)most, got, error);
  file->position += *got;
  return result;
}

int packed_file_read(struct packed_file *file, void *data, size_t size, size_t *got, struct error *error) {
  while (file->position < file->begin) { /* Skip to `begin`, which is in the middle of a frame. */
    const int result = read_to(file, file->begin, data, size, got, error);
    if (result != 0 || *got == 0)
      return result;
  }
  return read_to(file, file->end, data, size, got, error);
}
