#include "harness/report/history/counterexample.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "harness/check/explanation.h"
#include "harness/common/html.h"
#include "harness/report/history/aliases.h"
#include "histories/recorded.h"

/* Limits for a long, non-minimal counterexample: operations after BARS_MAX get no bar, and those after
 * ROWS_MAX no row. */
#define BARS_MAX 60
#define ROWS_MAX 600

struct counterexample_view {
  const struct history *history, *whole; /* the counterexample, and what it was taken from */
  const struct timeline *timeline;
  size_t impossible;
  const json_t *aliases;
  int64_t zero_ns;
  int64_t *times; /* time of each event; NULL if the history has no times */
  size_t count;   /* number of events */
};

/* -- The horizontal axis, in percent of the width -------------------------------------------------------- */

static double at_event(const struct counterexample_view *view, double event) {
  return 100 * (event + 0.5) / (double)view->count;
}

/* Returns the position of a time, interpolated between the two neighbouring events. */
static double at_time(const struct counterexample_view *view, int64_t time_ns) {
  size_t next = 0;
  while (next < view->count && view->times[next] <= time_ns)
    next++;
  if (next == 0)
    return 0;
  if (next == view->count)
    return 100;
  const int64_t before_ns = view->times[next - 1], span_ns = view->times[next] - before_ns;
  return at_event(view, (double)(next - 1) + (double)(time_ns - before_ns) / (double)span_ns);
}

/* Returns the time of each event, or NULL if the history has no times. Out-of-order times, which do not occur
 * in runs, are raised to the latest time so far. */
static int64_t *times_of(const struct history *history) {
  int64_t *times = xcalloc(history->event_count + (size_t)1, sizeof *times), latest_ns = 0;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    times[operation->invoke_event] = operation->invoke_time_ns;
    if (operation->complete_event != NO_EVENT)
      times[operation->complete_event] = operation->complete_time_ns;
  }
  for (size_t i = 0; i < history->event_count; i++)
    latest_ns = times[i] = times[i] > latest_ns ? times[i] : latest_ns;
  if (history_is_timed(history))
    return times;
  free(times);
  return NULL;
}

/* ---- Rows ---- */

/* Minimum width of a bar that gets a label, in percent. It fits "n10, term 12" on the narrowest screens. */
#define LABEL_WIDTH_MIN 19

static void append_bar(struct bytes *page, const char *class, double left, double right, const char *label) {
  html_raw(page, "<div class=\"when\"><i class=\"");
  html_text(page, class);
  html_format(page, "\" style=\"left:%.2f%%;width:%.2f%%\">", left, right > left ? right - left : 0);
  html_text(page, right - left >= LABEL_WIDTH_MIN ? label : "");
  html_raw(page, "</i></div>");
}

/* Appends a time range. `to_ns` is 0 if it did not end. */
static void append_span(struct bytes *page, const struct counterexample_view *view, int64_t from_ns,
                        int64_t to_ns) {
  char text[EXPLANATION_TIME_SIZE];
  if (to_ns != 0)
    html_raw(page, explanation_span(from_ns - view->zero_ns, to_ns - view->zero_ns, text));
  else
    html_format(page, "from %s on", explanation_time(from_ns - view->zero_ns, text));
}

/* Appends a row of context: a fault, or a period in which a node was the primary. */
static void append_circumstance(struct bytes *page, const struct counterexample_view *view, const char *class,
                                const char *text, int64_t from_ns, int64_t to_ns) {
  html_raw(page, "<div class=\"row around\"><div class=\"what\">");
  html_text(page, text);
  html_raw(page, "<small>");
  append_span(page, view, from_ns, to_ns);
  html_raw(page, "</small></div>");
  append_bar(page, class, at_time(view, from_ns), to_ns != 0 ? at_time(view, to_ns) : 100, "");
  html_raw(page, "</div>\n");
}

static void append_primary(struct bytes *page, const struct counterexample_view *view, const char *node,
                           uint64_t term, int64_t from_ns, int64_t to_ns) {
  char text[80];
  if (!node[0] || from_ns > view->times[view->count - 1] || (to_ns != 0 && to_ns < view->times[0]))
    return;
  if (term != 0)
    snprintf(text, sizeof text, "%s primary of term %" PRIu64, node, term);
  else
    snprintf(text, sizeof text, "%s primary", node);
  append_circumstance(page, view, "primary", text, from_ns, to_ns);
}

