#include "harness/report/rounds.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "harness/common/document.h"
#include "harness/common/html.h"
#include "harness/store/schedule_rounds.h"
#include "nemesis/schedule/fault.h"

#define LINES_MAX 6
#define ROWS_MAX 300

/* What a fault does to its targets. */
struct effect {
  const char *of_one, *of_several; /* Follow the names of the nodes */
  const char *label, *style;       /* For a cell */
};

static const struct effect *effect_of(const json_t *entry) {
  static const struct effect effects[FAULT_KINDS] = {
      [FAULT_PARTITION] = {"is cut off", "are cut off", "cut off", "partition"},
      [FAULT_PAUSE] = {"is paused", "are paused", "paused", "pause"},
      [FAULT_KILL] = {"is killed", "are killed", "killed", "kill"},
      [FAULT_STOP] = {"shuts down", "shut down", "shut down", "kill"},
      [FAULT_POWER_LOSS] = {"loses power", "lose power", "power loss", "kill"},
      [FAULT_POINT_KILL] = {"is killed at a file operation", "are killed at a file operation", "crash point",
                            "kill"},
      [FAULT_POINT_POWER_LOSS] = {"loses power at a file operation", "lose power at a file operation",
                                  "crash point", "kill"},
  };
  static const struct effect other = {"has a fault", "have a fault", "fault", "other"};
  const struct fault *fault = catalogue_find(document_string(entry, "fault", ""));
  return fault && effects[fault->kind].label ? &effects[fault->kind] : &other;
}

static bool hits(const json_t *entry, const char *node) {
  return document_lists(json_object_get(entry, "targets"), node);
}

/* Returns the fault that keeps the node out in that round, or that restarts it, or NULL. */
static const json_t *fault_on(const json_t *faults, const struct schedule_round *round, const char *node,
                              bool is_bounce) {
  const json_t *entry;
  size_t i;
  json_array_foreach(faults, i, entry) {
    const bool is_own = i >= round->first && i < round->end,
               lasts = i < round->first && !is_bounce && schedule_entry_lasts_into(entry, round);
    if (json_object_get(entry, "round") && (is_own || lasts) && hits(entry, node) &&
        document_boolean(entry, "bounce", false) == is_bounce)
      return entry;
  }
  return NULL;
}

struct node_name {
  char text[24];
};

static struct node_name name_of(int64_t node) {
  struct node_name name;
  snprintf(name.text, sizeof name.text, "n%" PRId64, node + 1);
  return name;
}

static int64_t nodes_of(const json_t *schedule) {
  const int64_t nodes = document_integer(schedule, "nodes", 0);
  return nodes < CLUSTER_NODES_MAX ? nodes : CLUSTER_NODES_MAX;
}

/* A node also returns in a round without faults, which the schedule does not show. */
static bool returns_in(const json_t *faults, const struct schedule_round *round, const char *node) {
  const json_t *before = fault_on(faults, round - 1, node, false);
  return before && schedule_entry_end_ms(before) >= round->from_ms - ROUND_CHANGE_SLACK_MS &&
         !fault_on(faults, round, node, false);
}

/* ---- Lines ---- */

static void append_entry(struct bytes *line, const json_t *entry) {
  const json_t *targets = json_object_get(entry, "targets");
  const size_t count = json_array_size(targets);
  char duration[COUNT_TEXT_SIZE];
  for (size_t i = 0; i < count; i++) {
    const char *node = json_string_value(json_array_get(targets, i)) ?: "?";
    bytes_append_format(line, "%s%s%s",
                        i == 0          ? ""
                        : i + 1 < count ? ", "
                                        : " and ",
                        node, document_is(entry, "primary", node) ? " (the leader)" : "");
  }
  bytes_append_format(line, " %s", count == 1 ? effect_of(entry)->of_one : effect_of(entry)->of_several);
  if (document_boolean(entry, "bounce", false))
    bytes_append_format(line, count == 1 ? " and restarts" : " and restart");
  else if (json_object_get(entry, "for_ms"))
    bytes_append_format(line, " for %s",
                        duration_text(document_integer(entry, "for_ms", 0) * NS_PER_MS, duration));
}

