#include "harness/report/report.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/check/explanation.h"
#include "harness/common/document.h"
#include "harness/common/html.h"
#include "harness/judge/errors.h"
#include "harness/judge/verdict/reader.h"
#include "harness/judge/verdict/upgrade.h"
#include "harness/report/findings.h"
#include "harness/report/history/explorer.h"
#include "harness/report/logs/logs.h"
#include "harness/report/pack/pack_readme.h"
#include "harness/report/page.h"
#include "harness/report/repeat.h"
#include "harness/report/rounds.h"
#include "harness/report/summary.h"
#include "harness/store/privacy/masking.h"
#include "harness/store/recorded_schedule.h"
#include "harness/store/store.h"
#include "harness/store/timeline/timeline.h"

#define WARNINGS_BEGIN "<div id=\"lacks\" class=\"warning\">"

struct material {
  const char *run; /* the run's directory */
  json_t *test, *result;
  const struct history *history; /* NULL if it could not be read */
  struct history *own_history;   /* equals `history` if it was read here and must be freed */
  struct history *counterexample;
  struct bytes lacks; /* NUL-terminated sentences about unreadable files */
  bool lacks_operations;
  bool has_result; /* result.json exists */
  struct timeline timeline;
  bool timeline_known;
  json_t *diagnosis; /* NULL if there is no violation, or the history does not record which nodes responded */
};

/* ---- Sections ---- */

static void append_head(struct bytes *page, const struct material *material) {
  page_begin(page, result_verdict_name(material->result, "failed"),
             document_string(material->test, "name", "run"));
  const char *absent =
      material->has_result ? "This run's result cannot be read." : "This run ended without a result.";
  html_text(page, document_string(material->result, "sentence", absent));
  html_raw(page, "</h1>\n<p class=\"dim\">");
  html_text(page, document_string(material->test, "name", material->run));
  if (json_is_string(json_object_get(material->test, "began"))) {
    html_raw(page, " · ");
    html_text(page, document_string(material->test, "began", ""));
  }
  if (json_is_integer(json_object_get(material->test, "seed")))
    html_format(page, " · seed %" PRId64, document_integer(material->test, "seed", 0));
  if (json_object_size(material->test) > 0)
    html_raw(page, " · <a href=\"#again\">run it again</a>");
  html_raw(page, "</p>\n");
  findings_append_remarks(page, material->result);
}

static void append_warnings(struct bytes *page, const struct bytes *warnings) {
  if (warnings->size == 0)
    return;
  html_raw(page, WARNINGS_BEGIN "<b>Parts of this run could not be read.</b>");
  for (size_t at = 0; at < warnings->size; at += strlen((const char *)warnings->data + at) + 1)
    html_element(page, "p", NULL, (const char *)warnings->data + at);
  html_raw(page, "</div>\n");
}

static struct explanation_source input_of(const struct material *material) {
  return (struct explanation_source){
      .history = material->history,
      .counterexample = material->counterexample,
      .timeline = material->timeline_known ? &material->timeline : NULL,
      .primary_reads = strcmp(document_string(material->test, "reads", "primary"), "primary") == 0};
}

static void append_history(struct bytes *page, const struct material *material) {
  const bool valid = result_history_verdict(material->result) == RUN_VALID;
  explorer_append(page,
                  &(struct explorer_source){
                      .input = input_of(material),
                      .diagnosis = material->diagnosis,
                      .explanation = valid ? NULL : document_string(material->result, "explanation", NULL),
                      .cycle = json_object_get(material->result, "cycle"),
                      .availability = json_object_get(material->result, "calm"),
                      .valid = valid});
}

static void append_rounds(struct bytes *page, const struct material *material) {
  json_t *schedule = recorded_schedule(&material->timeline, document_integer(material->test, "nodes", 0), 0);
  rounds_append_drawing(page, schedule, "<h2>Rounds</h2>\n");
  json_decref(schedule);
}

/* Appends a table with a heading, unless it is empty. Takes ownership of `rows`. */
static void append_table(struct bytes *page, const char *title, const struct table_column *columns,
                         size_t count, json_t *rows) {
  if (json_array_size(rows) > 0) {
    html_element(page, "h2", NULL, title);
    html_raw(page, "\n");
    html_table(page, columns, count, rows);
  }
  json_decref(rows);
}

/* Appends the value of a JSON member in human-readable form. */
static void append_value(struct bytes *page, const char *name, const json_t *value) {
  char text[COUNT_TEXT_SIZE];
  if (json_is_number(value))
    html_text(page, figure_text(name, value, text));
  else if (json_is_boolean(value))
    html_raw(page, json_is_true(value) ? "yes" : "no");
  else
    html_text(page, json_is_string(value) ? json_string_value(value) : "–");
}

