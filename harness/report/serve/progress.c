/* progress.c: shows a run that has no result yet: its current status, its recent throughput and its latest
 * events. */
#include <math.h>

#include "harness/check/explanation.h"
#include "harness/report/serve/pages.h"

#define EVENTS_TAIL_BYTES (64 << 10)
#define EVENTS_SHOWN 10
#define CHART_SECONDS 120
#define BAND_HEIGHT 14 /* in percent of the chart, with the gap below it */

static void figures(struct bytes *page, const json_t *now) {
  static const char *const counts[] = {"rate", "ok", "fail", "info"};
  char text[COUNT_TEXT_SIZE], primary[80];
  const char *node = document_string(now, "primary", NULL), *faults = document_string(now, "faults", "");
  const int64_t term = document_integer(now, "term", 0);
  snprintf(primary, sizeof primary, "%s", shortened(node ? node : "none", 32));
  if (node && term > 0)
    snprintf(primary, sizeof primary, "%s, term %lld", shortened(node, 32), (long long)term);
  html_raw(page, "<dl class=\"facts large\" id=\"now\">");
  for (size_t i = 0; i < ARRAY_SIZE(counts); i++)
    element_fact(page, counts[i], element_figure(now, counts[i], text));
  if (node || !document_boolean(now, "leaderless", false))
    element_fact(page, "primary", primary);
  element_fact(page, "faults", *faults ? faults : "none");
  html_raw(page, "</dl>\n");
}

static void append_fault(struct bytes *page, size_t second, const char *faults) {
  html_format(page,
              "<rect class=\"faulty\" x=\"%zu\" width=\"1\" height=\"100\"/>"
              "<rect class=\"band\" x=\"%zu\" width=\"1\" height=\"%d\">",
              second, second, BAND_HEIGHT - 4);
  html_element(page, "title", NULL, faults);
  html_raw(page, "</rect>");
}

/* Appends a chart with one bar per second. A band above the bars marks the seconds with an active fault. */
static void chart(struct bytes *page, const json_t *progress) {
  char text[COUNT_TEXT_SIZE];
  const size_t count = json_array_size(progress), first = count > CHART_SECONDS ? count - CHART_SECONDS : 0;
  int64_t most = 1;
  for (size_t i = first; i < count; i++) {
    const int64_t rate = document_integer(json_array_get(progress, i), "rate", 0);
    most = rate > most ? rate : most;
  }
  html_format(page,
              "<svg class=\"rate\" role=\"img\" aria-label=\"operations per second\" viewBox=\"0 "
              "0 %d 100\" preserveAspectRatio=\"none\">",
              count > CHART_SECONDS / 2 ? CHART_SECONDS : CHART_SECONDS / 2);
  for (size_t i = first; i < count; i++) {
    const json_t *record = json_array_get(progress, i);
    const int height =
        (int)((100 - BAND_HEIGHT) * fmax((double)document_integer(record, "rate", 0), 0) / (double)most);
    if (*document_string(record, "faults", ""))
      append_fault(page, i - first, document_string(record, "faults", ""));
    html_format(page, "<rect class=\"answered\" x=\"%zu.1\" y=\"%d\" width=\".8\" height=\"%d\"/>", i - first,
                100 - height, height);
  }
  html_format(
      page,
      "</svg><p class=\"dim\">Operations per second (maximum %s). The band at the top marks the faults.</p>\n",
      count_text(most, text));
}

/* Appends a description of an event. Returns false for events that are not shown. */
static bool describe(struct bytes *page, const json_t *event) {
  static const struct {
    const char *event, *before, *members[4];
  } kinds[] = {{"fault", "", {"fault", "phase", "targets", "reason"}},
               {"primary", "primary: ", {"node"}},
               {"phase", "", {"phase"}},
               {"violation", "violation: ", {"operation"}},
               {"failed", "failed: ", {"message"}},
               {"interrupted", "interrupted", {NULL}}};
  if (strcmp(document_string(event, "phase", ""), "act") == 0) /* an intermediate step of a fault */
    return false;
  for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
    if (strcmp(kinds[i].event, document_string(event, "event", "")) != 0)
      continue;
    html_raw(page, kinds[i].before);
    for (size_t m = 0; m < ARRAY_SIZE(kinds[i].members) && kinds[i].members[m]; m++) {
      const json_t *value = json_object_get(event, kinds[i].members[m]);
      if (json_is_null(value) && m == 0)
        html_raw(page, "none");
      else if (json_is_string(value) || json_array_size(value) > 0)
        element_value(page, value);
      html_raw(page, " ");
    }
    return true;
  }
  return false;
}

static void last_events(struct bytes *page, const struct place *run, double zero_ns) {
  json_t *events = place_records(run, "events.jsonl", EVENTS_TAIL_BYTES);
  size_t shown_count = 0;
  html_raw(page, "<table class=\"events\">");
  for (size_t i = json_array_size(events); i-- > 0 && shown_count < EVENTS_SHOWN;) {
    const json_t *event = json_array_get(events, i);
    const size_t before = page->size;
    const double tenths = round((document_number(event, "time_ns", 0) - zero_ns) / 1e8);
    if (tenths < 0)
      html_raw(page, "<tr><td>" TIME_OF_START_UP);
    else
      html_format(page, "<tr><td>%.1f s", fabs(tenths) / 10);
    html_raw(page, "</td><td class=\"text\">");
    if (describe(page, event)) {
      html_raw(page, "</td></tr>\n");
      shown_count++;
    } else {
      page->size = before;
    }
  }
  html_raw(page, "</table>\n");
  json_decref(events);
}

void progress_section(struct bytes *page, const struct place *run, const json_t *test, bool running) {
  json_t *progress = run_progress(run), *now = run_progress_now(progress);
  const double elapsed_ns = document_number(now, "elapsed_ns", 0),
               time_ns = document_number(test, "time_ns", 0);
  const char *phase = document_string(now, "phase", NULL);
  const bool recorded = json_object_get(now, "ok") != NULL;
  if (document_boolean(now, "violation", false))
    html_raw(page, "<p class=\"alarm\">The online checker has found a violation.</p>\n");
  if (recorded) {
    html_format(page, "<p class=\"phase\">%s", running ? "" : "Last known state: ");
    if (phase)
      html_text(page, phase);
    else
      html_format(page, "load, %.0f of %.0f s", elapsed_ns / 1e9, time_ns / 1e9);
    html_raw(page, "</p>");
  }
  if (running && recorded && !phase)
    html_format(page, "<progress value=\"%.0f\" max=\"%.0f\"></progress>\n", elapsed_ns / 1e6, time_ns / 1e6);
  else if (running)
    html_raw(page, "<progress></progress>\n");
  if (recorded) {
    figures(page, now);
    chart(page, progress);
  }
  last_events(page, run,
              recorded ? document_number(now, "time_ns", 0) - elapsed_ns
                       : document_number(test, "began_monotonic_ns", 0));
  json_decref(now);
  json_decref(progress);
}