static void append_primaries(struct bytes *page, const struct counterexample_view *view) {
  const struct timeline *timeline = view->timeline;
  for (size_t i = 0; i < timeline->leadership_count; i++) {
    const struct timeline_leadership *leadership = &timeline->leaderships[i];
    append_primary(page, view, leadership->node, leadership->term, leadership->from_ns, leadership->gone_ns);
  }
  for (size_t i = 0; i < timeline->primary_count && timeline->leadership_count == 0; i++) {
    const struct timeline_primary *primary = &timeline->primaries[i];
    append_primary(page, view, primary->node, timeline_term(timeline, primary), primary->time_ns,
                   i + 1 < timeline->primary_count ? timeline->primaries[i + 1].time_ns : 0);
  }
}

static void append_faults(struct bytes *page, const struct counterexample_view *view) {
  const struct timeline_fault *last = timeline_last_fault(view->timeline, view->times[view->count - 1]);
  for (size_t i = 0; i < view->timeline->fault_count; i++) {
    const struct timeline_fault *fault = &view->timeline->faults[i];
    char text[sizeof fault->name + sizeof fault->targets + 1], class[40];
    if (fault != last && !timeline_fault_was_on(fault, view->times[0], view->times[view->count - 1]))
      continue;
    snprintf(text, sizeof text, "%s %s", fault->name, fault->targets);
    snprintf(class, sizeof class, "fault %s", fault->family);
    append_circumstance(page, view, class, text, timeline_fault_began_ns(fault), fault->healed_ns);
  }
}

static void append_operation(struct bytes *page, const struct counterexample_view *view, size_t index) {
  static const char *const classes[] = {"operation ok", "operation fail", "operation info"};
  const struct operation *operation = &view->history->operations[index];
  const bool open = operation->complete_event == NO_EVENT || operation->outcome == OUTCOME_INFO;
  char text[4000], node[64] = "", process[PROCESS_TEXT_SIZE];
  operation_print_part(operation, view->whole, text, sizeof text);
  html_format(page, "<div class=\"row%s\"><div class=\"what\"><b>%s</b> <code>",
              index == view->impossible ? " impossible" : "", history_label(view->history, index).text);
  html_text(page, text);
  html_raw(page, "</code><small>process ");
  html_text(page, recorded_process_text(view->history, operation->process, process));
  const int64_t alias = aliases_get(view->aliases, operation->process);
  if (alias != operation->process)
    html_format(page, " (p%" PRId64 ")", alias);
  if (operation->node >= 0)
    explanation_place(operation->node, operation_term(operation), node);
  html_format(page, "%s%s", node[0] ? " · " : "", node);
  if (view->times) {
    html_raw(page, " · ");
    append_span(page, view, operation->invoke_time_ns, open ? 0 : operation->complete_time_ns);
  }
  const struct wall_time wall =
      explanation_wall_time(view->timeline, open ? operation->invoke_time_ns : operation->complete_time_ns);
  if (wall.full[0])
    html_format(page, " (%s)", wall.full);
  html_format(page, " · index %" PRIu64 "</small></div>", operation->invoke_index);
  if (index < BARS_MAX)
    append_bar(page, classes[operation->outcome], at_event(view, operation->invoke_event),
               open ? 100 : at_event(view, operation->complete_event), node);
  html_raw(page, "</div>\n");
}

void counterexample_append(struct bytes *page, const struct history *counterexample,
                           const struct history *whole, size_t contradicted, const json_t *aliases,
                           const struct timeline *timeline, int64_t zero_ns) {
  if (counterexample->count == 0)
    return;
  struct counterexample_view view = {.history = counterexample,
                                     .whole = whole,
                                     .timeline = timeline,
                                     .impossible = contradicted,
                                     .aliases = aliases,
                                     .zero_ns = zero_ns,
                                     .times = times_of(counterexample),
                                     .count = counterexample->event_count};
  html_format(page, "<div class=\"counterexample\" style=\"--events:%zu\">\n", view.count);
  if (timeline && view.times) {
    append_faults(page, &view);
    append_primaries(page, &view);
  }
  for (size_t i = 0; i < counterexample->count && i < ROWS_MAX; i++)
    append_operation(page, &view, i);
  html_raw(page, "</div>\n");
  if (counterexample->count > ROWS_MAX)
    html_format(page, "<p class=\"dim\">… and %zu more, in counterexample.jsonl</p>\n",
                counterexample->count - ROWS_MAX);
  html_raw(page,
           "<p class=\"dim\">Time runs from left to right. Events are evenly spaced, not to scale.</p>\n");
  free(view.times);
}
