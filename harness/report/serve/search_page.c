/* search_page.c: the page of a search on the server, which adds its running runs and its links. */
#include <libgen.h>
#include <stdlib.h>

#include "harness/report/search/search.h"
#include "harness/report/serve/pages.h"
#include "harness/store/searches.h"

/* Returns the rows of all searches, with `row` in place of the catalogue's row for that search. */
static json_t *searches_with(struct catalogue *catalogue, json_t *row) {
  json_t *rows = catalogue_rows(catalogue, ROW_SEARCH), *searches = json_pack("[O]", row), *other;
  size_t i;
  json_array_foreach(rows, i, other) {
    if (!searches_are_same(other, row))
      json_array_append(searches, other);
  }
  json_decref(rows);
  return searches;
}

static void append_actions(struct bytes *page, const struct place *summary, const json_t *row) {
  char *name = searches_name_of(document_string(row, "file", place_name(summary)));
  html_raw(page, "<nav class=\"actions\">");
  /* The runs of an older release do not name their search, and those of a merge name their shards. */
  if (json_object_get(row, "began") && !json_object_get(row, "joined")) {
    html_raw(page, "<a href=\"/runs?search=");
    url_append(page, name);
    html_raw(page, "\">Kept runs</a>");
  }
  layout_link(page, place_name(summary), "", "Summary");
  html_raw(page, "<a href=\"?download\">Download page</a></nav>\n");
  free(name);
}

static void append_running_runs(struct bytes *page, struct catalogue *catalogue, const json_t *search) {
  json_t *runs = catalogue_rows(catalogue, ROW_RUN), *only = json_pack("[O]", search),
         *running = json_array(), *run;
  size_t i;
  json_array_foreach(runs, i, run) {
    if (document_is(run, "state", "running") && searches_find_of_run(only, run))
      json_array_append(running, run);
  }
  html_raw(page, "<section id=\"running\"><h2>Running now</h2>\n");
  if (json_array_size(running) > 0)
    list_table(page, &lists[ROW_RUN], running, 0, LIST_PAGE_ROWS, nullptr);
  else
    html_raw(page, "<p class=\"dim\">The search is between two runs.</p>\n");
  html_raw(page, "</section>\n");
  json_decref(running);
  json_decref(only);
  json_decref(runs);
}

static void append_progress(struct bytes *page, const struct search_view *view) {
  const int64_t began_s = searches_time_of_name(view->path);
  const double budget_s = document_number(view->summary, "budget_seconds", 0);
  if (began_s >= 0 && budget_s > 0)
    html_format(page,
                "<progress aria-label=\"used part of the budget\" value=\"%lld\" max=\"%.0f\"></progress>\n",
                (long long)(time_wall_ns() / NS_PER_S - began_s), budget_s);
  else
    html_raw(page, "<progress></progress>\n");
}

void search_page(struct bytes *page, const struct place *summary, struct catalogue *catalogue, bool is_file) {
  bool is_running;
  char *path = place_on_disk(summary), *directory = xstrdup(path);
  json_t *row = row_read(summary, ROW_SEARCH, &is_running), *searches = searches_with(catalogue, row),
         *document = searches_read(path, nullptr, nullptr);
  const struct search_view view = {.path = path,
                                   .summary = document,
                                   .row = row,
                                   .searches = searches,
                                   .directory = is_file ? nullptr : dirname(directory),
                                   .served = summary->root->directory};
  if (is_file) {
    search_append_document(page, &view);
  } else {
    layout_begin_place(page, summary, ROW_SEARCH, row);
    search_append_heading(page, &view);
    append_actions(page, summary, row);
    if (is_running) {
      append_progress(page, &view);
      append_running_runs(page, catalogue, row);
    }
    search_append_sections(page, &view);
    layout_live_end(page);
    layout_end(page);
  }
  json_decref(document);
  json_decref(searches);
  json_decref(row);
  free(directory);
  free(path);
}
