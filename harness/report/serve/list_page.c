/* list_page.c: the page of a list, with its filters, the count of each verdict and one page of rows. */
#include <stdlib.h>

#include "harness/report/serve/pages.h"

#define CHOICES_MAX 300
#define NOTES_SHOWN_MAX 2
#define NEWEST_SEARCHES 5

static void count_value(json_t *counts, const json_t *value) {
  const char *text = json_string_value(value);
  for (size_t i = 0; i < json_array_size(value); i++)
    count_value(counts, json_array_get(value, i));
  json_t *count = text ? json_object_get(counts, text) : NULL;
  if (count)
    json_integer_set(count, json_integer_value(count) + 1);
  else if (text)
    document_set(counts, text, 1);
}

struct choice {
  const char *text;
  int64_t count;
};

struct choices {
  json_t *counts; /* owns the strings in `items` */
  struct choice items[CHOICES_MAX];
  size_t count;
};

static int by_text(const void *a, const void *b) {
  return strverscmp(((const struct choice *)a)->text, ((const struct choice *)b)->text);
}

/* Collects the distinct values of a member in `rows`, with their counts. Always includes `chosen`, even if no
 * row has it. */
static void choices_of(struct choices *choices, const json_t *rows, const char *member, const char *chosen) {
  const char *text;
  json_t *count;
  choices->counts = json_object();
  choices->count = 0;
  if (*chosen)
    document_set(choices->counts, chosen, 0);
  for (size_t i = 0; i < json_array_size(rows); i++)
    count_value(choices->counts, json_object_get(json_array_get(rows, i), member));
  json_object_foreach(choices->counts, text, count) {
    if (choices->count < CHOICES_MAX)
      choices->items[choices->count++] = (struct choice){text, json_integer_value(count)};
  }
  qsort(choices->items, choices->count, sizeof *choices->items, by_text);
}

/* ---- Filters ---- */

static void option(struct bytes *page, const char *value, const char *text, const char *chosen) {
  html_format(page, "<option%s value=\"", strcmp(value, chosen) == 0 ? " selected" : "");
  html_text(page, value);
  html_raw(page, "\">");
  html_text(page, text);
  html_raw(page, "</option>");
}

static void select_value(struct bytes *page, const struct list_field *filter, const json_t *rows,
                         const char *chosen) {
  struct choices choices;
  choices_of(&choices, rows, filter->member, chosen);
  html_format(page, "<select name=\"%s\" aria-label=\"%s\"><option value=\"\">any %s</option>", filter->name,
              filter->name, filter->name);
  for (size_t i = 0; i < choices.count; i++)
    option(page, choices.items[i].text, choices.items[i].text, chosen);
  html_raw(page, "</select>\n");
  json_decref(choices.counts);
}

static void select_since(struct bytes *page, const char *chosen) {
  static const char *const times[][2] = {
      {"", "any time"}, {"24h", "last 24 hours"}, {"7d", "last 7 days"}, {"30d", "last 30 days"}};
  bool known = false;
  html_raw(page, "<select name=\"since\" aria-label=\"since\">");
  for (size_t i = 0; i < ARRAY_SIZE(times); i++) {
    option(page, times[i][0], times[i][1], chosen);
    known |= strcmp(times[i][0], chosen) == 0;
  }
  if (!known)
    option(page, chosen, chosen, chosen);
  html_raw(page, "</select>\n");
}

static void input(struct bytes *page, const char *markup, const char *name, const json_t *arguments) {
  html_format(page, "<input %s name=\"%s\" value=\"", markup, name);
  html_text(page, document_string(arguments, name, ""));
  html_raw(page, "\">");
}

static void filters(struct bytes *page, const struct list *list, const json_t *rows,
                    const json_t *arguments) {
  html_raw(page, "<form class=\"filters\">");
  input(page, "type=\"search\" aria-label=\"search\" placeholder=\"words, a seed, a commit, -not\"", "q",
        arguments);
  input(page, "type=\"hidden\"", "verdict", arguments);
  input(page, "type=\"hidden\"", "sort", arguments);
  for (const struct list_field *filter = list->filters + 1; filter->name; filter++)
    select_value(page, filter, rows, document_string(arguments, filter->name, ""));
  select_since(page, document_string(arguments, "since", ""));
  html_raw(page, "<button>Filter</button></form>\n");
}

