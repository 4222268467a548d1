/* sdk_lines.c: turns the lines of Antithesis's SDKs into lines of a log, and leaves out repetitions. */
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/process/assertions.h"
#include "histories/jscan.h"
#include "nemesis/output/internal.h"

#define MARKER "\"antithesis_assert\""
#define NAME_BYTES 240 /* A class has the name. */
#define DETAILS_BYTES 2000
/* Without cgo, the Go SDK reports this as failed. It only means that Antithesis could not guide the program.
 */
#define CGO_PROPERTY "Go application under test compiled with CGO enabled"

/* A flood of one kind must not use up the place of a failure. */
static const size_t limits[SDK_KINDS] = {
    [SDK_DECLARED] = 5000, [SDK_REACHED] = 5000, [SDK_FAILED] = 100, [SDK_UNREADABLE] = 3};
static const char *const states[] = {
    [SDK_DECLARED] = "declared", [SDK_REACHED] = "reached", [SDK_FAILED] = "failed"};

enum { ID, ASSERT_TYPE, DISPLAY_TYPE, HIT, MUST_HIT, CONDITION, LOCATION, DETAILS, MEMBERS };

/* Takes ownership of `record`. */
static void write_record(const struct sdk_lines *lines, const char *client, json_t *record) {
  json_object_set_new(record, "time_ns", json_integer(time_monotonic_ns()));
  if (*client)
    json_object_set_new(record, "client", json_string(as_utf8(client)));
  char *json = json_dumps(record, JSON_COMPACT);
  struct bytes line = {0};
  bytes_append_format(&line, LOGGED_ASSERTION "%s\n", json);
  const int log = open(lines->log, O_WRONLY | O_CREAT | O_APPEND | O_NONBLOCK | O_CLOEXEC, 0644);
  if (log >= 0) {
    file_write_all(log, line.data, line.size);
    close(log);
  }
  bytes_free(&line);
  free(json);
  json_decref(record);
}

/* Returns true if the text is to be logged: it is new for its kind, and within the limit. */
static bool admit(struct sdk_lines *lines, enum sdk_kind kind, struct text text) {
  struct hash_table *seen = &lines->seen[kind];
  const uint64_t key = checksum(text.data, text.size);
  if (hash_table_find(seen, sizeof key, key))
    return false;
  if (seen->count < limits[kind]) {
    hash_table_add(seen, sizeof key, key);
    return true;
  }
  if (!lines->is_truncated && kind != SDK_UNREADABLE) {
    lines->is_truncated = true;
    write_record(lines, "", json_pack("{s:b}", "truncated", true));
  }
  return false;
}

static bool is_string(struct text json) {
  return json.data && *json.data == '"';
}

/* Returns the value of a JSON string, or "" for anything else. The caller frees it. */
static char *string_of(struct text json) {
  if (!is_string(json))
    return xstrdup("");
  char *text = xcalloc(json.size, 1);
  jscan_unescape(&(struct jscan_string){without_quotes(json), true}, text);
  return text;
}

/* Long texts that differ only at their ends stay different. */
static json_t *string_within(struct text text, int size) {
  struct bytes out = {0};
  if (text.size <= (size_t)size)
    bytes_append_format(&out, "%.*s", (int)text.size, text.data);
  else
    bytes_append_format(&out, "%.*s... %08" PRIx32, size, text.data,
                        (uint32_t)checksum(text.data, text.size));
  json_t *json = json_string(as_utf8((const char *)out.data));
  bytes_free(&out);
  return json;
}

static json_t *short_string(struct text json) {
  char *text = string_of(json);
  json_t *result = string_within(text_of(text), NAME_BYTES);
  free(text);
  return result;
}

static json_t *place_of(struct text location) {
  static const char *const names[] = {"file", "begin_line"};
  struct text found[ARRAY_SIZE(names)];
  if (!location.data || !jscan_some_members(location, names, ARRAY_SIZE(names), found) ||
      !is_string(found[0]))
    return NULL;
  json_t *file = short_string(found[0]);
  json_t *place = json_sprintf("%s:%ld", json_string_value(file), strtol(found[1].data ?: "0", NULL, 10));
  json_decref(file);
  return place;
}

static bool is(struct text json, const char *spelling) {
  return text_equal(json, text_of(spelling));
}

/* A line whose `hit` is false only declares. `must_hit` tells Reachable from Unreachable. */
static enum sdk_kind kind_of(const struct text *found) {
  const bool is_always = is(found[ASSERT_TYPE], "\"always\""),
             is_sometimes = is(found[ASSERT_TYPE], "\"sometimes\""),
             is_place = is(found[ASSERT_TYPE], "\"reachability\"");
  if (!is_string(found[ID]) || !(is_always || is_sometimes || is_place) || !spells_flag(found[HIT]) ||
      !spells_flag(found[MUST_HIT]) || (!is_place && !spells_flag(found[CONDITION])))
    return SDK_UNREADABLE;
  if (is(found[HIT], "false"))
    return SDK_DECLARED;
  if (is_place)
    return is(found[MUST_HIT], "true") ? SDK_REACHED : SDK_FAILED;
  if (is(found[CONDITION], "true"))
    return SDK_REACHED;
  return is_always ? SDK_FAILED : SDK_DECLARED;
}

/* Two processes that share a file may overwrite the end of each other's lines, so the last marker counts. */
static struct text assertion_in(struct text line) {
  const char *end = line.data + line.size, *last = NULL;
  for (const char *at = line.data; (at = memmem(at, (size_t)(end - at), MARKER, strlen(MARKER)));)
    last = at += strlen(MARKER);
  if (!last)
    return (struct text){0};
  const char *colon = memchr(last, ':', (size_t)(end - last));
  struct jscan json = colon ? jscan_make(colon + 1, (size_t)(end - colon - 1)) : jscan_make(end, 0);
  struct text object;
  return jscan_skip(&json, &object) ? object : text_of("");
}

void sdk_lines_take(struct sdk_lines *lines, const char *client, struct text line, bool is_complete) {
  static const char *const names[MEMBERS] = {"id",       "assert_type", "display_type", "hit",
                                             "must_hit", "condition",   "location",     "details"};
  const struct text object = assertion_in(line);
  struct text found[MEMBERS];
  if (!object.data)
    return;
  const enum sdk_kind kind =
      jscan_some_members(object, names, MEMBERS, found) ? kind_of(found) : SDK_UNREADABLE;
  if (kind == SDK_UNREADABLE) {
    if (is_complete && admit(lines, kind, line))
      write_record(lines, client, json_pack("{s:o}", "unreadable", string_within(line, NAME_BYTES)));
    return;
  }
  if (is(found[ID], "\"" CGO_PROPERTY "\"") || !admit(lines, kind, found[ID]))
    return;
  const bool has_details = kind == SDK_FAILED && !spells_null(found[DETAILS]);
  write_record(
      lines, client,
      json_pack("{s:s, s:o, s:o, s:b, s:o*, s:o*}", "state", states[kind], "name", short_string(found[ID]),
                "type",
                short_string(is_string(found[DISPLAY_TYPE]) ? found[DISPLAY_TYPE] : found[ASSERT_TYPE]),
                "must_be_reached", is(found[MUST_HIT], "true"), "place", place_of(found[LOCATION]), "details",
                has_details ? string_within(found[DETAILS], DETAILS_BYTES) : NULL));
}
