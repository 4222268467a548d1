#include "harness/store/logs/ending.h"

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