/* Appends a filter link for each verdict, with the number of rows that the link would show. */
static void verdicts(struct bytes *page, const struct list *list, const json_t *rows, const json_t *arguments,
                     int64_t now_s) {
  char count[COUNT_TEXT_SIZE];
  struct choices choices;
  const char *chosen = document_string(arguments, "verdict", "");
  json_t *others = json_copy((json_t *)arguments);
  json_object_del(others, "verdict");
  json_t *selected = query_select(list, rows, others, now_s, NULL);
  choices_of(&choices, selected, "state", "");
  html_format(page, "<nav class=\"verdicts\"><a%s", *chosen ? "" : " aria-current=\"true\"");
  layout_href(page, arguments, "verdict", NULL);
  html_format(page, ">all <b>%s</b></a>", count_text((int64_t)json_array_size(selected), count));
  for (const struct choice *choice = choices.items; choice < choices.items + choices.count; choice++) {
    html_format(page, "<a%s", strcmp(choice->text, chosen) == 0 ? " aria-current=\"true\"" : "");
    layout_href(page, arguments, "verdict", choice->text);
    html_raw(page, ">");
    element_state(page, choice->text);
    html_format(page, " <b>%s</b></a>", count_text(choice->count, count));
  }
  html_raw(page, "</nav>\n");
  json_decref(choices.counts);
  json_decref(selected);
  json_decref(others);
}

/* ---- The table ---- */

static void heading(struct bytes *page, const struct list_field *column, const json_t *arguments) {
  char next[64];
  const char *sort = document_string(arguments, "sort", "");
  sort = *sort ? sort : "-time";
  const bool is_time = strcmp(column->name, "time") == 0, downwards = *sort == '-',
             sorted = strcmp(sort + downwards, column->name) == 0,
             most_first = column->is_number || column->shown || is_time;
  snprintf(next, sizeof next, "%s%s", (sorted ? !downwards : most_first) ? "-" : "", column->name);
  html_format(page, "<th class=\"%s%s\"", column->name, column->is_number ? "" : " text");
  if (sorted)
    html_format(page, " aria-sort=\"%s\"", downwards ? "descending" : "ascending");
  html_raw(page, "><a");
  if (arguments)
    layout_href(page, arguments, "sort", next);
  html_format(page, ">%s%s</a></th>", column->title ?: column->name, is_time ? " (UTC)" : "");
}

static void cell(struct bytes *page, const struct list_field *column, const json_t *row) {
  char figure[COUNT_TEXT_SIZE];
  const char *text = column->shown ? document_string(row, column->shown, NULL) : NULL;
  text = text ? text : element_figure(row, column->member, figure);
  html_format(page, "<td class=\"%s%s%s\">", column->name, column->is_number ? "" : " text",
              text ? "" : " none");
  if (strcmp(column->member, "time") == 0) {
    html_format(page, "<a href=\"%s\">", document_string(row, "url", ""));
    html_text(page, text ? text : "?");
    html_raw(page, "</a>");
  } else if (strcmp(column->member, "state") == 0) {
    element_state_of_row(page, row);
  } else {
    html_text(page, text ? text : "–");
  }
  if (strcmp(column->name, "system") == 0 && json_object_get(row, "bug")) {
    html_raw(page, " ");
    html_element(page, "small", "title=\"an injected defect\"", document_string(row, "bug", ""));
  }
  if (strcmp(column->name, "test") == 0 && json_object_get(row, "part")) {
    html_raw(page, " ");
    html_element(page, "small", NULL, document_string(row, "part", ""));
  }
  html_raw(page, "</td>");
}

/* Appends the lines that explain a row: why it is not valid, what it found, or what limits its pass. */
static void append_reasons(struct bytes *lines, const json_t *row) {
  static const char *const members[] = {"sentence", "story", "titles"};
  const json_t *notes = json_object_get(row, "notes");
  /* The titles of a search's findings say more than its sentence, which repeats the columns. */
  for (size_t i = json_object_get(row, "titles") != NULL;
       i < ARRAY_SIZE(members) && !document_is(row, "state", "valid"); i++)
    if (document_string(row, members[i], NULL))
      html_element(lines, "div", NULL, document_string(row, members[i], ""));
  for (size_t i = 0; i < json_array_size(notes) && i < NOTES_SHOWN_MAX && element_is_weak_pass(row); i++)
    html_element(lines, "div", NULL, json_string_value(json_array_get(notes, i)) ?: "");
}

static void table_row(struct bytes *page, const struct list *list, const json_t *row) {
  struct bytes reasons = {0};
  size_t count = 0;
  html_raw(page, "<tbody><tr>");
  for (; list->columns[count].name; count++)
    cell(page, &list->columns[count], row);
  html_raw(page, "</tr>");
  append_reasons(&reasons, row);
  if (reasons.size > 0)
    html_format(page, "<tr class=\"why\"><td colspan=\"%zu\">%.*s</td></tr>", count, (int)reasons.size,
                (const char *)reasons.data);
  html_raw(page, "</tbody>\n");
  bytes_free(&reasons);
}

