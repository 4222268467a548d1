#include "harness/store/logs/ending.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/secrets/secrets.h"
#include "harness/store/logs/excerpts.h"

struct log_ending log_ending_of_file(const char *run, const char *name, int64_t from, int64_t to) {
  const int fd = log_excerpt_open(run, name);
  if (fd < 0)
    return (struct log_ending){0};
  char *text = log_ending_read(fd, from, to);
  close(fd);
  mask_text(text, strlen(text), MASK_LOG);
  const struct log_ending ending = log_ending_in(text);
  free(text);
  return ending;
}

struct log_ending log_ending_of(const char *run, const char *node, int64_t from, int64_t to) {
  char name[64];
  snprintf(name, sizeof name, "nodes/%s/log", node);
  return log_ending_of_file(run, name, from, to);
}

char *log_last_lines(const char *path, int64_t from, int64_t to, size_t lines) {
  const int fd = open(path, O_RDONLY | O_CLOEXEC);
  if (fd < 0)
    return xstrdup("");
  char *text = log_ending_read(fd, from, to);
  close(fd);
  const size_t size = strlen(text);
  mask_text(text, size, MASK_LOG);
  char *copy = xstrdup(text);
  const struct log_ending ending = log_ending_in(copy);
  free(copy);
  const struct text all = text_make(text, size), last = text_last_lines(all, lines);
  struct bytes out = {};
  const char *panic = text + ending.offset;
  if (ending.is_panic && panic < last.data)
    bytes_append_format(&out, "  %s\n%s", shown(ending.line),
                        strchr(panic, '\n') + 1 < last.data ? "  " CUT_MARK "\n" : "");
  bytes_append_indented(&out, last, "  ");
  bytes_append_u8(&out, 0);
  free(text);
  return (char *)out.data;
}
