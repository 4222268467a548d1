/* lines_page.c: shows a file of any size, a few hundred lines per page. Each page reads the file from its
 * beginning, as a compressed file requires, and holds only one line in memory at a time. */
#include <stdlib.h>

#include "harness/report/serve/download.h"
#include "harness/report/serve/pages.h"

#define PAGE_LINES 300
#define LINE_MAX_BYTES (16 << 10) /* the rest of a longer line is neither shown nor searched */

struct line_reader {
  struct plain_file file;
  char chunk[64 << 10];
  size_t at, size;
  char line[LINE_MAX_BYTES + 1];
  bool cut;
  int64_t number; /* number of the current line, from 1 */
  struct error error;
};

static bool fill(struct line_reader *reader) {
  reader->at = reader->size = 0;
  return plain_file_read(&reader->file, reader->chunk, sizeof reader->chunk, &reader->size, &reader->error) ==
             0 &&
         reader->size > 0;
}

/* Reads the next line. Returns false at the end of the file or on an error. */
static bool next_line(struct line_reader *reader) {
  size_t length = 0;
  bool ended = false;
  reader->cut = false;
  while (!ended && (reader->at < reader->size || fill(reader))) {
    const char *begin = reader->chunk + reader->at, *end = memchr(begin, '\n', reader->size - reader->at);
    const size_t size = end ? (size_t)(end - begin) : reader->size - reader->at,
                 kept = size < LINE_MAX_BYTES - length ? size : LINE_MAX_BYTES - length;
    memcpy(reader->line + length, begin, kept);
    length += kept;
    reader->cut |= kept < size;
    ended = end != NULL;
    reader->at += size + ended;
  }
  for (char *zero = reader->line; (zero = memchr(zero, 0, length - (size_t)(zero - reader->line)));)
    *zero = '\x1a'; /* replace NUL with SUB, which is displayed as an escape */
  reader->line[length] = '\0';
  text_remove_colours(reader->line);
  reader->number += ended || length > 0;
  return ended || length > 0;
}

/* ---- Lines ---- */

static void begin_row(struct bytes *page, const struct line_reader *reader, const char *class_name) {
  const long long number = reader->number;
  html_format(page,
              "<tr id=\"%lld\" class=\"%s\"><td class=\"number\"><a href=\"?from=%lld#%lld\">%lld</a></td>",
              number, class_name, number > 10 ? number - 10 : 1, number, number);
}

static void text_row(struct bytes *page, const struct line_reader *reader, int columns) {
  begin_row(page, reader, "");
  html_format(page, "<td class=\"text\" colspan=\"%d\">", columns);
  html_text(page, reader->line);
  html_raw(page, reader->cut ? " <i>… the rest is in the download</i></td></tr>\n" : "</td></tr>\n");
}

static const char *const event_columns[] = {"index", "time", "process", "type", "f", "value"};

static const char *event_class(const json_t *event) {
  static const char *const types[] = {"invoke", "ok", "fail", "info"};
  if (json_is_string(json_object_get(event, "process")))
    return "nemesis";
  for (size_t i = 0; i < ARRAY_SIZE(types); i++)
    if (strcmp(types[i], document_string(event, "type", "")) == 0)
      return types[i];
  return "";
}

/* Appends the row of one history event. Members without a column are shown after the value. As a side effect,
 * the members that have a column are deleted from `event`. */
static void event_row(struct bytes *page, const struct line_reader *reader, json_t *event, double zero_ns) {
  const char *name;
  json_t *value;
  begin_row(page, reader, event_class(event));
  for (size_t i = 0; i < ARRAY_SIZE(event_columns); i++) {
    value = json_object_get(event, event_columns[i]);
    html_format(page, "%s<td class=\"%s\">", i > 0 ? "</td>" : "", event_columns[i]);
    if (strcmp(event_columns[i], "time") == 0 && json_is_number(value))
      html_format(page, "%.6f", (json_number_value(value) - zero_ns) / 1e9);
    else
      element_value(page, value);
    json_object_del(event, event_columns[i]);
  }
  json_object_foreach(event, name, value) {
    html_raw(page, strcmp(name, "error") == 0 ? " <span>" : " <small>");
    html_text(page, name);
    html_raw(page, "=");
    element_value(page, value);
    html_raw(page, strcmp(name, "error") == 0 ? "</span>" : "</small>");
  }
  html_raw(page, "</td></tr>\n");
}

struct lines {
  const char *find;
  int64_t from, next; /* first line of this page and of the next; `next` is 0 on the last page */
  double zero_ns;
  bool is_history;
  size_t count;
};

static void read_head(struct lines *lines, const struct line_reader *reader) {
  json_t *object = json_loads(reader->line, 0, NULL);
  if (reader->number == 1)
    lines->is_history = json_object_get(object, "history") != NULL;
  else if (lines->zero_ns == 0)
    lines->zero_ns = document_number(object, "time", 0);
  json_decref(object);
}

