#include "harness/common/document.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/formats/formats.h"

int document_write(const char *path, const json_t *document, struct error *error) {
  char *text = json_dumps(document, JSON_INDENT(2) | JSON_PRESERVE_ORDER);
  if (!text)
    return error_set(error, ERR_BAD_INPUT, "%s: cannot write JSON: a string is not valid UTF-8", path);
  struct bytes content = {0};
  bytes_append_format(&content, "%s\n", text);
  free(text);
  const int status = file_replace(path, content.data, content.size, error);
  bytes_free(&content);
  return status;
}

json_t *document_read(const char *path, struct error *error) {
  struct bytes content = {0};
  if (file_read_regular(path, DOCUMENT_MAX_SIZE, &content, error) != 0) {
    bytes_free(&content);
    return NULL;
  }
  json_error_t defect;
  const size_t mark = text_mark_size(text_make(content.data, content.size));
  json_t *document = json_loadb((const char *)content.data + mark, content.size - mark, 0, &defect);
  if (!document)
    error_set(error, ERR_BAD_INPUT, "%s:%d: invalid JSON: %s", path, defect.line, defect.text);
  bytes_free(&content);
  return document;
}

int document_write_in(const char *directory, const char *name, json_t *document, struct error *error) {
  char *path = path_join(directory, name);
  stored_stamp(stored_kind_of(name), document);
  const int status = document_write(path, document, error);
  free(path);
  return status;
}

json_t *document_read_in(const char *directory, const char *name, struct error *error) {
  char *path = path_join(directory, name);
  json_t *document = document_read(path, error);
  if (stored_upgrade(stored_kind_of(name), path, document, error) != 0) {
    json_decref(document);
    document = NULL;
  }
  free(path);
  return document;
}

int64_t document_integer(const json_t *object, const char *member, int64_t otherwise) {
  const json_t *value = json_object_get(object, member);
  return json_is_integer(value) ? (int64_t)json_integer_value(value) : otherwise;
}

double document_number(const json_t *object, const char *member, double otherwise) {
  const json_t *value = json_object_get(object, member);
  return json_is_number(value) ? json_number_value(value) : otherwise;
}

bool document_boolean(const json_t *object, const char *member, bool otherwise) {
  const json_t *value = json_object_get(object, member);
  return json_is_boolean(value) ? json_is_true(value) : otherwise;
}

const char *document_string(const json_t *object, const char *member, const char *otherwise) {
  const json_t *value = json_object_get(object, member);
  return json_is_string(value) ? json_string_value(value) : otherwise;
}

bool document_is(const json_t *object, const char *member, const char *value) {
  return strcmp(document_string(object, member, ""), value) == 0;
}

bool document_lists(const json_t *array, const char *text) {
  for (size_t i = 0; i < json_array_size(array); i++)
    if (text_equal(text_of(json_string_value(json_array_get(array, i))), text_of(text)))
      return true;
  return false;
}

json_t *document_text(const char *text) {
  const size_t size = strlen(text);
  json_t *string = NULL;
  for (size_t cut = 0; !string && cut < 4 && cut <= size; cut++)
    string = json_stringn(text, size - cut);
  if (string)
    return string;
  char *copy = xstrdup(text);
  for (char *at = copy; *at; at++)
    if ((unsigned char)*at >= 0x80)
      *at = '?';
  string = json_string(copy);
  free(copy);
  return string;
}

void document_print(json_t *object) {
  char *text = json_dumps(object, JSON_COMPACT | JSON_PRESERVE_ORDER);
  if (text)
    printf("%s\n", text);
  fflush(stdout);
  free(text);
  json_decref(object);
}

const char *count_text(int64_t count, char out[COUNT_TEXT_SIZE]) {
  char digits[24];
  const int length = snprintf(digits, sizeof digits, "%" PRId64, count);
  size_t used = 0;
  for (int i = 0; i < length; i++) {
    if (i > 0 && (length - i) % 3 == 0 && digits[i - 1] != '-')
      out[used++] = ' ';
    out[used++] = digits[i];
  }
  out[used] = '\0';
  return out;
}

struct quantity quantity_of(int64_t count, const char *noun) {
  const size_t length = strlen(noun);
  assert(length > 0 && length < COUNT_TEXT_SIZE - strlen(" es"));
  const char *plural = noun[length - 1] == 's' ? "es" : "s";
  struct quantity quantity;
  char number[COUNT_TEXT_SIZE];
  snprintf(quantity.text, sizeof quantity.text, "%s %s%s", count_text(count, number), noun,
           count == 1 ? "" : plural);
  return quantity;
}

const char *duration_text(int64_t duration_ns, char out[COUNT_TEXT_SIZE]) {
  static const struct {
    double size_ns;
    const char *name;
  } units[] = {{1e9, "s"}, {1e6, "ms"}, {1e3, "µs"}, {1, "ns"}};
  size_t unit = 0;
  while (unit + 1 < ARRAY_SIZE(units) && (double)duration_ns < units[unit].size_ns)
    unit++;
  const double value = (double)duration_ns / units[unit].size_ns;
  int decimals = 2;
  if (units[unit].size_ns == 1 || value >= 100)
    decimals = 0;
  else if (value >= 10)
    decimals = 1;
  snprintf(out, COUNT_TEXT_SIZE, "%.*f %s", decimals, value, units[unit].name);
  return out;
}

static bool ends_with(const char *text, const char *end) {
  const size_t size = strlen(text), length = strlen(end);
  return size >= length && strcmp(text + size - length, end) == 0;
}

const char *figure_text(const char *member, const json_t *number, char out[COUNT_TEXT_SIZE]) {
  static const struct {
    const char *end;
    double size_ns;
  } times[] = {{"_ns", 1}, {"_us", 1e3}, {"_ms", 1e6}, {"seconds", 1e9}};
  for (size_t i = 0; i < ARRAY_SIZE(times); i++)
    if (ends_with(member, times[i].end))
      return duration_text((int64_t)(json_number_value(number) * times[i].size_ns), out);
  if (ends_with(member, "bytes"))
    return size_text((uint64_t)json_number_value(number), out);
  static const char *const counts[] = {"operations", "ok", "fail", "info"};
  for (size_t i = 0; i < ARRAY_SIZE(counts); i++)
    if (strcmp(member, counts[i]) == 0)
      return count_text(json_integer_value(number), out);
  if (json_is_real(number))
    snprintf(out, COUNT_TEXT_SIZE, "%.3g", json_real_value(number));
  else
    snprintf(out, COUNT_TEXT_SIZE, "%" JSON_INTEGER_FORMAT, json_integer_value(number));
  return out;
}

const char *size_text(uint64_t bytes, char out[COUNT_TEXT_SIZE]) {
  static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
  double size = (double)bytes;
  size_t unit = 0;
  for (; size >= 1024 && unit + 1 < ARRAY_SIZE(units); unit++)
    size /= 1024;
  snprintf(out, COUNT_TEXT_SIZE, "%.*f %s", unit == 0 ? 0 : 1, size, units[unit]);
  return out;
}

json_t *document_time(int64_t since_epoch_s) {
  const time_t time_s = since_epoch_s;
  struct tm utc = {};
  char text[32];
  gmtime_r(&time_s, &utc);
  strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &utc);
  return json_string(text);
}
