#include "harness/report/findings.h"

#include <inttypes.h>
#include <stdlib.h>

#include "harness/check/explanation.h"
#include "harness/common/document.h"
#include "harness/common/html.h"
#include "harness/judge/assertions.h"
#include "harness/judge/divergence/divergence.h"
#include "harness/judge/features/features.h"
#include "harness/judge/places/places.h"
#include "harness/judge/situations/situations.h"

#define CRASHES_SHOWN_MAX 50

void findings_append_remarks(struct bytes *page, const json_t *result) {
  char *lines = result_remarks(result, REMARKS_ALL, "");
  if (lines[0] != '\0')
    html_element(page, "p", "id=\"findings\"", lines);
  free(lines);
}

/* Only results of systems other than the reference master have the member "system". */
bool findings_leader_is_known(const json_t *result) {
  return document_integer(result, "elections", 0) > 0 ||
         document_integer(json_object_get(result, "evidence"), "faults_on_leader", -1) >= 0 ||
         (!json_is_string(json_object_get(result, "system")) &&
          document_integer(result, "operations", 0) > 0);
}

const char *findings_availability(const json_t *result) {
  const json_t *period = json_object_get(result, "calm");
  const char *verdict = result_verdict_name(period, NULL);
  if (verdict && strcmp(verdict, "kept") == 0)
    return "within bounds";
  if (!verdict || strcmp(verdict, "broken") != 0)
    return verdict;
  return document_boolean(period, "required", false) ? "bounds exceeded" : "bounds exceeded (reported only)";
}

static json_t *crash_row(const json_t *crash) {
  char at[EXPLANATION_TIME_SIZE];
  const int64_t at_ms = document_integer(crash, "at_ms", 0), limit_ms = INT64_MAX / NS_PER_MS;
  const bool is_timed = at_ms > -limit_ms && at_ms < limit_ms;
  const char *no_fault = document_boolean(crash, "at_start", false) ? "none (start-up)" : "none";
  return json_pack("{s:s, s:s?, s:s, s:s}", "node", document_string(crash, "node", "?"), "at",
                   is_timed ? explanation_time_cell(at_ms * NS_PER_MS, at) : NULL, "reason",
                   document_string(crash, "reason", "?"), "fault", document_string(crash, "fault", no_fault));
}

struct crash_counts findings_crash_counts(const json_t *crashes) {
  const json_t *crash;
  int64_t listed_at_start = 0;
  size_t i;
  /* An older result does not count them. */
  json_array_foreach(json_object_get(crashes, "nodes"), i, crash) {
    listed_at_start += document_boolean(crash, "at_start", false) && !document_string(crash, "fault", NULL);
  }
  const int64_t all = document_integer(crashes, "count", 0),
                at_start = document_integer(crashes, "at_start", listed_at_start),
                unexplained = document_integer(crashes, "without_fault", 0);
  const struct {
    int64_t count;
    const char *cause;
  } parts[] = {
      {at_start, "at start-up"},
      {(int64_t)((uint64_t)all - (uint64_t)at_start - (uint64_t)unexplained), "during or after a fault"},
      {unexplained, "that no fault explains"}};
  struct crash_counts counts;
  size_t used = (size_t)snprintf(counts.text, sizeof counts.text, "%" PRId64 " in all", all);
  const char *separator = ": ";
  for (i = 0; i < ARRAY_SIZE(parts); i++) {
    if (parts[i].count <= 0)
      continue;
    used += (size_t)snprintf(counts.text + used, sizeof counts.text - used, "%s%" PRId64 " %s", separator,
                             parts[i].count, parts[i].cause);
    separator = ", ";
  }
  return counts;
}

static void append_crashes(struct bytes *page, const json_t *crashes) {
  static const struct table_column columns[] = {
      {"node", "node"}, {"at", "at"}, {"reason", "reason"}, {"during or after", "fault"}};
  const int64_t count = document_integer(crashes, "count", 0);
  const json_t *listed = json_object_get(crashes, "nodes");
  if (count <= 0)
    return;
  json_t *rows = json_array();
  for (size_t i = 0; i < json_array_size(listed) && i < CRASHES_SHOWN_MAX; i++)
    json_array_append_new(rows, crash_row(json_array_get(listed, i)));
  html_format(page, "<h2 id=\"crashes\">Crashes</h2>\n<p>%s.", findings_crash_counts(crashes).text);
  if ((uint64_t)count > json_array_size(rows))
    html_format(page, " The table has the first %zu.", json_array_size(rows));
  html_raw(page, "</p>\n");
  html_table(page, columns, ARRAY_SIZE(columns), rows);
  json_decref(rows);
}

