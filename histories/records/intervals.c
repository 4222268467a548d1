#include "histories/records/intervals.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

#include "histories/arena.h"
#include "histories/foreign/recorders.h"

/* Whole times with a decimal point are seconds below this. Larger ones are integers that passed through a
 * float. */
#define WHOLE_SECONDS_MAX 1e6

void intervals_add(struct intervals *intervals, struct timed_operation operation) {
  assert(operation.outcome == OUTCOME_INFO || operation.call_time <= operation.return_time);
  if (!intervals->texts)
    intervals->texts = history_new();
  struct history *texts = intervals->texts;
  operation.process = history_text(texts, operation.process.data, operation.process.size);
  operation.invocation = history_copy_text(texts, operation.invocation.data, operation.invocation.size);
  operation.completion = history_copy_text(texts, operation.completion.data, operation.completion.size);
  bytes_append(&intervals->operations, &operation, sizeof operation);
}

/* The order of events with the same time. */
enum event_rank { RANK_EARLY_COMPLETION, RANK_INVOCATION, RANK_COMPLETION };

struct timed_event {
  long double time;
  enum event_rank rank;
  size_t operation;
};

static int compare_events(const void *a, const void *b) {
  const struct timed_event *x = a, *y = b;
  return COMPARE(x->time, y->time) ?: COMPARE(x->rank, y->rank) ?: COMPARE(x->operation, y->operation);
}

struct interval_writer {
  struct timed_operation *operations;
  size_t count;
  struct foreign *foreign;
  bool has_fractions;
  int64_t unit_ns;      /* 0 leaves the unit to the parser. */
  bool *is_busy;        /* Indexed by the text number of a process */
  int64_t *spares;      /* For each operation without a process: its spare one */
  int64_t *idle_spares; /* A stack */
  size_t idle_count;
  int64_t next_spare;
  struct spare_uses uses;
};

static struct bytes sorted_events(struct interval_writer *writer, bool are_half_open) {
  struct bytes events = {0};
  for (size_t i = 0; i < writer->count; i++) {
    const struct timed_operation *operation = &writer->operations[i];
    const bool is_early = are_half_open && operation->call_time < operation->return_time;
    const struct timed_event both[] = {
        {operation->call_time, RANK_INVOCATION, i},
        {operation->return_time, is_early ? RANK_EARLY_COMPLETION : RANK_COMPLETION, i}};
    for (size_t j = 0; j < (operation->outcome == OUTCOME_INFO ? 1 : 2); j++) {
      bytes_append(&events, &both[j], sizeof *both);
      writer->has_fractions |= both[j].time != floorl(both[j].time);
      if (fabsl(both[j].time) * writer->unit_ns >= INT64_MAX)
        writer->unit_ns = 0;
    }
    double process;
    if (recorded_number(without_quotes(operation->process), &process) &&
        process >= (double)writer->next_spare && process < INT32_MAX)
      writer->next_spare = (int64_t)process + 1;
  }
  assert(events.data);
  qsort(events.data, events.size / sizeof(struct timed_event), sizeof(struct timed_event), compare_events);
  return events;
}

static void write_line(const struct interval_writer *writer, const struct timed_event *event,
                       const char *type, struct text members) {
  const struct timed_operation *operation = &writer->operations[event->operation];
  struct bytes *lines = &writer->foreign->lines;
  if (writer->has_fractions && writer->unit_ns == 0)
    bytes_append_format(lines, "{\"time\":%.9Lf", event->time);
  else
    bytes_append_format(lines, "{\"time\":%" PRId64, (int64_t)llroundl(event->time * (writer->unit_ns ?: 1)));
  if (operation->process.data)
    bytes_append_format(lines, ",\"process\":%s,\"type\":\"%s\"", operation->process.data, type);
  else
    bytes_append_format(lines, ",\"process\":%" PRId64 ",\"type\":\"%s\"", writer->spares[event->operation],
                        type);
  bytes_append(lines, members.data, members.size);
  bytes_append(lines, "}\n", 2);
  bytes_append(&writer->foreign->places, &operation->place, sizeof operation->place);
}

static void complete(struct interval_writer *writer, const struct timed_event *event) {
  static const char *const types[] = {[OUTCOME_OK] = "ok", [OUTCOME_FAIL] = "fail", [OUTCOME_INFO] = "info"};
  const struct timed_operation *operation = &writer->operations[event->operation];
  write_line(writer, event, types[operation->outcome], operation->completion);
  if (operation->process.data)
    writer->is_busy[operation->process.number] = false;
  else
    writer->idle_spares[writer->idle_count++] = writer->spares[event->operation];
}

static void invoke(struct interval_writer *writer, const struct timed_event *event) {
  struct timed_operation *operation = &writer->operations[event->operation];
  if (operation->process.data && !writer->is_busy[operation->process.number]) {
    writer->is_busy[operation->process.number] = true;
  } else {
    if (operation->process.data && writer->uses.overlap.line == 0)
      writer->uses.overlap = operation->place;
    if (operation->needs_process && writer->uses.needed.line == 0)
      writer->uses.needed = operation->place;
    if (writer->foreign->sessionless_line == 0)
      writer->foreign->sessionless_line = operation->place.line;
    operation->process = (struct text){0};
    writer->spares[event->operation] =
        writer->idle_count > 0 ? writer->idle_spares[--writer->idle_count] : writer->next_spare++;
  }
  write_line(writer, event, "invoke", operation->invocation);
  /* An info leaves the operation open, but lets its process continue. */
  if (operation->outcome == OUTCOME_INFO && operation->completion.data)
    complete(writer, event);
}

struct spare_uses intervals_write(struct intervals *intervals, struct foreign *foreign) {
  const size_t count = intervals->operations.size / sizeof(struct timed_operation);
  if (count == 0)
    return (struct spare_uses){0};
  struct region memory = {0};
  struct interval_writer writer = {.operations = (struct timed_operation *)(void *)intervals->operations.data,
                                   .count = count,
                                   .foreign = foreign,
                                   .unit_ns = intervals->unit_ns,
                                   .is_busy = region_take(&memory, intervals->texts->text_count + (size_t)1),
                                   .spares = region_take(&memory, count * sizeof(int64_t)),
                                   .idle_spares = region_take(&memory, count * sizeof(int64_t))};
  struct bytes events = sorted_events(&writer, intervals->are_half_open);
  const struct timed_event *last = (const struct timed_event *)(const void *)(events.data + events.size) - 1;
  writer.has_fractions |= intervals->has_points && last->time < WHOLE_SECONDS_MAX;
  for (size_t i = 0; i < events.size / sizeof(struct timed_event); i++) {
    const struct timed_event *event = (const struct timed_event *)(const void *)events.data + i;
    if (event->rank == RANK_INVOCATION)
      invoke(&writer, event);
    else
      complete(&writer, event);
  }
  bytes_free(&events);
  region_free(&memory);
  intervals_free(intervals);
  return writer.uses;
}

void intervals_free(struct intervals *intervals) {
  history_free(intervals->texts);
  bytes_free(&intervals->operations);
  *intervals = (struct intervals){0};
}
