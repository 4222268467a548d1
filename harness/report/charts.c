#include "harness/report/charts.h"

#include <inttypes.h>
#include <jansson.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "harness/check/story.h"
#include "harness/document.h"
#include "harness/report/html.h"

#define POINTS_MAX 20000
#define SHARES 10000    /* into which the time axis is divided for page.js */
#define BARS_MAX 500    /* of throughput */
#define STALLS_MAX 1000 /* that are drawn */
#define WIDTH 1000.0    /* units of the view box; page.js uses the same margins */
#define LEFT 64.0
#define RIGHT 12.0
#define LANE_HEIGHT 22.0
#define THROUGHPUT_HEIGHT 180.0

struct chart chart_of(const struct history *history, const struct timeline *timeline) {
  struct chart chart = {
      .history = history, .timeline = timeline, .began_ns = story_zero_ns(history, timeline)};
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    const int64_t end_ns =
        operation->complete_event == NO_EVENT ? operation->invoke_time_ns : operation->complete_time_ns;
    if (end_ns > chart.ended_ns)
      chart.ended_ns = end_ns;
  }
  if (chart.ended_ns <= chart.began_ns)
    chart.ended_ns = chart.began_ns + NS_PER_S;
  return chart;
}

static double x_of(const struct chart *chart, int64_t time_ns) {
  const double share = (double)(time_ns - chart->began_ns) / (double)(chart->ended_ns - chart->began_ns);
  return LEFT + (WIDTH - LEFT - RIGHT) * (share < 0 ? 0 : share > 1 ? 1 : share);
}

/* Beyond both ends for what began earlier or ended later. */
static int64_t share_of(const struct chart *chart, int64_t time_ns) {
  const double share = (double)(time_ns - chart->began_ns) / (double)(chart->ended_ns - chart->began_ns);
  return (int64_t)((share < -1 ? -1 : share > 2 ? 2 : share) * SHARES);
}

/* A step of 1, 2 or 5 times a power of ten that divides `range` into at most `count` parts. */
static double nice_step(double range, double count) {
  const double rough = range / count, power = pow(10, floor(log10(rough)));
  return rough <= power       ? power
         : rough <= 2 * power ? 2 * power
         : rough <= 5 * power ? 5 * power
                              : 10 * power;
}

/* ---- Scatter ---- */

static int64_t latency_ns(const struct operation *operation) {
  return operation->complete_time_ns - operation->invoke_time_ns;
}

static void add_point(struct bytes *data, const struct chart *chart, const struct operation *operation) {
  bytes_append_format(data, "%s%" PRId64 ",%" PRId64, data->size > 0 ? "," : "",
                      share_of(chart, operation->complete_time_ns), latency_ns(operation) / NS_PER_US);
}

struct chart_sample {
  size_t shown, total;
};

static void collect(const struct chart *chart, enum outcome outcome, size_t limit, struct bytes *data,
                    struct chart_sample *sample) {
  const struct history *history = chart->history;
  size_t total = 0, taken = 0;
  for (size_t i = 0; i < history->count; i++)
    total += history->operations[i].outcome == outcome && history->operations[i].complete_event != NO_EVENT;
  const size_t stride = total <= limit ? 1 : (2 * total + limit - 1) / limit;
  const struct operation *first = NULL, *slowest = NULL;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    if (operation->outcome != outcome || operation->complete_event == NO_EVENT)
      continue;
    if (!first)
      first = operation;
    if (!slowest || latency_ns(operation) > latency_ns(slowest))
      slowest = operation;
    if (++taken % stride != 0 && taken != total)
      continue;
    add_point(data, chart, first);
    if (slowest != first)
      add_point(data, chart, slowest);
    sample->shown += slowest != first ? 2 : 1;
    first = slowest = NULL;
  }
  sample->total += total;
}

static void append_sample(struct bytes *page, const struct chart_sample *sample) {
  char shown[COUNT_TEXT_SIZE], total[COUNT_TEXT_SIZE];
  if (sample->shown == sample->total)
    html_format(page, "<p class=\"dim\">Every answer: %s.</p>\n", count_text((int64_t)sample->total, total));
  else
    html_format(
        page,
        "<p class=\"dim\">A sample, %s of %s answers: of answers that follow each other, the first and "
        "the slowest, so the slow ones are there.</p>\n",
        count_text((int64_t)sample->shown, shown), count_text((int64_t)sample->total, total));
}

