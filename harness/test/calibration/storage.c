/* storage.c: the log of a node, DATA/log: checksummed records, each within one sector.
 *
 * With LAYOUT=append (the default) the file grows, and its last record may be torn. With LAYOUT=fixed the
 * file is filled with zeros in advance. A sector is written atomically, so every record is then either valid
 * or zero, and the node detects any flipped bit or truncation.
 *
 * LAYOUT=fallocate is like fixed, and LAYOUT=keep-size is like append, but both reserve their space with
 * fallocate() and panic if a write finds none. LAYOUT=sparse is a planted bug: it relies on ftruncate()
 * instead.
 *
 * With PADDING=log a record is followed by more sectors, so that its write can be torn. With PADDING=messages
 * they go to a file that is never synced or read.
 *
 * At every start the node writes what it has read to a new file. It must not trust the old one: the last
 * record may be visible and yet not durable, after a kill or a failed fsync. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/uio.h>
#include <unistd.h>

#include "harness/test/calibration/calibration.h"

#define SECTOR 512
#define PADDED 8192
#define FIXED_RECORDS 8192
#define CHECKED_BYTES offsetof(struct record, checksum)

static const struct durable_method *method;
static struct bytes content; /* The records of the log, without the zero padding after them. */
static size_t stride;        /* Distance between two records, in bytes. */
static size_t fixed_size;    /* File size in bytes; 0 if the file grows. */
static int directory, file, messages;

static void require(bool succeeded, const char *action) {
  if (!succeeded)
    stop(EXIT_STORAGE, "cannot %s: %s", action, strerror(errno));
}

static bool is_preallocated(void) {
  return setting_is("LAYOUT", "fallocate") || setting_is("LAYOUT", "keep-size") ||
         setting_is("LAYOUT", "sparse");
}

static bool preallocate(int fd) {
  const off_t size = (off_t)(FIXED_RECORDS * stride);
  if (setting_is("LAYOUT", "sparse"))
    return ftruncate(fd, size) == 0;
  return fallocate(fd, fixed_size > 0 ? 0 : FALLOC_FL_KEEP_SIZE, 0, size) == 0;
}

/* Also tries to reserve more space after the log. A full disk refuses that, so the fault has an effect. */
static void write_preallocated(const void *sector, off_t offset) {
  const off_t ahead = (off_t)(FIXED_RECORDS * stride) + offset;
  if (fallocate(file, FALLOC_FL_KEEP_SIZE, ahead, (off_t)stride) != 0)
    require(errno == ENOSPC || errno == EDQUOT, "extend the log");
  const bool written = method->write(file, sector, stride, offset);
  if (!written && (errno == ENOSPC || errno == EDQUOT))
    stop(EXIT_STORAGE, "PANIC: no space in the preallocated log");
  require(written, "write the log");
}

static void replace_file(void) {
  const int fd = openat(directory, "log.new", O_WRONLY | O_CREAT | O_TRUNC, 0644);
  require(fd >= 0, "create log.new");
  require(file_write_all(fd, content.data, content.size) == 0, "write log.new");
  if (is_preallocated()) {
    require(preallocate(fd), "preallocate log.new");
  } else if (fixed_size > content.size) {
    void *zeros = xcalloc(1, fixed_size - content.size);
    require(file_write_all(fd, zeros, fixed_size - content.size) == 0, "fill log.new");
    free(zeros);
  }
  require(fsync(fd) == 0 && close(fd) == 0, "sync log.new");
  require(renameat(directory, "log.new", directory, "log") == 0, "rename log.new");
  if (!has_bug("no-directory-sync"))
    require(fsync(directory) == 0, "sync the directory");
}

/* Reads the log into `content`. Returns false if the log does not exist. */
static bool read_file(void) {
  const int fd = openat(directory, "log", O_RDONLY);
  if (fd < 0 && errno == ENOENT)
    return false;
  require(fd >= 0, "open the log");
  const size_t chunk = 1 << 17;
  for (ssize_t count; (count = read(fd, bytes_reserve(&content, chunk), chunk)) != 0;) {
    require(count > 0, "read the log");
    content.size += (size_t)count;
  }
  close(fd);
  return true;
}

