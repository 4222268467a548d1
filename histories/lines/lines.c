#include "histories/lines/lines.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "histories/lines/scan.h"

#define READ_SIZE ((size_t)256 << 10)
/* The largest file that can be loaded whole, limited by the size field of struct text. */
#define WHOLE_MAX_SIZE (UINT32_MAX - READ_SIZE)
/* Number of bytes needed to detect the type of a file. */
#define LOOK_SIZE ((size_t)4 << 10)

int lines_open(struct line_source *source, const char *path, struct read_budget *budget,
               struct error *error) {
  *source = (struct line_source){.name = path, .budget = budget};
  return packed_file_open_within(path, budget, &source->file, error);
}

void lines_from_memory(struct line_source *source, const char *name, const char *data, size_t size) {
  *source = (struct line_source){.name = name, .at = data, .left = size, .ended = true};
}

void lines_close(struct line_source *source) {
  packed_file_close(source->file);
  bytes_free(&source->buffer);
  source->file = NULL;
}

/* Makes room for one more read. Unlike bytes_reserve(), it survives a file that exceeds the memory. */
static int grow_buffer(struct line_source *source, struct error *error) {
  struct bytes *buffer = &source->buffer;
  if (buffer->capacity - buffer->size >= READ_SIZE)
    return 0;
  const size_t capacity = buffer->capacity > 0 ? 2 * buffer->capacity : READ_SIZE;
  unsigned char *data = realloc(buffer->data, capacity);
  if (!data)
    return error_set(
        error, ERR_NO_MEMORY,
        "%s: not enough memory to load more than %zu bytes of it; raise the memory limit, or use the "
        "JSON lines format, which is read line by line",
        source->name, buffer->size);
  buffer->data = data;
  buffer->capacity = capacity;
  return 0;
}

/* Moves the unread bytes to the front of the buffer and reads more after them. */
static int refill(struct line_source *source, struct error *error) {
  struct bytes *buffer = &source->buffer;
  if (source->left > 0 && source->at != (const char *)buffer->data)
    memmove(buffer->data, source->at, source->left);
  buffer->size = source->left;
  size_t got;
  int result = grow_buffer(source, error);
  source->at = (const char *)buffer->data;
  if (result == 0)
    result = read_budget_check(source->budget, source->name, error);
  if (result == 0)
    result = packed_file_read(source->file, buffer->data + buffer->size, READ_SIZE, &got, error);
  if (result != 0)
    return result;
  source->ended = got == 0;
  buffer->size += got;
  source->left = buffer->size;
  return 0;
}

int lines_look(struct line_source *source, struct error *error) {
  int result = 0;
  while (result == 0 && !source->ended && source->left < LOOK_SIZE)
    result = refill(source, error);
  const size_t mark = result == 0 ? text_mark_size(lines_beginning(source)) : 0;
  source->at += mark;
  source->left -= mark;
  return result;
}

int lines_advance(struct line_source *source, size_t size, struct error *error) {
  assert(size <= source->left);
  source->at += size;
  source->left -= size;
  int result = 0;
  while (result == 0 && !source->ended && source->left < READ_SIZE)
    result = refill(source, error);
  return result ?: source->left >= READ_SIZE;
}

static int line_too_long(const struct line_source *source, struct error *error) {
  return error_set(error, ERR_BAD_INPUT, "%s:%llu: the line is longer than %zu bytes: this is not a history",
                   source->name, (unsigned long long)source->number + 1, LINE_MAX_SIZE);
}

/* Returns true if the data has the end of a line or of an operation. Other tools write a whole history on one
 * line, so there the limit applies to each operation. */
static bool has_boundary(const char *data, size_t size) {
  for (const char *boundary = "\n}]\r"; *boundary; boundary++)
    if (memchr(data, *boundary, size))
      return true;
  return false;
}

