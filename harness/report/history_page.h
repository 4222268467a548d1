/* history_page.h: renders any recorded history as a self-contained web page. */
#ifndef ASSAY_HARNESS_REPORT_HISTORY_PAGE_H
#define ASSAY_HARNESS_REPORT_HISTORY_PAGE_H

#include "harness/check/checked.h"

/* Writes a page with the verdict, the explanation and the operations to `path`. `initial` is the initial
 * value that the check used, or NULL. */
int history_page_write(const char *path, const struct checked *checked, const char *initial,
                       struct error *error);

/* Implements `assay report` for a history that is not part of a run. Writes the page, prints its path, and
 * prints the verdict to standard error. If `output` is NULL, the page is written next to the history. Returns
 * the exit code. */
int history_page_report(const struct checked *checked, const char *argument, const char *initial,
                        const char *output, bool json);

#endif
