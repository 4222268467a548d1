/* coverage.c: counts and shows the places at which runs have crashed a node. */
#include <inttypes.h>

#include "harness/common/document.h"
#include "harness/common/html.h"
#include "harness/judge/places/places.h"

#define SHOWN_MAX 5

static bool is_covered(const json_t *row) {
  return json_object_size(json_object_get(row, "crashes")) > 0;
}

static void count_rows(json_t *points) {
  const json_t *rows = json_object_get(points, "places");
  json_t *compactions = json_array(), *row;
  size_t covered = 0, i;
  json_array_foreach(rows, i, row) {
    covered += is_covered(row);
    if (is_covered(row) && document_boolean(row, "compacts", false) &&
        !document_lists(compactions, document_string(row, "call", "")))
      json_array_append(compactions, json_object_get(row, "call"));
  }
  json_object_set_new(points, "compactions", compactions);
  document_set(points, "seen", json_array_size(rows));
  document_set(points, "covered", covered);
}

json_t *crash_points_crash(const struct timeline *timeline, const struct timeline_fault *fault) {
  json_t *crash = json_pack("{s:s}", "fault", as_utf8(fault->name));
  document_set(crash, "at_ms", (fault->crashed_ns - timeline->load_began_ns) / NS_PER_MS);
  json_object_update(crash, fault->crash);
  return crash;
}

json_t *crash_points_of(const struct timeline *timeline) {
  if (!timeline->places)
    return NULL;
  json_t *points = json_copy(timeline->places), *crashes = json_array();
  json_object_del(points, "event");
  json_object_del(points, "time_ns");
  count_rows(points);
  for (size_t i = 0; i < timeline->fault_count; i++)
    if (timeline->faults[i].crash)
      json_array_append_new(crashes, crash_points_crash(timeline, &timeline->faults[i]));
  json_object_set_new(points, "crashes", crashes);
  json_object_set_new(points, "suspects", json_object());
  return points;
}

/* ---- Several runs ---- */

static bool agree_in(const json_t *one, const json_t *other, const char *member) {
  return json_equal(json_object_get(one, member), json_object_get(other, member));
}

static json_t *row_like(json_t *rows, json_t *wanted) {
  json_t *row;
  size_t i;
  json_array_foreach(rows, i, row) {
    if (agree_in(row, wanted, "call") && agree_in(row, wanted, "after") &&
        agree_in(row, wanted, "recovering"))
      return row;
  }
  row = json_copy(wanted);
  json_object_update_new(row, json_pack("{s:{}, s:{}}", "crashes", "waits"));
  json_array_append_new(rows, row);
  return row;
}

static void add_counts(json_t *sum, json_t *counts) {
  const char *fault;
  json_t *count;
  json_object_foreach(counts, fault, count) {
    document_set(sum, fault, document_integer(sum, fault, 0) + json_integer_value(count));
  }
}

void crash_points_add_up(json_t **sum, const json_t *points, bool is_evidence) {
  json_t *row;
  size_t i;
  if (!points)
    return;
  *sum = *sum ?: json_pack("{s:[]}", "places");
  json_array_foreach(json_object_get(points, "places"), i, row) {
    json_t *total = row_like(json_object_get(*sum, "places"), row);
    json_object_set(total, "compacts", json_object_get(row, "compacts"));
    json_object_set(total, "origin", json_object_get(row, "origin"));
    add_counts(json_object_get(total, "waits"), json_object_get(row, "waits"));
    if (is_evidence)
      add_counts(json_object_get(total, "crashes"), json_object_get(row, "crashes"));
  }
  json_object_set_new(
      *sum, "full",
      json_boolean(document_boolean(*sum, "full", false) || document_boolean(points, "full", false)));
  count_rows(*sum);
}

void crash_points_avoid(json_t *sum, const json_t *crash) {
  const json_t *place = json_object_get(crash, "place");
  json_t *row;
  size_t i;
  json_array_foreach(json_object_get(sum, "places"), i, row) {
    if (agree_in(row, place, "call") && agree_in(row, place, "recovering"))
      json_object_set_new(row, "avoided", json_true());
  }
}

/* ---- Output ---- */

void crash_points_print(FILE *out, const json_t *points) {
  const json_t *row;
  size_t i, missed = 0;
  if (!points)
    return;
  fprintf(out, "places   crashed at %" PRId64 " of %s%" PRId64 "\n", document_integer(points, "covered", 0),
          document_boolean(points, "full", false) ? "more than " : "", document_integer(points, "seen", 0));
  json_array_foreach(json_object_get(points, "compactions"), i, row) {
    if (i < SHOWN_MAX)
      fprintf(out, "         in a compaction, at \"%s\"\n", shown(json_string_value(row) ?: "?"));
  }
  json_array_foreach(json_object_get(points, "places"), i, row) {
    if (!is_covered(row) && missed++ < SHOWN_MAX)
      fprintf(out, "         not at %s\n", shown(crash_place_text(row).text));
  }
  if (missed > SHOWN_MAX)
    fprintf(out, "         nor at %zu more, which " CRASH_POINTS " in the JSON lists\n", missed - SHOWN_MAX);
}

static json_t *table_row(const json_t *row) {
  struct bytes crashes = {0};
  const char *fault;
  json_t *count;
  json_object_foreach(json_object_get(row, "crashes"), fault, count) {
    bytes_append_format(&crashes, "%s%lld %s", crashes.size > 0 ? ", " : "", json_integer_value(count),
                        fault);
  }
  json_t *cells = json_pack("{s:o, s:s}", "place", document_text(crash_place_text(row).text), "crashes",
                            (const char *)crashes.data ?: "none");
  bytes_free(&crashes);
  return cells;
}

void crash_points_append_html(struct bytes *page, const json_t *points) {
  static const struct table_column columns[] = {{"place", "place"}, {"crashes", "crashes"}};
  if (!points)
    return;
  json_t *rows = json_array(), *row;
  size_t i;
  json_array_foreach(json_object_get(points, "places"), i, row) {
    json_array_append_new(rows, table_row(row));
  }
  html_format(page,
              "<h2 id=\"crash-points\">Crash points</h2>\n<p>Crashed at %" PRId64 " of %zu places.</p>\n",
              document_integer(points, "covered", 0), json_array_size(rows));
  html_table(page, columns, ARRAY_SIZE(columns), rows);
  json_decref(rows);
}
