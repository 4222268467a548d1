#include "harness/common/live.h"

#include <limits.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "harness/common/document.h"
#include "harness/common/terminal.h"

/* Interval between status lines when the output is not a terminal. */
#define QUIET_INTERVAL_NS (5 * NS_PER_S)

void live_open(struct live *live, FILE *out) {
  *live = (struct live){.out = out, .terminal = terminal_rewrites(out)};
}

/* Minimum width of a truncated name, in columns. A shorter one would be unrecognisable. */
#define SHORTENED_MIN 10

static size_t add(struct bytes *line, size_t room, const char *text) {
  const size_t gap = line->size > 0 ? 2 : 0, taken = gap + text_columns(text);
  if (taken > room)
    return room;
  bytes_append_format(line, "%s%s", gap > 0 ? "  " : "", text);
  return room - taken;
}

/* Appends as much of `text` as fits into `room` columns, with an ellipsis if it is truncated. Appends nothing
 * if the text would have to be cut to fewer than SHORTENED_MIN columns. Returns the columns left. */
static size_t add_shortened(struct bytes *line, size_t room, const char *text) {
  if (2 + text_columns(text) <= room || room < 2 + SHORTENED_MIN)
    return add(line, room, text);
  bytes_append_format(line, "  %.*s…", (int)text_fitting(text, room - 3), text);
  return 0;
}

static void describe_primary(const struct live_status *facts, bool narrow, char *out, size_t size) {
  if (facts->leaderless && !facts->primary)
    *out = '\0';
  else if (facts->primary && facts->term == 0)
    snprintf(out, size, "primary %s", facts->primary);
  else if (facts->primary)
    snprintf(out, size, "%s%s term %llu", narrow ? "" : "primary ", facts->primary,
             (unsigned long long)facts->term);
  else
    snprintf(out, size, "no primary");
}

/* Returns the name of the phase or, during the main load phase, the active faults. */
static const char *activity_of(const struct live_status *facts) {
  if (facts->phase)
    return facts->phase;
  return facts->faults[0] ? facts->faults : "no fault";
}

char *live_text(const struct live_status *facts, size_t columns) {
  const char *violation = facts->is_weak ? "INVALID" : "NOT LINEARIZABLE";
  struct bytes line = {0};
  char elapsed[32], primary[64], rate[COUNT_TEXT_SIZE], count[COUNT_TEXT_SIZE], text[COUNT_TEXT_SIZE + 16];
  const char *activity = activity_of(facts);
  snprintf(elapsed, sizeof elapsed, "%6.1f s", (double)facts->elapsed_ns / 1e9);
  describe_primary(facts, false, primary, sizeof primary);
  const size_t needed = text_columns(elapsed) + 2 + text_columns(activity) + 2 + text_columns(primary) +
                        (facts->violation ? 2 + strlen(violation) : 0);
  const bool narrow = needed > columns;
  if (narrow)
    describe_primary(facts, true, primary, sizeof primary);
  size_t room = add(&line, columns, narrow ? elapsed + strspn(elapsed, " ") : elapsed);
  if (facts->violation)
    room = add(&line, room, violation);
  /* Truncate a long list of faults to leave space for the primary, but not below SHORTENED_MIN columns. */
  const size_t reserved = 2 + text_columns(primary);
  const bool both = room >= reserved + 2 + SHORTENED_MIN;
  room = add_shortened(&line, both ? room - reserved : room, activity) + (both ? reserved : 0);
  if (primary[0])
    room = add(&line, room, primary);
  snprintf(text, sizeof text, "%s/s", count_text(facts->rate, rate));
  const struct {
    const char *name;
    int64_t count;
  } counts[] = {{"ok", facts->ok}, {"fail", facts->fail}, {"info", facts->info}};
  size_t left = add(&line, room, text);
  for (size_t i = 0; i < ARRAY_SIZE(counts) && left < room; i++) {
    room = left;
    snprintf(text, sizeof text, "%s %s", counts[i].name, count_text(counts[i].count, count));
    left = add(&line, room, text);
  }
  bytes_append_u8(&line, 0);
  return (char *)line.data;
}

/* Writes `record` as one line and releases it. */
static void append_record(FILE *out, json_t *record) {
  if (out && record && json_dumpf(record, out, JSON_COMPACT) == 0 && fputc('\n', out) != EOF)
    fflush(out);
  json_decref(record);
}

void live_record(FILE *out, const struct live_status *facts) {
  append_record(out,
                json_pack("{s:I, s:I, s:s?, s:I, s:I, s:I, s:I, s:s?, s:I, s:b, s:o, s:b}", "time_ns",
                          (json_int_t)time_monotonic_ns(), "elapsed_ns", (json_int_t)facts->elapsed_ns,
                          "phase", facts->phase, "rate", (json_int_t)facts->rate, "ok", (json_int_t)facts->ok,
                          "fail", (json_int_t)facts->fail, "info", (json_int_t)facts->info, "primary",
                          facts->primary, "term", (json_int_t)facts->term, "leaderless", facts->leaderless,
                          "faults", document_text(facts->faults), "violation", facts->violation));
}

void live_record_end(FILE *out) {
  append_record(out, json_pack("{s:s}", "phase", "checking the history"));
  if (out)
    fclose(out);
}

/* Returns true if a write would block, as on a full pipe or on a terminal after Ctrl-S. */
static bool is_stalled(FILE *out) {
  struct pollfd output = {.fd = fileno(out), .events = POLLOUT};
  return output.fd >= 0 && poll(&output, 1, 0) == 0;
}

static void erase_line(struct live *live) {
  if (live->shown)
    fputs("\r\033[K", live->out);
  live->shown = false;
}

/* A pipe that is ready takes PIPE_BUF bytes without blocking. */
static void print_waiting(struct live *live) {
  struct bytes *waiting = &live->waiting;
  while (waiting->size > 0 && !is_stalled(live->out)) {
    const size_t size = MIN(waiting->size, PIPE_BUF / 2);
    erase_line(live);
    fwrite(waiting->data, 1, size, live->out);
    fflush(live->out);
    waiting->size -= size;
    memmove(waiting->data, waiting->data + size, waiting->size);
  }
  if (waiting->size == 0)
    bytes_free(waiting);
}

void live_line(struct live *live, const char *line) {
  print_waiting(live);
  const int64_t now_ns = time_monotonic_ns();
  if ((!live->terminal && now_ns - live->printed_ns < QUIET_INTERVAL_NS) || live->waiting.size > 0 ||
      is_stalled(live->out))
    return;
  live->printed_ns = now_ns;
  if (live->terminal)
    fprintf(live->out, "\r\033[K%.*s", (int)text_fitting(line, terminal_columns(live->out) - 1), line);
  else
    fprintf(live->out, "%s\n", line);
  fflush(live->out);
  live->shown = live->terminal;
}

void live_show(struct live *live, const struct live_status *facts) {
  /* Leave the last column empty, because some terminals wrap after writing to it. */
  char *line = live_text(facts, live->terminal ? terminal_columns(live->out) - 1 : SIZE_MAX / 2);
  live_line(live, line);
  free(line);
}

void live_print(struct live *live, const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  char *message;
  const int size = vasprintf(&message, format, arguments);
  va_end(arguments);
  if (size < 0)
    return;
  bytes_append_format(&live->waiting, "%s\n", message);
  free(message);
  print_waiting(live);
}

void live_close(struct live *live) {
  erase_line(live);
  if (live->waiting.size > 0)
    fwrite(live->waiting.data, 1, live->waiting.size, live->out);
  bytes_free(&live->waiting);
  fflush(live->out);
}