void findings_append_other_classes(struct bytes *page, const json_t *rows) {
  static const struct table_column columns[] = {
      {"class", "class"}, {"count", "count"}, {"the first", "explanation"}, {"its operations", "operations"}};
  if (json_array_size(rows) == 0)
    return;
  html_raw(page, "<h2 id=\"other-classes\">Other violations</h2>\n");
  html_table(page, columns, ARRAY_SIZE(columns), rows);
}

void findings_append_failures(struct bytes *page, const json_t *result) {
  static const struct table_column columns[] = {{"node", "node"}, {"count", "count"}, {"first line", "line"}};
  const json_t *log_errors = json_object_get(result, "log_errors");
  findings_append_other_classes(page, json_object_get(result, "other_classes"));
  char *differences = divergence_text(result);
  if (differences[0] != '\0') {
    html_raw(page, "<h2 id=\"differences\">Differences of the replicas</h2>\n");
    html_element(page, "pre", NULL, differences);
  }
  free(differences);
  append_crashes(page, json_object_get(result, "crashes"));
  if (json_array_size(assertions_listed(result)) > 0) {
    html_raw(page, "<h2 id=\"assertions\">Assertions</h2>\n");
    html_table(page, assertion_columns, ARRAY_SIZE(assertion_columns), assertions_listed(result));
  }
  if (json_array_size(log_errors) == 0)
    return;
  html_raw(page, "<h2 id=\"log-errors\">Errors in logs</h2>\n");
  html_table(page, columns, ARRAY_SIZE(columns), log_errors);
}

/* Appends one row for each of the members that `counts` has. A null member is unknown. */
static void append_counts(struct bytes *page, const char *title, const struct table_column *members,
                          size_t member_count, const json_t *counts) {
  char text[COUNT_TEXT_SIZE];
  if (json_object_size(counts) == 0)
    return;
  html_format(page, "<section><h2>%s</h2>\n<table>\n", title);
  for (size_t i = 0; i < member_count; i++) {
    const json_t *count = json_object_get(counts, members[i].member);
    if (count)
      html_format(page, "<tr><td>%s</td><td>%s</td></tr>\n", members[i].title,
                  json_is_integer(count) ? count_text(json_integer_value(count), text) : "unknown");
  }
  html_raw(page, "</table></section>\n");
}

void findings_append_coverage(struct bytes *page, const json_t *result) {
  static const struct table_column checked[] = {
      {"operations checked", "checked"},
      {"successful writes", "writes_ok"},
      {"successful writes during faults", "writes_ok_during_faults"},
      {"faults", "faults"},
      {"faults that hit the leader", "faults_on_leader"}};
  static const struct table_column final_read[] = {
      {"items", "items"},         {"unread", "unread"},         {"acknowledged", "acknowledged"},
      {"lost", "lost"},           {"duplicated", "duplicated"}, {"unexpected", "unexpected"},
      {"recovered", "recovered"}, {"missing", "missing"}};
  html_raw(page, "<div class=\"beside\">");
  append_counts(page, "What was checked", checked, ARRAY_SIZE(checked), json_object_get(result, "evidence"));
  append_counts(page, "Final read", final_read, ARRAY_SIZE(final_read),
                json_object_get(result, "final_read"));
  html_raw(page, "</div>\n");
  const json_t *situations = json_object_get(result, "situations");
  if (json_array_size(situations) == 0)
    return;
  if (json_object_get(result, "features")) {
    html_raw(page, "<h2 id=\"features\">Features</h2>\n");
    html_table(page, feature_columns, ARRAY_SIZE(feature_columns), json_object_get(result, "features"));
  }
  crash_points_append_html(page, json_object_get(result, CRASH_POINTS));
  html_raw(page, "<h2 id=\"situations\">Situations</h2>\n");
  html_table(page, situation_columns, ARRAY_SIZE(situation_columns), situations);
}
