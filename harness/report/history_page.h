/* history_page.h: any recorded history as one web page that needs nothing but itself. */
#ifndef ASSAY_HARNESS_REPORT_HISTORY_PAGE_H
#define ASSAY_HARNESS_REPORT_HISTORY_PAGE_H

#include "harness/check/checked.h"

/* Writes the verdict, the reason and the operations to `path`. `initial`: as the check was told it, or NULL.
 */
int history_page_write(const char *path, const struct checked *checked, const char *initial,
                       struct error *error);

/* `assay report` of a history that is no run's: finds and checks it, writes the page, and prints where it is,
 * and the verdict on standard error. `output` NULL: beside the file. Returns the exit code. */
int history_page_report(const char *store, const char *argument, const struct history_flags *flags,
                        const char *output, bool json);

#endif
