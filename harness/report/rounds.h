/* rounds.h: describes the rounds of a recorded or shrunk schedule, as lines and as a drawing. */
#ifndef ASSAY_HARNESS_REPORT_ROUNDS_H
#define ASSAY_HARNESS_REPORT_ROUNDS_H

#include <jansson.h>

#include "base/base.h"

/* Returns an array with a line for each of the last few rounds that began by `until_ms`, or NULL if the
 * schedule has no rounds. */
json_t *rounds_lines(const json_t *schedule, int64_t until_ms);

/* Appends the markup `heading`, and a table with a row for each round and a column for each node. Returns
 * false, and appends nothing, if there are no rounds. */
bool rounds_append_drawing(struct bytes *page, const json_t *schedule, const char *heading);

#endif
