/* pack_report.h: writes REPORT.md, a short summary of a packed run to paste into an issue tracker. */
#ifndef ASSAY_HARNESS_REPORT_PACK_PACK_REPORT_H
#define ASSAY_HARNESS_REPORT_PACK_PACK_REPORT_H

#include "base/base.h"

#define PACK_REPORT "REPORT.md"

/* Appends the report to `page`, or nothing if the run has no result. `name` is the top directory of the
 * archive. */
void pack_report(const char *run, const char *name, struct bytes *page);

#endif
