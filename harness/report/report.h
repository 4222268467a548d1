/* report.h: a run as one web page that needs nothing but itself. */
#ifndef ASSAY_HARNESS_REPORT_H
#define ASSAY_HARNESS_REPORT_H

#include "histories/histories.h"

/* Writes RUN/report.html from what the run's directory holds. `history` may be NULL: then RUN/history.jsonl
 * is read; a run without one gets a page without its charts. */
int report_write(const char *run, const struct history *history, struct error *error);

/* The same from the directory alone, to `path` (page.h). Appends to `lacks` a sentence, ended by a 0, for
 * each file that cannot be read whole; the page begins with them. ERR_IO also when `path` is a file of the
 * run, or a page with operations that the new one would not have: it stays as it is. */
int report_write_again(const char *run, const char *path, struct bytes *lacks, struct error *error);

#endif
