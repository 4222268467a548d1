/* page.h: the header and footer of every report: its styles, its scripts, and a Content-Security-Policy that
 * blocks all other scripts and all network requests. */
#ifndef ASSAY_HARNESS_REPORT_PAGE_H
#define ASSAY_HARNESS_REPORT_PAGE_H

#include "base/base.h"

/* Appends the start of the page, up to the opening tag of the heading. The title consists of the verdict and
 * `name`. */
void page_begin(struct bytes *page, const char *verdict, const char *name);
void page_end(struct bytes *page);

/* Appends the start of a search's page, which has no scripts, up to the opening tag of its body. */
void page_begin_search(struct bytes *page, const char *verdict, const char *name);

/* Returns true if the path is "-", which means standard output. */
bool page_is_printed(const char *path);
/* Replaces the file atomically, or prints the page if the path is "-". */
int page_save(const char *path, const struct bytes *page, struct error *error);

#endif