static void append_bands(struct bytes *page, const struct chart *chart) {
  json_t *bands = json_array();
  for (size_t i = 0; i < chart->timeline->fault_count; i++) {
    const struct timeline_fault *fault = &chart->timeline->faults[i];
    if (fault->skipped)
      continue;
    const int64_t end_ns = fault->healed_ns ? fault->healed_ns : chart->ended_ns;
    json_array_append_new(bands, json_pack("[s, s, s, I, I]", fault->name, fault->family, fault->targets,
                                           (json_int_t)share_of(chart, fault->installed_ns),
                                           (json_int_t)share_of(chart, end_ns)));
  }
  char *text = json_dumps(bands, JSON_COMPACT | JSON_ENSURE_ASCII);
  /* Inside a script element only a "<" could end it. */
  for (const char *at = text; at && *at; at++)
    if (*at == '<')
      html_raw(page, "\\u003c");
    else
      bytes_append_u8(page, (uint8_t)*at);
  free(text);
  json_decref(bands);
}

void chart_append_scatter(struct bytes *page, const struct chart *chart) {
  static const char *const names[] = {"ok", "fail", "info"};
  static const size_t limits[] = {POINTS_MAX * 6 / 10, POINTS_MAX * 2 / 10, POINTS_MAX * 2 / 10};
  struct chart_sample sample = {0};
  html_raw(page,
           "<canvas id=\"scatter\" width=\"1000\" height=\"320\" role=\"img\" aria-label=\"latency over "
           "time\"></canvas><p id=\"under\" class=\"dim\">&nbsp;</p>\n"
           "<script type=\"application/json\" id=\"data\">{");
  html_format(page, "\"shares\":%d,\"duration_ns\":%" PRId64, SHARES, chart->ended_ns - chart->began_ns);
  if (chart->violation_ns != 0)
    html_format(page, ",\"violation\":%" PRId64, share_of(chart, chart->violation_ns));
  for (int outcome = OUTCOME_OK; outcome <= OUTCOME_INFO; outcome++) {
    struct bytes data = {0};
    collect(chart, (enum outcome)outcome, limits[outcome], &data, &sample);
    html_format(page, ",\"%s\":[%.*s]", names[outcome], (int)data.size, data.data ? (char *)data.data : "");
    bytes_free(&data);
  }
  html_raw(page, ",\"faults\":");
  append_bands(page, chart);
  html_raw(page, "}</script>\n");
  append_sample(page, &sample);
}

/* ---- Throughput ---- */

static void append_time_axis(struct bytes *page, const struct chart *chart, double top, double bottom) {
  static const struct {
    double ns;
    const char *name;
  } units[] = {{1e9, "s"}, {1e6, "ms"}, {1e3, "µs"}, {1, "ns"}};
  const double duration_ns = (double)(chart->ended_ns - chart->began_ns);
  size_t unit = 0;
  while (unit + 1 < ARRAY_SIZE(units) && duration_ns < 2 * units[unit].ns)
    unit++;
  const double whole = duration_ns / units[unit].ns, step = nice_step(whole, 10);
  for (int i = 0; i * step <= whole; i++) {
    const double x = x_of(chart, chart->began_ns + (int64_t)(i * step * units[unit].ns));
    html_format(page,
                "<line class=\"grid\" x1=\"%.1f\" x2=\"%.1f\" y1=\"%.1f\" y2=\"%.1f\"/>"
                "<text class=\"axis\" text-anchor=\"middle\" x=\"%.1f\" y=\"%.1f\">%g %s</text>",
                x, x, top, bottom, x, bottom + 15, i * step, units[unit].name);
  }
}

/* A line through the chart where the answer was given that cannot be right. */
static void append_violation(struct bytes *page, const struct chart *chart, double top, double bottom) {
  if (chart->violation_ns == 0)
    return;
  const double x = x_of(chart, chart->violation_ns);
  char time[STORY_TIME_SIZE];
  html_format(
      page,
      "<g><line class=\"violation\" x1=\"%.1f\" x2=\"%.1f\" y1=\"%.1f\" y2=\"%.1f\"/><title>violation at "
      "%s</title></g>",
      x, x, top, bottom, story_time(chart->violation_ns - chart->began_ns, time));
}

/* Answers of one piece of the time axis. */
struct bar {
  uint32_t counts[3]; /* by outcome */
};

