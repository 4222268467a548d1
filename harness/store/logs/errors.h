/* errors.h: finds the lines of the nodes' logs that match a description's log-errors. */
#ifndef ASSAY_HARNESS_STORE_LOGS_ERRORS_H
#define ASSAY_HARNESS_STORE_LOGS_ERRORS_H

#include <jansson.h>

#include "base/base.h"

/* Returns the member "log_errors" of a result (docs/reference/results.md), or NULL with an error
 * if a log cannot be searched. `pattern` is an extended regular expression. */
json_t *log_errors_find(const char *run, const char *pattern, struct error *error);

/* Returns the first line with the message in an entry of that member, or NULL. */
const char *log_error_line(const json_t *node, const char *message);

#endif
