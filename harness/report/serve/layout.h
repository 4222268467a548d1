/* layout.h: HTML elements that all pages of the server share. These functions escape text arguments;
 * arguments described as markup are inserted unescaped. */
#ifndef ASSAY_HARNESS_REPORT_SERVE_LAYOUT_H
#define ASSAY_HARNESS_REPORT_SERVE_LAYOUT_H

#include "harness/report/elements.h"
#include "harness/report/serve/rows.h"

/* Appends href="?…" with all non-empty `arguments`, and with `name` set to `value` (or omitted if that is
 * NULL). Drops "page" unless it is `name`. */
void layout_href(struct bytes *page, const json_t *arguments, const char *name, const char *value);

/* Appends everything that precedes a page's content. `section` is the list to highlight in the navigation, or
 * ROW_NONE. */
void layout_begin(struct bytes *page, const char *title, enum row_kind section);
void layout_end(struct bytes *page);

/* Begins the part of a page that the browser reloads every `seconds`, or never if that is 0. */
void layout_live_begin(struct bytes *page, int seconds);
void layout_live_end(struct bytes *page);

/* Appends the path of a place as breadcrumbs, with a link for each directory. */
void layout_trail(struct bytes *page, const struct place *place);
/* Begins the page of a row with its breadcrumbs. The page reloads itself while a process is still writing to
 * the place, or while the row's state is "unfinished". */
void layout_begin_place(struct bytes *page, const struct place *place, enum row_kind kind, const json_t *row);
/* Does so too, and appends the verdict and a heading. */
void layout_begin_row(struct bytes *page, const struct place *place, enum row_kind kind, const json_t *row,
                      const char *heading);

/* Appends a link to a path relative to the page's directory. `after` is markup that is appended to the
 * URL. */
void layout_link(struct bytes *page, const char *relative, const char *after, const char *text);

/* Appends a table of links to the files in a directory, descending `depth` levels. */
void layout_files(struct bytes *page, const struct place *directory, int depth);

#endif
