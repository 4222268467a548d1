/* bytes.h: byte order, growable buffers and arrays, text, checksums. */
#ifndef ASSAY_BYTES_H
#define ASSAY_BYTES_H

#include <assert.h>
#include <endian.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* Big-endian for keys (their byte order is their order), little-endian for everything else on disk and wire.
 */
static inline void be64_store(void *at, uint64_t value) {
  value = htobe64(value);
  memcpy(at, &value, sizeof value);
}
static inline uint64_t be64_load(const void *at) {
  uint64_t value;
  memcpy(&value, at, sizeof value);
  return be64toh(value);
}
static inline void le64_store(void *at, uint64_t value) {
  value = htole64(value);
  memcpy(at, &value, sizeof value);
}
static inline uint64_t le64_load(const void *at) {
  uint64_t value;
  memcpy(&value, at, sizeof value);
  return le64toh(value);
}
static inline void le32_store(void *at, uint32_t value) {
  value = htole32(value);
  memcpy(at, &value, sizeof value);
}
static inline uint32_t le32_load(const void *at) {
  uint32_t value;
  memcpy(&value, at, sizeof value);
  return le32toh(value);
}

/* As memcmp(), and what is only the beginning of the other comes first: the order of keys and of names. */
static inline int bytes_order(const void *a, size_t a_size, const void *b, size_t b_size) {
  const size_t common = a_size < b_size ? a_size : b_size;
  const int order = common > 0 ? memcmp(a, b, common) : 0;
  return order ? order : (a_size > b_size) - (a_size < b_size);
}

/* All of fewer than eight bytes in one number. */
static inline uint64_t load_few(const char *data, size_t size) {
  uint32_t first, last;
  if (size < sizeof first) {
    const unsigned char *byte = (const unsigned char *)data;
    return size == 0 ? 0 : byte[0] | (uint64_t)byte[size / 2] << 8 | (uint64_t)byte[size - 1] << 16;
  }
  memcpy(&first, data, sizeof first);
  memcpy(&last, data + size - sizeof last, sizeof last);
  return (uint64_t)first << 32 | last;
}

static inline uint64_t load_eight(const char *data) {
  uint64_t word;
  memcpy(&word, data, sizeof word);
  return word;
}

/* For short texts: a call to memcmp would cost more than this. */
static inline int bytes_differ(const char *a, const char *b, size_t size) {
  for (; size >= 8; a += 8, b += 8, size -= 8)
    if (load_eight(a) != load_eight(b))
      return 1;
  return load_few(a, size) != load_few(b, size);
}

/* A growable run of bytes. All zero is a valid empty one. Memory that cannot be had ends the process:
 * everything that grows without bound is bounded where it is filled. */
struct bytes {
  unsigned char *data;
  size_t size;
  size_t capacity;
};

