#include "harness/store/logs/dated.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/secrets/secrets.h"
#include "harness/common/document.h"
#include "harness/store/logs/excerpts.h"
#include "harness/store/store.h"

#define LINE_BYTES_MAX (64 << 10)
#define CHUNK_BYTES (4 * LINE_BYTES_MAX)
#define MARGIN_BYTES (4 * SECRET_SIZE_MAX) /* Around a line, for a secret that spans several */

/* ---- The times ---- */

static void take_sizes(struct dated_logs *logs, const json_t *record) {
  const json_t *sizes = json_object_get(record, "bytes");
  for (size_t i = 0; i < json_array_size(sizes) && i < CLUSTER_NODES_MAX; i++) {
    struct dated_log *log = &logs->of[i];
    const struct log_growth last =
        log->growth_count > 0 ? log->growth[log->growth_count - 1] : (struct log_growth){};
    const struct log_growth growth = {json_integer_value(json_array_get(sizes, i)),
                                      document_integer(record, "time_ns", 0)};
    if (growth.size <= last.size || growth.time_ns < last.time_ns || growth.time_ns == LOG_UNDATED)
      continue;
    ARRAY_MAKE_ROOM(log->growth, log->growth_count, log->growth_capacity);
    log->growth[log->growth_count++] = growth;
  }
}

void dated_logs_open(const char *run, struct dated_logs *logs) {
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++) {
    char name[48];
    snprintf(name, sizeof name, "nodes/n%zu/log", i + 1);
    const int fd = log_excerpt_open(run, name);
    logs->of[i] = (struct dated_log){fd, .size = fd >= 0 ? lseek(fd, 0, SEEK_END) : 0};
  }
  const int fd = log_excerpt_open(run, STORE_LOG_SIZES);
  FILE *file = fd >= 0 ? fdopen(fd, "r") : NULL;
  if (!file)
    return;
  for (char line[512]; fgets(line, sizeof line, file);) {
    json_t *record = json_loads(line, 0, NULL);
    take_sizes(logs, record);
    json_decref(record);
  }
  fclose(file);
}

void dated_logs_close(struct dated_logs *logs) {
  for (struct dated_log *log = logs->of; log < logs->of + CLUSTER_NODES_MAX; log++) {
    if (log->fd >= 0)
      close(log->fd);
    free(log->growth);
    bytes_free(&log->chunk);
    bytes_free(&log->masked);
  }
}

/* ---- The lines ---- */

/* Makes the chunk hold the longest possible line at `next`, with its margins. */
static void fill_chunk(struct dated_log *log) {
  const int64_t end = log->start + (int64_t)log->chunk.size;
  if (log->next >= log->start && end >= MIN(log->next + LINE_BYTES_MAX + MARGIN_BYTES, log->size))
    return;
  /* A log that was truncated under its writer may have a hole of gigabytes. */
  const off_t data = lseek(log->fd, log->next, SEEK_DATA);
  log->next = data < 0 && errno == ENXIO ? log->size : MAX(data, log->next);
  log->start = MAX(log->next - MARGIN_BYTES, 0);
  bytes_clear(&log->chunk);
  bytes_clear(&log->masked);
  const ssize_t got = pread(log->fd, bytes_reserve(&log->chunk, CHUNK_BYTES), CHUNK_BYTES, log->start);
  log->chunk.size = got > 0 ? (size_t)got : 0;
}

bool dated_log_next(struct dated_log *log, struct log_line *line) {
  if (log->next >= log->size)
    return false;
  fill_chunk(log);
  const int64_t left = MIN(log->start + (int64_t)log->chunk.size, log->size) - log->next;
  if (left <= 0)
    return false;
  const char *text = (const char *)log->chunk.data + (log->next - log->start);
  const size_t most = (size_t)MIN(left, LINE_BYTES_MAX);
  const char *end = memchr(text, '\n', most);
  while (log->next_growth < log->growth_count && log->growth[log->next_growth].size <= log->next)
    log->next_growth++;
  *line = (struct log_line){
      log->next, log->next_growth < log->growth_count ? log->growth[log->next_growth].time_ns : LOG_UNDATED,
      text_make(text, end ? (size_t)(end - text) : most)};
  log->next += line->raw.size + (end != NULL);
  return true;
}

void dated_log_seek(struct dated_log *log, int64_t time_ns) {
  size_t earlier = 0;
  while (earlier < log->growth_count && log->growth[earlier].time_ns < time_ns)
    earlier++;
  log->next_growth = 0;
  log->next = earlier > 0 ? log->growth[earlier - 1].size - 1 : 0;
  /* A line has the time of its first byte, so this skips the rest of one. */
  if (earlier > 0)
    dated_log_next(log, &(struct log_line){});
}

void dated_log_quote(struct dated_log *log, const struct log_line *line, struct bytes *text) {
  assert(line->offset >= log->start &&
         (size_t)(line->offset - log->start) + line->raw.size <= log->chunk.size);
  if (log->masked.size == 0) {
    bytes_append(&log->masked, log->chunk.data, log->chunk.size);
    mask_text(log->masked.data, log->masked.size, MASK_LOG);
  }
  const char *masked = (const char *)log->masked.data + (line->offset - log->start);
  bytes_clear(text);
  char *out = (char *)bytes_reserve(text, line->raw.size + 1);
  for (size_t at = 0, colour; at < line->raw.size; at += colour ?: 1) {
    colour = text_colour_size(text_make(masked + at, line->raw.size - at));
    const bool is_blank = masked[at] == '\0' || masked[at] == '\t' || masked[at] == '\r';
    if (colour == 0)
      out[text->size++] = is_blank ? ' ' : masked[at];
  }
  while (text->size > 0 && out[text->size - 1] == ' ')
    text->size--;
  out[text->size] = '\0';
}
