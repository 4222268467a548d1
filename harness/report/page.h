/* page.h: what every report begins and ends with: its styles and scripts, and a Content-Security-Policy under
 * which no other script runs and nothing is fetched. */
#ifndef ASSAY_HARNESS_REPORT_PAGE_H
#define ASSAY_HARNESS_REPORT_PAGE_H

#include "base/base.h"

/* Up to the text of the heading, which follows. The title is made of the verdict and what it is about. */
void page_begin(struct bytes *page, const char *verdict, const char *name);
void page_end(struct bytes *page);

/* Whether the path means standard output: it is "-". */
bool page_is_printed(const char *path);
/* Replaces the file in one step, or prints the page. */
int page_save(const char *path, const struct bytes *page, struct error *error);

#endif
