/* page.h: what every report begins and ends with: its styles and scripts, and a Content-Security-Policy under
 * which no other script runs and nothing is fetched. */
#ifndef ASSAY_HARNESS_REPORT_PAGE_H
#define ASSAY_HARNESS_REPORT_PAGE_H

#include "base/base.h"

/* Up to the text of the heading, which follows. The title is made of the verdict and what it is about. */
void page_begin(struct bytes *page, const char *verdict, const char *name);
void page_end(struct bytes *page);

#endif
