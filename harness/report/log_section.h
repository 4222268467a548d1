/* log_section.h: shows in a report what the nodes logged around a violation and its last fault. */
#ifndef ASSAY_HARNESS_REPORT_LOG_SECTION_H
#define ASSAY_HARNESS_REPORT_LOG_SECTION_H

#include "harness/check/explanation.h"

/* `diagnosis` is the member "story" of `result`, or NULL. Appends nothing if there is no violation, or no
 * log. */
void logs_append(struct bytes *page, const char *run, const json_t *result, const json_t *diagnosis,
                 const struct explanation_source *source);

#endif
