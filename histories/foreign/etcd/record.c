#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "histories/foreign/etcd/record.h"
#include "histories/jscan.h"

void etcd_members(struct text object, const struct text *names, size_t count, struct text *found) {
  struct jscan json = jscan_make(object.data, object.size);
  struct jscan_string key;
  struct text span;
  bool met[ETCD_MEMBERS] = {false};
  size_t missing = count;
  assert(count <= ETCD_MEMBERS);
  memset(found, 0, count * sizeof *found);
  if (!object.data || jscan_peek(&json) != '{')
    return;
  jscan_begin_object(&json);
  while (missing > 0 && jscan_next_member(&json, &key) && jscan_skip(&json, &span)) {
    char room[64];
    const struct text name = jscan_resolve(&key, room, sizeof room);
    for (size_t i = 0; i < count; i++)
      if (!met[i] && text_equal(name, names[i])) {
        met[i] = true;
        missing--;
        found[i] = *span.data == 'n' ? (struct text){0} : span;
      }
  }
}

struct text etcd_member(struct text object, const char *name) {
  const struct text wanted = text_of(name);
  struct text found;
  etcd_members(object, &wanted, 1, &found);
  return found;
}

int64_t etcd_number(struct text span) {
  struct jscan json = jscan_make(span.data, span.size);
  int64_t value = 0;
  return span.data && jscan_signed(&json, &value) ? value : 0;
}

bool etcd_is_given(struct text string) {
  return string.size > 2;
}

bool etcd_is_true(struct text span) {
  return text_equal(span, text_of("true"));
}

struct text etcd_list(struct text list) {
  return list.data && *list.data == '[' ? list : text_of("[]");
}

/* etcd records a value of at least this many bytes as its hash. */
#define HASHED_SIZE 20

/* Returns the 32-bit FNV-1a hash of a long value, or an absent text for a short one. */
static struct text hash_value(struct etcd *etcd, const struct jscan_string *value) {
  bytes_clear(&etcd->value);
  char *plain = (char *)bytes_reserve(&etcd->value, value->raw.size);
  const size_t size = jscan_unescape(value, plain);
  if (size < HASHED_SIZE)
    return (struct text){0};
  uint32_t hash = 2166136261;
  for (size_t i = 0; i < size; i++)
    hash = (hash ^ (unsigned char)plain[i]) * 16777619;
  return text_make(etcd->hash, (size_t)snprintf(etcd->hash, sizeof etcd->hash, "%" PRIu32, hash));
}

struct text etcd_value(struct etcd *etcd, struct text object) {
  const struct text value = etcd_member(object, "Value"), text = etcd_member(value, "Value"),
                    hash = etcd_member(value, "Hash");
  if (!etcd_is_given(text))
    return hash.data && etcd_number(hash) != 0 ? hash : text_of("\"\"");
  struct jscan json = jscan_make(text.data, text.size);
  struct jscan_string string;
  const struct text hashed = text.size > HASHED_SIZE && jscan_take_string(&json, &string)
                                 ? hash_value(etcd, &string)
                                 : (struct text){0};
  return hashed.data ? hashed : text;
}
