#include "base/bytes.h"

#include <assert.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <xxhash.h>

#include "base/error.h"
#include "base/log.h"

static void (*memory_handler)(void);

void on_allocation_failure(void (*handler)(void)) {
  memory_handler = handler;
}

void allocation_failed(size_t size) {
  static atomic_flag is_ending = ATOMIC_FLAG_INIT;
  static _Thread_local bool is_in_handler;
  if (memory_handler && !is_in_handler) {
    while (atomic_flag_test_and_set(&is_ending))
      pause(); /* Another thread is ending the process. */
    is_in_handler = true;
    memory_handler();
  }
  log_divert(NULL); /* write the fatal error to stderr, not to a log sink */
  log_error("out of memory: cannot allocate %zu bytes", size);
  _exit(EXIT_HARNESS);
}

static void *or_die(void *memory, size_t size) {
  if (!memory && size > 0)
    allocation_failed(size);
  return memory;
}

void *xmalloc(size_t size) {
  return or_die(malloc(size), size);
}

/* glibc caches freed blocks up to this size per thread, but its calloc() does not use that cache. */
#define THREAD_CACHE_BLOCK_MAX 1024

void *xcalloc(size_t count, size_t size) {
  size_t total;
  if (__builtin_mul_overflow(count, size, &total) || total == 0 || total > THREAD_CACHE_BLOCK_MAX)
    return or_die(calloc(count, size), count * size);
  void *memory = xmalloc(total);
  explicit_bzero(memory, total); /* compilers would turn malloc() + memset() back into calloc() */
  return memory;
}

void *xrealloc(void *memory, size_t size) {
  return or_die(realloc(memory, size), size);
}

char *xstrdup(const char *text) {
  return or_die(strdup(text), 1);
}

/* Not inlined, so that the fast path of an append (enough capacity) contains no call. */
__attribute__((noinline, cold)) static void grow(struct bytes *bytes, size_t more) {
  assert(more <= SIZE_MAX / 4 - bytes->size);
  size_t capacity = bytes->capacity ? bytes->capacity : 64;
  while (capacity - bytes->size < more)
    capacity *= 2;
  bytes->data = xrealloc(bytes->data, capacity);
  bytes->capacity = capacity;
}

unsigned char *bytes_reserve(struct bytes *bytes, size_t more) {
  if (bytes->capacity - bytes->size < more)
    grow(bytes, more);
  return bytes->data + bytes->size;
}

void bytes_append(struct bytes *bytes, const void *data, size_t size) {
  if (size == 0)
    return;
  memcpy(bytes_reserve(bytes, size), data, size);
  bytes->size += size;
}

void bytes_append_u8(struct bytes *bytes, uint8_t value) {
  *bytes_reserve(bytes, 1) = value;
  bytes->size++;
}

void bytes_append_le32(struct bytes *bytes, uint32_t value) {
  le32_store(bytes_reserve(bytes, 4), value);
  bytes->size += 4;
}

void bytes_append_le64(struct bytes *bytes, uint64_t value) {
  le64_store(bytes_reserve(bytes, 8), value);
  bytes->size += 8;
}

void bytes_append_varint(struct bytes *bytes, uint64_t value) {
  unsigned char *at = bytes_reserve(bytes, 10);
  size_t size = 0;
  while (value >= 0x80) {
    at[size++] = (unsigned char)(value | 0x80);
    value >>= 7;
  }
  at[size++] = (unsigned char)value;
  bytes->size += size;
}

void bytes_append_string(struct bytes *bytes, const void *data, size_t size) {
  bytes_append_varint(bytes, size);
  bytes_append(bytes, data, size);
}

void bytes_append_format(struct bytes *bytes, const char *format, ...) {
  va_list arguments, again;
  va_start(arguments, format);
  va_copy(again, arguments);
  const int length = vsnprintf(NULL, 0, format, arguments);
  va_end(arguments);
  assert(length >= 0);
  unsigned char *at = bytes_reserve(bytes, (size_t)length + 1);
  vsnprintf((char *)at, (size_t)length + 1, format, again);
  va_end(again);
  bytes->size += (size_t)length;
}