static void append_rows(struct bytes *rows, struct lines *lines, struct line_reader *reader) {
  while (next_line(reader)) {
    if (reader->number <= 2)
      read_head(lines, reader);
    if (reader->number < lines->from || !strcasestr(reader->line, lines->find))
      continue;
    if (lines->count == PAGE_LINES) {
      lines->next = reader->number;
      return;
    }
    json_t *event = lines->is_history && reader->number > 1 ? json_loads(reader->line, 0, NULL) : NULL;
    if (json_is_object(event))
      event_row(rows, reader, event, lines->zero_ns);
    else
      text_row(rows, reader, lines->is_history ? (int)ARRAY_SIZE(event_columns) : 1);
    json_decref(event);
    lines->count++;
  }
}

/* Returns the number of the first line of the last page. */
static int64_t last_page(struct line_reader *reader, const char *find) {
  int64_t numbers[PAGE_LINES];
  size_t count = 0;
  while (next_line(reader))
    if (strcasestr(reader->line, find))
      numbers[count++ % PAGE_LINES] = reader->number;
  return count > PAGE_LINES ? numbers[count % PAGE_LINES] : 1;
}

/* ---- The page ---- */

static void page_link(struct bytes *page, const json_t *arguments, int64_t from, const char *text) {
  char digits[24];
  snprintf(digits, sizeof digits, "%lld", (long long)from);
  html_raw(page, "<a");
  layout_href(page, arguments, "from", from > 0 ? digits : "end");
  html_format(page, ">%s</a>", text);
}

static void pages(struct bytes *page, const struct lines *lines, const json_t *arguments) {
  html_raw(page, "<nav class=\"pages\">");
  if (lines->from > 1)
    page_link(page, arguments, 1, "first");
  if (lines->from > 1 && !*lines->find)
    page_link(page, arguments, lines->from > PAGE_LINES ? lines->from - PAGE_LINES : 1, "previous");
  if (lines->next > 0) {
    page_link(page, arguments, lines->next, "next");
    page_link(page, arguments, 0, "last");
  }
  html_raw(page, "<a class=\"aside\" href=\"?\">raw</a><a href=\"?download\">download</a></nav>\n");
}

static void write_page(struct bytes *page, const struct place *file, const json_t *arguments,
                       const struct lines *lines, const struct bytes *rows, const struct error *read_error) {
  layout_begin(page, place_name(file), ROW_NONE);
  layout_trail(page, file);
  html_raw(page,
           "<form class=\"filters\"><input type=\"hidden\" name=\"from\" value=\"1\">"
           "<input type=\"search\" name=\"find\" aria-label=\"find\" placeholder=\"lines with this text\" "
           "value=\"");
  html_text(page, lines->find);
  html_raw(page, "\"><button>Find</button></form>\n");
  pages(page, lines, arguments);
  html_raw(page, "<div class=\"wide\"><table class=\"lines\">");
  if (lines->is_history)
    html_raw(page,
             "<tr><th>line</th><th>index</th><th>seconds</th><th>process</th><th class=\"text\">type</th>"
             "<th class=\"text\">f</th><th class=\"text\">value</th></tr>\n");
  bytes_append(page, rows->data, rows->size);
  html_raw(page, "</table></div>\n");
  if (read_error->code != ERR_OK)
    html_element(page, "p", "class=\"alarm\"", read_error->message);
  else if (lines->count == 0)
    html_raw(page, "<p class=\"empty\">No matching lines.</p>\n");
  if (lines->count > 30)
    pages(page, lines, arguments);
  layout_end(page);
}

static int reader_open(const struct place *file, struct line_reader **reader, struct error *error) {
  *reader = xcalloc(1, sizeof **reader);
  return plain_file_open(&(*reader)->file, file, error);
}

static void reader_close(struct line_reader *reader) {
  plain_file_close(&reader->file);
  free(reader);
}

int lines_page(struct bytes *page, const struct place *file, const json_t *arguments, int64_t zero_ns,
               struct error *error) {
  struct line_reader *reader;
  struct bytes rows = {0};
  struct lines lines = {.find = document_string(arguments, "find", ""), .zero_ns = (double)zero_ns};
  if (strcmp(document_string(arguments, "from", ""), "end") == 0) {
    lines.from = reader_open(file, &reader, error) == 0 ? last_page(reader, lines.find) : 1;
    reader_close(reader);
  } else if ((lines.from = query_number(arguments, "from", 1, error)) < 0) {
    return ERR_BAD_INPUT;
  }
  const int status = reader_open(file, &reader, error);
  if (status == 0) {
    append_rows(&rows, &lines, reader);
    write_page(page, file, arguments, &lines, &rows, &reader->error);
  }
  reader_close(reader);
  bytes_free(&rows);
  return status;
}
