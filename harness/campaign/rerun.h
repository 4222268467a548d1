/* rerun.h: runs `assay run` as a child process, for commands that repeat runs. */
#ifndef ASSAY_HARNESS_CAMPAIGN_RERUN_H
#define ASSAY_HARNESS_CAMPAIGN_RERUN_H

#include <jansson.h>

#include "base/base.h"

/* Runs assay with the NULL-terminated arguments `words` ("assay", "run", …), which must include --json, and
 * captures its output. There is no timeout, because the run itself limits each phase. Stop requests to
 * this process are forwarded; the caller must already be handling them (harness/common/stops.h). Returns the
 * result, which the caller json_decref()s, or NULL with an error. The error is ERR_UNAVAILABLE if there is no
 * result and a stop was requested. */
json_t *rerun(char *const *words, struct error *error);

/* Works like rerun(), but the child's standard error goes to the descriptor `errors`, or is discarded if that
 * is -1. If `error` is not NULL, the descriptor must be a regular file, because the message quotes its
 * end. */
json_t *rerun_with_errors(char *const *words, int errors, struct error *error);

#endif