void bytes_consume(struct bytes *bytes, size_t size) {
  assert(size <= bytes->size);
  bytes->size -= size;
  if (bytes->size > 0 && size > 0)
    memmove(bytes->data, bytes->data + size, bytes->size);
}

void bytes_clear(struct bytes *bytes) {
  bytes->size = 0;
}

void bytes_free(struct bytes *bytes) {
  free(bytes->data);
  *bytes = (struct bytes){0};
}

struct reader reader_make(const void *data, size_t size) {
  const unsigned char *at = data;
  return (struct reader){.at = at, .end = size ? at + size : at};
}

size_t reader_left(const struct reader *reader) {
  return (size_t)(reader->end - reader->at);
}

const unsigned char *reader_bytes(struct reader *reader, size_t size) {
  if (reader->failed || reader_left(reader) < size) {
    reader->failed = true;
    return NULL;
  }
  const unsigned char *at = reader->at;
  reader->at += size;
  return at;
}

uint8_t reader_u8(struct reader *reader) {
  const unsigned char *at = reader_bytes(reader, 1);
  return at ? *at : 0;
}

uint32_t reader_le32(struct reader *reader) {
  const unsigned char *at = reader_bytes(reader, 4);
  return at ? le32_load(at) : 0;
}

uint64_t reader_le64(struct reader *reader) {
  const unsigned char *at = reader_bytes(reader, 8);
  return at ? le64_load(at) : 0;
}

uint64_t reader_varint(struct reader *reader) {
  if (reader->failed)
    return 0;
  const unsigned char *at = reader->at;
  uint64_t value = 0;
  for (unsigned shift = 0; at < reader->end; shift += 7) {
    const uint8_t byte = *at++;
    if (shift == 63 && byte > 1)
      break;
    value |= (uint64_t)(byte & 0x7f) << shift;
    if (!(byte & 0x80)) {
      reader->at = at;
      return value;
    }
  }
  reader->at = at;
  reader->failed = true;
  return 0;
}

const unsigned char *reader_string(struct reader *reader, size_t *size) {
  const uint64_t length = reader_varint(reader);
  const unsigned char *at = length <= reader_left(reader) ? reader_bytes(reader, (size_t)length) : NULL;
  if (!at)
    reader->failed = true;
  *size = at ? (size_t)length : 0;
  return at;
}

/* Returns the number of decimal digits. The bit count times 1233 / 4096, which approximates log10(2), is
 * either exact or one too small. */
static size_t decimal_size(uint64_t number) {
  static const uint64_t powers[] = {0,    1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,  1e8,  1e9,
                                    1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19};
  const size_t fewest = (size_t)(64 - __builtin_clzll(number | 1)) * 1233 >> 12;
  return fewest + (number >= powers[fewest]);
}

/* Writes the digits from right to left, two at a time. */
char *decimal_put(char *at, uint64_t number, size_t digits) {
  static const char pairs[] = "00010203040506070809101112131415161718192021222324"
                              "25262728293031323334353637383940414243444546474849"
                              "50515253545556575859606162636465666768697071727374"
                              "75767778798081828384858687888990919293949596979899";
  size_t left = decimal_size(number);
  if (left < digits)
    left = digits;
  char *end = at + left;
  for (; left >= 2; number /= 100) {
    left -= 2;
    memcpy(at + left, &pairs[number % 100 * 2], 2);
  }
  if (left > 0)
    *at = (char)('0' + number);
  return end;
}

uint64_t checksum(const void *data, size_t size) {
  return XXH3_64bits(data, size);
}

uint64_t checksum_fold(uint64_t so_far, const void *data, size_t size) {
  return XXH3_64bits_withSeed(data, size, so_far);
}
