#include "harness/store/logs/excerpts.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/secrets/secrets.h"
#include "harness/common/html.h"
#include "harness/store/privacy/place.h"
#include "harness/store/privacy/private.h"

#define LINE_BYTES_MAX 600u
#define SIMILAR_MAX 3u
#define NOTABLE_MAX 10u /* Lines beyond the limit of a range */

int log_excerpt_open(const char *run, const char *name) {
  const struct root root = {"run", run};
  struct place directory, file;
  if (place_of_root(&root, &directory) != 0)
    return -1;
  const int status = place_below(&directory, name, &file);
  place_close(&directory);
  if (status != 0)
    return -1;
  if (S_ISREG(file.info.st_mode) && !privacy_file_has_key(file.fd) && lseek(file.fd, 0, SEEK_SET) == 0)
    return file.fd;
  place_close(&file);
  return -1;
}

/* Lines are similar if they differ only in words with digits, such as times and ids. */
static uint64_t shape_of(const char *line, size_t size) {
  uint64_t shape = 0, word = 0;
  bool has_digit = false;
  for (size_t i = 0; i <= size; i++) {
    const unsigned char byte = i < size ? (unsigned char)line[i] : ' ';
    if (isalnum(byte) || byte > 127) {
      word = word * 131 + byte;
      has_digit |= isdigit(byte) != 0;
    } else {
      shape = has_digit || word == 0 ? shape : hash_word(shape ^ word);
      word = 0;
      has_digit = false;
    }
  }
  return shape;
}

static bool is_notable(const char *line, size_t size) {
  static const char stems[][5] = {"erro", "warn", "fata", "pani", "lead", "mast", "prim", "elec", "roll"};
  for (size_t at = 0; at + 4 <= size; at++) {
    if (!isalpha((unsigned char)line[at]) || (at > 0 && isalpha((unsigned char)line[at - 1])))
      continue;
    for (size_t i = 0; i < ARRAY_SIZE(stems); i++)
      if ((line[at] | ' ') == stems[i][0] && strncasecmp(line + at, stems[i], 4) == 0)
        return true;
  }
  return false;
}

static void append_line(struct bytes *page, const char *line, size_t size) {
  char text[LINE_BYTES_MAX + 1];
  size_t used = 0, at = 0;
  for (; at < size && used < LINE_BYTES_MAX; at++) {
    const size_t colour =
        line[at] == '\033' && line[at + 1] == '[' ? 2 + strspn(line + at + 2, "0123456789;") : 0;
    if (colour > 0 && line[at + colour] == 'm')
      at += colour;
    else if (line[at] == '\0' || line[at] == '\t' || line[at] == '\r')
      text[used++] = ' ';
    else
      text[used++] = line[at];
  }
  text[used] = '\0';
  html_text(page, text);
  html_raw(page, at < size ? " …\n" : "\n");
}

struct shape {
  uint64_t hash;
  size_t count;
};

/* Appends the lines that begin before `limit`. The text is NUL-terminated at `end`. */
static size_t append_lines(struct bytes *page, const char *at, const char *limit, const char *end,
                           size_t most) {
  struct hash_table shapes = {0};
  size_t count = 0, omitted = 0;
  assert(limit <= end && *end == '\0');
  for (size_t size; at < limit; at += size + 1) {
    size = (size_t)(((const char *)memchr(at, '\n', (size_t)(end - at)) ?: end) - at);
    const size_t head = size < LINE_BYTES_MAX ? size : LINE_BYTES_MAX;
    const bool has_room = count < most || (count < most + NOTABLE_MAX && is_notable(at, head));
    struct shape *shape = has_room ? hash_table_add(&shapes, sizeof *shape, shape_of(at, head)) : NULL;
    if (shape && shape->count++ < SIMILAR_MAX) {
      append_line(page, at, size);
      count++;
    } else {
      omitted++;
    }
  }
  if (omitted > 0)
    html_format(page, "<i>… and %zu %s line%s</i>\n", omitted, count < most ? "similar" : "more",
                omitted == 1 ? "" : "s");
  hash_table_free(&shapes, sizeof(struct shape));
  return count < most ? count : most;
}

size_t log_excerpt_append(struct bytes *page, int fd, struct log_range range) {
  assert(range.from >= 0 && range.from <= range.to);
  const uint64_t whole = (uint64_t)(range.to - range.from);
  const size_t before = range.from > 0, wanted = whole < range.most_bytes ? whole : range.most_bytes,
               capacity = before + wanted + LINE_BYTES_MAX + SECRET_SIZE_MAX;
  char *text = xmalloc(capacity + 1);
  const ssize_t got = pread(fd, text, capacity, range.from - (int64_t)before);
  const size_t size = got > 0 ? (size_t)got : 0, limit = before + wanted < size ? before + wanted : size;
  text[size] = '\0';
  mask_text(text, size, MASK_LOG);
  const char *start = before ? memchr(text, '\n', size) : text;
  const size_t count =
      start ? append_lines(page, start + before, text + limit, text + size, range.most_lines) : 0;
  if (limit < before + whole)
    html_format(page, "<i>… the rest, up to byte %lld of the log, was not read</i>\n", (long long)range.to);
  free(text);
  return count;
}