void list_table(struct bytes *page, const struct list *list, const json_t *rows, size_t first, size_t end,
                const json_t *arguments) {
  html_format(page, "<div class=\"wide\"><table class=\"list of-%s\"><thead><tr>", list->name);
  for (const struct list_field *column = list->columns; column->name; column++)
    heading(page, column, arguments);
  html_raw(page, "</tr></thead>\n");
  for (size_t i = first; i < end && i < json_array_size(rows); i++)
    table_row(page, list, json_array_get(rows, i));
  html_raw(page, "</table></div>\n");
}

static void page_link(struct bytes *page, const json_t *arguments, size_t number, const char *text) {
  char digits[24];
  snprintf(digits, sizeof digits, "%zu", number);
  html_raw(page, "<a");
  layout_href(page, arguments, "page", digits);
  html_format(page, ">%s</a>", text);
}

static void table(struct bytes *page, const struct list *list, const json_t *rows, const json_t *arguments,
                  size_t number) {
  char all[COUNT_TEXT_SIZE];
  const size_t count = json_array_size(rows), pages = (count + LIST_PAGE_ROWS - 1) / LIST_PAGE_ROWS;
  number = number < pages ? number : pages;
  const size_t first = (number - 1) * LIST_PAGE_ROWS, end = number < pages ? first + LIST_PAGE_ROWS : count;
  list_table(page, list, rows, first, end, arguments);
  html_format(page, "<nav class=\"pages\"><span>%zu to %zu of %s</span>", first + 1, end,
              count_text((int64_t)count, all));
  if (number > 1) {
    page_link(page, arguments, 1, "first");
    page_link(page, arguments, number - 1, "previous");
  }
  if (number < pages) {
    page_link(page, arguments, number + 1, "next");
    page_link(page, arguments, pages, "last");
  }
  struct bytes href = {0};
  layout_href(&href, arguments, "page", NULL);
  const size_t opening = strlen(" href=\"");
  html_format(page, "<a class=\"aside\" href=\"/%s.json%.*s>as JSON</a></nav>\n", list->name,
              (int)(href.size - opening), (const char *)href.data + opening);
  bytes_free(&href);
}

/* Appends the newest searches and all running ones, and then the heading of the runs. */
static void newest_searches(struct bytes *page, const json_t *searches, int64_t now_s) {
  json_t *sorted = query_select(&lists[ROW_SEARCH], searches, NULL, now_s, NULL), *newest = json_array(),
         *row;
  size_t i;
  json_array_foreach(sorted, i, row) {
    if (i < NEWEST_SEARCHES || document_is(row, "state", "running"))
      json_array_append(newest, row);
  }
  html_raw(page, "<div id=\"newest\" data-seconds=\"3\">");
  if (json_array_size(newest) > 0) {
    html_raw(page, "<h2>Searches</h2>\n");
    list_table(page, &lists[ROW_SEARCH], newest, 0, SIZE_MAX, NULL);
    html_format(page,
                "<nav class=\"pages\"><span>%zu of %zu</span><a href=\"/searches\">all searches</a>"
                "<a href=\"/findings\">all findings</a></nav>\n<h2>Runs</h2>\n",
                json_array_size(newest), json_array_size(sorted));
  }
  html_raw(page, "</div>\n");
  json_decref(newest);
  json_decref(sorted);
}

int list_page(struct bytes *page, const struct list *list, const json_t *rows, const json_t *searches,
              const json_t *arguments, struct error *error) {
  const int64_t now_s = time_wall_ns() / NS_PER_S, number = query_number(arguments, "page", 1, error);
  json_t *selected = number > 0 ? query_select(list, rows, arguments, now_s, error) : NULL;
  if (!selected)
    return ERR_BAD_INPUT;
  if (searches) {
    layout_begin(page, "Searches and runs", ROW_NONE);
    newest_searches(page, searches, now_s);
  } else {
    layout_begin(page, list->title, list->kind);
  }
  filters(page, list, rows, arguments);
  layout_live_begin(page, 3);
  if (json_array_size(rows) > 0)
    verdicts(page, list, rows, arguments, now_s);
  if (json_array_size(selected) > 0)
    table(page, list, selected, arguments, (size_t)number);
  else
    html_format(page, "<p class=\"empty\">%s</p>\n",
                json_array_size(rows) > 0 ? "Nothing matches these filters. <a href=\"?\">Show all</a>"
                                          : list->empty);
  layout_live_end(page);
  layout_end(page);
  json_decref(selected);
  return 0;
}
