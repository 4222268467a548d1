/* findings.h: presents the members of result.json that the report and the pages of `assay serve` share. Each
 * function accepts NULL and results that lack most of these members. */
#ifndef ASSAY_HARNESS_REPORT_FINDINGS_H
#define ASSAY_HARNESS_REPORT_FINDINGS_H

#include <jansson.h>

#include "base/base.h"

/* Appends the findings that the sentence does not state in full. */
void findings_append_remarks(struct bytes *page, const json_t *result);

/* Returns true if the system reports its leader, so that the number of elections is known. */
bool findings_leader_is_known(const json_t *result);

/* Returns the outcome of the availability bounds of the fault-free period, or NULL if there is none. */
const char *findings_availability(const json_t *result);

/* Appends the rows of checked_other_classes(), if there are any. */
void findings_append_other_classes(struct bytes *page, const json_t *rows);

/* Appends the sections on those, crashes, assertions and log errors, if there were any. */
void findings_append_failures(struct bytes *page, const json_t *result);

/* Appends the sections on what was checked and on the final read. */
void findings_append_coverage(struct bytes *page, const json_t *result);

/* Returns a text such as "5 in all: 4 at start-up, 1 that no fault explains" for the member "crashes". */
struct crash_counts {
  char text[200];
};
struct crash_counts findings_crash_counts(const json_t *crashes);

#endif