int lines_look_at_all(struct line_source *source, struct error *error) {
  int result = 0;
  size_t unbroken_from = source->left;
  while (result == 0 && !source->ended && source->left <= WHOLE_MAX_SIZE) {
    const size_t before = source->left;
    result = refill(source, error);
    if (result != 0 || has_boundary(source->at + before, source->left - before)) {
      unbroken_from = source->left;
    } else if (source->left - unbroken_from > LINE_MAX_SIZE) {
      for (size_t i = 0; i < unbroken_from; i++)
        source->number += source->at[i] == '\n';
      result = line_too_long(source, error);
    }
  }
  if (result == 0 && source->left > WHOLE_MAX_SIZE)
    return error_set(error, ERR_BAD_INPUT,
                     "%s: a file of more than %zu bytes must be in the JSON lines format: see "
                     "histories/README.md",
                     source->name, WHOLE_MAX_SIZE);
  return result;
}

int lines_take_carriage_returns(struct line_source *source, struct error *error) {
  const struct text beginning = lines_beginning(source);
  if (beginning.size == 0 || memchr(beginning.data, '\n', beginning.size) ||
      !memchr(beginning.data, '\r', beginning.size - 1))
    return 0;
  const int result = lines_look_at_all(source, error);
  if (result != 0)
    return result;
  if (!source->file) {
    bytes_append(&source->buffer, source->at, source->left);
    source->at = (const char *)source->buffer.data;
  }
  char *text = (char *)source->buffer.data + (source->at - (const char *)source->buffer.data);
  for (size_t i = 0; i < source->left; i++)
    if (text[i] == '\r' && (i + 1 == source->left || text[i + 1] != '\n'))
      text[i] = '\n';
  return 0;
}

struct text lines_beginning(const struct line_source *source) {
  return text_make(source->at, source->left < READ_SIZE ? source->left : READ_SIZE);
}

/* Returns an unterminated last line, with a newline added in the source's own buffer. */
static int unfinished_line(struct line_source *source, struct line_text *line) {
  const size_t size = source->left;
  if (size == 0)
    return 0;
  if (source->buffer.size == 0)
    bytes_append(&source->buffer, source->at, size);
  assert(source->buffer.size == size ||
         source->at + size == (char *)source->buffer.data + source->buffer.size);
  bytes_append(&source->buffer, "\n", 1);
  *line =
      (struct line_text){(char *)source->buffer.data + source->buffer.size - 1 - size, size, false, false};
  source->left = 0;
  source->number++;
  return 1;
}

int lines_next(struct line_source *source, struct line_text *line, struct error *error) {
  size_t searched = 0;
  if (!source->file && read_budget_check(source->budget, source->name, error) != 0)
    return ERR_BUDGET; /* For a file, refill() checks the budget. */
  for (;;) {
    assert(source->at || source->left == 0);
    const char *end =
        source->left > searched ? memchr(source->at + searched, '\n', source->left - searched) : NULL;
    if (end) {
      const size_t size = (size_t)(end - source->at);
      if (size > LINE_MAX_SIZE)
        return line_too_long(source, error);
      source->at = end + 1;
      source->left -= size + 1;
      *line = (struct line_text){end - size, size, true, source->left >= SCAN_SIZE};
      source->number++;
      return 1;
    }
    if (source->left > LINE_MAX_SIZE)
      return line_too_long(source, error);
    if (source->ended)
      return unfinished_line(source, line);
    searched = source->left;
    const int result = refill(source, error);
    if (result != 0)
      return result;
  }
}

bool lines_split(struct line_source *source, uint64_t offset, struct line_source *rest) {
  struct line_text line = {0};
  *rest = (struct line_source){
      .name = source->name, .budget = source->budget, .file = packed_file_fork(source->file, offset)};
  const uint64_t held_to = packed_file_position(source->file);
  const bool found = rest->file && lines_next(rest, &line, NULL) > 0 && line.finished;
  const uint64_t cut = found ? offset + line.size + 1 : 0;
  if (!found || cut < held_to - source->left) {
    lines_close(rest);
    return false;
  }
  if (cut < held_to)
    source->left -= (size_t)(held_to - cut);
  packed_file_end_at(source->file, cut);
  return true;
}

bool line_is_blank(const struct line_text *line) {
  size_t i = 0;
  while (i < line->size && (line->data[i] == ' ' || line->data[i] == '\t' || line->data[i] == '\r'))
    i++;
  return i == line->size;
}
