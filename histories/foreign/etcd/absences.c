/* absences.c: adds the reads that a complete range implies: a key that it does not list was absent.
 *
 * One such call for every key ever written would be mostly redundant, because most of those keys were deleted
 * long ago. So this file walks all changes and lists in time order, and adds a call only if the key may have
 * been present. */
#include <stdlib.h>
#include <string.h>

#include "histories/arena.h"
#include "histories/foreign/etcd/calls.h"
#include "histories/jscan.h"

#define UNKNOWN SIZE_MAX

/* The start or end of a change or a list. */
struct point {
  int64_t time_ns;
  bool is_end, is_list;
  size_t number; /* Index of the change or list */
};

struct key {
  struct text json, name;
  /* Number of the key's puts that have begun, and number of those that have not ended yet */
  size_t puts, open_puts;
  /* Index of the point since which the key is certainly absent; UNKNOWN if it may be present */
  size_t gone_since;
  size_t shown_by; /* 1 + the index of the last list that contained the key; 0 if none did */
};

struct absence_walk {
  struct etcd_calls *calls;
  const struct etcd_change *changes;
  const struct etcd_list *lists;
  struct history *texts; /* Interns the keys */
  struct key *keys;      /* Indexed by number, from 1 */
  size_t key_count, key_capacity;
  /* For each change: the number of puts of its key that had begun before it; UNKNOWN if one of them had not
   * ended */
  size_t *puts_before;
  size_t *begun; /* For each list: the index of the point at which it began */
};

static struct text unescape(struct history *texts, struct text json) {
  struct jscan scanner = jscan_make(json.data, json.size);
  struct jscan_string string = {0};
  if (jscan_peek(&scanner) != '"' || !jscan_take_string(&scanner, &string) || !string.escaped)
    return string.raw;
  char *name = xmalloc(string.raw.size + (size_t)1);
  const size_t size = jscan_unescape(&string, name);
  const struct text copy = history_copy_text(texts, name, size);
  free(name);
  return copy;
}

static struct key *find_key(struct absence_walk *walk, struct text json) {
  const struct text numbered = history_text(walk->texts, json.data, json.size);
  while (walk->key_count <= numbered.number) {
    ARRAY_MAKE_ROOM(walk->keys, walk->key_count, walk->key_capacity);
    walk->keys[walk->key_count++] = (struct key){0};
  }
  struct key *key = &walk->keys[numbered.number];
  if (!key->json.data) {
    key->json = numbered;
    key->name = unescape(walk->texts, json);
  }
  return key;
}

/* ---- Changes ---- */

static void begin_change(struct absence_walk *walk, size_t number) {
  struct key *key = find_key(walk, walk->changes[number].key);
  walk->puts_before[number] = key->open_puts == 0 ? key->puts : UNKNOWN;
  if (!walk->changes[number].is_put)
    return;
  key->puts++;
  key->open_puts++;
  key->gone_since = UNKNOWN;
}

static void end_change(struct absence_walk *walk, size_t number, size_t point) {
  struct key *key = find_key(walk, walk->changes[number].key);
  if (walk->changes[number].is_put)
    key->open_puts--;
  else if (walk->puts_before[number] == key->puts && key->gone_since == UNKNOWN)
    key->gone_since = point;
}

/* ---- Lists ---- */

static int compare_names(struct text a, struct text b) {
  return bytes_order(a.data, a.size, b.data, b.size);
}

/* Returns true if the name is in the range. In etcd, an `end` of one zero byte means no upper bound. */
static bool is_between(struct text name, struct text start, struct text end) {
  const bool open = end.size == 1 && *end.data == '\0';
  return compare_names(name, start) >= 0 && (open || compare_names(name, end) < 0);
}

static void mark_shown(struct absence_walk *walk, size_t number) {
  const struct text found = walk->lists[number].found;
  struct jscan pairs = jscan_make(found.data, found.size);
  struct jscan_string member;
  struct text json;
  jscan_begin_array(&pairs);
  while (jscan_next_element(&pairs) && jscan_peek(&pairs) == '{') {
    jscan_begin_object(&pairs);
    while (jscan_next_member(&pairs, &member) && jscan_skip(&pairs, &json))
      if (jscan_string_is(&member, "Key"))
        find_key(walk, json)->shown_by = number + 1;
  }
}

static void end_list(struct absence_walk *walk, size_t number) {
  const struct etcd_list *list = &walk->lists[number];
  const struct text start = unescape(walk->texts, list->start), end = unescape(walk->texts, list->end);
  mark_shown(walk, number);
  walk->calls->interval = list->interval;
  walk->calls->place = list->place;
  for (size_t i = 1; i < walk->key_count; i++) {
    const struct key *key = &walk->keys[i];
    const bool gone = key->gone_since != UNKNOWN && key->gone_since <= walk->begun[number];
    if (!gone && key->shown_by != number + 1 && is_between(key->name, start, end))
      etcd_calls_add(walk->calls, "get", key->json, (struct text){0}, (struct text){0});
  }
}

/* ---- Changes and lists in time order ---- */

static int compare_points(const void *a, const void *b) {
  const struct point *x = a, *y = b;
  return COMPARE(x->time_ns, y->time_ns) ?: x->is_end - y->is_end;
}

static void add_points(struct bytes *points, const struct interval *interval, bool is_list, size_t number) {
  const struct point begin = {interval->call_ns, false, is_list, number},
                     end = {interval->return_ns, true, is_list, number};
  bytes_append(points, &begin, sizeof begin);
  if (!interval->unknown)
    bytes_append(points, &end, sizeof end);
}

static void walk_points(struct absence_walk *walk, const struct point *points, size_t count) {
  for (size_t i = 0; i < count; i++) {
    const size_t number = points[i].number;
    if (points[i].is_list && points[i].is_end)
      end_list(walk, number);
    else if (points[i].is_list)
      walk->begun[number] = i;
    else if (points[i].is_end)
      end_change(walk, number, i);
    else
      begin_change(walk, number);
  }
}

void etcd_calls_add_absences(struct etcd_calls *calls) {
  const size_t change_count = calls->changes.size / sizeof(struct etcd_change),
               list_count = calls->lists.size / sizeof(struct etcd_list);
  if (list_count == 0)
    return;
  struct absence_walk walk = {
      .calls = calls,
      .changes = (const struct etcd_change *)(const void *)calls->changes.data,
      .lists = (const struct etcd_list *)(const void *)calls->lists.data,
      .texts = history_new(),
      .puts_before = xcalloc(change_count + 1, sizeof(size_t)),
      .begun = xcalloc(list_count, sizeof(size_t)),
  };
  struct bytes points = {0};
  for (size_t i = 0; i < change_count; i++)
    add_points(&points, &walk.changes[i].interval, false, i);
  for (size_t i = 0; i < list_count; i++)
    add_points(&points, &walk.lists[i].interval, true, i);
  const size_t count = points.size / sizeof(struct point);
  struct point *sorted = (struct point *)(void *)points.data;
  qsort(sorted, count, sizeof *sorted, compare_points);
  walk_points(&walk, sorted, count);
  bytes_free(&points);
  free(walk.puts_before);
  free(walk.begun);
  free(walk.keys);
  history_free(walk.texts);
}
