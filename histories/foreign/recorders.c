#include "histories/foreign/recorders.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "histories/arena.h"
#include "histories/lines/put.h"

#define NUMBER_SIZE 64

/* Parses a number. Returns false if the text is not a number or is too long. */
static bool read_number(struct text json, double *value) {
  char copy[NUMBER_SIZE], *end;
  if (json.size == 0 || json.size >= sizeof copy || strchr("-0123456789", *json.data) == NULL)
    return false;
  memcpy(copy, json.data, json.size);
  copy[json.size] = '\0';
  *value = strtod(copy, &end);
  return *end == '\0' && isfinite(*value);
}

int64_t recorded_process(struct history *history, struct text name) {
  double value;
  if (read_number(name, &value) && value == floor(value) && fabs(value) < 9e15)
    return (int64_t)value;
  const int64_t process = -1 - (int64_t)history_text(history, name.data, name.size).number;
  history_name_process(history, process, name);
  return process;
}

int32_t recorded_node(struct history *history, struct text json) {
  const struct text name = json;
  if (json.size >= 3 && json.data[0] == '"') {
    const size_t before = json.data[1] == 'n' ? 2 : 1;
    json = text_make(json.data + before, json.size - before - 1);
  }
  int64_t node = json.size > 0 ? 0 : INT64_MAX;
  for (size_t i = 0; i < json.size && node <= INT32_MAX; i++)
    node = json.data[i] >= '0' && json.data[i] <= '9' ? 10 * node + (json.data[i] - '0') : INT64_MAX;
  history->arena->has_other_nodes |= node > INT32_MAX;
  if (node <= INT32_MAX)
    return (int32_t)node;
  if (spells_null(name))
    return NO_NODE;
  double number;
  if (read_number(name, &number) && number <= NO_NODE && number >= INT32_MIN)
    return (int32_t)number;
  return NO_NODE - 1 - (int32_t)(checksum(name.data, name.size) >> 34);
}

void append_logged_time(struct bytes *out, size_t start, struct text logged) {
  const struct text time = logged.size > 0 ? time_find(logged) : (struct text){0};
  if (!time.data || out->size == start || out->data[out->size - 1] != '}')
    return;
  const struct text object = text_make(out->data + start, out->size - start);
  if (!text_begins(object, text_of("{\"")) || text_begins(object, text_of("{\"history\"")))
    return;
  out->size--;
  PUT(out, ",\"logged_at\":\"");
  put(out, time.data, time.size);
  PUT(out, "\"}");
}
