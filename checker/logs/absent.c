/* absent.c: finds the appends of unknown outcome that the polls prove to have had no effect.
 *
 * An append lands after every entry that was known when it began. If the polls have covered each offset from
 * there to the end of the log, and none has returned it, it is nowhere. */
#include <stdlib.h>

#include "checker/logs/index.h"

/* By log, and then from the highest end down. An empty span comes first among equals. */
static int compare_spans(const void *a, const void *b) {
  const struct log_span *one = a, *other = b;
  return COMPARE(one->log, other->log) ?: COMPARE(other->end, one->end) ?: COMPARE(one->count, other->count);
}

/* Takes the sorted spans of one log. Only an empty final poll has no entries. */
static uint32_t absent_after(const struct log_index *index, const struct log_span *spans, uint32_t count) {
  const struct log *log = &index->logs[spans->log];
  int64_t from = spans->end;
  if (spans->count > 0 || from < log->first || log_rank(log, from) < log->count)
    return NONE;
  for (uint32_t i = 1; i < count && spans[i].end >= from; i++)
    from = spans[i].from < from ? spans[i].from : from;
  if (from <= 0)
    return 0;
  uint32_t event = NONE;
  for (uint32_t i = log_rank(log, from - 1); i < log->count; i++) {
    const uint32_t known = log_completion(index, log_witness(index, &log->entries[i]).operation);
    event = known < event ? known : event;
  }
  return event;
}

uint32_t *log_absent_after(const struct log_index *index) {
  uint32_t *events = xmalloc((index->keys.count + (size_t)1) * sizeof *events);
  struct log_span *spans = xcalloc(index->span_count + (size_t)1, sizeof *spans);
  memset(events, 0xff, index->keys.count * sizeof *events);
  if (index->span_count > 0)
    memcpy(spans, index->spans, index->span_count * sizeof *spans);
  qsort(spans, index->span_count, sizeof *spans, compare_spans);
  for (uint32_t first = 0, count; first < index->span_count; first += count) {
    count = COUNT_WHILE(i, index->span_count - first, spans[first + i].log == spans[first].log);
    events[spans[first].log] = absent_after(index, &spans[first], count);
  }
  free(spans);
  return events;
}
