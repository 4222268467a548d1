/* body.c: a body is the value in decimal, a line feed, and random bytes that are seeded with the value. */
#include "systems/clients/s3/body.h"

#include <inttypes.h>
#include <stdlib.h>

#define SMALL_SIZE 32

struct body_shape body_shape(int64_t value, bool is_mixed) {
  const enum body_kind kind = is_mixed ? body_kind_of(value) : BODY_SMALL;
  size_t size = SMALL_SIZE + checksum(&value, sizeof value) % SMALL_SIZE;
  if (kind == BODY_LARGE)
    size += S3_LARGE_SIZE;
  if (kind == BODY_TWO_PARTS)
    size += S3_PART_SIZE;
  return (struct body_shape){size, (kind & BODIES_MULTIPART) != 0};
}

struct bytes body_make(int64_t value, bool is_mixed) {
  const size_t size = body_shape(value, is_mixed).size;
  struct bytes body = {0};
  struct random random;
  random_seed(&random, (uint64_t)value);
  bytes_append_format(&body, "%" PRId64 "\n", value);
  assert(body.size < SMALL_SIZE);
  while (body.size < size)
    bytes_append_le64(&body, random_next(&random));
  body.size = size;
  return body;
}

bool body_value(struct text body, bool is_mixed, int64_t *value) {
  char start[SMALL_SIZE + 1] = "";
  if (body.size < SMALL_SIZE)
    return false;
  memcpy(start, body.data, SMALL_SIZE);
  *value = strtoll(start, NULL, 10);
  struct bytes expected = body_make(*value, is_mixed);
  const bool is_equal = text_equal(body, text_of_bytes(&expected));
  bytes_free(&expected);
  return is_equal;
}
