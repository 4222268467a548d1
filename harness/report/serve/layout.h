/* layout.h: HTML elements that all pages of the server share. These functions escape text arguments;
 * arguments described as markup are inserted unescaped. */
#ifndef ASSAY_HARNESS_REPORT_SERVE_LAYOUT_H
#define ASSAY_HARNESS_REPORT_SERVE_LAYOUT_H

#include "harness/common/html.h"
#include "harness/report/serve/rows.h"

/* Appends `text` percent-encoded, except for slashes. The result is safe in a path, a query argument and an
 * attribute. */
void url_append(struct bytes *out, const char *text);

/* Appends href="?…" with all non-empty `arguments`, and with `name` set to `value` (or omitted if that is
 * NULL). Drops "page" unless it is `name`. */
void layout_href(struct bytes *page, const json_t *arguments, const char *name, const char *value);

/* Appends everything that precedes a page's content. `section` is the list to highlight in the navigation, or
 * ROW_NONE. */
void layout_begin(struct bytes *page, const char *title, enum row_kind section);
void layout_end(struct bytes *page);

/* Begins the part of a page that the browser reloads every `seconds`, or never if that is 0. A page has at
 * most one such part. */
void layout_live_begin(struct bytes *page, int seconds);
void layout_live_end(struct bytes *page);

/* Appends the path of a place as breadcrumbs, with a link for each directory. */
void layout_trail(struct bytes *page, const struct place *place);
/* Begins the page of a row with its breadcrumbs, verdict and heading. The page reloads itself while a process
 * is still writing to the directory, or while the row's state is "unfinished". */
void layout_begin_row(struct bytes *page, const struct place *place, enum row_kind kind, const json_t *row,
                      const char *heading);

void layout_state(struct bytes *page, const char *state);
/* Appends a link to a path relative to the page's directory. `after` is markup that is appended to the
 * URL. */
void layout_link(struct bytes *page, const char *relative, const char *after, const char *text);

/* Appends one labelled figure inside a <dl class="facts">. Does nothing if `text` is NULL or "". */
void layout_fact(struct bytes *page, const char *name, const char *text);

/* Returns a member in human-readable form, or NULL if it is missing. The result may point to `out`. */
const char *layout_figure(const json_t *object, const char *member, char out[COUNT_TEXT_SIZE]);
/* Appends a JSON value as text: a string as it is, an array of strings with commas, and anything else as
 * JSON. */
void layout_value(struct bytes *page, const json_t *value);

/* Appends a table of links to the files in a directory, descending `depth` levels. */
void layout_files(struct bytes *page, const struct place *directory, int depth);

#endif
