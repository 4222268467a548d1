#include "harness/store/logs/reading.h"

#include "harness/common/document.h"
#include "harness/store/logs/excerpts.h"
#include "harness/store/store.h"

bool log_lines_next(struct log_lines *log) {
  ssize_t length = getline(&log->line, &log->capacity, log->file);
  while (length > 0 && (log->line[length - 1] == '\n' || log->line[length - 1] == '\r'))
    log->line[--length] = '\0';
  for (ssize_t i = 0; i < length; i++)
    if (log->line[i] == '\0')
      log->line[i] = ' ';
  return length >= 0; // NOLINT(clang-analyzer-unix.Malloc): the owner frees the line
}

struct log_clock log_clock_open(const char *run, int node) {
  const int sizes = log_excerpt_open(run, STORE_LOG_SIZES);
  return (struct log_clock){node, sizes >= 0 ? fdopen(sizes, "r") : NULL};
}

void log_clock_close(struct log_clock *clock) {
  if (clock->sizes)
    fclose(clock->sizes);
}

int64_t log_clock_time_ns(struct log_clock *clock, int64_t offset) {
  char line[512];
  while (clock->size <= offset && clock->sizes && fgets(line, sizeof line, clock->sizes)) {
    json_t *mark = json_loads(line, 0, NULL);
    const json_t *size = json_array_get(json_object_get(mark, "bytes"), (size_t)clock->node - 1);
    clock->size = json_integer_value(size);
    clock->size_ns = document_integer(mark, "time_ns", 0);
    json_decref(mark);
  }
  return clock->size > offset ? clock->size_ns : 0;
}