static bool read_record(size_t offset, struct record *record) {
  if (offset + stride > content.size)
    return false;
  if (has_bug("no-checksum")) {
    memcpy(record, content.data + offset, CHECKED_BYTES);
    return true;
  }
  memcpy(record, content.data + offset, sizeof *record);
  return record->checksum == checksum(record, CHECKED_BYTES);
}

/* Returns true if a crash can explain the bytes that follow the last valid record, which ends at `end`. */
static bool tail_is_intact(size_t end) {
  if (has_bug("torn-tail-is-fatal"))
    return content.size == end;
  if (fixed_size == 0)
    return content.size <= end + stride;
  if (setting_is("SYNC", "msync")) /* A kill can interrupt the copy into the mapping. */
    end += stride;
  while (end < content.size && content.data[end] == 0)
    end++;
  return end == fixed_size && content.size == fixed_size;
}

static void before_restart(void) {
  if (has_bug("no-node-restarts") || (has_bug("n2-never-restarts") && setting_is("NAME", "n2")))
    stop(1, "cannot restart: found a stale lock file");
  sleep_ms(setting_number("RESTART_MS"));
}

bool storage_open(void (*apply)(const struct record *record)) {
  method = durable_method();
  stride = (method->open_flags & O_DIRECT) || is_preallocated() ? SECTOR : sizeof(struct record);
  if (has_bug("no-checksum"))
    stride = CHECKED_BYTES;
  if (setting_is("PADDING", "log"))
    stride = PADDED;
  if (setting_is("LAYOUT", "fixed") || (is_preallocated() && !setting_is("LAYOUT", "keep-size")))
    fixed_size = FIXED_RECORDS * stride;
  directory = open(setting("DATA", ""), O_RDONLY | O_DIRECTORY);
  require(directory >= 0, "open DATA");
  messages = setting_is("PADDING", "messages")
                 ? openat(directory, "messages", O_WRONLY | O_CREAT | O_APPEND, 0644)
                 : -1;

  const bool restarted = read_file();
  if (restarted) {
    before_restart();
    size_t end = 0;
    for (struct record record; read_record(end, &record); end += stride)
      apply(&record);
    if (!tail_is_intact(end) && !has_bug("no-sync"))
      stop(EXIT_STORAGE, "the log is corrupted after byte %zu", end);
    content.size = end;
  }
  replace_file();
  file = openat(directory, "log", O_RDWR | method->open_flags);
  require(file >= 0, "open the log");
  return restarted;
}

void storage_append(struct record record) {
  static _Alignas(4096) unsigned char sector[PADDED];
  const off_t offset = (off_t)content.size;
  if (fixed_size > 0 && content.size + 2 * stride > fixed_size)
    stop(1, "the log is full: shorten the run, or lower its rate");
  record.checksum = checksum(&record, CHECKED_BYTES);
  memcpy(sector, &record, sizeof record);
  memset(sector + SECTOR, '-', PADDED - SECTOR);
  require(messages < 0 || write(messages, sector, PADDED) == PADDED, "write a message");
  bytes_append(&content, sector, stride);
  if (has_bug("no-sync"))
    require(pwrite(file, sector, stride, offset) == (ssize_t)stride, "write the log");
  else if (has_bug("sync-only-header"))
    require(pwrite(file, sector, stride, offset) == (ssize_t)stride &&
                pwritev2(file, &(struct iovec){content.data, 1}, 1, 0, RWF_DSYNC) == 1,
            "write the log");
  else if (method->write && is_preallocated())
    write_preallocated(sector, offset);
  else if (method->write)
    require(method->write(file, sector, stride, offset), "write the log");
  else
    replace_file();
}
