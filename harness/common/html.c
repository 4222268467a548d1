#include "harness/common/html.h"

#include <stdio.h>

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

/* A cell that holds a string and is not in the first column gets the class "text", which left-aligns it. */
void html_table(struct bytes *page, const struct table_column *columns, size_t count, const json_t *rows) {
  static const char left[] = "class=\"text\"";
  char text[COUNT_TEXT_SIZE];
  const json_t *row;
  size_t i;
  html_raw(page, "<div class=\"wide\"><table><tr>");
  for (size_t at = 0; at < count; at++) {
    bool is_text = false;
    json_array_foreach(rows, i, row) is_text |= json_is_string(json_object_get(row, columns[at].member));
    html_element(page, "th", at > 0 && is_text ? left : NULL, columns[at].title);
  }
  html_raw(page, "</tr>\n");
  json_array_foreach(rows, i, row) {
    html_raw(page, "<tr>");
    for (size_t at = 0; at < count; at++) {
      const char *cell = table_cell(&columns[at], row, text);
      const bool is_text = at > 0 && json_is_string(json_object_get(row, columns[at].member));
      html_element(page, "td", is_text ? left : NULL, cell ? cell : "–");
    }
    html_raw(page, "</tr>\n");
  }
  html_raw(page, "</table></div>\n");
}
