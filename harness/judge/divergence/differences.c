/* differences.c: compares the dumps of several nodes. Objects are compared by the names of their members, and
 * lists by their items. The dumps stay text, so a number of any size is compared exactly. */
#include <stdlib.h>

#include "harness/judge/divergence/internal.h"
#include "histories/canonical.h"
#include "histories/jscan.h"

#define RECORD_SIZE_MAX 120 /* A value up to this size says more as a whole than in its parts. */

struct comparison {
  size_t count; /* Of dumps */
  const char *path[JSCAN_MAX_DEPTH + 1];
  size_t depth;
  struct differences *found;
};

/* A member or an item in one dump. The name of an item is its canonical text. */
struct part {
  char *name;
  size_t dump, position;
  struct text value;
};

struct parts {
  struct part *all;
  size_t count, capacity;
};

/* ---- Parts ---- */

static void add_part(struct parts *parts, struct part part) {
  ARRAY_MAKE_ROOM(parts->all, parts->count, parts->capacity);
  parts->all[parts->count++] = part;
}

static void add_members(struct parts *parts, size_t dump, struct text object) {
  struct jscan json = jscan_make(object.data, object.size);
  struct jscan_string key;
  struct text value;
  for (jscan_begin_object(&json); jscan_next_member(&json, &key) && jscan_skip(&json, &value);) {
    char *name = xmalloc(key.raw.size + 1);
    name[jscan_unescape(&key, name)] = '\0';
    add_part(parts, (struct part){name, dump, .value = value});
  }
}

static void add_items(struct parts *parts, size_t dump, struct text list) {
  struct jscan json = jscan_make(list.data, list.size);
  struct text value;
  size_t position = 0;
  for (jscan_begin_array(&json); jscan_next_element(&json) && jscan_skip(&json, &value);) {
    struct bytes name = {};
    canonical_append(value, &name);
    add_part(parts, (struct part){strndup((const char *)name.data, name.size), dump, position++, value});
    bytes_free(&name);
  }
}

static int by_name(const void *a, const void *b) {
  const struct part *first = a, *second = b;
  return strverscmp(first->name, second->name) ?: COMPARE(first->position, second->position);
}

static int by_position(const void *a, const void *b) {
  return COMPARE(((const struct part *)a)->position, ((const struct part *)b)->position);
}

/* Returns the end of the parts that have the name of the one at `start`. */
static size_t end_of_name(const struct parts *parts, size_t start) {
  size_t end = start + 1;
  while (end < parts->count && strcmp(parts->all[end].name, parts->all[start].name) == 0)
    end++;
  return end;
}

static void sort_parts(struct parts *parts, int (*order)(const void *, const void *)) {
  if (parts->count > 0)
    qsort(parts->all, parts->count, sizeof *parts->all, order);
}

static void free_parts(struct parts *parts) {
  for (size_t i = 0; i < parts->count; i++)
    free(parts->all[i].name);
  free(parts->all);
}

/* ---- The comparison ---- */

/* `item` is "" for a member, and for an item of a list the end of its name. `repeats` may be NULL. */
static void add_difference(const struct comparison *comparison, const char *item, const struct text *values,
                           const size_t *repeats) {
  if (comparison->found->count++ >= DIFFERENCES_MAX)
    return;
  struct difference *added = &comparison->found->first[comparison->found->count - 1];
  struct bytes name = {};
  for (size_t i = 0; i < comparison->depth; i++) {
    words_add(&added->path, "%s", comparison->path[i]);
    bytes_append_format(&name, "%s%s", i > 0 ? "/" : "", comparison->path[i]);
  }
  bytes_append_format(&name, "%s", item);
  added->name = (char *)name.data;
  added->is_item = item[0] != '\0';
  for (size_t i = 0; i < comparison->count; i++) {
    struct bytes value = {};
    if (values[i].data)
      bytes_append_format(&value, "%.*s", (int)values[i].size, values[i].data);
    if (repeats && repeats[i] > 1)
      bytes_append_format(&value, " (%zu times)", repeats[i]);
    added->values[i] = (char *)value.data;
  }
}

static bool are_equal(const struct comparison *comparison, const struct text *values,
                      bool (*equal)(struct text, struct text)) {
  for (size_t i = 0; i < comparison->count; i++)
    if (!values[i].data || !equal(values[0], values[i]))
      return false;
  return true;
}

/* Lists with the same items can still differ in their order. */
static void compare_order(const struct comparison *comparison, struct parts *parts) {
  assert(parts->count % comparison->count == 0);
  sort_parts(parts, by_position);
  for (const struct part *row = parts->all; row < parts->all + parts->count; row += comparison->count) {
    struct text values[CLUSTER_NODES_MAX] = {};
    for (size_t i = 0; i < comparison->count; i++)
      values[row[i].dump] = row[i].value;
    if (are_equal(comparison, values, canonical_equal))
      continue;
    char item[32];
    snprintf(item, sizeof item, "[%zu]", row->position);
    add_difference(comparison, item, values, NULL);
    return;
  }
}

