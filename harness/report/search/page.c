/* page.c: puts the page of a search together, for the server and as a file. */
#include <libgen.h>
#include <stdlib.h>

#include "base/secrets/secrets.h"
#include "harness/report/page.h"
#include "harness/report/search/internal.h"
#include "harness/store/searches.h"
#include "harness/store/store.h"

/* ---- The heading ---- */

static void append_progress(struct bytes *page, const struct search_view *view) {
  const int64_t new_count = document_integer(view->row, "new", 0);
  html_format(page, "%s in %s so far.</h1>\n",
              new_count > 0 ? quantity_of(new_count, "new finding").text : "No new finding",
              quantity_of(document_integer(view->row, "runs", 0), "run").text);
}

/* The first sentence has the counts. The others say what limits the verdict. */
static void append_sentence(struct bytes *page, const struct search_view *view) {
  const char *sentence = document_string(view->row, "sentence", ""), *stop = strstr(sentence, ". ");
  const size_t size = stop && view->summary ? (size_t)(stop + 1 - sentence) : strlen(sentence);
  const bool is_conclusive =
      document_is(view->row, "state", "valid") || document_is(view->row, "state", "invalid");
  bytes_append_markup(page, sentence, size, MARKUP_HTML);
  html_raw(page, "</h1>\n");
  if (sentence[size])
    html_element(page, "p", is_conclusive ? "id=\"reason\"" : "id=\"reason\" class=\"warning\"",
                 sentence + size + 1);
}

static void append_merge(struct bytes *page, const struct search_view *view) {
  const json_t *merge = occurrences_find_merge(view->searches, view->row);
  if (!merge)
    return;
  html_raw(page, "<p id=\"merge\">The verdict is that of ");
  element_link(page, view->directory ? document_string(merge, "url", nullptr) : nullptr, "", "its merge");
  html_raw(page, ": ");
  element_state_of_row(page, merge);
  html_raw(page, "</p>\n");
}

void search_append_heading(struct bytes *page, const struct search_view *view) {
  static const struct table_column of_row[] = {
      {"system", "system"}, {"its version", "version"}, {"part", "part"}, {"began (UTC)", "time"}};
  const char *state = document_string(view->row, "state", "");
  const bool is_running = strcmp(state, "running") == 0;
  char text[COUNT_TEXT_SIZE];
  html_format(page, "<h1 class=\"%s\">", element_colour(state));
  element_state_of_row(page, view->row);
  html_raw(page, " ");
  if (is_running && view->summary)
    append_progress(page, view);
  else
    append_sentence(page, view);
  html_raw(page, "<dl class=\"facts\">");
  if (!json_equal(json_object_get(view->row, "name"), json_object_get(view->row, "system")))
    element_fact(page, "test", document_string(view->row, "name", nullptr));
  for (size_t i = 0; i < ARRAY_SIZE(of_row); i++)
    element_fact(page, of_row[i].title, element_figure(view->row, of_row[i].member, text));
  if (!is_running)
    element_fact(page, "duration", element_figure(view->row, "seconds", text));
  element_fact(page, "budget", element_figure(view->summary, "budget_seconds", text));
  html_raw(page, "</dl>\n");
  append_merge(page, view);
}

/* ---- The whole page ---- */

void search_append_sections(struct bytes *page, const struct search_view *view) {
  if (!view->summary)
    return;
  struct search_occurrences occurrences =
      occurrences_of(view->searches, document_string(view->row, "system", ""));
  search_append_findings(page, view, &occurrences);
  search_append_gaps(page, view);
  search_append_coverage(page, view);
  search_append_history(page, view, &occurrences);
  if (document_string(view->summary, "command", nullptr)) {
    html_raw(page, "<h2>Search again</h2>\n");
    element_command(page, "The command of this search:", document_string(view->summary, "command", ""));
  }
  occurrences_free(&occurrences);
}

void search_append_document(struct bytes *page, const struct search_view *view) {
  char title[200];
  text_format(title, sizeof title, "search of %s", document_string(view->row, "name", ""));
  page_begin_search(page, document_string(view->row, "state", ""), title);
  search_append_heading(page, view);
  if (document_is(view->row, "state", "running"))
    html_raw(
        page,
        "<p class=\"warning\">This file was written before the search ended, and has no verdict. If the search "
        "is no longer running, it was killed.</p>\n");
  search_append_sections(page, view);
  html_raw(page, "</body></html>\n");
}

/* ---- The file ---- */

/* Adds the rows of the summaries in a directory, with links to their pages. */
static void add_searches(json_t *rows, const char *directory, const struct search_view *view) {
  struct words paths = {};
  directory_list(directory, alphasort, &paths);
  for (size_t i = 0; i < paths.count; i++) {
    if (!searches_is_summary_name(strrchr(paths.items[i], '/') + 1))
      continue;
    json_t *row = search_row(paths.items[i]);
    char *page = searches_path_with(paths.items[i], ".html"), *real = realpath(page, nullptr),
         *url = real ? links_url(view->directory, real) : nullptr;
    json_object_set_new(row, "url", json_string(url));
    if (!searches_are_same(row, view->row))
      json_array_append(rows, row);
    json_decref(row);
    free(url);
    free(real);
    free(page);
  }
  words_free(&paths);
}

static json_t *searches_in_store(const struct search_view *view) {
  char *store = searches_store_of(view->path), *directory = path_join(store, STORE_SEARCHES);
  json_t *rows = json_pack("[O]", view->row);
  add_searches(rows, store, view);
  add_searches(rows, directory, view);
  json_t *searches = searches_without_copies(rows);
  json_decref(rows);
  free(directory);
  free(store);
  return searches;
}

int search_page_write(const char *path, const json_t *summary, bool is_running, const char *output,
                      struct error *error) {
  char *copy = xstrdup(output), *directory = realpath(dirname(copy), nullptr);
  free(copy);
  if (!directory)
    return error_set_errno(error, ERR_IO, "cannot write %s", output);
  json_t *row = search_row_of(path, summary, is_running);
  struct search_view view = {.path = path, .summary = summary, .row = row, .directory = directory};
  json_t *searches = is_running ? nullptr : searches_in_store(&view);
  struct bytes page = {};
  view.searches = searches;
  search_append_document(&page, &view);
  mask_text(page.data, page.size, MASK_DATA);
  const int status = page_save(output, &page, error);
  bytes_free(&page);
  json_decref(searches);
  json_decref(row);
  free(directory);
  return status;
}