static void append_row(struct bytes *page, const char *label, const json_t *object, const char *member) {
  const json_t *value = json_object_get(object, member);
  if (!value || json_is_null(value))
    return;
  html_raw(page, "<tr>");
  html_element(page, "td", NULL, label);
  html_raw(page, "<td class=\"text\">");
  append_value(page, member, value);
  html_raw(page, "</td></tr>\n");
}

static void append_availability(struct bytes *page, const json_t *result) {
  const json_t *availability = json_object_get(result, "calm");
  const json_t *bounds = json_object_get(availability, "bounds"),
               *broken = json_object_get(availability, "broken");
  if (!availability)
    return;
  html_raw(page, "<h2>Availability without faults</h2>\n<p><b>");
  html_text(page, findings_availability(result) ?: "?");
  html_raw(page, "</b>: ");
  html_text(page, document_string(availability, "sentence", ""));
  html_raw(page, "</p>\n");
  for (size_t i = 0; i < json_array_size(broken); i++)
    html_element(page, "pre", NULL, document_string(json_array_get(broken, i), "sentence", ""));
  html_raw(page, "<table>\n");
  append_row(page, "every operation must complete within", bounds, "answer_ns");
  append_row(page, "extra time per leadership transfer", bounds, "hand_over_ns");
  append_row(page, "errors allowed", bounds, "errors");
  append_row(page, "the bounds affect the verdict", availability, "required");
  html_raw(page, "</table>\n");
}

static void append_cluster(struct bytes *page, const struct material *material) {
  const json_t *result = material->result;
  html_raw(page, "<h2>Cluster and check</h2>\n<table>\n");
  if (findings_leader_is_known(result) || material->timeline.leadership_count > 0) {
    append_row(page, "elections", result, "elections");
    append_row(page, "longest time without a primary", result, "longest_without_primary_ms");
  }
  append_row(page, "longest time without a successful operation", result, "longest_gap_ms");
  append_row(page, "longest recovery after a fault was healed", result, "longest_recovery_ms");
  append_row(page, "recovered after the last fault", result, "live");
  append_row(page, "final state of the replicas", result, "replicas");
  append_row(page, "links between the nodes", result, "link");
  append_row(page, "decided by", result, "method");
  append_row(page, "time to check the history", result, "check_seconds");
  append_row(page, "time to read the history", result, "parse_seconds");
  const json_t *online = json_object_get(result, "online");
  append_row(page, "online check", online, "verdict");
  append_row(page, "online detection delay", online, "found_after_seconds");
  append_row(page, "error", result, "error");
  html_raw(page, "</table>\n");
}

static void append_parameters(struct bytes *page, const struct material *material) {
  if (json_object_size(material->test) == 0)
    return;
  repeat_append_commands(page, material->run, material->test);
  html_raw(
      page,
      "<p class=\"dim\">If the run has been moved or unpacked, name the directory of this page instead.</p>\n"
      "<details><summary>All parameters</summary>\n<table>\n");
  const char *name;
  json_t *value;
  json_object_foreach(material->test, name, value) {
    if (!json_is_object(value) && !json_is_array(value) && strcmp(name, "command") != 0)
      append_row(page, name, material->test, name);
  }
  static const char *const groups[][2] = {{"versions", "version of "}, {"machine", "machine: "}};
  for (size_t i = 0; i < ARRAY_SIZE(groups); i++) {
    json_t *group = json_object_get(material->test, groups[i][0]);
    json_object_foreach(group, name, value) {
      char label[100];
      text_format(label, sizeof label, "%s%s", groups[i][1], name);
      append_row(page, strcmp(name, "commit") == 0 ? "Assay's commit" : label, group, name);
    }
  }
  html_raw(page, "</table></details>\n");
}

/* Appends links to the other files of the run. */
static void append_files(struct bytes *page, const struct material *material) {
  html_raw(page, "<h2>Files</h2>\n<table>\n");
  for (size_t i = 1; i < ARRAY_SIZE(run_files); i++) /* skip the report itself */
    if (directory_holds(material->run, run_files[i].name))
      html_format(page, "<tr><td><a href=\"%s\">%s</a></td><td class=\"text\">%s</td></tr>\n",
                  run_files[i].name, run_files[i].name, run_files[i].what);
  html_raw(page, "</table>\n");
}

static void append_errors(struct bytes *page, const struct material *material) {
  errors_append(page, material->history, explanation_zero_ns(material->history, &material->timeline));
}

