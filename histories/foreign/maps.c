/* maps.c: extracts the EDN maps and JSON objects that are operations from a log, after any line prefix. */
#include <ctype.h>

#include "histories/foreign/resemblance.h"
#include "histories/foreign/rows.h"
#include "histories/foreign/translation.h"
#include "histories/jscan.h"
#include "histories/records/records.h"

/* The longest prefix that a logger is taken to write before an operation */
#define PREFIX_MAX 200

/* Returns true if the object from `offset` to the end of the lines is a header or may be an operation. */
static bool belongs_to_history(const struct translation *translation, size_t offset) {
  struct fields *fields = &translation->foreign->fields;
  struct bytes *lines = &translation->foreign->lines;
  *bytes_reserve(lines, 1) = '\n';
  fields_read(fields, text_make(lines->data + offset, lines->size - offset), &translation->dialect->members,
              NAMES_OF_RECORDS);
  return (translation->foreign->count == 0 && fields_are_header(fields)) || fields_may_be_operation(fields);
}

/* Appends the map or object at `at`, and returns its end. Returns NULL if it is neither, or is not closed
 * before `end`. */
static const char *take_map(const char *at, const char *end, struct foreign *foreign) {
  struct bytes *lines = &foreign->lines;
  const size_t size = lines->size;
  foreign->sets = 0; /* The previous map may have been no operation. */
  struct edn edn = edn_make(text_make(at + 1, (size_t)(end - at) - 1));
  const char first = edn_peek(&edn);
  const char *after = NULL;
  if (first == '"') {
    after = translation_take_object(at, end, lines);
  } else if (first == ':') {
    edn = edn_make(text_make(at, (size_t)(end - at)));
    after = foreign_take_edn(foreign, &edn) ? edn.at : NULL;
  }
  if (!after)
    lines->size = size;
  return after;
}

/* Fails if a line of the text between two maps resembles an operation, and so must not be skipped. */
static int check_skipped(struct translation *translation, const char *at, const char *to,
                         struct error *error) {
  for (const char *end; at < to && !read_budget_spent(translation->budget); at = end + 1) {
    end = memchr(at, '\n', (size_t)(to - at)) ?: to;
    if (resembles_operation(text_make(at, (size_t)(end - at)), &translation->dialect->members))
      return translation_defect(translation, at, UNREADABLE_OPERATION, error);
  }
  return 0;
}

/* Returns why the object that ends the lines, from `offset` on, must not be skipped, or NULL. */
static const char *find_unread(struct translation *translation, size_t offset) {
  const struct bytes *lines = &translation->foreign->lines;
  const struct text object = text_make(lines->data + offset, lines->size - offset);
  const struct name_map *renames = &translation->dialect->members;
  if (!jscan_is_valid(object.data, object.size))
    return resembles_operation(object, renames) ? UNREADABLE_OPERATION : NULL;
  return fields_hold_operation(&translation->foreign->fields, renames) ? ENCLOSED_OPERATION : NULL;
}

/* Returns true if the second line of the operation from `at` to `end` begins like the prefix of its first, as
 * after `cat -n`. That prefix would be read as a part of its value. */
static bool repeats_prefix(const struct translation *translation, const char *at, const char *end) {
  const char *second = memchr(at, '\n', (size_t)(end - at));
  if (!second++)
    return false;
  const char *first = at;
  while (first > translation->begin && first[-1] != '\n' && at - first < PREFIX_MAX)
    first--;
  if (isblank((unsigned char)*first)) {
    first = trim(text_make(first, (size_t)(end - first))).data;
    second = trim(text_make(second, (size_t)(end - second))).data;
  }
  if (first == at || at - first >= PREFIX_MAX)
    return false;
  return *first == *second || (isalnum((unsigned char)*first) && isalnum((unsigned char)*second));
}

