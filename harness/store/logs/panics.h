/* panics.h: finds the panics and fatal signals that the nodes' logs report, with or without an exit. */
#ifndef ASSAY_HARNESS_STORE_LOGS_PANICS_H
#define ASSAY_HARNESS_STORE_LOGS_PANICS_H

#include <jansson.h>

/* Returns a new array of objects, in the order of each log. Each has `node`, the `offset` of its line, and
 * `time_ns`, by which that line had been logged, or 0 if the run did not record that. It also has one of:
 *
 *   "line": the message of a panic, with its secrets masked
 *   "signal": the number of a fatal signal
 *   "erased": true, if the node has erased a part of its log
 *
 * Of several lines about one crash, only the most exact is listed. */
json_t *log_panics_find(const char *run);

#endif