/* Returns true if the table of errors belongs before the charts, because it is the likely explanation: the
 * run is vacuous, or it is not live and its history is not invalid. */
static bool errors_come_first(const json_t *result) {
  const bool not_live =
      json_is_false(json_object_get(result, "live")) || result_violates(result, CHECK_LIVENESS);
  return (not_live && result_history_verdict(result) != RUN_INVALID) || result_verdict(result) == RUN_VACUOUS;
}

static void append_page(struct bytes *page, const struct material *material) {
  const bool errors_first = errors_come_first(material->result);
  const bool has_counterexample = material->counterexample != NULL;
  append_head(page, material);
  append_warnings(page, &material->lacks);
  if (!has_counterexample)
    findings_append_failures(page, material->result);
  if (errors_first)
    append_errors(page, material);
  append_history(page, material);
  append_rounds(page, material);
  if (material->timeline_known)
    logs_append(page, &(struct logs_source){material->run, &material->timeline, material->result,
                                            material->counterexample,
                                            explanation_zero_ns(material->history, &material->timeline)});
  if (has_counterexample)
    findings_append_failures(page, material->result);
  findings_append_coverage(page, material->result);
  append_availability(page, material->result);
  append_table(page, "Operations", summary_operation_columns, ARRAY_SIZE(summary_operation_columns),
               summary_operations(material->result));
  if (!errors_first)
    append_errors(page, material);
  append_table(page, "Faults", summary_fault_columns, ARRAY_SIZE(summary_fault_columns),
               summary_faults(material->result));
  append_cluster(page, material);
  append_parameters(page, material);
  append_files(page, material);
  page_end(page);
}

/* -- Reading the run's directory ------------------------------------------------------------------------- */

static void add_warning(struct material *material, const char *what, const struct error *why) {
  bytes_append_format(&material->lacks, "the report is missing %s: %s", what, why->message);
  bytes_append_u8(&material->lacks, 0);
}

static bool holds(const struct material *material, const char *name) {
  char *path = store_run_file(material->run, name);
  const bool found = path != NULL;
  free(path);
  return found;
}

static json_t *read_document(struct material *material, const char *name, const char *what) {
  struct error why = {0};
  json_t *document = document_read_in(material->run, name, &why);
  if (json_object_size(document) > 0)
    return document;
  if (document)
    error_set(&why, ERR_BAD_INPUT, "%s/%s has no data", material->run, name);
  add_warning(material, what, &why);
  json_decref(document);
  return NULL;
}

/* Reads a history from the run's directory. Also sets `why` if the returned history has a truncated last
 * line. */
static struct history *read_run_history(const char *run, const char *name, struct error *why) {
  char *path = store_run_file(run, name);
  struct history *history = NULL;
  struct error warning = {0};
  if (!path)
    error_set(why, ERR_NOT_FOUND, "%s/%s does not exist", run, name);
  else if (history_read(path, &history, &warning, why) != 0)
    history = NULL;
  else
    *why = warning;
  free(path);
  return history;
}

static void read_operations(struct material *material) {
  const int64_t counted = document_integer(material->result, "operations", -1);
  struct error why = {0};
  material->history = material->own_history = read_run_history(material->run, STORE_HISTORY, &why);
  if (material->history && (int64_t)material->history->count < counted) {
    why = (struct error){0};
    error_set(&why, ERR_BAD_INPUT, "%s/%s has only %zu of the run's %" PRId64, material->run, STORE_HISTORY,
              material->history->count, counted);
  }
  material->lacks_operations = why.code != 0 && (counted != 0 || holds(material, STORE_HISTORY));
  if (material->lacks_operations)
    add_warning(material, material->history ? "operations" : "the operations", &why);
}

static void read_counterexample(struct material *material) {
  static const char name[] = "counterexample.jsonl";
  struct error why = {0};
  if (!holds(material, name) &&
      json_array_size(json_object_get(material->result, "counterexample_operations")) == 0)
    return;
  material->counterexample = read_run_history(material->run, name, &why);
  if (why.code != 0)
    add_warning(material, material->counterexample ? "part of the counterexample" : "the counterexample",
                &why);
}

static void read_events(struct material *material) {
  char *path = path_join(material->run, "events.jsonl");
  const struct timeline *timeline = &material->timeline;
  struct error why = {0};
  const bool read = timeline_read(path, &material->timeline, &why) == 0;
  material->timeline_known = read && timeline->event_count > 0;
  if (read && timeline->defect_line != 0)
    error_set(&why, ERR_BAD_INPUT, "%s:%zu: this line is not an event", path, timeline->defect_line);
  else if (read && timeline->event_count == 0)
    error_set(&why, ERR_BAD_INPUT, "%s is empty", path);
  /* A run that failed before the load phase may have no events. */
  if (why.code != 0 &&
      (timeline->defect_line != 0 || document_integer(material->result, "operations", -1) != 0))
    add_warning(material, "events (faults, elections)", &why);
  free(path);
}

