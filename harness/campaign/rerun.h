/* rerun.h: runs `assay run` as a child process, for commands that repeat runs. There is no timeout, because
 * the run itself limits each phase. The caller must be handling stop signals (harness/common/stops.h). */
#ifndef ASSAY_HARNESS_CAMPAIGN_RERUN_H
#define ASSAY_HARNESS_CAMPAIGN_RERUN_H

#include <jansson.h>

#include "base/base.h"

struct rerun {
  char *const *words;
  pid_t pid;
  int output;    /* -1 once the child has closed it */
  int errors;    /* The child's standard error, unless the caller chose that; otherwise -1 */
  int forwarded; /* The number of stop requests that the child has got */
  struct bytes captured;
};

/* Starts assay with the NULL-terminated arguments `words` ("assay", "run", …), which must include --json. Its
 * standard error goes to the descriptor `text`, unless that is -1. `member` is from crowd_admit(), or -1. */
void rerun_start(struct rerun *child, char *const *words, int text, int member);

/* Waits briefly for output of the children, and forwards stop requests to them. */
void rerun_poll(struct rerun *const *children, size_t count);

/* Waits for the end. Returns the result, which the caller json_decref()s, or NULL with an error. The error is
 * ERR_UNAVAILABLE if there is no result and a stop was requested. */
json_t *rerun_finish(struct rerun *child, struct error *error);

/* Starts a child and finishes it. */
json_t *rerun(char *const *words, struct error *error);

#endif
