/* coverage.c: what a search has covered, as a picture. The server's policy forbids style attributes, so each
 * bar is a small SVG. */
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

#include "harness/judge/assertions.h"
#include "harness/judge/features/features.h"
#include "harness/judge/places/places.h"
#include "harness/judge/situations/situations.h"
#include "harness/report/search/internal.h"
#include "harness/store/result.h"
#include "nemesis/schedule/fault.h"

static double percent_of(int64_t part, int64_t whole) {
  return whole > 0 ? fmax(0, fmin(100, 100 * (double)part / (double)whole)) : 0;
}

static void append_bar(struct bytes *page, int64_t part, int64_t whole) {
  html_format(page, "<svg class=\"bar\" aria-hidden=\"true\"><rect width=\"%.1f%%\" height=\"100%%\"/></svg>",
              percent_of(part, whole));
}

/* ---- Totals ---- */

static void append_runs(struct bytes *page, const json_t *summary) {
  const int64_t all = document_integer(summary, "seeds", 0);
  struct bytes counts = {};
  double left = 0;
  html_format(page, "<div><dt>runs</dt><dd><b>%s</b><svg class=\"bar\" aria-hidden=\"true\">",
              COUNT_TEXT(all));
  for (enum run_class verdict = RUN_CLASSES; verdict-- > 0;) {
    const int64_t count = document_integer(summary, run_class_names[verdict], 0);
    if (count <= 0)
      continue;
    html_format(page, "<rect class=\"%s\" x=\"%.1f%%\" width=\"%.1f%%\" height=\"100%%\"/>",
                element_colour(run_class_names[verdict]), left, percent_of(count, all));
    left += percent_of(count, all);
    bytes_append_format(&counts, "%s%s %s", counts.size > 0 ? ", " : "", COUNT_TEXT(count),
                        run_class_names[verdict]);
  }
  html_format(page, "</svg><small>%s</small></dd></div>\n", (const char *)counts.data ?: "");
  bytes_free(&counts);
}

static void append_share(struct bytes *page, const char *title, int64_t part, int64_t whole) {
  if (whole <= 0)
    return;
  html_format(page, "<div><dt>%s</dt><dd><b>%s</b> of %s", title, COUNT_TEXT(part), COUNT_TEXT(whole));
  append_bar(page, part, whole);
  html_raw(page, "</dd></div>\n");
}

static void append_totals(struct bytes *page, const json_t *summary) {
  const json_t *faults = json_object_get(summary, "faults"),
               *situations = json_object_get(summary, "situations"),
               *rounds = json_object_get(summary, "rounds"), *points = json_object_get(summary, CRASH_POINTS),
               *row;
  int64_t injected = 0, usable = 0, reached = 0;
  size_t i;
  json_array_foreach(faults, i, row) {
    injected += document_integer(row, "count", 0) > 0;
    usable += document_integer(row, "count", 0) > 0 || !json_object_get(row, "unavailable");
  }
  json_array_foreach(situations, i, row) reached += document_boolean(row, "reached", false);
  html_raw(page, "<dl class=\"totals\">\n");
  append_runs(page, summary);
  append_share(page, "faults that took effect", injected, usable);
  append_share(page, "situations reached", reached, (int64_t)json_array_size(situations));
  append_share(page, "pairs covered by rounds", document_integer(rounds, "pairs", 0),
               document_integer(rounds, "pairs_possible", 0));
  append_share(page, "places crashed at", document_integer(points, "covered", 0),
               document_integer(points, "seen", 0));
  html_raw(page, "</dl>\n");
}

/* ---- Faults ---- */

/* A fault that the catalogue lacks is an action of the system. */
static const char *fault_family(const json_t *row) {
  const struct fault *fault = catalogue_find(document_string(row, "name", ""));
  return fault && fault->action == 0 ? fault->description.family : "actions";
}

static void append_fault(struct bytes *page, const json_t *row) {
  const int64_t count = document_integer(row, "count", 0);
  const char *style = "missed", *meaning = "never took effect";
  if (document_integer(row, "in_valid_runs", 0) > 0) {
    style = "passed";
    meaning = "took effect in a valid run";
  } else if (count > 0) {
    style = "hidden";
    meaning = "took effect only in runs with a finding";
  } else if (json_object_get(row, "unavailable")) {
    style = "unavailable";
    meaning = "cannot be injected";
  }
  html_format(page, "<span class=\"%s\" title=\"%s\">", style, meaning);
  html_text(page, document_string(row, "name", "?"));
  if (count > 0)
    html_format(page, " <b>%s</b>", COUNT_TEXT(count));
  html_raw(page, "</span>");
}

