/* run_page.c: the page of one run, with its verdict, counterexample, figures, faults, parameters and
 * files. */
#include <stdlib.h>

#include "harness/judge/verdict/reader.h"
#include "harness/report/findings.h"
#include "harness/report/repeat.h"
#include "harness/report/search/search.h"
#include "harness/report/serve/pages.h"
#include "harness/report/summary.h"
#include "harness/store/store.h"

#define LINES_BEFORE 10 /* context lines when linking to an operation in the history */

static bool has_history(const struct place *run) {
  return place_has(run, "history.jsonl") || place_has(run, "history.jsonl.zst");
}

static void actions(struct bytes *page, const struct place *run, bool running) {
  html_raw(page, "<nav class=\"actions\">");
  if (place_has(run, "report.html"))
    html_raw(page, "<a class=\"first\" href=\"report.html\">Report</a>");
  if (has_history(run))
    html_raw(page, "<a href=\"history.jsonl?from=1\">History</a>");
  if (place_has(run, "counterexample.jsonl"))
    html_raw(page, "<a href=\"counterexample.jsonl?from=1\">Counterexample</a>");
  if (place_has(run, "schedule.json"))
    html_raw(page, "<a href=\"#schedule\">Schedule</a>");
  html_raw(page, "<a href=\"#files\">Logs and files</a>");
  if (!running && place_has(run, "test.json"))
    html_raw(page, "<a href=\"?pack\">Download pack</a>");
  html_raw(page, "</nav>\n");
}

static void facts(struct bytes *page, const json_t *row, const json_t *result) {
  static const struct table_column of_test[] = {{"began (UTC)", "time"},      {"system", "system"},
                                                {"its version", "version"},   {"injected defect", "bug"},
                                                {"workload", "workload"},     {"nodes", "nodes"},
                                                {"nemesis", "nemesis"},       {"seed", "seed"},
                                                {"Assay's commit", "commit"}, {"size", "bytes"}},
                                   of_load[] = {{"operations", "operations"},
                                                {"rate", "rate"},
                                                {"duration", "seconds"},
                                                {"faults", "faults"}},
                                   of_result[] = {{"longest without an ok", "longest_gap_ms"},
                                                  {"liveness", "liveness"},
                                                  {"replicas", "replicas"}};
  char text[COUNT_TEXT_SIZE];
  if (result) {
    html_raw(page, "<dl class=\"facts large\">");
    for (size_t i = 0; i < ARRAY_SIZE(of_load); i++)
      element_fact(page, of_load[i].title, element_figure(row, of_load[i].member, text));
    if (findings_leader_is_known(result))
      element_fact(page, "elections", element_figure(result, "elections", text));
    for (size_t i = 0; i < ARRAY_SIZE(of_result); i++)
      element_fact(page, of_result[i].title, element_figure(result, of_result[i].member, text));
    element_fact(page, "availability without faults", findings_availability(result));
    html_raw(page, "</dl>\n");
  }
  html_raw(page, "<dl class=\"facts\">");
  for (size_t i = 0; i < ARRAY_SIZE(of_test); i++)
    element_fact(page, of_test[i].title, element_figure(row, of_test[i].member, text));
  html_raw(page, "</dl>\n");
}

static void counterexample(struct bytes *page, const json_t *result) {
  const json_t *texts = json_object_get(result, "counterexample_operations"),
               *indexes = json_object_get(result, "counterexample");
  const char *explanation = document_string(result, "explanation", NULL);
  if (json_array_size(texts) > 0)
    html_raw(page, "<h2>Counterexample</h2>\n<ol class=\"operations\">");
  for (size_t i = 0; i < json_array_size(texts); i++) {
    /* A history's first line is its header, and indexes count from 0. */
    const unsigned long long index = (unsigned long long)json_integer_value(json_array_get(indexes, i)),
                             line = index + 2;
    html_raw(page, "<li><code>");
    element_value(page, json_array_get(texts, i));
    html_format(page, "</code> <a href=\"history.jsonl?from=%llu#%llu\">index %llu</a></li>",
                line > LINES_BEFORE ? line - LINES_BEFORE : 1, line, index);
  }
  if (json_array_size(texts) > 0)
    html_raw(page, "</ol>\n");
  if (explanation && result_history_verdict(result) != RUN_VALID)
    html_element(page, "pre", NULL, explanation);
}

