/* other_pages.c: the pages for a nightly run, a comparison, a failed simulator seed, and any other
 * directory. */
#include <stdlib.h>

#include "harness/judge/verdict/reader.h"
#include "harness/report/serve/pages.h"
#include "harness/store/store.h"

static void files_and_end(struct bytes *page, const struct place *place) {
  html_raw(page, "<h2 id=\"files\">Files</h2>\n");
  layout_files(page, place, 0);
  layout_live_end(page);
  layout_end(page);
}

static void facts(struct bytes *page, const json_t *object, const struct table_column *members,
                  size_t count) {
  char text[COUNT_TEXT_SIZE];
  for (size_t i = 0; i < count; i++)
    element_fact(page, members[i].title, element_figure(object, members[i].member, text));
}

static void figure_cells(struct bytes *page, const json_t *object, const struct table_column *columns,
                         size_t count) {
  char figure[COUNT_TEXT_SIZE];
  for (size_t i = 0; i < count; i++) {
    const char *text = element_figure(object, columns[i].member, figure);
    html_element(page, "td", NULL, text ? text : "–");
  }
}

static void figure_headings(struct bytes *page, const struct table_column *columns, size_t count) {
  for (size_t i = 0; i < count; i++)
    html_element(page, "th", NULL, columns[i].title);
}

/* Appends a link to a list, filtered to the rows under `directory`. */
static void list_link(struct bytes *page, const char *list, const struct place *directory, const char *text) {
  html_format(page, "<a href=\"/%s?q=", list);
  url_append(page, directory->path);
  html_format(page, "/\">%s</a>", text);
}

/* -- A nightly run --------------------------------------------------------------------------------------- */

/* Returns the path of a job's log, logs/JOB.log, which the caller frees. If the nightly run was split into
 * tasks, the path has the prefix tasks/TASK/ATTEMPT/, taken from the job's record. */
static char *log_of(const json_t *job) {
  struct bytes path = {0};
  if (json_object_get(job, "task"))
    bytes_append_format(&path, "tasks/%lld/%s/", (long long)document_integer(job, "task", 0),
                        document_string(job, "attempt", ""));
  bytes_append_format(&path, "logs/");
  for (const char *at = document_string(job, "cell", ""); *at; at++)
    bytes_append_u8(&path, *at == '/' ? '-' : (uint8_t)*at);
  bytes_append(&path, ".log", sizeof ".log");
  return (char *)path.data;
}

static void job_links(struct bytes *page, const struct place *night, const json_t *job) {
  const char *run = place_find_moved(night, document_string(job, "run", NULL)),
             *pack = place_find_moved(night, document_string(job, "pack", NULL));
  char *log = log_of(job);
  if (run)
    layout_link(page, run, "/", "run");
  if (pack)
    layout_link(page, pack, "", "pack");
  if (document_integer(json_object_get(job, "totals"), "failed", 0) > 0)
    list_link(page, "simulator", night, "seeds");
  if (place_has(night, log))
    layout_link(page, log, "?from=1", "log");
  free(log);
}

static void failed_job(struct bytes *page, const struct place *night, const json_t *job) {
  html_raw(page, "<article><h3>");
  element_state(page, result_verdict_name(job, "failed"));
  html_raw(page, " ");
  html_text(page, document_string(job, "cell", "?"));
  html_raw(page, "</h3>");
  html_element(page, "p", NULL, document_string(job, "sentence", "The reason is unknown."));
  html_element(page, "pre", NULL, document_string(job, "command", ""));
  html_raw(page, "<p class=\"links\">");
  job_links(page, night, job);
  html_raw(page, "</p></article>\n");
}

static void job_table(struct bytes *page, const struct place *night, const json_t *jobs) {
  static const struct table_column columns[] = {
      {"operations", "operations"}, {"faults", "faults"}, {"duration", "seconds"}};
  const json_t *job;
  size_t i;
  html_raw(page,
           "<h2>All jobs</h2>\n"
           "<div class=\"wide\"><table class=\"cells\"><tr><th>job</th><th class=\"text\">verdict</th>");
  figure_headings(page, columns, ARRAY_SIZE(columns));
  html_raw(page, "<th></th><th></th></tr>\n");
  json_array_foreach(jobs, i, job) {
    const char *verdict = result_verdict_name(job, "failed");
    html_raw(page, "<tr>");
    html_element(page, "td", NULL, document_string(job, "cell", "?"));
    html_raw(page, "<td class=\"text\">");
    element_state(page, verdict);
    html_raw(page, "</td>");
    figure_cells(page, job, columns, ARRAY_SIZE(columns));
    html_raw(page, "<td class=\"links\">");
    job_links(page, night, job);
    html_raw(page, "</td>");
    html_element(page, "td", "class=\"text dim\"",
                 document_string(job, strcmp(verdict, "skipped") == 0 ? "sentence" : "note", ""));
    html_raw(page, "</tr>\n");
  }
  html_raw(page, "</table></div>\n");
}

