/* gaps.c: what a search has not shown, and the runs that explain why. */
#include <stdlib.h>

#include "base/codes.h"
#include "harness/report/search/internal.h"
#include "harness/store/result.h"

#define RUNS_SHOWN_MAX 3 /* Of each verdict; a search keeps no more. */

/* `item` names the run to link to, and may be NULL. */
static void append_gap(struct bytes *list, const struct search_view *view, const char *label,
                       const char *text, const json_t *item) {
  char *run = item ? links_find_run(view, item) : nullptr;
  html_raw(list, "<li>");
  html_element(list, "b", nullptr, label);
  html_raw(list, "<div>");
  html_text(list, text);
  html_raw(list, " <span class=\"links\">");
  links_append(list, view, run);
  html_raw(list, "</span></div></li>\n");
  free(run);
}

static void append_inconclusive_runs(struct bytes *list, const struct search_view *view) {
  size_t i, listed[RUN_CLASSES] = {};
  const json_t *run;
  json_array_foreach(json_object_get(view->summary, "runs"), i, run) {
    const enum run_class verdict = result_verdict(run);
    char label[80];
    if (verdict == RUN_VALID || verdict == RUN_INVALID || listed[verdict]++ >= RUNS_SHOWN_MAX)
      continue;
    snprintf(label, sizeof label, "%s run, seed %lld", run_class_names[verdict],
             (long long)document_integer(run, "seed", 0));
    append_gap(list, view, label, document_string(run, "sentence", ""), run);
  }
}

static const json_t *run_with_seed(const json_t *summary, const json_t *seed) {
  const json_t *run;
  size_t i;
  json_array_foreach(json_object_get(summary, "runs"), i, run) {
    if (json_equal(json_object_get(run, "seed"), seed))
      return run;
  }
  return nullptr;
}

static void append_caveats(struct bytes *list, const struct search_view *view) {
  const json_t *caveat;
  size_t i;
  json_array_foreach(json_object_get(view->summary, "caveats"), i, caveat) {
    const struct warning_kind *warning = warning_find(document_string(caveat, "code", ""));
    struct bytes text = {};
    char label[80];
    snprintf(label, sizeof label, "%s in %s", document_is(caveat, "kind", "gap") ? "gap" : "note",
             quantity_of(document_integer(caveat, "runs", 0), "run").text);
    bytes_append_format(&text, "%s%s", document_string(caveat, "text", ""),
                        warning ? warning_label(warning).text : "");
    append_gap(list, view, label, (const char *)text.data,
               run_with_seed(view->summary, json_object_get(caveat, "seed")));
    bytes_free(&text);
  }
}

static void append_failed_trials(struct bytes *list, const struct search_view *view) {
  const json_t *trial;
  size_t i;
  json_array_foreach(json_object_get(view->summary, "failed_variations"), i, trial) {
    struct bytes text = {};
    bytes_append_format(&text, "Not tested with %s. %s", document_string(trial, "name", ""),
                        document_string(trial, "sentence", ""));
    append_gap(list, view, "failed trial", (const char *)text.data, trial);
    bytes_free(&text);
  }
}

static void append_unavailable_faults(struct bytes *list, const struct search_view *view) {
  json_t *lacks = search_unavailable_faults(view->summary), *names;
  const char *reason;
  json_object_foreach(lacks, reason, names) {
    struct bytes text = {};
    bytes_append_format(&text, "%s: %s", json_string_value(names), reason);
    append_gap(list, view, "cannot inject", (const char *)text.data, nullptr);
    bytes_free(&text);
  }
  json_decref(lacks);
}

/* Gives each sentence a line. */
static void append_advice(struct bytes *list, const struct search_view *view) {
  char *advice = xstrdup(document_string(view->summary, "advice", ""));
  for (char *sentence = advice, *end; *sentence; sentence = end) {
    char *stop = strstr(sentence, ". ");
    end = stop ? stop + strlen(". ") : sentence + strlen(sentence);
    if (stop)
      stop[1] = '\0';
    append_gap(list, view, "coverage", sentence, nullptr);
  }
  free(advice);
}

void search_append_gaps(struct bytes *page, const struct search_view *view) {
  struct bytes list = {};
  const json_t *gap;
  size_t i;
  json_array_foreach(json_object_get(view->summary, "gaps"), i, gap) {
    append_gap(&list, view, "not shown", json_string_value(gap) ?: "", nullptr);
  }
  json_array_foreach(json_object_get(view->summary, "shard_problems"), i, gap) {
    append_gap(&list, view, "shards", document_string(gap, "sentence", ""), nullptr);
  }
  json_t *limits = search_limits(view->summary);
  json_array_foreach(limits, i, gap) append_gap(&list, view, "limit", json_string_value(gap) ?: "", nullptr);
  json_decref(limits);
  append_inconclusive_runs(&list, view);
  append_failed_trials(&list, view);
  append_unavailable_faults(&list, view);
  append_caveats(&list, view);
  append_advice(&list, view);
  if (list.size > 0) {
    html_raw(page, "<h2 id=\"gaps\">Gaps</h2>\n<ul class=\"gaps\">\n");
    bytes_append(page, list.data, list.size);
    html_raw(page, "</ul>\n");
  }
  bytes_free(&list);
}