static void compare_lists(const struct comparison *comparison, const struct text *lists) {
  const size_t before = comparison->found->count;
  struct parts parts = {};
  for (size_t i = 0; i < comparison->count; i++)
    add_items(&parts, i, lists[i]);
  sort_parts(&parts, by_name);
  for (size_t start = 0, end; start < parts.count; start = end) {
    struct text values[CLUSTER_NODES_MAX] = {};
    size_t repeats[CLUSTER_NODES_MAX] = {};
    end = end_of_name(&parts, start);
    for (const struct part *part = parts.all + start; part < parts.all + end; part++) {
      values[part->dump] = part->value;
      repeats[part->dump]++;
    }
    bool differs = false;
    for (size_t i = 1; i < comparison->count; i++)
      differs |= repeats[i] != repeats[0];
    if (differs)
      add_difference(comparison, "[]", values, repeats);
  }
  if (comparison->found->count == before)
    compare_order(comparison, &parts);
  free_parts(&parts);
}

static void compare_values(struct comparison *comparison, const struct text *values);

/* Returns true if each dump has the objects, with the same members, and they are short and flat, as a record
 * is. */
static bool are_records(const struct comparison *comparison, const struct text *objects,
                        const struct parts *members) {
  for (size_t i = 0; i < comparison->count; i++)
    if (objects[i].size > RECORD_SIZE_MAX)
      return false;
  for (size_t i = 0; i < members->count; i++)
    if (members->all[i].value.data[0] == '{')
      return false;
  for (size_t start = 0, end; start < members->count; start = end) {
    end = end_of_name(members, start);
    if (end - start != comparison->count)
      return false;
  }
  return true;
}

/* If a node lacks a whole group of objects, those objects are the entries. */
static bool is_group(const struct parts *members) {
  for (size_t i = 0; i < members->count; i++)
    if (members->all[i].value.data[0] != '{')
      return false;
  return members->count > 0;
}

static void compare_members(struct comparison *comparison, const struct parts *members) {
  assert(comparison->depth < ARRAY_SIZE(comparison->path));
  for (size_t start = 0, end; start < members->count; start = end) {
    struct text values[CLUSTER_NODES_MAX] = {};
    end = end_of_name(members, start);
    for (const struct part *part = members->all + start; part < members->all + end; part++)
      values[part->dump] = part->value;
    comparison->path[comparison->depth++] = members->all[start].name;
    compare_values(comparison, values);
    comparison->depth--;
  }
}

static void compare_objects(struct comparison *comparison, const struct text *objects, bool is_everywhere) {
  struct parts members = {};
  for (size_t i = 0; i < comparison->count; i++)
    if (objects[i].data)
      add_members(&members, i, objects[i]);
  sort_parts(&members, by_name);
  const bool descends = is_everywhere ? comparison->depth == 0 || !are_records(comparison, objects, &members)
                                      : is_group(&members);
  if (descends)
    compare_members(comparison, &members);
  else if (!are_equal(comparison, objects, canonical_equal))
    add_difference(comparison, "", objects, NULL);
  free_parts(&members);
}

static void compare_values(struct comparison *comparison, const struct text *values) {
  if (are_equal(comparison, values, text_equal))
    return;
  size_t present = 0, objects = 0, lists = 0;
  bool is_long = comparison->depth == 0;
  for (const struct text *value = values; value < values + comparison->count; value++) {
    present += value->data != NULL;
    objects += value->data && value->data[0] == '{';
    lists += value->data && value->data[0] == '[';
    is_long |= value->size > RECORD_SIZE_MAX;
  }
  if (objects == present)
    compare_objects(comparison, values, present == comparison->count);
  else if (lists == comparison->count && is_long)
    compare_lists(comparison, values);
  else if (!are_equal(comparison, values, canonical_equal))
    add_difference(comparison, "", values, NULL);
}

/* Appends a JSON string as the list of its lines. */
static void split_lines(struct text string, struct bytes *list) {
  bytes_append_u8(list, '[');
  for (size_t i = 0; i < string.size; i++) {
    const bool is_escape = string.data[i] == '\\';
    if (is_escape && string.data[i + 1] == 'n')
      bytes_append_format(list, "\",\"");
    else
      bytes_append(list, string.data + i, is_escape ? 2 : 1);
    i += is_escape;
  }
  bytes_append_format(list, "]");
}

void differences_find(const struct text *dumps, size_t count, struct differences *found) {
  assert(count > 0 && count <= CLUSTER_NODES_MAX);
  struct bytes lists[CLUSTER_NODES_MAX] = {};
  struct text values[CLUSTER_NODES_MAX];
  for (size_t i = 0; i < count; i++) {
    struct jscan json = jscan_make(dumps[i].data, dumps[i].size);
    jscan_skip(&json, &values[i]); /* Drops the white space around the value. */
    if (values[i].data[0] != '"')
      continue;
    split_lines(values[i], &lists[i]);
    values[i] = text_of_bytes(&lists[i]);
  }
  *found = (struct differences){};
  compare_values(&(struct comparison){.count = count, .found = found}, values);
  for (size_t i = 0; i < count; i++)
    bytes_free(&lists[i]);
}

void differences_free(struct differences *found) {
  for (size_t i = 0; i < found->count && i < DIFFERENCES_MAX; i++) {
    words_free(&found->first[i].path);
    free(found->first[i].name);
    for (size_t dump = 0; dump < CLUSTER_NODES_MAX; dump++)
      free(found->first[i].values[dump]);
  }
}
