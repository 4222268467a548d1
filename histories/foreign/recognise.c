#include "histories/foreign/recognise.h"

#include <sys/param.h>

#include "histories/foreign/translation.h"
#include "histories/jscan.h"

/* Number of bytes of the first object that are examined to detect the format. */
#define OBJECT_SIZE ((size_t)16 << 10)

/* Detects the format from the first object's members, in any order. If it is not an operation, the file is
 * treated as a log. */
static enum history_format recognise_members(struct jscan *json, const char *first_line_end) {
  static const char *const ours[] = {"process", "type", "f", "history", "index", "op"};
  struct jscan_string key;
  bool is_operation = false, is_empty = true;
  jscan_begin_object(json);
  while (jscan_next_member(json, &key)) {
    if (jscan_string_is(&key, "ClientId") || jscan_string_is(&key, "Input"))
      return FORMAT_ETCD;
    for (size_t i = 0; i < ARRAY_SIZE(ours); i++)
      is_operation |= jscan_string_is(&key, ours[i]);
    /* A logger writes its time as a string, and a history as a number. */
    is_operation |= jscan_string_is(&key, "time") && jscan_peek(json) != '"';
    is_empty = false;
    jscan_skip(json, NULL);
  }
  if (!is_operation && !is_empty && !json->problem)
    return FORMAT_LOG;
  return first_line_end && json->at > first_line_end ? FORMAT_ELLE : FORMAT_LINES;
}

static enum history_format recognise_object(const char *at, const char *end) {
  const size_t size = MIN((size_t)(end - at), OBJECT_SIZE);
  const char *newline = memchr(at, '\n', size);
  struct bytes copy = {0};
  translation_take_object(at, at + size, &copy);
  *bytes_reserve(&copy, 1) = '\n';
  struct jscan json = jscan_make((const char *)copy.data, copy.size);
  const bool has_lines = newline && (size_t)(newline - at) < copy.size;
  const enum history_format format = recognise_members(&json, has_lines ? json.begin + (newline - at) : NULL);
  bytes_free(&copy);
  return format;
}

enum history_format recognise_format(struct text beginning) {
  struct edn edn = edn_make(beginning);
  char next = edn_peek(&edn);
  const char open = next;
  if (open == '[' || open == '(') {
    if (edn_is_operation(edn))
      return FORMAT_EDN;
    edn.at++;
    next = edn_peek(&edn);
    if (next == '[' && edn_is_operation(edn))
      return FORMAT_EDN;
    if (next == (open == '[' ? ']' : ')'))
      return FORMAT_EDN;
  }
  if (next == '{') {
    const char *object = edn.at++;
    next = edn_peek(&edn);
    if (next == ':')
      return FORMAT_EDN;
    if (open != '(' && (next == '"' || next == '}')) {
      const enum history_format format = recognise_object(object, edn.end);
      return open == '[' && format == FORMAT_LINES ? FORMAT_ELLE : format;
    }
  }
  return FORMAT_LOG;
}
