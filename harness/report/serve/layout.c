#include "harness/report/serve/layout.h"

#include <fnmatch.h>
#include <stdlib.h>

#include "harness/report/serve/query.h"

#define FILES_SHOWN_MAX 1000

static void append_argument(struct bytes *page, size_t begin, const char *name, const char *value) {
  if (!value || !*value)
    return;
  html_raw(page, page->size > begin ? "&amp;" : "");
  url_append(page, name);
  html_raw(page, "=");
  url_append(page, value);
}

void layout_href(struct bytes *page, const json_t *arguments, const char *name, const char *value) {
  const char *other;
  json_t *given;
  html_raw(page, " href=\"?");
  const size_t begin = page->size;
  json_object_foreach((json_t *)arguments, other, given) {
    if (strcmp(other, name) != 0 && strcmp(other, "page") != 0)
      append_argument(page, begin, other, json_string_value(given));
  }
  append_argument(page, begin, name, value);
  html_raw(page, "\"");
}

void layout_begin(struct bytes *page, const char *title, enum row_kind section) {
  html_raw(page, "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">"
                 "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"><title>");
  html_text(page, title);
  html_raw(
      page,
      " · assay</title><link rel=\"icon\" href=\"data:,\">"
      "<link rel=\"stylesheet\" href=\"/page.css\"><link rel=\"stylesheet\" href=\"/search.css\">"
      "<link rel=\"stylesheet\" href=\"/serve.css\">"
      "<script src=\"/serve.js\" defer></script></head><body>\n<nav class=\"site\"><a href=\"/\"><b>assay</b></a>");
  for (const struct list *list = lists; list < lists + ARRAY_SIZE(lists); list++)
    html_format(page, "<a href=\"/%s\"%s>%s</a>", list->name,
                list->kind == section ? " aria-current=\"page\"" : "", list->title);
  html_raw(page, "</nav>\n<p id=\"offline\" role=\"status\" hidden></p><main>\n");
}

void layout_end(struct bytes *page) {
  html_raw(page, "</main></body></html>\n");
}

void layout_live_begin(struct bytes *page, int seconds) {
  html_format(page, "<div id=\"live\" data-seconds=\"%d\">\n", seconds);
}

void layout_live_end(struct bytes *page) {
  html_raw(page, "</div>\n");
}

void layout_trail(struct bytes *page, const struct place *place) {
  char *path = xstrdup(place->path), *name = path;
  html_raw(page, "<p class=\"trail\">");
  for (char *slash; (slash = strchr(name, '/')); name = slash + 1) {
    *slash = '\0';
    html_raw(page, "<a href=\"/");
    url_append(page, path);
    html_raw(page, "/\">");
    html_text(page, name);
    html_raw(page, "</a> / ");
    *slash = '/';
  }
  html_text(page, name);
  html_raw(page, "</p>\n");
  free(path);
}

void layout_begin_place(struct bytes *page, const struct place *place, enum row_kind kind,
                        const json_t *row) {
  char title[300];
  const char *state = document_string(row, "state", "");
  snprintf(title, sizeof title, "%s · %s", shortened(state, 40),
           shortened(document_string(row, "name", place_name(place)), 200));
  layout_begin(page, title, kind);
  layout_trail(page, place);
  /* Reload while the row is changing, even if it has a verdict, because a run writes its report after its
   * verdict. */
  const bool changing = document_boolean(row, "changing", false),
             may_go_on = strcmp(state, "unfinished") == 0;
  int reload_seconds = 0;
  if (changing && kind == ROW_RUN)
    reload_seconds = 1;
  else if (changing && kind == ROW_SEARCH)
    reload_seconds = 2;
  else if (changing || may_go_on)
    reload_seconds = 5;
  layout_live_begin(page, reload_seconds);
}

void layout_begin_row(struct bytes *page, const struct place *place, enum row_kind kind, const json_t *row,
                      const char *heading) {
  const char *state = document_string(row, "state", "");
  layout_begin_place(page, place, kind, row);
  html_format(page, "<h1 class=\"%s\">", element_colour(state));
  element_state(page, state);
  html_raw(page, " ");
  html_text(page, heading);
  html_raw(page, "</h1>\n");
}

void layout_link(struct bytes *page, const char *relative, const char *after, const char *text) {
  html_raw(page, "<a href=\"./");
  url_append(page, relative);
  html_format(page, "%s\">", after);
  html_text(page, text);
  html_raw(page, "</a>");
}

/* ---- Files ---- */

/* Returns true if a file should open in the line viewer. Pages and images open directly, and archives and
 * binary files are downloaded. */
static bool is_read_by_lines(const char *name) {
  static const char *const others[] = {"report.html", "search*.html", "merged*.html", "*.svg", "*.tar.*",
                                       "*.tgz",       "*.pcap",       "core",         "core.*"};
  for (size_t i = 0; i < ARRAY_SIZE(others); i++)
    if (fnmatch(others[i], name, 0) == 0)
      return false;
  return true;
}

static void file_row(struct bytes *page, const char *relative, const struct place_entry *entry) {
  char size[COUNT_TEXT_SIZE];
  const bool is_directory = S_ISDIR(entry->info.st_mode);
  html_raw(page, "<tr><td class=\"text\">");
  if (is_directory) {
    layout_link(page, relative, "/", relative);
    html_raw(page, "/</td><td></td><td></td></tr>\n");
    return;
  }
  layout_link(page, relative, is_read_by_lines(entry->name) ? "?from=1" : "", relative);
  html_format(page, "</td><td>%s</td><td>", size_text((uint64_t)entry->info.st_size, size));
  layout_link(page, relative, "?download", "download");
  html_raw(page, "</td></tr>\n");
}

/* Appends at most *room rows for the files in a directory, and returns the number of files left out. `top` is
 * the length of the page's own path, which is stripped from the links. */
static size_t file_rows(struct bytes *page, const struct place *directory, size_t top, int depth,
                        size_t *room) {
  struct place_entry *entries;
  const size_t count = place_list(directory, &entries);
  size_t left_out = 0;
  for (size_t i = 0; i < count; i++) {
    struct place below;
    if (*room == 0) {
      left_out++;
    } else if (depth > 0 && S_ISDIR(entries[i].info.st_mode) &&
               place_below(directory, entries[i].name, &below) == 0) {
      left_out += file_rows(page, &below, top, depth - 1, room);
      place_close(&below);
    } else {
      char *path = path_join(directory->path, entries[i].name);
      file_row(page, path + top + 1, &entries[i]);
      free(path);
      --*room;
    }
  }
  place_list_free(entries, count);
  return left_out;
}

void layout_files(struct bytes *page, const struct place *directory, int depth) {
  size_t room = FILES_SHOWN_MAX;
  html_raw(page, "<div class=\"wide\"><table class=\"files\">\n");
  const size_t left_out = file_rows(page, directory, strlen(directory->path), depth, &room);
  html_raw(page, "</table></div>\n");
  if (left_out > 0)
    html_format(page, "<p class=\"dim\">… and %zu more.</p>\n", left_out);
}
