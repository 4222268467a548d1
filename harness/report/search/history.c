/* history.c: shows on the page of a search when the findings of its system have occurred. */
#include <inttypes.h>
#include <sys/param.h>

#include "harness/report/search/internal.h"

#define COLUMNS_MAX 30 /* Searches in the picture */
#define ROWS_MAX 100   /* Findings in the picture; the server's list has all of them. */

/* Returns the number of searches if this one is not among them, as a shard with a merge is not. */
static size_t own_index(const struct search_view *view, const struct search_occurrences *occurrences) {
  size_t at = 0;
  while (at < json_array_size(occurrences->searches) &&
         json_array_get(occurrences->searches, at) != view->row)
    at++;
  return at;
}

static const json_t *search_of(const struct search_occurrences *occurrences, const json_t *occurrence) {
  return json_array_get(occurrences->searches, (size_t)document_integer(occurrence, "search", 0));
}

static const json_t *last_of(const json_t *array) {
  return json_array_get(array, json_array_size(array) - 1);
}

static const char *url_of(const struct search_view *view, const json_t *search) {
  return view->directory ? document_string(search, "url", nullptr) : nullptr;
}

/* Appends the time and the version of an occurrence. */
static void append_occurrence(struct bytes *page, const struct search_view *view,
                              const struct search_occurrences *occurrences, const json_t *occurrence) {
  const json_t *search = search_of(occurrences, occurrence);
  char time[COUNT_TEXT_SIZE], anchor[COUNT_TEXT_SIZE];
  snprintf(anchor, sizeof anchor, "#" FINDING_ANCHOR "%" PRId64, document_integer(occurrence, "number", 0));
  if (search == view->row)
    html_raw(page, "this search");
  else
    element_link(page, url_of(view, search), anchor, element_figure(search, "time", time) ?: "?");
  if (document_string(search, "version", nullptr)) {
    html_raw(page, " <small>");
    html_text(page, shortened(document_string(search, "version", ""), 60));
    html_raw(page, "</small>");
  }
}

/* ---- One finding ---- */

static const json_t *group_of(const struct search_occurrences *occurrences, size_t search, size_t number) {
  const json_t *group, *occurrence;
  size_t i, k;
  json_array_foreach(occurrences->findings, i, group) {
    json_array_foreach(json_object_get(group, "occurrences"), k, occurrence) {
      if (document_integer(occurrence, "search", -1) == (int64_t)search &&
          document_integer(occurrence, "number", 0) == (int64_t)number)
        return group;
    }
  }
  return nullptr;
}

void search_append_recurrence(struct bytes *page, const struct search_view *view,
                              const struct search_occurrences *occurrences, size_t number) {
  const size_t count = json_array_size(occurrences->searches);
  const json_t *group = count > 1 ? group_of(occurrences, own_index(view, occurrences), number) : nullptr,
               *all = json_object_get(group, "occurrences");
  if (!group)
    return;
  if (document_integer(group, "searches", 0) == 1) {
    html_format(
        page,
        "<p class=\"recurrence\">Only this search has it, of the %zu of this system in its store.</p>\n",
        count);
    return;
  }
  html_format(page, "<p class=\"recurrence\">In %" PRId64 " of %zu searches. First: ",
              document_integer(group, "searches", 0), count);
  append_occurrence(page, view, occurrences, json_array_get(all, 0));
  html_raw(page, ". Last: ");
  append_occurrence(page, view, occurrences, last_of(all));
  html_raw(page, ".</p>\n");
}

/* ---- The picture ---- */

struct columns {
  size_t first, end, own;
};

/* `what` is the tooltip's text after the time. The square links to the search, or to a finding if `number`
 * is not 0. */
static void append_square(struct bytes *page, const struct search_view *view, const json_t *search,
                          const char *style, const char *what, int64_t number) {
  char time[COUNT_TEXT_SIZE];
  html_format(page, "<a class=\"%s%s\" title=\"", style, search == view->row ? " own" : "");
  html_text(page, element_figure(search, "time", time) ?: "?");
  html_raw(page, ": ");
  html_text(page, what);
  if (url_of(view, search)) {
    html_raw(page, "\" href=\"");
    html_text(page, url_of(view, search));
    if (number > 0)
      html_format(page, "#" FINDING_ANCHOR "%" PRId64, number);
  }
  html_raw(page, "\"></a>");
}

static void append_verdicts(struct bytes *page, const struct search_view *view,
                            const struct search_occurrences *occurrences, struct columns columns) {
  html_raw(page, "<tr><td class=\"text dim\">verdict of the search</td><td class=\"squares\">");
  for (size_t i = columns.first; i < columns.end; i++) {
    const json_t *search = json_array_get(occurrences->searches, i);
    const char *state = document_string(search, "state", "");
    append_square(page, view, search, element_is_weak_pass(search) ? "weak" : element_colour(state),
                  element_is_weak_pass(search) ? "valid, with a note" : state, 0);
  }
  html_raw(page, "</td><td></td><td></td></tr>\n");
}