static json_t *line_of(const json_t *schedule, const struct schedule_round *round, bool is_first) {
  const json_t *faults = json_object_get(schedule, "faults");
  struct bytes line = {0};
  bytes_append_format(&line, "at %.1f s", (double)round->from_ms / 1000);
  for (size_t i = round->first; i < round->end; i++) {
    bytes_append_format(&line, i == round->first ? ", " : "; ");
    append_entry(&line, json_array_get(faults, i));
  }
  for (int64_t node = 0; !is_first && node < nodes_of(schedule); node++)
    if (returns_in(faults, round, name_of(node).text))
      bytes_append_format(&line, "; %s returns", name_of(node).text);
  json_t *text = document_text((const char *)line.data);
  bytes_free(&line);
  return text;
}

/* Returns a sentence for each slow disk or link. */
static json_t *background_lines(const json_t *faults) {
  json_t *lines = json_array(), *entry;
  size_t i;
  json_array_foreach(faults, i, entry) {
    const json_t *delay_ms = json_object_get(json_object_get(entry, "numbers"), "delay_ms");
    if (delay_ms && !json_object_get(entry, "round"))
      json_array_append_new(lines, json_sprintf("throughout, each %s takes %g ms longer",
                                                document_is(entry, "family", "link") ? "packet" : "sync",
                                                json_number_value(delay_ms)));
  }
  return lines;
}

json_t *rounds_lines(const json_t *schedule, int64_t until_ms) {
  const json_t *faults = json_object_get(schedule, "faults");
  struct schedule_rounds rounds = schedule_rounds_of(faults);
  size_t end = rounds.count;
  while (end > 1 && rounds.items[end - 1].from_ms > until_ms)
    end--;
  const size_t first = end > LINES_MAX ? end - LINES_MAX + 1 : 0;
  json_t *lines = end > 0 ? background_lines(faults) : NULL;
  if (first > 0)
    json_array_append_new(lines, json_sprintf("after %zu earlier rounds:", first));
  for (size_t i = first; i < end; i++)
    json_array_append_new(lines, line_of(schedule, &rounds.items[i], i == 0));
  free(rounds.items);
  return lines;
}

/* ---- The drawing ---- */

static void append_cell(struct bytes *page, const json_t *faults, const struct schedule_round *round,
                        bool is_first, const char *node) {
  const json_t *out = fault_on(faults, round, node, false), *bounce = fault_on(faults, round, node, true);
  html_format(page, "<td class=\"%s%s\">", out ? effect_of(out)->style : "in", bounce ? " bounced" : "");
  if (document_is(json_array_get(faults, round->first), "primary", node))
    html_raw(page, "<b title=\"the leader when the round began\">★</b> ");
  if (out)
    html_text(page, effect_of(out)->label);
  else if (!is_first && returns_in(faults, round, node))
    html_raw(page, "returns");
  if (bounce)
    html_format(page, " ↻ %s", effect_of(bounce)->label);
  html_raw(page, "</td>");
}

bool rounds_append_drawing(struct bytes *page, const json_t *schedule, const char *heading) {
  const json_t *faults = json_object_get(schedule, "faults");
  struct schedule_rounds rounds = schedule_rounds_of(faults);
  if (rounds.count == 0)
    return false;
  json_t *background = background_lines(faults);
  html_raw(page, heading);
  html_raw(page, "<p class=\"dim\">Green nodes form the majority. ★ led when the round began, and ↻ "
                 "restarted at once");
  for (size_t i = 0; i < json_array_size(background); i++)
    html_format(page, "; %s", json_string_value(json_array_get(background, i)));
  html_raw(page, ".</p>\n<div class=\"rounds\"><table><tr><th>round</th><th>from</th>");
  for (int64_t node = 0; node < nodes_of(schedule); node++)
    html_element(page, "th", NULL, name_of(node).text);
  for (size_t i = 0; i < rounds.count && i < ROWS_MAX; i++) {
    const struct schedule_round *round = &rounds.items[i];
    html_format(page, "</tr>\n<tr><td>%" PRId64 "</td><td>%.1f s</td>", round->number,
                (double)round->from_ms / 1000);
    for (int64_t node = 0; node < nodes_of(schedule); node++)
      append_cell(page, faults, round, i == 0, name_of(node).text);
  }
  html_raw(page, "</tr></table></div>\n");
  if (rounds.count > ROWS_MAX)
    html_format(page, "<p class=\"dim\">schedule.json has %zu more rounds.</p>\n", rounds.count - ROWS_MAX);
  json_decref(background);
  free(rounds.items);
  return true;
}
