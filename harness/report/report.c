#include "harness/report/report.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/check/story.h"
#include "harness/check/timeline.h"
#include "harness/document.h"
#include "harness/report/explorer.h"
#include "harness/report/html.h"
#include "harness/report/page.h"
#include "harness/run/summary.h"
#include "harness/store/pack_readme.h"
#include "harness/store/store.h"

struct material {
  const char *run; /* its directory */
  const json_t *test, *result;
  const struct history *history; /* NULL: none could be read */
  const struct history *counterexample;
  struct error unread; /* why one of those two is missing though its file is there */
  struct timeline timeline;
  bool timeline_known;
  json_t *story; /* NULL: nothing is wrong, or the history does not say which nodes answered */
};

/* ---- Sections ---- */

static void append_head(struct bytes *page, const struct material *material) {
  page_begin(page, document_string(material->result, "verdict", "failed"),
             document_string(material->test, "name", "run"));
  html_text(page, document_string(material->result, "sentence", "This run never came to a result."));
  html_raw(page, "</h1>\n<p class=\"dim\">");
  html_text(page, document_string(material->test, "name", ""));
  html_raw(page, " · ");
  html_text(page, document_string(material->test, "began", ""));
  html_raw(page, " · seed ");
  html_format(page, "%" PRId64 "</p>\n", document_integer(material->test, "seed", 0));
}

static struct story_source told_of(const struct material *material) {
  return (struct story_source){
      .history = material->history,
      .counterexample = material->counterexample,
      .timeline = material->timeline_known ? &material->timeline : NULL,
      .primary_reads = strcmp(document_string(material->test, "reads", "primary"), "primary") == 0};
}

static void append_history(struct bytes *page, const struct material *material) {
  const bool valid = strcmp(document_string(material->result, "history_verdict", ""), "valid") == 0;
  if (material->unread.code != 0) {
    html_raw(page, "<p>This page lacks what cannot be read: ");
    html_text(page, material->unread.message);
    html_raw(page, "</p>\n");
  }
  explorer_append(page,
                  &(struct explorer_source){
                      .told = told_of(material),
                      .story = material->story,
                      .explanation = valid ? NULL : document_string(material->result, "explanation", NULL),
                      .calm = json_object_get(material->result, "calm"),
                      .valid = valid});
}

/* Takes the rows. */
static void append_table(struct bytes *page, const char *title, const struct table_column *columns,
                         size_t count, json_t *rows) {
  if (json_array_size(rows) > 0) {
    html_element(page, "h2", NULL, title);
    html_raw(page, "\n");
    html_table(page, columns, count, rows);
  }
  json_decref(rows);
}

/* A member as people read it. */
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

static void append_calm(struct bytes *page, const json_t *calm) {
  const json_t *bounds = json_object_get(calm, "bounds"), *broken = json_object_get(calm, "broken");
  if (!calm)
    return;
  html_raw(page, "<h2>Promises of calm weather</h2>\n<p><b>");
  html_text(page, document_string(calm, "verdict", "?"));
  html_raw(page, "</b>: ");
  html_text(page, document_string(calm, "sentence", ""));
  html_raw(page, "</p>\n");
  for (size_t i = 0; i < json_array_size(broken); i++)
    html_element(page, "pre", NULL, document_string(json_array_get(broken, i), "sentence", ""));
  html_raw(page, "<table>\n");
  append_row(page, "every operation ends within", bounds, "answer_ns");
  append_row(page, "and later for each hand-over by", bounds, "hand_over_ns");
  append_row(page, "errors allowed", bounds, "errors");
  append_row(page, "the verdict depends on them", calm, "required");
  html_raw(page, "</table>\n");
}

static void append_cluster(struct bytes *page, const json_t *result) {
  html_raw(page, "<h2>Cluster and check</h2>\n<table>\n");
  append_row(page, "elections", result, "elections");
  append_row(page, "longest without a primary", result, "longest_without_primary_ms");
  append_row(page, "longest without any ok", result, "longest_gap_ms");
  append_row(page, "longest from a heal to an ok", result, "longest_recovery_ms");
  append_row(page, "live again after the last fault", result, "live");
  append_row(page, "replicas' states at the end", result, "replicas");
  append_row(page, "links between the nodes", result, "link");
  append_row(page, "decided by", result, "method");
  append_row(page, "time to decide", result, "check_seconds");
  append_row(page, "time to read", result, "parse_seconds");
  const json_t *online = json_object_get(result, "online");
  append_row(page, "online check", online, "verdict");
  append_row(page, "found online, after the answer by", online, "found_after_seconds");
  append_row(page, "what failed", result, "error");
  html_raw(page, "</table>\n");
}

