#include "harness/judge/assertions.h"

#include <ctype.h>

#include "harness/common/document.h"
#include "harness/judge/situations/situations.h"

#define ROWS_PRINTED_MAX 100

const struct table_column assertion_columns[] = {
    {"assertion", "name"}, {"type", "type"},   {"reached", "reached"}, {"failed", "failed"},
    {"first at", "node"},  {"place", "place"}, {"details", "details"}};

struct assertion_word assertion_word(const char *name) {
  struct assertion_word word = {};
  bool was_gap = false;
  for (size_t size = 0; *name && size + 1 < sizeof word.text; name++) {
    const bool is_gap = isspace((unsigned char)*name) || *name == ',';
    if (!is_gap || !was_gap)
      word.text[size++] = is_gap ? '-' : *name;
    was_gap = is_gap;
  }
  return word;
}

void assertions_keep_failures(json_t *assertions, const json_t *recorded) {
  json_t *earlier;
  size_t i;
  json_array_foreach(json_object_get(recorded, "list"), i, earlier) {
    if (document_integer(earlier, "failed", 0) == 0)
      continue;
    json_t *row = situations_find(json_object_get(assertions, "list"), document_string(earlier, "name", ""));
    if (!row)
      json_array_insert(json_object_get(assertions, "list"), 0, earlier);
    else if (document_integer(row, "failed", 0) == 0)
      json_object_update(row, earlier);
  }
}

/* A row of a summary counts runs, and a row of a run counts for one. */
static void add_runs(json_t *sum, const json_t *row, const char *member, const char *member_of_run) {
  const int64_t runs = document_integer(row, member, document_integer(row, member_of_run, 0) > 0);
  document_set(sum, member, document_integer(sum, member, 0) + runs);
}

void assertions_add_up(json_t *total, const json_t *document) {
  json_t *row;
  size_t i;
  json_array_foreach(assertions_listed(document), i, row) {
    const char *name = document_string(row, "name", "");
    json_t *sum = json_object_get(total, name);
    if (!sum) {
      sum = json_pack("{s:s, s:s, s:b, s:O*}", "name", name, "type", document_string(row, "type", ""),
                      "must_be_reached", document_boolean(row, "must_be_reached", false), "place",
                      json_object_get(row, "place"));
      json_object_set_new(total, name, sum);
    }
    add_runs(sum, row, "runs_reached", "reached");
    add_runs(sum, row, "runs_failed", "failed");
  }
}

json_t *assertions_of_series(const json_t *total) {
  json_t *list = json_array(), *row;
  const char *name;
  json_object_foreach((json_t *)total, name, row) json_array_append(list, row);
  json_t *assertions = json_array_size(list) > 0 ? json_pack("{s:O}", "list", list) : NULL;
  json_decref(list);
  return assertions;
}

static bool was_never_reached(const json_t *row) {
  return document_boolean(row, "must_be_reached", false) && document_integer(row, "runs_reached", 0) == 0 &&
         document_integer(row, "runs_failed", 0) == 0;
}

static void print_rows(FILE *out, const json_t *list, bool never_reached, const struct table_column *columns,
                       size_t count) {
  json_t *rows = json_array(), *row;
  size_t i, more = 0;
  json_array_foreach(list, i, row) {
    if (was_never_reached(row) != never_reached)
      continue;
    if (json_array_size(rows) < ROWS_PRINTED_MAX)
      json_array_append(rows, row);
    else
      more++;
  }
  if (json_array_size(rows) > 0) {
    fputc('\n', out);
    table_print(out, columns, count, rows);
  }
  if (more > 0)
    fprintf(out, "and %zu more, which the JSON summary lists\n", more);
  json_decref(rows);
}

const struct table_column assertion_series_columns[4] = {{"assertion", "name"},
                                                         {"type", "type"},
                                                         {"runs that reached it", "runs_reached"},
                                                         {"runs that failed it", "runs_failed"}};

void assertions_print_series(FILE *out, const json_t *assertions) {
  static const struct table_column missed[] = {
      {"assertion that no run reached", "name"}, {"type", "type"}, {"place", "place"}};
  print_rows(out, json_object_get(assertions, "list"), false, assertion_series_columns,
             ARRAY_SIZE(assertion_series_columns));
  print_rows(out, json_object_get(assertions, "list"), true, missed, ARRAY_SIZE(missed));
}

void assertions_print_counts(FILE *out, const json_t *result) {
  size_t i, failed = 0, wanted = 0, reached = 0;
  const json_t *row;
  json_array_foreach(assertions_listed(result), i, row) {
    const bool has_failed = document_integer(row, "failed", 0) > 0;
    const bool is_wanted = document_boolean(row, "must_be_reached", false);
    failed += has_failed;
    wanted += is_wanted;
    reached += is_wanted && (has_failed || document_integer(row, "reached", 0) > 0);
  }
  if (i > 0)
    fprintf(out, "assertions: %zu known, %zu failed; reached %zu of the %zu that must be reached\n", i,
            failed, reached, wanted);
}
