#include "systems/clients/posix/contents.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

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
