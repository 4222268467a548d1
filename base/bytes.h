/* bytes.h: byte order, growable buffers and arrays, text, checksums. */
#ifndef ASSAY_BYTES_H
#define ASSAY_BYTES_H

#include <assert.h>
#include <endian.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* Keys are stored big-endian, so that they sort bytewise. Everything else on disk and on the wire is
 * little-endian. */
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

/* Compares two byte strings like memcmp(); a proper prefix sorts first. Keys and names are sorted in this
 * order. */
static inline int bytes_order(const void *a, size_t a_size, const void *b, size_t b_size) {
  const size_t common = a_size < b_size ? a_size : b_size;
  const int order = common > 0 ? memcmp(a, b, common) : 0;
  return order ? order : (a_size > b_size) - (a_size < b_size);
}

/* Packs a string of fewer than eight bytes into one integer, for comparing or hashing. Strings of the same
 * size give the same integer only if they are equal. */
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

/* Returns nonzero if the two byte strings differ. For short strings this is cheaper than a call to
 * memcmp(). */
static inline int bytes_differ(const char *a, const char *b, size_t size) {
  for (; size >= 8; a += 8, b += 8, size -= 8)
    if (load_eight(a) != load_eight(b))
      return 1;
  return load_few(a, size) != load_few(b, size);
}

/* A growable byte buffer. A zeroed structure is a valid empty buffer. A failed allocation terminates the
 * process, so code that fills a buffer from unbounded input must limit its size. */
struct bytes {
  unsigned char *data;
  size_t size;
  size_t capacity;
};

/* Reserves space for `more` bytes after the end of the data and returns a pointer to it. The size does not
 * change. */
unsigned char *bytes_reserve(struct bytes *bytes, size_t more);
void bytes_append(struct bytes *bytes, const void *data, size_t size);
void bytes_append_u8(struct bytes *bytes, uint8_t value);
void bytes_append_le32(struct bytes *bytes, uint32_t value);
void bytes_append_le64(struct bytes *bytes, uint64_t value);
/* Appends the value in LEB128 encoding, which takes 1 to 10 bytes. */
void bytes_append_varint(struct bytes *bytes, uint64_t value);
/* Appends the length as a varint, followed by the bytes. */
void bytes_append_string(struct bytes *bytes, const void *data, size_t size);
void bytes_append_format(struct bytes *bytes, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Drops the first `size` bytes. */
void bytes_consume(struct bytes *bytes, size_t size);
/* Sets the size to 0 and keeps the memory. */
void bytes_clear(struct bytes *bytes);
void bytes_free(struct bytes *bytes);

/* Decodes data written by the bytes_append_*() functions. A read past the end or of a malformed varint sets
 * `failed` and returns 0 or NULL. All later reads fail too, so a decoder needs to check only once, at the
 * end. */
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
/* Returns a pointer to the next `size` bytes, without copying them. */
const unsigned char *reader_bytes(struct reader *reader, size_t size);
/* Returns a string written by bytes_append_string(), without copying it. */
const unsigned char *reader_string(struct reader *reader, size_t *size);
size_t reader_left(const struct reader *reader);

/* -- Text: a view of bytes that are owned elsewhere ------------------------------------------------------ */

/* A string that is not NUL-terminated unless its producer documents it. A NULL `data` means that the text is
 * absent. */
struct text {
  const char *data;
  uint32_t size;
  /* Interning id: equal texts of one history have the same number. Numbers are assigned from 1, without gaps,
   * in order of first appearance. 0 if the text is not interned. */
  uint32_t number;
};

/* Initializer for a struct text from a string literal. */
#define TEXT(literal)                                                                                        \
  { .data = (literal), .size = sizeof(literal) - 1 }

/* Returns a view of the given bytes. `size` must be less than 4 GiB. */
static inline struct text text_make(const void *data, size_t size) {
  assert(size <= UINT32_MAX);
  return (struct text){.data = data, .size = (uint32_t)size};
}

/* Returns a view of a C string, or an absent text for NULL. */
static inline struct text text_of(const char *string) {
  return text_make(string, string ? strlen(string) : 0);
}

static inline struct text text_of_bytes(const struct bytes *bytes) {
  return text_make(bytes->data, bytes->size);
}

/* Returns a string written by bytes_append_string(), without copying it. */
static inline struct text reader_text(struct reader *reader) {
  size_t size;
  const unsigned char *data = reader_string(reader, &size);
  return text_make(data, size);
}

/* Returns true if the texts are equal. An absent text equals only another absent text. */
static inline bool text_equal(struct text a, struct text b) {
  if (!a.data || !b.data)
    return !a.data && !b.data;
  return a.size == b.size && !bytes_differ(a.data, b.data, a.size);
}

static inline bool text_begins(struct text text, struct text with) {
  return text.size >= with.size && (with.size == 0 || memcmp(text.data, with.data, with.size) == 0);
}

/* Returns the size of the UTF-8 byte-order mark at the start of the text, or 0 if there is none. */
static inline size_t text_mark_size(struct text text) {
  return text_begins(text, text_of("\xef\xbb\xbf")) ? 3 : 0;
}

/* Compares two texts like bytes_order(). */
static inline int text_order(struct text a, struct text b) {
  return bytes_order(a.data, a.size, b.data, b.size);
}

/* Writes the number at `at` in decimal, padded with leading zeros to `digits` digits (1 for no padding).
 * Returns the end of the output, which is not NUL-terminated. Writes at most 20 bytes, or `digits` if that is
 * larger. */
char *decimal_put(char *at, uint64_t number, size_t digits);

/* Returns the 64-bit XXH3 hash. Assay uses this checksum for everything that it stores or sends. */
uint64_t checksum(const void *data, size_t size);
/* Computes a checksum over several chunks. Call it for each chunk in order, with the previous result as
 * `so_far` (0 at first). The result depends on where the chunks are split. */
uint64_t checksum_fold(uint64_t so_far, const void *data, size_t size);

/* Ends the process with EXIT_HARNESS after a failed allocation. */
_Noreturn void allocation_failed(size_t size);
/* Sets a function that allocation_failed() calls first, in one thread, and that may exit in its own way. NULL
 * removes it. */
void on_allocation_failure(void (*handler)(void));

/* Allocation wrappers that never return NULL, but call allocation_failed(). */
void *xmalloc(size_t size);
void *xcalloc(size_t count, size_t size);
void *xrealloc(void *memory, size_t size);
char *xstrdup(const char *text);

/* Grows a heap array, if necessary, so that it can hold `count` + 1 elements. An empty array has all three
 * arguments zero. The arguments must be variables and are evaluated more than once. */
#define ARRAY_MAKE_ROOM(array, count, capacity)                                                              \
  do {                                                                                                       \
    if ((count) == (capacity)) {                                                                             \
      (capacity) = (capacity) ? 2 * (capacity) : 16;                                                         \
      (array) = xrealloc((array), (capacity) * sizeof *(array));                                             \
    }                                                                                                        \
  } while (0)

/* Grows a heap array, if necessary, so that `index` is valid, and zeroes the new elements. Use it for arrays
 * that have no element count besides `capacity`. */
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
