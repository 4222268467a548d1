/* html.h: builds an HTML page in memory. All text from a history or a user must go through html_text(), so
 * that it cannot be interpreted as markup. */
#ifndef ASSAY_HARNESS_COMMON_HTML_H
#define ASSAY_HARNESS_COMMON_HTML_H

#include "base/base.h"
#include "harness/common/table.h"

/* Appends trusted markup without escaping. */
void html_raw(struct bytes *page, const char *markup);
#define html_format bytes_append_format

/* Appends text, escaped for element content and double-quoted attributes. Invalid UTF-8 becomes U+FFFD.
 * Characters that HTML forbids or that could reorder or hide text are escaped as in printable.h. */
void html_text(struct bytes *page, const char *text);

/* Returns a JSON string for a script to display, escaped as in printable.h. */
json_t *html_json_text(struct text text);

/* Appends a script element with this id that contains the JSON data. */
void html_json(struct bytes *page, const char *id, const json_t *data);

void html_table(struct bytes *page, const struct table_column *columns, size_t count, const json_t *rows);

/* Appends <tag>text</tag> with the text escaped. `attributes` is trusted markup or NULL. */
void html_element(struct bytes *page, const char *tag, const char *attributes, const char *text);

#endif