void nightly_page(struct bytes *page, const struct place *night, const json_t *row) {
  static const struct table_column of_row[] = {{"began (UTC)", "time"},
                                               {"total job time", "seconds"},
                                               {"commit", "commit"}},
                                   of_night[] = {{"seed", "seed"},
                                                 {"machine", "machine"},
                                                 {"jobs not started", "not_begun"}};
  json_t *document = place_document(night, "night.json", NULL), *jobs = nightly_jobs(night), *job;
  size_t i, red = 0;
  layout_begin_row(page, night, ROW_NIGHTLY, row, document_string(document, "title", place_name(night)));
  html_element(page, "p", "class=\"summary\"", document_string(row, "verdicts", "No job has a result yet."));
  html_element(page, "p", NULL, document_string(row, "sentence", ""));
  html_raw(page, "<dl class=\"facts\">");
  facts(page, row, of_row, ARRAY_SIZE(of_row));
  facts(page, document, of_night, ARRAY_SIZE(of_night));
  html_raw(page, "</dl>\n<nav class=\"actions\">");
  list_link(page, "", night, "Saved runs");
  list_link(page, "simulator", night, "Failed seeds");
  html_raw(page, "</nav>\n");
  json_array_foreach(jobs, i, job) {
    if (job_is_green(job))
      continue;
    html_raw(page, red++ == 0 ? "<h2>Jobs that did not pass</h2>\n" : "");
    failed_job(page, night, job);
  }
  if (json_array_size(jobs) > 0)
    job_table(page, night, jobs);
  files_and_end(page, night);
  json_decref(jobs);
  json_decref(document);
}

/* ---- A comparison ---- */

/* Appends a link to a design's run or smallest failure. The members "run" and "smallest" are paths relative
 * to the parent of the comparison's directory. */
static void design_link(struct bytes *page, const json_t *design, const char *member, const char *text) {
  const char *relative = document_string(design, member, NULL);
  if (!relative)
    return;
  html_raw(page, "<a href=\"../");
  url_append(page, relative);
  html_format(page, "/\">%s</a>", text);
}

void comparison_page(struct bytes *page, const struct place *place, const json_t *row) {
  static const struct table_column of_row[] = {{"began (UTC)", "time"},
                                               {"seeds", "seeds"},
                                               {"nemesis", "nemesis"}},
                                   columns[] = {{"failing seeds", "violations"},
                                                {"run", "verdict"},
                                                {"faults", "faults"},
                                                {"no primary", "without_primary_ns"},
                                                {"failover p50", "failover_p50_ns"},
                                                {"max", "failover_max_ns"},
                                                {"two primaries", "two_primaries_ns"},
                                                {"creates", "rate"},
                                                {"p99", "create_p99_ns"}};
  json_t *document = place_document(place, COMPARISON_FILE, NULL), *design;
  const size_t count = json_object_get(document, "nemesis") ? ARRAY_SIZE(columns) : 1;
  size_t i;
  layout_begin_row(page, place, ROW_COMPARISON, row,
                   document_string(row, "sentence", document_string(row, "designs", "")));
  html_raw(page, "<dl class=\"facts\">");
  facts(page, row, of_row, ARRAY_SIZE(of_row));
  html_raw(page, "</dl>\n"
                 "<div class=\"wide\"><table class=\"cells\"><tr><th>design</th><th>expected to</th>");
  figure_headings(page, columns, count);
  html_raw(page, "<th></th></tr>\n");
  json_array_foreach(json_object_get(document, "designs"), i, design) {
    const double creates = document_number(design, "creates_per_second", -1);
    if (creates >= 0 && creates < 1e15)
      document_set(design, "rate", creates);
    html_raw(page, "<tr>");
    html_element(page, "td", NULL, document_string(design, "title", "?"));
    html_element(page, "td", NULL, document_boolean(design, "holds", false) ? "hold" : "break");
    figure_cells(page, design, columns, count);
    html_raw(page, "<td class=\"links\">");
    design_link(page, design, "run", "run");
    design_link(page, design, "smallest", "smallest failure");
    html_raw(page, "</td></tr>\n");
  }
  html_raw(page, "</table></div>\n");
  files_and_end(page, place);
  json_decref(document);
}

/* ---- A seed ---- */

void seed_page(struct bytes *page, const struct place *place, const json_t *row) {
  static const struct table_column members[] = {{"seed", "seed"},
                                                {"kind", "kind"},
                                                {"invariant", "invariant"},
                                                {"injected defect", "bug"},
                                                {"found at", "at_seconds"},
                                                {"operations", "operations"},
                                                {"faults in the plan", "plan_faults"},
                                                {"counterexample", "counterexample_operations"},
                                                {"note", "note"}};
  static const char *const files[][2] = {
      {"explanation.txt", "Explanation"},         {"trace.txt", "Trace"}, {"history.jsonl", "History"},
      {"counterexample.jsonl", "Counterexample"}, {"plan.json", "Plan"},  {"shrunk.json", "Shrunk plan"}};
  json_t *result = place_document(place, "result.json", NULL);
  layout_begin_row(page, place, ROW_SEED, row, document_string(row, "sentence", place_name(place)));
  html_raw(page, "<nav class=\"actions\">");
  for (size_t i = 0; i < ARRAY_SIZE(files); i++)
    if (place_has(place, files[i][0]))
      layout_link(page, files[i][0], "?from=1", files[i][1]);
  html_raw(page, "</nav>\n<dl class=\"facts\">");
  facts(page, result, members, ARRAY_SIZE(members));
  html_raw(page, "</dl>\n");
  if (result) {
    html_raw(page, "<h2>Again</h2>\n");
    html_element(page, "pre", NULL, document_string(result, "command", ""));
  }
  if (place_has(place, "sequence.svg"))
    html_raw(page,
             "<h2>Sequence</h2>\n"
             "<a href=\"sequence.svg\"><img src=\"sequence.svg\" alt=\"messages between the nodes\"></a>\n");
  files_and_end(page, place);
  json_decref(result);
}

void directory_page(struct bytes *page, const struct place *directory) {
  layout_begin(page, directory->path, ROW_NONE);
  layout_trail(page, directory);
  html_raw(page, "<nav class=\"actions\">");
  list_link(page, "", directory, "Runs in this directory");
  html_raw(page, "</nav>\n");
  layout_files(page, directory, 0);
  layout_end(page);
}