struct bars {
  struct bar *items;
  size_t count;
  int64_t width_ns;
  double highest; /* answers a second */
};

/* A second each; less in a shorter history, more in a very long one. */
static struct bars count_answers(const struct chart *chart) {
  const int64_t duration_ns = chart->ended_ns - chart->began_ns;
  struct bars bars = {
      .width_ns = duration_ns < NS_PER_S ? duration_ns : NS_PER_S * (1 + duration_ns / NS_PER_S / BARS_MAX)};
  bars.count = (size_t)((duration_ns + bars.width_ns - 1) / bars.width_ns);
  bars.items = xcalloc(bars.count, sizeof *bars.items);
  uint32_t most = 1;
  for (size_t i = 0; i < chart->history->count; i++) {
    const struct operation *operation = &chart->history->operations[i];
    if (operation->complete_event == NO_EVENT)
      continue;
    const size_t at = (size_t)((operation->complete_time_ns - chart->began_ns) / bars.width_ns);
    uint32_t *counts = bars.items[at < bars.count ? at : bars.count - 1].counts;
    counts[operation->outcome]++;
    if (counts[0] + counts[1] + counts[2] > most)
      most = counts[0] + counts[1] + counts[2];
  }
  bars.highest = most / ((double)bars.width_ns / 1e9);
  return bars;
}

static void append_bars(struct bytes *page, const struct chart *chart, const struct bars *bars) {
  static const char *const classes[] = {"ok", "fail", "info"};
  const double bottom = THROUGHPUT_HEIGHT - 20, height = bottom - 10, seconds = (double)bars->width_ns / 1e9;
  for (size_t i = 0; i < bars->count; i++) {
    const int64_t from_ns = (int64_t)i * bars->width_ns;
    const double left = x_of(chart, chart->began_ns + from_ns);
    const double right = x_of(chart, chart->began_ns + from_ns + bars->width_ns);
    const uint32_t *counts = bars->items[i].counts;
    double base = bottom;
    char from[STORY_TIME_SIZE], to[STORY_TIME_SIZE];
    for (size_t outcome = 0; outcome < 3; outcome++) {
      const double tall = height * counts[outcome] / seconds / bars->highest;
      if (counts[outcome] == 0)
        continue;
      base -= tall;
      html_format(page, "<rect class=\"%s\" x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\"/>",
                  classes[outcome], left, base, right - left > 1.5 ? right - left - 0.5 : right - left, tall);
    }
    html_format(page,
                "<rect class=\"hit\" x=\"%.1f\" y=\"10\" width=\"%.1f\" height=\"%.1f\"><title>%s to %s: "
                "%u ok, %u fail, %u info</title></rect>",
                left, right - left, height, story_time(from_ns, from),
                story_time(from_ns + bars->width_ns, to), counts[0], counts[1], counts[2]);
  }
}

void chart_append_throughput(struct bytes *page, const struct chart *chart) {
  struct bars bars = count_answers(chart);
  const double bottom = THROUGHPUT_HEIGHT - 20, step = nice_step(bars.highest, 4);
  html_format(page, "<svg viewBox=\"0 0 %g %g\" role=\"img\" aria-label=\"answers a second\">", WIDTH,
              THROUGHPUT_HEIGHT);
  append_time_axis(page, chart, 10, bottom);
  for (int i = 0; i * step <= bars.highest; i++) {
    const double at = i * step, y = bottom - (bottom - 10) * at / bars.highest;
    const double unit = step >= 1e6 ? 1e6 : step >= 100 ? 1e3 : 1;
    html_format(page,
                "<line class=\"grid\" x1=\"%g\" x2=\"%g\" y1=\"%.1f\" y2=\"%.1f\"/>"
                "<text class=\"axis\" text-anchor=\"end\" x=\"%g\" y=\"%.1f\">%g%s</text>",
                LEFT, WIDTH - RIGHT, y, y, LEFT - 6, y + 4, at / unit,
                i == 0        ? ""
                : unit == 1e6 ? " M"
                : unit == 1e3 ? " k"
                              : "");
  }
  append_bars(page, chart, &bars);
  append_violation(page, chart, 10, bottom);
  html_raw(page, "</svg>\n");
  free(bars.items);
}

/* ---- Lanes ---- */