static void append_squares(struct bytes *page, const struct search_view *view,
                           const struct search_occurrences *occurrences, const json_t *group,
                           struct columns columns) {
  const json_t *all = json_object_get(group, "occurrences");
  size_t next = 0;
  for (size_t i = columns.first; i < columns.end; i++) {
    while (document_integer(json_array_get(all, next), "search", INT64_MAX) < (int64_t)i)
      next++;
    const json_t *occurrence = json_array_get(all, next);
    char what[400];
    if (document_integer(occurrence, "search", -1) != (int64_t)i) {
      const json_t *search = json_array_get(occurrences->searches, i);
      if (search_could_show(search, group))
        append_square(page, view, search, "absent", "it did not occur", 0);
      else
        append_square(page, view, search, "untested", "its faults were not tested", 0);
      continue;
    }
    text_format(what, sizeof what, "%s with %s",
                quantity_of(document_integer(occurrence, "count", 0), "run").text,
                document_string(occurrence, "title", "?"));
    append_square(page, view, search_of(occurrences, occurrence),
                  element_colour(document_boolean(occurrence, "known", false) ? "known" : "new"), what,
                  document_integer(occurrence, "number", 0));
  }
}

static void append_row(struct bytes *page, const struct search_view *view,
                       const struct search_occurrences *occurrences, const json_t *group,
                       struct columns columns) {
  const json_t *all = json_object_get(group, "occurrences");
  html_raw(page, "<tr>");
  html_element(page, "td", "class=\"text title\"", document_string(group, "title", "?"));
  html_raw(page, "<td class=\"squares\">");
  append_squares(page, view, occurrences, group, columns);
  html_raw(page, "</td><td class=\"text first\">");
  append_occurrence(page, view, occurrences, json_array_get(all, 0));
  html_raw(page, "</td><td class=\"text last\">");
  append_occurrence(page, view, occurrences, last_of(all));
  html_raw(page, "</td></tr>\n");
}

/* The picture has the newest searches, unless this one is older than all of those. */
static struct columns columns_of(const struct search_view *view,
                                 const struct search_occurrences *occurrences) {
  const size_t count = json_array_size(occurrences->searches), own = own_index(view, occurrences);
  const size_t end = MIN(count, own + COLUMNS_MAX);
  return (struct columns){.first = end > COLUMNS_MAX ? end - COLUMNS_MAX : 0, .end = end, .own = own};
}

static void append_unreadable(struct bytes *page, const struct search_view *view) {
  const json_t *row;
  int64_t count = 0;
  size_t i;
  json_array_foreach(view->searches, i, row) {
    const bool is_unreadable = document_is(row, "state", "damaged") || document_is(row, "state", "newer");
    count += is_unreadable && json_equal(json_object_get(row, "name"), json_object_get(view->row, "name"));
  }
  if (count > 0)
    html_format(
        page,
        "<p class=\"warning\">%s of this test cannot be read, so a finding may have occurred more often, or "
        "earlier.</p>\n",
        quantity_of(count, "other search").text);
}

void search_append_history(struct bytes *page, const struct search_view *view,
                           const struct search_occurrences *occurrences) {
  const size_t searches = json_array_size(occurrences->searches),
               findings = json_array_size(occurrences->findings);
  append_unreadable(page, view);
  if (searches < 2)
    return;
  const struct columns columns = columns_of(view, occurrences);
  html_format(page, "<h2 id=\"history\">The %zu searches of ", searches);
  html_text(page, document_string(view->row, "system", "?"));
  html_raw(
      page,
      " in this store</h2>\n<p class=\"dim\">Each square is a search, the oldest on the left, and this one has a frame. "
      "A finding is red while it is new, and grey once it is known. A square is hollow "
      "if the search did not test the faults that the finding needs.");
  if (searches > COLUMNS_MAX)
    html_format(page, " The squares are searches %zu to %zu.", columns.first + 1, columns.end);
  html_raw(page, "</p>\n<table class=\"history\"><tr><th>finding</th><th class=\"text\">searches</th>"
                 "<th class=\"text\">first (UTC)</th><th class=\"text\">last (UTC)</th></tr>\n");
  append_verdicts(page, view, occurrences, columns);
  for (size_t i = 0; i < findings && i < ROWS_MAX; i++)
    append_row(page, view, occurrences, json_array_get(occurrences->findings, i), columns);
  html_raw(page, "</table>\n");
  if (findings > ROWS_MAX)
    html_format(page, "<p class=\"dim\">… and %zu older findings.</p>\n", findings - ROWS_MAX);
}