static void append_faults(struct bytes *page, const json_t *summary) {
  json_t *families = json_object(), *rows, *row;
  const char *family;
  size_t i;
  json_array_foreach(json_object_get(summary, "faults"), i, row) {
    if (!json_object_get(families, fault_family(row)))
      json_object_set_new(families, fault_family(row), json_array());
    json_array_append(json_object_get(families, fault_family(row)), row);
  }
  html_raw(page, "<section id=\"faults\"><h3>Faults</h3>\n");
  if (json_object_size(families) == 0)
    html_raw(page, "<p>The search had no faults.</p>\n");
  else
    html_raw(
        page,
        "<p class=\"tiles key\"><small>Key:</small><span class=\"passed\">took effect in a valid run</span>"
        "<span class=\"hidden\">only in runs with a finding</span><span class=\"missed\">never took effect</span>"
        "<span class=\"unavailable\">cannot be injected</span></p>\n");
  json_object_foreach(families, family, rows) {
    html_format(page, "<div class=\"family\"><small>%s</small><div class=\"tiles\">", family);
    json_array_foreach(rows, i, row) append_fault(page, row);
    html_raw(page, "</div></div>\n");
  }
  if (*document_string(summary, "faults_excluded", "")) {
    html_raw(page, "<p class=\"dim\">Faults and families that were not selected: ");
    for (const char *at = document_string(summary, "faults_excluded", ""); *at;) {
      const size_t size = strcspn(at, ",");
      bytes_append_markup(page, at, size, MARKUP_HTML);
      html_raw(page, at[size] ? ", " : ".");
      at += size + (at[size] != '\0');
    }
    html_raw(page, "</p>\n");
  }
  html_raw(page, "</section>\n");
  json_decref(families);
}

/* ---- Situations and settings ---- */

static int by_runs(const void *a, const void *b) {
  const json_t *one = *(const json_t *const *)a, *other = *(const json_t *const *)b;
  return COMPARE(document_boolean(one, "reached", false), document_boolean(other, "reached", false)) ?: COMPARE(document_integer(one, "runs_reached", 0), document_integer(other, "runs_reached", 0)) ?: strcmp(document_string(one, "name", ""), document_string(other, "name", ""));
}

static void append_situation(struct bytes *page, const json_t *row, int64_t runs) {
  const int64_t reached = document_integer(row, "runs_reached", 0);
  html_format(page, "<div%s title=\"", document_boolean(row, "reached", false) ? "" : " class=\"missed\"");
  html_text(page, document_string(row, "description", ""));
  html_raw(page, "\">");
  html_element(page, "span", nullptr, document_string(row, "name", "?"));
  append_bar(page, reached, runs);
  html_format(page, "<small>%s</small></div>\n", COUNT_TEXT(reached));
}

/* The rarest come first. */
static void append_situations(struct bytes *page, const json_t *summary) {
  const json_t *situations = json_object_get(summary, "situations");
  const size_t count = json_array_size(situations);
  const double runs = document_number(summary, "seeds", 0) + document_number(summary, "earlier_runs", 0);
  if (count == 0)
    return;
  const json_t **rows = (const json_t **)xcalloc(count, sizeof *rows);
  for (size_t i = 0; i < count; i++)
    rows[i] = json_array_get(situations, i);
  qsort((void *)rows, count, sizeof *rows, by_runs);
  html_raw(page,
           "<section id=\"situations\"><h3>Runs that reached each situation</h3>\n<div class=\"bars\">\n");
  for (size_t i = 0; i < count; i++)
    append_situation(page, rows[i], (int64_t)fmax(0, fmin(runs, 1e15)));
  html_raw(page, "</div></section>\n");
  free((void *)rows);
}

static void append_settings(struct bytes *page, const json_t *summary) {
  json_t *rows = search_settings_rows(summary, ", "), *row;
  size_t i;
  if (json_array_size(rows) > 0) {
    html_raw(page, "<h3>Settings</h3>\n<dl class=\"facts\">");
    json_array_foreach(rows, i, row) {
      element_fact(page, document_string(row, "flag", ""), document_string(row, "values", ""));
    }
    html_raw(page, "</dl>\n");
  }
  json_decref(rows);
}

static void append_table(struct bytes *page, const char *title, const struct table_column *columns,
                         size_t count, const json_t *rows) {
  if (json_array_size(rows) == 0)
    return;
  html_format(page, "<h3>%s</h3>\n", title);
  html_table(page, columns, count, rows);
}

void search_append_coverage(struct bytes *page, const struct search_view *view) {
  const json_t *summary = view->summary;
  if (document_integer(summary, "seeds", 0) == 0)
    return;
  html_raw(page, "<section id=\"coverage\"><h2>Coverage</h2>\n");
  append_totals(page, summary);
  append_faults(page, summary);
  append_situations(page, summary);
  append_settings(page, summary);
  append_table(page, "Assertions", assertion_series_columns, ARRAY_SIZE(assertion_series_columns),
               assertions_listed(summary));
  append_table(page, "Features", feature_columns, ARRAY_SIZE(feature_columns),
               json_object_get(summary, "features"));
  html_raw(page, "</section>\n");
}
