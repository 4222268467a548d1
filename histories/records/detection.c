/* detection.c: tells records from invocations and other objects. */
#include "histories/foreign/etcd/etcd.h"
#include "histories/records/records.h"
#include "histories/transaction.h"

static bool is_of_nemesis(const struct fields *fields) {
  return is_nemesis(without_quotes(fields_get(fields, FIELD_PROCESS)));
}

static bool is_invocation(const struct fields *fields) {
  for (size_t i = 0; i < fields->count; i++)
    if (fields->all[i].role == FIELD_TYPE && has_word(" invoke ", without_quotes(fields->all[i].json)))
      return true;
  return false;
}

static bool has_request(const struct fields *fields) {
  for (size_t i = 0; i < fields->count; i++) {
    const struct field *field = &fields->all[i];
    if (field->name.is_of_input || has_word(" input ", field->path) ||
        ((field->role == FIELD_F || field->role == FIELD_TYPE) &&
         function_named(without_quotes(field->json)) != FUNCTION_OTHER))
      return true;
  }
  return false;
}

bool fields_are_record(const struct fields *fields) {
  bool has[FIELD_ROLES] = {false};
  for (size_t i = 0; i < fields->count; i++)
    has[fields->all[i].role] = true;
  if (is_of_nemesis(fields))
    return false;
  if (has[FIELD_CALL])
    return ((has[FIELD_RETURN] || has[FIELD_DURATION]) && (has[FIELD_PROCESS] || has[FIELD_VALUE])) ||
           has_request(fields);
  return has[FIELD_DURATION] && (has[FIELD_RETURN] || has[FIELD_TIME]) &&
         (has[FIELD_VALUE] || has[FIELD_RESULT]) &&
         (has_request(fields) || (has[FIELD_RETURN] && is_transaction(fields_get(fields, FIELD_VALUE))));
}

bool fields_may_be_record(const struct fields *fields) {
  return fields_are_record(fields) || has_request(fields) ||
         (fields_find(fields, FIELD_F) && fields_find(fields, FIELD_CALL) && !is_of_nemesis(fields));
}

enum history_format records_recognise_line(struct text line, const struct name_map *members,
                                           struct fields *fields) {
  fields_read(fields, line, members, NAMES_OF_RECORDS);
  if (is_invocation(fields) && !is_of_nemesis(fields))
    return FORMAT_LINES;
  if (etcd_is_operation(line))
    return FORMAT_ETCD;
  return fields_are_record(fields) ? FORMAT_RECORDS : FORMAT_ANY;
}

enum history_format records_recognise(struct text lines, const struct name_map *members) {
  enum history_format format = FORMAT_ANY;
  struct fields fields = {0};
  struct bytes line = {0};
  for (size_t at = 0; at < lines.size && format == FORMAT_ANY; at += line.size + 1) {
    const char *begin = lines.data + at, *newline = memchr(begin, '\n', lines.size - at);
    bytes_clear(&line);
    bytes_append(&line, begin, newline ? (size_t)(newline - begin) : lines.size - at);
    *bytes_reserve(&line, 1) = '\0';
    format = records_recognise_line(text_of_bytes(&line), members, &fields);
  }
  bytes_free(&line);
  fields_free(&fields);
  return format;
}