/* Returns true if as many braces close as open. The line was then written to its end. */
static bool is_closed(const char *at, const char *end) {
  int64_t depth = 0;
  for (; at < end; at++)
    depth += (*at == '{') - (*at == '}');
  return depth <= 0;
}

/* Extracts the maps that are operations, and skips other maps entirely. After the first unterminated map,
 * every map must end on its own line, so that the text is not scanned repeatedly. */
int translate_maps(struct translation *translation, struct error *error) {
  struct bytes *lines = &translation->foreign->lines;
  const char *last_end = translation->begin, *checked = translation->begin, *previous = NULL;
  bool over_lines = true, are_objects = true;
  for (const char *at = translation->begin;
       !read_budget_spent(translation->budget) &&
       (at = memchr(at, '{', (size_t)(translation->end - at))) != NULL;) {
    const size_t size = lines->size;
    const char *newline = memchr(at, '\n', (size_t)(translation->end - at)),
               *line_end = newline ? newline : translation->end;
    const char *after = take_map(at, over_lines ? translation->end : line_end, translation->foreign);
    const bool begins_like_previous =
        !after && (previous ? text_equal(translation_first_name(translation, at),
                                         translation_first_name(translation, previous))
                            : translation->foreign->count > 0 && at == translation->begin);
    /* A prefix may have braces too, as in {request=7}. */
    const char *name = translation_first_name(translation, at).data;
    const bool is_map = name < translation->end && (*name == '"' || *name == ':');
    const bool is_damaged =
        !after && is_map &&
        (begins_like_previous || holds(at, line_end, ":process") || holds(at, line_end, "\"process\""));
    if ((after || is_damaged) && check_skipped(translation, checked, at, error) != 0)
      return ERR_BAD_INPUT;
    if (is_damaged && is_closed(at, line_end))
      return translation_defect(translation, at, UNREADABLE_OPERATION, error);
    if (is_damaged)
      return translation_end_torn(translation, at, "process", at, "unterminated operation", error);
    checked = after ?: checked;
    if (after && belongs_to_history(translation, size)) {
      if (repeats_prefix(translation, at, after))
        return translation_defect(translation, at, PREFIXED_LINES, error);
      translation_note_text(translation, last_end, at);
      translation_end_logged_line(translation, last_end, at);
      previous = at;
      last_end = after;
      are_objects &= !holds(at, after, ":process");
    } else {
      const bool is_object = after && *name == '"';
      const char *problem = is_object ? find_unread(translation, size) : NULL;
      if (problem)
        return translation_defect(translation, at, problem, error);
      lines->size = size;
    }
    if (!after && is_map)
      over_lines = false;
    at = after ? after : at + 1;
  }
  if (check_skipped(translation, checked, translation->end, error) != 0)
    return ERR_BAD_INPUT;
  translation_note_text(translation, last_end, translation->end);
  if (!are_objects)
    translation->foreign->text_line = 0;
  return 0;
}

void translate_record_lines(struct translation *translation) {
  struct foreign *foreign = translation->foreign;
  for (const char *at = translation->begin, *end;
       (end = memchr(at, '\n', (size_t)(translation->end - at))) != NULL; at = translation->taken = end + 1) {
    const struct text line = text_make(at, (size_t)(end - at));
    const struct text_place place = translation_place(translation, at);
    if (foreign->records && records_add_if_plain(foreign->records, line, place))
      continue;
    const bool is_object = *at == '{' && jscan_is_valid(line.data, line.size);
    if (!is_object && memchr(line.data, '{', line.size))
      return;
    bytes_append(&foreign->lines, line.data, line.size);
    if (is_object && belongs_to_history(translation, foreign->line_start)) {
      translation_end_line(translation, at);
      continue;
    }
    foreign->lines.size = foreign->line_start;
    if (memchr(line.data, '\0', line.size) || resembles_operation(line, &translation->dialect->members))
      return;
    if (foreign->text_line == 0 && !is_ignorable(line))
      foreign->text_line = place.line;
  }
}
