#include "harness/common/html.h"

#include <stdio.h>
#include <stdlib.h>

#define LONG_TEXT_BYTES 40

void html_raw(struct bytes *page, const char *markup) {
  bytes_append(page, markup, strlen(markup));
}

void html_text(struct bytes *page, const char *text) {
  bytes_append_markup(page, text, strlen(text), MARKUP_HTML);
}

void html_element(struct bytes *page, const char *tag, const char *attributes, const char *text) {
  html_format(page, "<%s%s%s>", tag, attributes ? " " : "", attributes ? attributes : "");
  html_text(page, text);
  html_format(page, "</%s>", tag);
}

json_t *html_json_text(struct text text) {
  struct bytes printable = {0};
  bytes_append_shown(&printable, text.data ? text.data : "", text.size);
  json_t *string = json_stringn(printable.data ? (const char *)printable.data : "", printable.size);
  bytes_free(&printable);
  return string;
}

/* Appends JSON with every "<" escaped, because only that character could end the script element. */
static int append_json(const char *text, size_t size, void *page) {
  const char *end = text + size;
  for (const char *at; (at = memchr(text, '<', (size_t)(end - text))); text = at + 1) {
    bytes_append(page, text, (size_t)(at - text));
    html_raw(page, "\\u003c");
  }
  bytes_append(page, text, (size_t)(end - text));
  return 0;
}

void html_json(struct bytes *page, const char *id, const json_t *data) {
  html_format(page, "<script type=\"application/json\" id=\"%s\">", id);
  json_dump_callback(data, append_json, page, JSON_COMPACT);
  html_raw(page, "</script>\n");
}

/* Returns the attributes of a column's cells. Text is left-aligned, and long text gets a minimum width, so
 * that a narrow screen scrolls the table instead of breaking the text after each word. */
static const char *attributes_of(const struct table_column *column, const json_t *rows) {
  const char *attributes = NULL;
  const json_t *row;
  size_t i;
  json_array_foreach(rows, i, row) {
    const json_t *value = json_object_get(row, column->member);
    if (json_string_length(value) > LONG_TEXT_BYTES)
      return "class=\"text long\"";
    if (json_is_string(value))
      attributes = "class=\"text\"";
  }
  return attributes;
}

void html_table(struct bytes *page, const struct table_column *columns, size_t count, const json_t *rows) {
  const char **attributes = (const char **)xcalloc(count, sizeof *attributes);
  char text[COUNT_TEXT_SIZE];
  const json_t *row;
  size_t i;
  html_raw(page, "<div class=\"wide\"><table><tr>");
  for (size_t at = 0; at < count; at++) {
    attributes[at] = at > 0 ? attributes_of(&columns[at], rows) : NULL;
    html_element(page, "th", attributes[at], columns[at].title);
  }
  html_raw(page, "</tr>\n");
  json_array_foreach(rows, i, row) {
    html_raw(page, "<tr>");
    for (size_t at = 0; at < count; at++)
      html_element(page, "td", attributes[at], table_cell(&columns[at], row, text) ?: "–");
    html_raw(page, "</tr>\n");
  }
  html_raw(page, "</table></div>\n");
  free((void *)attributes);
}
