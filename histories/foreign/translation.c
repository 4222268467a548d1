#include "histories/foreign/translation.h"

#include <ctype.h>
#include <string.h>
#include <sys/param.h>

#include "histories/foreign/recorders.h"
#include "histories/foreign/resemblance.h"
#include "histories/foreign/rows.h"
#include "histories/foreign/torn.h"

struct text_place translation_place(struct translation *translation, const char *at) {
  const char *newline;
  while ((newline = memchr(translation->counted, '\n', (size_t)(at - translation->counted))) != NULL) {
    translation->line++;
    translation->counted = translation->line_start = newline + 1;
  }
  translation->counted = at;
  const uint32_t before = translation->line_start == translation->begin ? translation->first_column : 0;
  return (struct text_place){translation->line, before + (uint32_t)(at - translation->line_start + 1)};
}

/* Returns true if the last line has a set where the order of a list matters. */
static bool lacks_order(const struct translation *translation) {
  struct foreign *foreign = translation->foreign;
  const uint8_t *all = foreign->lines.data, *end = all + foreign->lines.size - 1,
                *line = all + foreign->line_start;
  assert(foreign->sets != 0 && *end == '\n');
  if (foreign->sets & SET_OF_STEPS)
    return true;
  if (!fields_read(&foreign->fields, text_make(line, (size_t)(end - line)), &translation->dialect->members,
                   NAMES_OF_RECORDS) ||
      has_word(" invoke fail info ", without_quotes(fields_get(&foreign->fields, FIELD_TYPE))))
    return false;
  return (foreign->sets & SET_IN_READ_STEP) ||
         function_named(function_renamed(translation->dialect, fields_get(&foreign->fields, FIELD_F))) ==
             FUNCTION_DRAIN;
}

void translation_end_line(struct translation *translation, const char *at) {
  struct foreign *foreign = translation->foreign;
  const struct text_place place = translation_place(translation, at);
  bytes_append_u8(&foreign->lines, '\n');
  if (foreign->sets != 0 && foreign->unordered_line == 0 && lacks_order(translation))
    foreign->unordered_line = place.line;
  foreign->sets = 0;
  foreign_take_line(foreign, place);
}

void translation_end_logged_line(struct translation *translation, const char *after_last, const char *at) {
  const size_t in_line = translation_place(translation, at).column - (size_t)1;
  const size_t size = MIN(in_line, (size_t)(at - after_last));
  append_logged_time(&translation->foreign->lines, translation->foreign->line_start,
                     text_make(at - size, size));
  translation_end_line(translation, at);
}

bool is_fence(const char *line, const char *end) {
  while (line < end && (*line == ' ' || *line == '\t'))
    line++;
  return end - line >= 3 && (memcmp(line, "```", 3) == 0 || memcmp(line, "~~~", 3) == 0);
}

bool is_ignorable(struct text line) {
  line = trim(line);
  return line.size == 0 || is_fence(line.data, line.data + line.size);
}

void translation_note_text(struct translation *translation, const char *from, const char *to) {
  struct foreign *foreign = translation->foreign;
  if (from > translation->begin) {
    const char *newline = memchr(from, '\n', (size_t)(to - from));
    from = newline ? newline + 1 : to;
  }
  while (from < to && foreign->text_line == 0 && !read_budget_spent(translation->budget)) {
    const char *newline = memchr(from, '\n', (size_t)(to - from)), *end = newline ? newline : to;
    if ((newline || to == translation->end) && !is_ignorable(text_make(from, (size_t)(end - from))))
      foreign->text_line = translation_place(translation, from).line;
    from = newline ? newline + 1 : to;
  }
}

int translation_defect(struct translation *translation, const char *at, const char *problem,
                       struct error *error) {
  const struct text_place place = translation_place(translation, at);
  const char *end = memchr(at, '\n', (size_t)(translation->end - at)) ?: translation->end;
  const struct text line = text_make(translation->line_start, (size_t)(end - translation->line_start));
  return foreign_defect(translation->name, place, error, "%s%s", problem, conversion_advice(line));
}

#define NAME_SIZE_MAX 64

struct text translation_first_name(const struct translation *translation, const char *at) {
  const char *end = at + 1;
  while (end < translation->end && isspace((unsigned char)*end))
    end++;
  const char *begin = end;
  while (end < translation->end && end - begin < NAME_SIZE_MAX && !isspace((unsigned char)*end) &&
         (*end != ':' || end == begin))
    end++;
  return text_make(begin, (size_t)(end - begin));
}

static bool is_repeated(const struct translation *translation, const char *at, struct text word) {
  const char *own = memmem(at, (size_t)(translation->end - at), word.data, word.size);
  return own && memmem(own + word.size, (size_t)(translation->end - own) - word.size, word.data, word.size);
}

/* Returns true if no other operation begins after the one at `at`. If the earlier operations lack the word,
 * or are in earlier pieces, the name of the first member serves too. */
static bool is_last(const struct translation *translation, const char *at, struct text word) {
  const struct text name = translation_first_name(translation, at);
  return !is_repeated(translation, at, word) &&
         (*at != '{' || name.size <= 1 ||
          memmem(translation->begin, (size_t)(at - translation->begin), word.data, word.size) ||
          !is_repeated(translation, at, name));
}

int translation_end_torn(struct translation *translation, const char *at, const char *word,
                         const char *problem_at, const char *problem, struct error *error) {
  struct foreign *foreign = translation->foreign;
  if (foreign->count == 0 || (word && !is_last(translation, at, text_of(word))))
    return translation_defect(translation, problem_at, problem, error);
  foreign->torn_line = translation_place(translation, at).line;
  foreign->has_torn_result = torn_close(text_make(at, (size_t)(translation->end - at)),
                                        &translation->dialect->members, &foreign->lines);
  if (foreign->has_torn_result && translation->dialect->takes_torn_end)
    translation_end_line(translation, at);
  else
    foreign->lines.size = foreign->line_start;
  return 0;
}

/* Newlines are allowed only between tokens. One inside a string is replaced with another control character,
 * so that the parser still rejects it. */
const char *translation_take_object(const char *at, const char *end, struct bytes *lines) {
  static const bool is_special[256] = {
      ['\n'] = true, ['"'] = true, ['\\'] = true, ['{'] = true, ['}'] = true, ['['] = true, [']'] = true};
  char *copy = (char *)bytes_reserve(lines, (size_t)(end - at) + 1);
  size_t size = 0, depth = 0;
  bool string = false, escaped = false;
  for (; at < end; at++) {
    if (!is_special[(unsigned char)*at]) {
      copy[size++] = *at;
      escaped = false;
      continue;
    }
    if (*at == '\n')
      copy[size++] = string ? '\r' : ' ';
    else
      copy[size++] = *at;
    if (escaped) {
      escaped = false;
    } else if (*at == '"') {
      string = !string;
    } else if (string) {
      escaped = *at == '\\';
    } else if (*at == '{' || *at == '[') {
      depth++;
    } else if ((*at == '}' || *at == ']') && --depth == 0) {
      lines->size += size;
      return at + 1;
    }
  }
  lines->size += size;
  return NULL;
}
