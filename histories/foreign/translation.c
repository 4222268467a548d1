#include "histories/foreign/translation.h"

#include <inttypes.h>
#include <string.h>

#include "histories/foreign/rows.h"

static struct text_place place_of(struct translation *translation, const char *at) {
  const char *newline;
  while ((newline = memchr(translation->counted, '\n', (size_t)(at - translation->counted))) != NULL) {
    translation->line++;
    translation->counted = translation->line_start = newline + 1;
  }
  translation->counted = at;
  return (struct text_place){translation->line, (uint32_t)(at - translation->line_start + 1)};
}

void translation_end_line(struct translation *translation, const char *at) {
  const struct text_place place = place_of(translation, at);
  bytes_append_u8(&translation->foreign->lines, '\n');
  bytes_append(&translation->foreign->places, &place, sizeof place);
}

bool is_fence(const char *line, const char *end) {
  while (line < end && (*line == ' ' || *line == '\t'))
    line++;
  return end - line >= 3 && (memcmp(line, "```", 3) == 0 || memcmp(line, "~~~", 3) == 0);
}

static bool is_ignorable(struct text line) {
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
      foreign->text_line = place_of(translation, from).line;
    from = newline ? newline + 1 : to;
  }
}

int translation_defect(struct translation *translation, const char *at, const char *problem,
                       struct error *error) {
  const struct text_place place = place_of(translation, at);
  return error_set(error, ERR_BAD_INPUT,
                   "%s:%" PRIu32 ":%" PRIu32 ": %s; see docs/reference/history-formats.md for the formats",
                   translation->name, place.line, place.column, problem);
}

/* Returns true if no other operation begins after the one at `at`. */
static bool is_last(const struct translation *translation, const char *at, const char *word) {
  const size_t size = strlen(word);
  const char *own = memmem(at, (size_t)(translation->end - at), word, size);
  return !own || !memmem(own + size, (size_t)(translation->end - own) - size, word, size);
}

int translation_end_torn(struct translation *translation, const char *at, const char *word,
                         const char *problem_at, const char *problem, struct error *error) {
  struct foreign *foreign = translation->foreign;
  if (foreign->places.size == 0 || (word && !is_last(translation, at, word)))
    return translation_defect(translation, problem_at, problem, error);
  foreign->torn_line = place_of(translation, at).line;
  return 0;
}

/* Newlines are allowed only between tokens. One inside a string is replaced with another control character,
 * so that the parser still rejects it. */
const char *translation_take_object(const char *at, const char *end, struct bytes *lines) {
  char *copy = (char *)bytes_reserve(lines, (size_t)(end - at) + 1);
  size_t size = 0, depth = 0;
  bool string = false, escaped = false;
  for (; at < end; at++) {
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
  return NULL;
}
