/* layout.h: what all pages of the server have. Text is escaped here; `markup` is the caller's own. */
#ifndef ASSAY_HARNESS_SERVE_LAYOUT_H
#define ASSAY_HARNESS_SERVE_LAYOUT_H

#include "harness/report/html.h"
#include "harness/serve/rows.h"

/* Percent-encoded but for slashes: safe in a path, in an argument, and in an attribute. */
void url_append(struct bytes *out, const char *text);

/* href="?…" with the arguments that say something, `name` set to `value` (NULL: left out), and without
 * "page" unless that is `name`. */
void layout_href(struct bytes *page, const json_t *arguments, const char *name, const char *value);

/* Up to the content. `section`: the list that it belongs to, or ROW_NONE. */
void layout_begin(struct bytes *page, const char *title, enum row_kind section);
void layout_end(struct bytes *page);

/* The part that the browser fetches anew every so many seconds; 0: no more. One a page. */
void layout_live_begin(struct bytes *page, int seconds);
void layout_live_end(struct bytes *page);

/* The path, each directory of it a link. */
void layout_trail(struct bytes *page, const struct place *place);
/* The beginning of a page about a row: the trail, its verdict, and a heading; live while it is running. */
void layout_begin_row(struct bytes *page, const struct place *place, enum row_kind kind, const json_t *row,
                      const char *heading);

void layout_state(struct bytes *page, const char *state);
/* A link to what lies below the page's directory; `after` is markup. */
void layout_link(struct bytes *page, const char *relative, const char *after, const char *text);

/* Figures side by side, between <dl class="facts"> and </dl>. Nothing for NULL or "". */
void layout_fact(struct bytes *page, const char *name, const char *text);

/* A member as people read it, into `out` or elsewhere; NULL: there is none. */
const char *layout_figure(const json_t *object, const char *member, char out[COUNT_TEXT_SIZE]);
/* Any value as text: strings as they are, arrays of them with commas, the rest as JSON. */
void layout_value(struct bytes *page, const json_t *value);

/* The files below a directory, `depth` directories down, as a table of links. */
void layout_files(struct bytes *page, const struct place *directory, int depth);

#endif