/* Appends a section with a table, unless it is empty. Takes ownership of `rows`. */
static void section(struct bytes *page, const char *title, const struct table_column *columns, size_t count,
                    json_t *rows) {
  if (json_array_size(rows) > 0) {
    html_format(page, "<section><h2>%s</h2>\n", title);
    html_table(page, columns, count, rows);
    html_raw(page, "</section>\n");
  }
  json_decref(rows);
}

static void schedule(struct bytes *page, const struct place *run) {
  struct error error = {0};
  json_t *document = place_document(run, "schedule.json", &error);
  if (error.code == ERR_NOT_FOUND)
    return;
  html_raw(page, "<h2 id=\"schedule\">Schedule</h2>\n");
  if (document)
    repeat_append_faults(page, document);
  else
    html_element(page, "p", NULL, error.message);
  html_raw(page, "<p class=\"dim\">Full schedule: <a href=\"schedule.json\">schedule.json</a></p>\n");
  json_decref(document);
}

static void commands(struct bytes *page, const struct place *run, const json_t *test, const char *state) {
  char *directory = place_on_disk(run);
  repeat_append_commands(page, directory, test);
  if (strcmp(state, "unfinished") == 0) {
    struct bytes line = {0};
    bytes_append_format(&line, "assay judge %s", shell_word(directory));
    element_command(page,
                    "The clients' records are intact. To merge and judge them:", (const char *)line.data);
    bytes_free(&line);
  }
  free(directory);
}

/* Links to the search that made the run, and to each finding that the run shows. */
static void origin(struct bytes *page, const json_t *row, const json_t *searches) {
  const json_t *search = searches_find_of_run(searches, row), *finding;
  const char *url = document_string(search, "url", NULL), *before = ", and shows its finding ";
  char time[COUNT_TEXT_SIZE], anchor[COUNT_TEXT_SIZE];
  size_t i;
  if (!search)
    return;
  html_raw(page, "<p id=\"origin\">This run belongs to the search of ");
  element_link(page, url, "", element_figure(search, "time", time) ?: "?");
  json_array_foreach(json_object_get(search, "findings"), i, finding) {
    if (!document_lists(json_object_get(finding, "runs"), store_run_name(document_string(row, "path", ""))))
      continue;
    html_raw(page, before);
    snprintf(anchor, sizeof anchor, "#" FINDING_ANCHOR "%zu", i + 1);
    element_link(page, url, anchor, document_string(finding, "title", "?"));
    before = " and ";
  }
  html_raw(page, ".</p>\n");
}

void run_page(struct bytes *page, const struct place *run, const json_t *row, const json_t *searches) {
  const char *state = document_string(row, "state", ""), *reason = document_string(row, "story", NULL);
  const bool running = strcmp(state, "running") == 0;
  json_t *test = place_document(run, "test.json", NULL),
         *result = running ? NULL : place_document(run, "result.json", NULL);
  const char *sentence = document_string(row, "sentence", document_string(row, "name", ""));
  layout_begin_row(page, run, ROW_RUN, row, sentence);
  if (reason)
    html_element(page, "p", "class=\"reason\"", reason);
  findings_append_remarks(page, result);
  origin(page, row, searches);
  actions(page, run, running);
  if (!result)
    progress_section(page, run, test, running);
  facts(page, row, result);
  counterexample(page, result);
  findings_append_failures(page, result);
  html_raw(page, "<div class=\"beside\">");
  section(page, "Operations", summary_operation_columns, ARRAY_SIZE(summary_operation_columns),
          summary_operations(result));
  section(page, "Faults", summary_fault_columns, ARRAY_SIZE(summary_fault_columns), summary_faults(result));
  html_raw(page, "</div>\n");
  schedule(page, run);
  if (test)
    commands(page, run, test, state);
  findings_append_coverage(page, result);
  html_raw(page, "<h2 id=\"files\">Logs and files</h2>\n");
  layout_files(page, run, 2);
  layout_live_end(page);
  layout_end(page);
  json_decref(result);
  json_decref(test);
}
