#include "systems/clients/posix/contents.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CAPACITY 16384
#define LARGE_EVERY 17 /* One file in this many spans several pages. */
#define LARGE_BYTES 9000

/* Repeats a line with the number, and returns the size. */
static size_t make(json_int_t number, char bytes[CAPACITY]) {
  const size_t line = (size_t)snprintf(bytes, CAPACITY, "%" JSON_INTEGER_FORMAT "\n", number),
               lines = (size_t)((unsigned long long)number % LARGE_EVERY), size = lines == 0 ? LARGE_BYTES : lines * line;
  assert(size < CAPACITY);
  for (size_t i = line; i < size; i++)
    bytes[i] = bytes[i - line];
  return size;
}

bool contents_write(int file, json_int_t number) {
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

json_t *contents_read(int file) {
  char bytes[CAPACITY + 1], expected[CAPACITY];
  size_t size = 0;
  for (ssize_t count = 1; count > 0 && size < CAPACITY; size += (size_t)count) {
    count = read(file, bytes + size, CAPACITY - size);
    if (count < 0)
      return NULL;
  }
  if (size == 0)
    return json_string("");
  bytes[size] = '\0';
  const json_int_t number = strtoll(bytes, NULL, 10);
  const size_t full = make(number, expected);
  if (size == full && memcmp(bytes, expected, size) == 0)
    return json_integer(number);
  if (number == 0)
    return json_sprintf("corrupt: %zu unknown bytes", size);
  return json_sprintf("corrupt: %zu bytes that begin like the %zu of %" JSON_INTEGER_FORMAT, size, full, number);
}