static void append_parameters(struct bytes *page, const struct material *material) {
  html_raw(page, "<h2>Again</h2>\n");
  html_element(page, "pre", NULL, document_string(material->test, "command", ""));
  html_raw(page, "<details><summary>All parameters</summary>\n<table>\n");
  const char *name;
  json_t *value;
  json_object_foreach((json_t *)material->test, name, value) {
    if (!json_is_object(value) && !json_is_array(value) && strcmp(name, "command") != 0)
      append_row(page, name, material->test, name);
  }
  static const char *const groups[] = {"versions", "machine"};
  for (size_t i = 0; i < ARRAY_SIZE(groups); i++) {
    json_t *group = json_object_get(material->test, groups[i]);
    json_object_foreach(group, name, value) append_row(page, name, group, name);
  }
  html_raw(page, "</table></details>\n");
}

/* What lies beside the page. */
static void append_files(struct bytes *page, const struct material *material) {
  html_raw(page, "<h2>Files</h2>\n<table>\n");
  for (size_t i = 1; i < ARRAY_SIZE(run_files); i++) { /* the first is the page itself */
    char *path = path_join(material->run, run_files[i].name);
    if (file_exists(path))
      html_format(page, "<tr><td><a href=\"%s\">%s</a></td><td class=\"text\">%s</td></tr>\n",
                  run_files[i].name, run_files[i].name, run_files[i].what);
    free(path);
  }
  html_raw(page, "</table>\n");
}

static void append_page(struct bytes *page, const struct material *material) {
  append_head(page, material);
  append_history(page, material);
  append_calm(page, json_object_get(material->result, "calm"));
  append_table(page, "Operations", summary_operation_columns, ARRAY_SIZE(summary_operation_columns),
               summary_operations(material->result));
  append_table(page, "Faults", summary_fault_columns, ARRAY_SIZE(summary_fault_columns),
               summary_faults(material->result));
  append_cluster(page, material->result);
  append_parameters(page, material);
  append_files(page, material);
  page_end(page);
}

/* ---- The page ---- */

static struct history *read_beside(const char *run, const char *name, struct error *error) {
  char *path = store_run_file(run, name);
  struct history *history = NULL;
  if (!path || history_read(path, &history, NULL, error) != 0)
    history = NULL;
  free(path);
  return history;
}

/* As it was told when the run ended; runs of older versions are told anew. */
static json_t *find_story(const struct material *material) {
  json_t *told = json_object_get(material->result, "story");
  const struct story_source source = told_of(material);
  const bool wrong =
      material->counterexample || json_is_string(json_object_get(material->result, "violation"));
  return told ? json_incref(told) : wrong ? story_tell(&source) : NULL;
}

int report_write(const char *run, const struct history *history, struct error *error) {
  struct material material = {.run = run, .history = history};
  struct history *read = history ? NULL : read_beside(run, "history.jsonl", &material.unread);
  struct history *counterexample = read_beside(run, "counterexample.jsonl", &material.unread);
  json_t *test = document_read_in(run, "test.json", NULL),
         *result = document_read_in(run, "result.json", NULL);
  char *events = path_join(run, "events.jsonl"), *path = path_join(run, "report.html");
  if (!history)
    material.history = read;
  material.counterexample = counterexample;
  material.test = test;
  material.result = result;
  /* Without events the page lacks its faults, and says nothing wrong. */
  material.timeline_known = timeline_read(events, &material.timeline, NULL) == 0;
  material.story = find_story(&material);
  struct bytes page = {0};
  append_page(&page, &material);
  const int status = file_replace(path, page.data, page.size, error);
  bytes_free(&page);
  timeline_free(&material.timeline);
  json_decref(material.story);
  history_free(read);
  history_free(counterexample);
  json_decref(test);
  json_decref(result);
  free(events);
  free(path);
  return status;
}
