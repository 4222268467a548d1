/* html.h: putting a page together in memory. Whatever comes from a history or a person goes through
 * html_text(): nothing in a name or a value can become markup. */
#ifndef ASSAY_HARNESS_REPORT_HTML_H
#define ASSAY_HARNESS_REPORT_HTML_H

#include "base/base.h"
#include "harness/table.h"

/* Markup of our own, as it is. */
void html_raw(struct bytes *page, const char *markup);
#define html_format bytes_append_format

/* Text, escaped for elements and for attributes in double quotes. Bytes that are no UTF-8 become U+FFFD. What
 * HTML does not allow, and what would turn or hide other text, has the escapes of printable.h. */
void html_text(struct bytes *page, const char *text);

/* The same for a script to show: a JSON string, with the escapes of printable.h. */
json_t *html_json_text(struct text text);

/* An element with this id whose text is the JSON, for a script to read. */
void html_json(struct bytes *page, const char *id, const json_t *data);

void html_table(struct bytes *page, const struct table_column *columns, size_t count, const json_t *rows);

/* <tag>text</tag>, escaped; `attributes` is markup of our own or NULL. */
void html_element(struct bytes *page, const char *tag, const char *attributes, const char *text);

#endif
