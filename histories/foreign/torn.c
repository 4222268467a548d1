#include "histories/foreign/torn.h"

#include "histories/foreign/translation.h"
#include "histories/jscan.h"

/* Each of these appends whole members, after the opening brace. */

static void copy_json_members(struct text torn, struct bytes *out) {
  struct bytes line = {0};
  translation_take_object(torn.data, torn.data + torn.size, &line);
  *bytes_reserve(&line, 1) = '\n';
  struct jscan json = jscan_make((const char *)line.data, line.size);
  struct jscan_string name;
  jscan_begin_object(&json);
  const char *begin = json.at, *end = begin;
  while (jscan_next_member(&json, &name) && jscan_skip(&json, NULL))
    end = json.at;
  bytes_append(out, begin, (size_t)(end - begin));
  bytes_free(&line);
}

static void copy_edn_members(struct edn edn, struct bytes *out) {
  const size_t start = out->size;
  for (size_t whole = start;; whole = out->size) {
    bytes_append(out, ",", whole > start);
    const bool has_name = edn_take(&edn, out);
    bytes_append_u8(out, ':');
    if (!has_name || !edn_take(&edn, out)) {
      out->size = whole;
      return;
    }
  }
}

static bool has_result(struct text object, const struct name_map *renames) {
  struct fields fields = {0};
  const bool has = fields_read(&fields, object, renames, NAMES_OF_RECORDS) &&
                   !has_word(" invoke fail info ", without_quotes(fields_get(&fields, FIELD_TYPE))) &&
                   (fields_find(&fields, FIELD_VALUE) || fields_find(&fields, FIELD_RESULT));
  fields_free(&fields);
  return has;
}

bool torn_close(struct text torn, const struct name_map *renames, struct bytes *out) {
  const size_t start = out->size;
  struct edn edn = edn_make(torn);
  if (edn_peek(&edn) != '{')
    return false;
  edn.at++;
  bytes_append_u8(out, '{');
  if (edn_peek(&edn) == ':')
    copy_edn_members(edn, out);
  else
    copy_json_members(torn, out);
  bytes_append_u8(out, '}');
  *bytes_reserve(out, 1) = '\n';
  if (!has_result(text_make(out->data + start, out->size - start), renames))
    out->size = start;
  return out->size > start;
}
