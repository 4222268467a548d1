#include "harness/report/history_page.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "harness/check/explanation.h"
#include "harness/common/document.h"
#include "harness/common/html.h"
#include "harness/judge/errors.h"
#include "harness/report/findings.h"
#include "harness/report/history/explorer.h"
#include "harness/report/page.h"
#include "histories/recorded.h"

/* Maximum number of distinct functions in the table of operations. */
#define FUNCTIONS_MAX 64u

/* ---- Head ---- */

/* Appends the headline. It contains no untrusted text, so it is valid both as plain text and as HTML. */
static void append_sentence(struct bytes *page, const struct checked *checked) {
  const bool one = checked->history->count == 1;
  const char *operations = one ? "operation" : "operations";
  char all[COUNT_TEXT_SIZE], few[COUNT_TEXT_SIZE];
  count_text((int64_t)checked->history->count, all);
  switch (checked->result.verdict) {
  case VERDICT_VALID:
    if (checked->result.consistency.level == CONSISTENCY_WRITES)
      html_format(page, "%s: the reads among %s %s were not checked",
                  consistency_headline(checked->result.consistency).text, all, operations);
    else if (consistency_is_invariant(checked->result.consistency))
      html_format(page, "%s: %s %s, whose order was not checked",
                  consistency_headline(checked->result.consistency).text, all, operations);
    else
      html_format(page, "%s: an order explains %s of %s %s",
                  consistency_headline(checked->result.consistency).text, one ? "the result" : "all results",
                  all, operations);
    return;
  case VERDICT_INVALID:
    html_format(page, "Not %s", consistency_phrase(checked->result.consistency).text);
    if (checked->result.phenomenon)
      html_format(page, " (%s, %s)", checked->result.anomaly, checked->result.phenomenon);
    else if (checked->result.anomaly)
      html_format(page, " (%s)", checked->result.anomaly);
    if (one)
      html_raw(page, ": the history's only operation is a violation");
    else
      html_format(page, ": %s of %s operations %s enough to show it",
                  count_text((int64_t)checked->result.counterexample->count, few), all,
                  checked->result.counterexample->count == 1 ? "is" : "are");
    return;
  case VERDICT_UNKNOWN:
    html_format(page, "Not decided: %s %s", all, operations);
    return;
  default:
    html_format(page, "Nothing was checked: %s %s, but no results%s", all, operations,
                consistency_is_invariant(checked->result.consistency) ? " that this level can judge" : "");
  }
}

static size_t count_processes(const struct history *history) {
  int64_t *processes = xmalloc((history->count + 1) * sizeof *processes);
  size_t count = 0;
  for (size_t i = 0; i < history->count; i++)
    processes[i] = history->operations[i].process;
  if (history->count > 0)
    qsort(processes, history->count, sizeof *processes, compare_int64);
  for (size_t i = 0; i < history->count; i++)
    count += i == 0 || processes[i] != processes[i - 1];
  free(processes);
  return count;
}

static int64_t duration_of(const struct history *history) {
  int64_t last_ns = 0;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    const int64_t at_ns =
        operation->complete_event == NO_EVENT ? operation->invoke_time_ns : operation->complete_time_ns;
    last_ns = at_ns > last_ns ? at_ns : last_ns;
  }
  return history->count > 0 ? last_ns - history->operations[0].invoke_time_ns : 0;
}

static void append_head(struct bytes *page, const struct checked *checked) {
  const char *verdict = verdict_name(checked->result.verdict);
  const char *name = basename(checked->path);
  const int64_t duration_ns = history_is_timed(checked->history) ? duration_of(checked->history) : 0;
  const size_t processes = count_processes(checked->history);
  char duration[COUNT_TEXT_SIZE];
  page_begin(page, verdict, name);
  append_sentence(page, checked);
  html_raw(page, "</h1>\n<p class=\"dim\">");
  html_text(page, checked->path);
  html_format(page, " · %zu %s", processes, processes == 1 ? "process" : "processes");
  if (duration_ns > 0)
    html_format(page, " · %s", duration_text(duration_ns, duration));
  if (!checked->history->model.data && checked->result.model)
    html_format(page, " · guessed model: %s", checked->result.model);
  html_raw(page, "</p>\n");
}

/* ---- How the file was read ---- */

static void append_reading(struct bytes *page, const struct history *history) {
  const struct clock_remark remark = clock_remark(&history->clock);
  if (history_is_timed(history) && *remark.text)
    html_format(page, "<p class=\"warning\">On this page, %s.</p>\n", remark.text);
  if (recorded_other_nodes(history))
    html_raw(
        page,
        "<p class=\"warning\">Only nodes that are numbers or are named n1, n2, … are drawn. This "
        "history has other node names: they have no rows, and their results are shown without a node.</p>\n");
}

/* ---- The history ---- */

/* Reads the faults and elections from events.jsonl, which runs and the simulator write next to the
 * history. */