static void append_bar(struct bytes *page, const struct chart *chart, int64_t from_ns, int64_t to_ns,
                       double y, const char *class, const char *label, const char *title) {
  const double left = x_of(chart, from_ns), right = x_of(chart, to_ns);
  const double width = right - left > 2 ? right - left : 2;
  html_format(page, "<g><rect class=\"%s\" x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%g\" rx=\"3\"/>",
              class, left, y + 3, width, LANE_HEIGHT - 6);
  if (width > 7.0 * (double)strlen(label) + 6) {
    html_format(page, "<text class=\"onbar\" x=\"%.1f\" y=\"%.1f\">", left + 4, y + LANE_HEIGHT - 7);
    html_text(page, label);
    html_raw(page, "</text>");
  }
  html_format(page, "<title>");
  html_text(page, title);
  html_format(page, "\n%.2f s to %.2f s</title></g>", (double)(from_ns - chart->began_ns) / 1e9,
              (double)(to_ns - chart->began_ns) / 1e9);
}

static void append_lane_name(struct bytes *page, double y, const char *name) {
  html_format(page, "<text class=\"axis\" x=\"%g\" y=\"%.1f\">", LEFT, y + 11);
  html_text(page, name);
  html_raw(page, "</text>");
}

static void append_reign(struct bytes *page, const struct chart *chart, double y, const char *node,
                         uint64_t term, int64_t from_ns, int64_t to_ns) {
  char title[64], label[40] = "", class[24] = "nobody";
  const int64_t end_ns = to_ns == 0 || to_ns > chart->ended_ns ? chart->ended_ns : to_ns;
  if (end_ns <= chart->began_ns || from_ns >= chart->ended_ns)
    return;
  snprintf(title, sizeof title, "nobody known as primary");
  if (node[0]) {
    snprintf(title, sizeof title, "%s, primary of term %" PRIu64, node, term);
    snprintf(label, sizeof label, "%s, term %" PRIu64, node, term);
    snprintf(class, sizeof class, "node%u", (unsigned)(strtoul(node + 1, NULL, 10) % 5));
  }
  append_bar(page, chart, from_ns < chart->began_ns ? chart->began_ns : from_ns, end_ns, y + 14, class, label,
             title);
}

/* As the cluster as a whole saw it: the highest term counts. */
static void append_primaries(struct bytes *page, const struct chart *chart, double y) {
  const struct timeline *timeline = chart->timeline;
  append_lane_name(page, y, "primary");
  for (size_t i = 0; i < timeline->primary_count; i++) {
    const struct timeline_primary *primary = &timeline->primaries[i];
    append_reign(page, chart, y, primary->node, primary->term, primary->time_ns,
                 i + 1 < timeline->primary_count ? timeline->primaries[i + 1].time_ns : 0);
  }
}

/* An older term's primary that has not heard of the next: there were two for so long. */
static bool is_outdated(const struct timeline *timeline, const struct timeline_reign *reign,
                        int64_t *from_ns) {
  for (size_t i = 0; i < timeline->reign_count; i++) {
    const struct timeline_reign *other = &timeline->reigns[i];
    *from_ns = other->from_ns > reign->from_ns ? other->from_ns : reign->from_ns;
    if (other->term > reign->term && strcmp(other->node, reign->node) != 0 &&
        (reign->last_ns == 0 || reign->last_ns > *from_ns) &&
        (other->last_ns == 0 || other->last_ns > *from_ns))
      return true;
  }
  return false;
}

static size_t count_outdated(const struct timeline *timeline) {
  size_t count = 0;
  int64_t from_ns;
  for (size_t i = 0; i < timeline->reign_count; i++)
    count += is_outdated(timeline, &timeline->reigns[i], &from_ns);
  return count;
}

static void append_outdated(struct bytes *page, const struct chart *chart, double y) {
  const struct timeline *timeline = chart->timeline;
  append_lane_name(page, y, "still primary of an older term");
  for (size_t i = 0; i < timeline->reign_count; i++) {
    const struct timeline_reign *reign = &timeline->reigns[i];
    int64_t from_ns;
    if (!is_outdated(timeline, reign, &from_ns))
      continue;
    append_reign(page, chart, y, reign->node, reign->term, from_ns, reign->last_ns);
  }
}