/* Returns the diagnosis stored in result.json. If there is none although the run has a violation,
 * computes it. Otherwise returns NULL. */
static json_t *find_diagnosis(const struct material *material) {
  json_t *stored = json_object_get(material->result, "story");
  const struct explanation_source source = input_of(material);
  const bool wrong = material->counterexample || result_is_invalid(material->result);
  if (stored)
    return json_incref(stored);
  return wrong ? explanation_make(&source) : NULL;
}

/* Reads the files of a run. If `history` is NULL, reads the run's history too. */
static void material_read(struct material *material, const char *run, const struct history *history) {
  *material = (struct material){.run = run, .history = history};
  material->test = read_document(material, "test.json", "the parameters");
  material->result = read_document(material, "result.json", "the verdict");
  material->has_result = holds(material, "result.json");
  if (!history)
    read_operations(material);
  read_counterexample(material);
  read_events(material);
  if (material->history && material->timeline_known)
    upgrade_times(material->result, material->history, &material->timeline);
  material->diagnosis = find_diagnosis(material);
}

static void material_free(struct material *material) {
  timeline_free(&material->timeline);
  bytes_free(&material->lacks);
  json_decref(material->diagnosis);
  history_free(material->own_history);
  history_free(material->counterexample);
  json_decref(material->test);
  json_decref(material->result);
}

/* ---- The page ---- */

static int write_page(const struct material *material, const char *path, struct error *error) {
  struct bytes page = {0};
  append_page(&page, material);
  const int status = page_save(path, &page, error);
  bytes_free(&page);
  return status;
}

/* Returns true if the page at `path` has more operations than a new one would. Pages of older versions do not
 * record their count, so they are assumed to be complete unless they show a warning. */
static bool has_more_operations(const char *path, const struct material *material) {
  struct bytes old = {0};
  bool more = false;
  if (file_read(path, &old, NULL) == 0 && old.size > 0) {
    bytes_append_u8(&old, 0);
    const char *page = (const char *)old.data;
    const size_t total = explorer_total(page);
    if (total > 0)
      more = total > (material->history ? material->history->count : 0);
    else
      more = material->lacks_operations && !strstr(page, WARNINGS_BEGIN);
  }
  bytes_free(&old);
  return more;
}

static int check_place(const struct material *material, const char *path, struct error *error) {
  bool is_own = false;
  for (size_t i = 0; i < ARRAY_SIZE(run_files); i++) { /* entry 0 is the report itself */
    char *file = path_join(material->run, run_files[i].name);
    const bool same = file_is_same(file, path);
    free(file);
    if (same && i > 0)
      return error_set(error, ERR_IO,
                       "%s is one of the run's files; use --output to write the page elsewhere", path);
    is_own |= same;
  }
  if ((is_own || material->lacks_operations) && has_more_operations(path, material))
    return error_set(error, ERR_IO,
                     "%s was not replaced, because it has operations that a new page would lack; "
                     "use --output to write the page elsewhere",
                     path);
  return 0;
}

int report_write(const char *run, const struct history *history, struct error *error) {
  struct material material;
  char *path = path_join(run, "report.html");
  material_read(&material, run, history);
  const int status = write_page(&material, path, error);
  material_free(&material);
  free(path);
  return status;
}

/* A page made from a part of a newer run must not replace that run's own. */
static int check_format(const char *run, struct error *error) {
  static const char *const names[] = {"test.json", "result.json"};
  for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
    struct error why = {0};
    json_decref(document_read_in(run, names[i], &why));
    if (why.code == ERR_UNSUPPORTED)
      return error_set(error, ERR_IO, "%s", why.message);
  }
  return 0;
}

int report_write_again(const char *run, const char *path, struct bytes *warnings, struct error *error) {
  struct material material;
  if (check_format(run, error) != 0 || masking_adopt(run, error) != 0)
    return ERR_IO;
  material_read(&material, run, NULL);
  if (material.lacks.size > 0)
    bytes_append(warnings, material.lacks.data, material.lacks.size);
  int status = page_is_printed(path) ? 0 : check_place(&material, path, error);
  if (status == 0)
    status = write_page(&material, path, error);
  material_free(&material);
  return status;
}