static bool read_timeline(const char *history, struct timeline *timeline) {
  char *events = checked_sibling_path(history, "events.jsonl");
  const bool known = text_begins(text_of(basename(history)), text_of("history.jsonl")) &&
                     timeline_read(events, timeline, NULL) == 0;
  free(events);
  return known;
}

static void append_history(struct bytes *page, const struct checked *checked, const char *initial) {
  const struct check_result *result = &checked->result;
  struct timeline timeline = {0};
  const struct explanation_source input = {.timeline =
                                               read_timeline(checked->path, &timeline) ? &timeline : NULL,
                                           .history = checked->history,
                                           .counterexample = result->counterexample,
                                           .roles = result->roles,
                                           .anomaly = result->anomaly};
  json_t *diagnosis =
      result->counterexample && history_is_timed(checked->history) ? explanation_make(&input) : NULL;
  json_t *isolation = json_object();
  checked_add_isolation(isolation, result);
  explorer_append(page, &(struct explorer_source){.input = input,
                                                  .diagnosis = diagnosis,
                                                  .explanation = result->explanation,
                                                  .cycle = json_object_get(isolation, "cycle"),
                                                  .valid = result->verdict == VERDICT_VALID,
                                                  .result = result,
                                                  .initial = initial});
  json_t *others = checked_other_classes(result);
  findings_append_other_classes(page, others);
  json_decref(others);
  errors_append(page, checked->history, explanation_zero_ns(checked->history, input.timeline));
  json_decref(isolation);
  json_decref(diagnosis);
  timeline_free(&timeline);
}

/* ---- Operations by function ---- */

struct function_tally {
  struct text function;
  int64_t count[3]; /* indexed by outcome */
};

static void append_tallies(struct bytes *page, const struct history *history) {
  struct function_tally tallies[FUNCTIONS_MAX] = {0};
  size_t count = 0;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    const enum operation_kind kind = operation->arguments->kind;
    const struct text function =
        kind == OPERATION_CALL ? operation->arguments->function : text_of(operation_name(kind));
    size_t at = 0;
    while (at < count && !text_equal(tallies[at].function, function))
      at++;
    if (at == FUNCTIONS_MAX)
      continue;
    count += at == count;
    tallies[at].function = function;
    tallies[at].count[operation->outcome]++;
  }
  if (count == 0)
    return;
  static const struct table_column columns[] = {
      {"operation", "operation"}, {"ok", "ok"}, {"fail", "fail"}, {"info", "info"}};
  json_t *rows = json_array();
  for (size_t i = 0; i < count; i++)
    json_array_append_new(rows, json_pack("{s:s%, s:I, s:I, s:I}", "operation", tallies[i].function.data,
                                          tallies[i].function.size, "ok", (json_int_t)tallies[i].count[0],
                                          "fail", (json_int_t)tallies[i].count[1], "info",
                                          (json_int_t)tallies[i].count[2]));
  html_raw(page, "<h2>Operations</h2>\n");
  html_table(page, columns, ARRAY_SIZE(columns), rows);
  json_decref(rows);
}

int history_page_write(const char *path, const struct checked *checked, const char *initial,
                       struct error *error) {
  struct bytes page = {0};
  append_head(&page, checked);
  if (checked->result.weaker.findings)
    html_element(&page, "p", NULL, checked->result.weaker.findings);
  for (size_t i = 0; i < checked->result.warnings.count; i++)
    html_element(&page, "p", "class=\"warning\"", checked->result.warnings.all[i]);
  append_reading(&page, checked->history);
  append_history(&page, checked, initial);
  append_tallies(&page, checked->history);
  page_end(&page);
  const int status = page_save(path, &page, error);
  bytes_free(&page);
  return status;
}

int history_page_report(const struct checked *checked, const char *argument, const char *initial,
                        const char *output, bool json) {
  struct error error = {0};
  struct bytes path = {0};
  const char *name = strcmp(argument, "-") == 0 ? "history" : checked->path;
  bytes_append_format(&path, output ? "%s" : "%s.html", output ? output : name);
  bytes_append_u8(&path, 0);
  const char *page = (const char *)path.data;
  int status;
  if (!page_is_printed(page) && file_is_same(checked->path, page))
    status = error_set(&error, ERR_BAD_INPUT, "%s is the history file and would be overwritten", page);
  else
    status = history_page_write(page, checked, initial, &error);
  if (status != 0) {
    fprintf(stderr, "assay report: %s; use --output to write the page elsewhere\n", error.message);
  } else if (json) {
    document_print(json_pack("{s:s, s:s, s:s}", "history", as_utf8(checked->path), "report", as_utf8(page),
                             "verdict", verdict_name(checked->result.verdict)));
  } else {
    struct bytes sentence = {0};
    append_sentence(&sentence, checked);
    fprintf(stderr, "%.*s.\n", (int)sentence.size, (const char *)sentence.data);
    bytes_free(&sentence);
    if (!page_is_printed(page))
      printf("%s\n", shown_on(stdout, page));
  }
  bytes_free(&path);
  return status == 0 ? 0 : EXIT_HARNESS;
}