static void append_counterexample(struct bytes *page, const struct chart *chart, double y) {
  append_lane_name(page, y, "counterexample");
  for (size_t i = 0; i < chart->counterexample->count; i++) {
    const struct operation *operation = &chart->counterexample->operations[i];
    const bool open = operation->complete_event == NO_EVENT || operation->outcome == OUTCOME_INFO;
    char text[600], title[640];
    operation_print(operation, text, sizeof text);
    snprintf(title, sizeof title, "[%zu] %s", i + 1, text);
    append_bar(page, chart, operation->invoke_time_ns, open ? chart->ended_ns : operation->complete_time_ns,
               y + 14, open ? "counter open" : "counter", "", title);
  }
}

/* True when an earlier fault has the same name: its lane is there already. */
static bool has_lane(const struct timeline *timeline, size_t index) {
  for (size_t i = 0; i < index; i++)
    if (!timeline->faults[i].skipped && strcmp(timeline->faults[i].name, timeline->faults[index].name) == 0)
      return true;
  return false;
}

static void append_fault_lane(struct bytes *page, const struct chart *chart, const char *name, double y) {
  append_lane_name(page, y, name);
  for (size_t i = 0; i < chart->timeline->fault_count; i++) {
    const struct timeline_fault *fault = &chart->timeline->faults[i];
    if (fault->skipped || strcmp(fault->name, name) != 0)
      continue;
    char title[300], class[40];
    snprintf(title, sizeof title, "%s: %s", fault->name, fault->targets);
    snprintf(class, sizeof class, "fault %s", fault->family);
    append_bar(page, chart, fault->installed_ns, fault->healed_ns ? fault->healed_ns : chart->ended_ns,
               y + 14, class, fault->targets, title);
  }
}

/* The period that was judged; on it the machine's stalls, and the first operation that broke each promise. */
static void append_calm(struct bytes *page, const struct chart *chart, double y) {
  const json_t *broken = json_object_get(chart->calm, "broken");
  const size_t stalls = chart->timeline->stall_count;
  append_lane_name(page, y, stalls > 0 ? "calm weather; grey: this machine stalled" : "calm weather");
  append_bar(page, chart, chart->began_ns + document_integer(chart->calm, "from_ns", 0),
             chart->began_ns + document_integer(chart->calm, "to_ns", 0), y + 14, "calm", "",
             document_string(chart->calm, "sentence", ""));
  for (size_t i = 0; i < stalls; i += 1 + stalls / STALLS_MAX) {
    const struct timeline_stall *stall = &chart->timeline->stalls[i];
    char title[40];
    snprintf(title, sizeof title, "stall: %s", stall->of);
    append_bar(page, chart, stall->from_ns, stall->to_ns, y + 14, "fault", "", title);
  }
  for (size_t i = 0; i < json_array_size(broken); i++) {
    const json_t *one = json_array_get(broken, i);
    const int64_t from_ns = chart->began_ns + document_integer(one, "at_ns", 0);
    append_bar(page, chart, from_ns, from_ns + document_integer(one, "waited_ns", 0), y + 14, "counter", "",
               document_string(one, "sentence", ""));
  }
}

void chart_append_lanes(struct bytes *page, const struct chart *chart) {
  const struct timeline *timeline = chart->timeline;
  const double pitch = LANE_HEIGHT + 16;
  const size_t outdated = count_outdated(timeline);
  const bool calm = json_object_get(chart->calm, "from_ns") != NULL;
  size_t lanes = 1;
  lanes += chart->counterexample != NULL;
  lanes += outdated > 0;
  lanes += calm;
  for (size_t i = 0; i < timeline->fault_count; i++)
    lanes += !timeline->faults[i].skipped && !has_lane(timeline, i);
  const double bottom = (double)lanes * pitch + 4;
  html_format(page, "<svg viewBox=\"0 0 %g %g\" role=\"img\" aria-label=\"faults and primaries over time\">",
              WIDTH, bottom + 20);
  append_time_axis(page, chart, 0, bottom);
  append_violation(page, chart, 0, bottom);
  double y = 0;
  if (chart->counterexample) {
    append_counterexample(page, chart, y);
    y += pitch;
  }
  append_primaries(page, chart, y);
  y += pitch;
  if (outdated > 0) {
    append_outdated(page, chart, y);
    y += pitch;
  }
  for (size_t i = 0; i < timeline->fault_count; i++) {
    if (timeline->faults[i].skipped || has_lane(timeline, i))
      continue;
    append_fault_lane(page, chart, timeline->faults[i].name, y);
    y += pitch;
  }
  if (calm)
    append_calm(page, chart, y);
  html_raw(page, "</svg>\n");
}