/* Makes room for `more` bytes behind the end and returns where they go; the size does not change. */
unsigned char *bytes_reserve(struct bytes *bytes, size_t more);
void bytes_append(struct bytes *bytes, const void *data, size_t size);
void bytes_append_u8(struct bytes *bytes, uint8_t value);
void bytes_append_le32(struct bytes *bytes, uint32_t value);
void bytes_append_le64(struct bytes *bytes, uint64_t value);
/* LEB128, 1 to 10 bytes. */
void bytes_append_varint(struct bytes *bytes, uint64_t value);
/* A varint length, then the bytes. */
void bytes_append_string(struct bytes *bytes, const void *data, size_t size);
void bytes_append_format(struct bytes *bytes, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Drops the first `size` bytes. */
void bytes_consume(struct bytes *bytes, size_t size);
/* Size becomes 0; the memory is kept. */
void bytes_clear(struct bytes *bytes);
void bytes_free(struct bytes *bytes);

/* Reads what bytes_append_… wrote. A read past the end or of a malformed varint sets `failed`, returns 0 or
 * NULL and stays there, so a decoder checks once, at its end. */
struct reader {
  const unsigned char *at;
  const unsigned char *end;
  bool failed;
};

struct reader reader_make(const void *data, size_t size);
uint8_t reader_u8(struct reader *reader);
uint32_t reader_le32(struct reader *reader);
uint64_t reader_le64(struct reader *reader);
uint64_t reader_varint(struct reader *reader);
/* The next `size` bytes, in place. */
const unsigned char *reader_bytes(struct reader *reader, size_t size);
/* A string written by bytes_append_string, in place. */
const unsigned char *reader_string(struct reader *reader, size_t *size);
size_t reader_left(const struct reader *reader);

/* -- text: bytes owned by somebody else -- */

/* Not NUL-terminated unless who made it says so. `data` NULL: absent. */
struct text {
  const char *data;
  uint32_t size;
  /* Equal texts of one history have the same number, dense from 1 in the order in which they were first met;
   * 0: not numbered. */
  uint32_t number;
};

/* Initializes one with a string literal. */
#define TEXT(literal)                                                                                        \
  { .data = (literal), .size = sizeof(literal) - 1 }

/* Less than 4 GiB of bytes. */
static inline struct text text_make(const void *data, size_t size) {
  assert(size <= UINT32_MAX);
  return (struct text){.data = data, .size = (uint32_t)size};
}

/* Absent for NULL. */
static inline struct text text_of(const char *string) {
  return text_make(string, string ? strlen(string) : 0);
}

static inline struct text text_of_bytes(const struct bytes *bytes) {
  return text_make(bytes->data, bytes->size);
}

/* A string written by bytes_append_string, in place. */
static inline struct text reader_text(struct reader *reader) {
  size_t size;
  const unsigned char *data = reader_string(reader, &size);
  return text_make(data, size);
}

/* An absent one equals another absent one alone. */
static inline bool text_equal(struct text a, struct text b) {
  if (!a.data || !b.data)
    return !a.data && !b.data;
  return a.size == b.size && !bytes_differ(a.data, b.data, a.size);
}

static inline bool text_begins(struct text text, struct text with) {
  return text.size >= with.size && (with.size == 0 || memcmp(text.data, with.data, with.size) == 0);
}

/* Bytes of the byte-order mark that some editors put before UTF-8; 0: it has none. */
static inline size_t text_mark_size(struct text text) {
  return text_begins(text, text_of("\xef\xbb\xbf")) ? 3 : 0;
}

/* As bytes_order(). */
static inline int text_order(struct text a, struct text b) {
  return bytes_order(a.data, a.size, b.data, b.size);
}

/* Writes the number at `at` in decimal, with zeros in front up to `digits` (1: none), and returns where it
 * ends. No zero byte follows. Up to 20 bytes, or `digits`. */
char *decimal_put(char *at, uint64_t number, size_t digits);

/* XXH3, 64 bits: the checksum of everything Assay stores or sends. */
uint64_t checksum(const void *data, size_t size);
/* The checksum of more than one piece: fold the pieces in order, starting from 0. */
uint64_t checksum_fold(uint64_t so_far, const void *data, size_t size);

/* malloc, realloc and strdup that do not return NULL: without memory the process ends with EXIT_HARNESS. */
void *xmalloc(size_t size);
void *xcalloc(size_t count, size_t size);
void *xrealloc(void *memory, size_t size);
char *xstrdup(const char *text);

/* Makes room for one more element behind the first `count` of an array that xrealloc'ed memory holds; all
 * three zero are a valid empty one. Each is a variable, and named more than once. */
#define ARRAY_MAKE_ROOM(array, count, capacity)                                                              \
  do {                                                                                                       \
    if ((count) == (capacity)) {                                                                             \
      (capacity) = (capacity) ? 2 * (capacity) : 16;                                                         \
      (array) = xrealloc((array), (capacity) * sizeof *(array));                                             \
    }                                                                                                        \
  } while (0)

/* The same for an array that is as long as its capacity: makes room for the element `index`, and fills with
 * zeros what is new. */
#define ARRAY_REACH(array, index, capacity)                                                                  \
  do {                                                                                                       \
    if ((index) >= (capacity)) {                                                                             \
      const size_t array_size = 2 * (size_t)(index) + 16;                                                    \
      (array) = xrealloc((array), array_size * sizeof *(array));                                             \
      memset((array) + (capacity), 0, (array_size - (capacity)) * sizeof *(array));                          \
      (capacity) = (__typeof__(capacity))array_size;                                                         \
    }                                                                                                        \
  } while (0)

#endif
