#include "systems/clients/posix/contents.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/base.h"
#include "base/operations/mounts.h"

#define CAPACITY 16384
#define LARGE_EVERY 17 /* One file in this many spans several pages. */
#define LARGE_BYTES 9000

/* Repeats a line with the number, and returns the size. */
static size_t make(int64_t number, char bytes[CAPACITY]) {
  const size_t line = (size_t)snprintf(bytes, CAPACITY, "%" PRId64 "\n", number),
               lines = (size_t)((uint64_t)number % LARGE_EVERY),
               size = lines == 0 ? LARGE_BYTES : lines * line;
  assert(size < CAPACITY);
  for (size_t done = line; done < size; done *= 2)
    memcpy(bytes + done, bytes, done < size - done ? done : size - done);
  return size;
}

bool contents_write(int file, int64_t number) {
  char bytes[CAPACITY];
  const size_t size = make(number, bytes);
  for (size_t done = 0; done < size;) {
    const ssize_t count = write(file, bytes + done, size - done);
    if (count < 0)
      return false;
    done += (size_t)count;
  }
  return true;
}

bool contents_read(int file, char json[CONTENTS_JSON_SIZE]) {
  char bytes[CAPACITY + 1], expected[CAPACITY];
  size_t size = 0;
  for (ssize_t count = 1; count > 0 && size < CAPACITY; size += (size_t)count) {
    count = read(file, bytes + size, CAPACITY - size);
    if (count < 0)
      return false;
  }
  bytes[size] = '\0';
  const int64_t number = strtoll(bytes, NULL, 10);
  const size_t full = make(number, expected);
  if (size == 0)
    snprintf(json, CONTENTS_JSON_SIZE, "\"\"");
  else if (size == full && memcmp(bytes, expected, size) == 0)
    snprintf(json, CONTENTS_JSON_SIZE, "%" PRId64, number);
  else if (number == 0)
    snprintf(json, CONTENTS_JSON_SIZE, "\"corrupt: %zu unknown bytes\"", size);
  else
    snprintf(json, CONTENTS_JSON_SIZE, "\"corrupt: %zu bytes that begin like the file %" PRId64 "\"", size,
             number);
  return true;
}

/* ---- Records. They have one size, so that an append at an old offset shows as a lost record. ---- */

#define LINE_SIZE 20
#define RECORD_SIZE 200 /* Does not divide a page */
#define FILE_SIZE_MAX (64 << 20)

static void make_record(int64_t number, char record[RECORD_SIZE]) {
  snprintf(record, RECORD_SIZE, "%018" PRId64 "a\n", number);
  for (size_t line = 1; line < RECORD_SIZE / LINE_SIZE; line++) {
    memcpy(record + line * LINE_SIZE, record, LINE_SIZE);
    record[(line + 1) * LINE_SIZE - 2] = (char)('a' + line);
  }
}

bool records_append(int file, int64_t number) {
  char record[RECORD_SIZE];
  make_record(number, record);
  const ssize_t count = write(file, record, sizeof record);
  if (count >= 0)
    errno = ENOSPC; /* The usual cause of a short write */
  return count == RECORD_SIZE;
}

/* `bytes` ends with an extra NUL. */
static char *list_records(const char *bytes, size_t size) {
  struct bytes list = {0};
  size_t damaged = 0, zeros = 0, first = 0;
  bytes_append_u8(&list, '[');
  for (size_t at = 0; at < size;) {
    char record[RECORD_SIZE];
    const int64_t number = strtoll(bytes + at, NULL, 10);
    make_record(number, record);
    if (size - at >= RECORD_SIZE && memcmp(bytes + at, record, RECORD_SIZE) == 0) {
      bytes_append_format(&list, "%s%" PRId64, list.size > 1 ? "," : "", number);
      at += RECORD_SIZE;
    } else if (size - at < RECORD_SIZE && damaged == 0 &&
               (strspn(bytes + at, "0123456789") == size - at ||
                memcmp(bytes + at, record, size - at) == 0)) {
      break; /* Even ext4 shows the first page of an append before the second. */
    } else {
      first = damaged++ == 0 ? at : first;
      zeros += bytes[at++] == '\0';
    }
  }
  if (damaged > 0)
    bytes_append_format(&list, "%s" MOUNT_CORRUPT "%zu %s from offset %zu\"", list.size > 1 ? "," : "",
                        damaged, zeros == damaged ? "zero bytes" : "bytes of no record", first);
  bytes_append_format(&list, "]");
  return (char *)list.data;
}

char *records_read(int file) {
  struct bytes all = {0};
  ssize_t count;
  while ((count = read(file, bytes_reserve(&all, CAPACITY), CAPACITY)) > 0 && all.size < FILE_SIZE_MAX)
    all.size += (size_t)count;
  const int cause = count > 0 ? EFBIG : errno;
  all.data[all.size] = '\0';
  char *list = count == 0 ? list_records((const char *)all.data, all.size) : NULL;
  bytes_free(&all);
  errno = cause;
  return list;
}
