/* merged.c: merges the logs and the events by time, and counts what it leaves out. */
#include <sys/param.h>

#include "harness/common/document.h"
#include "harness/report/logs/internal.h"

#define CHOSEN_LINE_BYTES 1000
#define EARLIER_EVENTS 60 /* The last ones before the violation are shown, however far from it they are. */
#define PAUSE_NS                                                                                             \
  NS_PER_S /* After this time without a row, the next one is preceded by what was left out.                  \
            */

struct cursor {
  struct log_line line;
  bool has_line;
  size_t next_chosen;
  int64_t omitted;
};

struct merge {
  const struct logs_request *request;
  struct dated_logs logs;
  struct logs_events events;
  struct moments moments;
  struct selection selection;
  struct cursor cursors[CLUSTER_NODES_MAX];
  size_t next_event, violation_event;
  int64_t omitted_events, from_ns, to_ns, shown_ns;
  struct bytes text;
  bool (*take)(void *context, const struct logs_row *row);
  void *context;
  bool is_stopped;
};

static void report_omissions(struct merge *merge) {
  struct bytes text = {};
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++) {
    if (merge->cursors[i].omitted > 0)
      bytes_append_format(&text, "%s%s of n%zu", text.size > 0 ? ", " : CUT_MARK " left out: ",
                          quantity_of(merge->cursors[i].omitted, "line").text, i + 1);
    merge->cursors[i].omitted = 0;
  }
  if (merge->omitted_events > 0)
    bytes_append_format(&text, "%s%s", text.size > 0 ? ", " : CUT_MARK " left out: ",
                        quantity_of(merge->omitted_events, "event").text);
  merge->omitted_events = 0;
  if (text.size > 0 && !merge->is_stopped)
    merge->is_stopped = !merge->take(
        merge->context, &(struct logs_row){LOGS_OMITTED, LOG_UNDATED, .text = (const char *)text.data});
  bytes_free(&text);
}

static void show(struct merge *merge, const struct logs_row *row) {
  if (row->kind != LOGS_LINE || row->time_ns - merge->shown_ns > PAUSE_NS)
    report_omissions(merge);
  merge->shown_ns = row->time_ns;
  merge->is_stopped = merge->is_stopped || !merge->take(merge->context, row);
}

static void take_event(struct merge *merge) {
  const size_t index = merge->next_event++;
  const struct logs_row *row = &merge->events.rows[index];
  if (row->time_ns < merge->from_ns || row->time_ns > merge->to_ns)
    return;
  const bool is_recent = index < merge->violation_event && index + EARLIER_EVENTS >= merge->violation_event;
  if (merge->request->is_complete || is_recent || row->kind == LOGS_OPERATION ||
      moments_distance_ns(&merge->moments, row->time_ns) <= AROUND_NS)
    show(merge, row);
  else
    merge->omitted_events++;
}

static void advance(struct merge *merge, size_t node) {
  struct cursor *cursor = &merge->cursors[node];
  cursor->has_line =
      dated_log_next(&merge->logs.of[node], &cursor->line) && cursor->line.time_ns <= merge->to_ns;
}

static void take_line(struct merge *merge, size_t node) {
  struct cursor *cursor = &merge->cursors[node];
  const bool is_chosen = cursor->next_chosen < merge->selection.counts[node] &&
                         merge->selection.offsets[node][cursor->next_chosen] == cursor->line.offset;
  cursor->next_chosen += is_chosen;
  if (is_chosen || merge->request->is_complete) {
    dated_log_quote(&merge->logs.of[node], &cursor->line, &merge->text);
    char cut[CHOSEN_LINE_BYTES];
    const char *text = (const char *)merge->text.data;
    if (is_chosen) {
      text_copy(cut, sizeof cut, text_of_bytes(&merge->text));
      text = cut;
    }
    show(merge, &(struct logs_row){LOGS_LINE, cursor->line.time_ns, (int)node + 1, text,
                                   moments_have_key_in(&merge->moments, cursor->line.raw)});
  } else {
    cursor->omitted++;
  }
  advance(merge, node);
}

/* Returns false if nothing is left. */
static bool take_next(struct merge *merge) {
  const struct cursor *first = NULL;
  for (const struct cursor *cursor = merge->cursors; cursor < merge->cursors + CLUSTER_NODES_MAX; cursor++)
    if (cursor->has_line && (!first || cursor->line.time_ns < first->line.time_ns))
      first = cursor;
  const bool has_event = merge->next_event < merge->events.count;
  /* A line was written before the run saw it, so it precedes an event of the same time. */
  if (has_event && (!first || merge->events.rows[merge->next_event].time_ns < first->line.time_ns))
    take_event(merge);
  else if (first)
    take_line(merge, (size_t)(first - merge->cursors));
  return has_event || first;
}

static int64_t absolute_ns(const struct logs_source *source, int64_t limit_ns) {
  const __int128_t time_ns = (__int128_t)source->zero_ns + limit_ns;
  return limit_ns == INT64_MAX ? INT64_MAX : (int64_t)MAX(MIN(time_ns, INT64_MAX), 0);
}

void logs_merge(const struct logs_source *source, const struct logs_request *request,
                bool (*take)(void *context, const struct logs_row *row), void *context) {
  struct merge merge = {
      .request = request, .take = take, .context = context, .events = logs_events_of(source)};
  merge.from_ns = request->is_complete ? absolute_ns(source, request->from_ns) : 0;
  merge.to_ns = request->is_complete ? absolute_ns(source, request->to_ns) : INT64_MAX;
  dated_logs_open(source->run, &merge.logs);
  merge.moments = moments_of(source, &merge.logs);
  if (!request->is_complete)
    merge.selection = selection_make(source, &merge.logs, &merge.moments, &merge.events);
  while (merge.violation_event < merge.events.count &&
         merge.events.rows[merge.violation_event].time_ns <= merge.moments.violation_ns)
    merge.violation_event++;
  for (size_t node = 0; node < CLUSTER_NODES_MAX; node++) {
    dated_log_seek(&merge.logs.of[node], merge.from_ns);
    if (!(request->hidden_nodes >> node & 1))
      advance(&merge, node);
  }
  while (!merge.is_stopped && take_next(&merge))
    continue;
  report_omissions(&merge);
  bytes_free(&merge.text);
  selection_free(&merge.selection);
  words_free(&merge.moments.keys);
  logs_events_free(&merge.events);
  dated_logs_close(&merge.logs);
}
