/* s3_guard.h: controls the process that owns the prefix of a run with --s3.
 *
 * That process, `assay-s3 guard`, checks access, prints "ready PLACE" or an error, and removes the prefix
 * when its input has a byte or ends. It has its own session, and all processes of the run inherit the other
 * end of its input. The prefix is therefore removed even if the run is killed, and only after the last
 * client. */
#ifndef ASSAY_HARNESS_RUN_S3_GUARD_H
#define ASSAY_HARNESS_RUN_S3_GUARD_H

#include "harness/run/settings.h"

struct s3_guard {
  pid_t pid; /* 0 if there is no process */
  int socket;
};

/* Does nothing without --s3. Returns ERR_BAD_INPUT for a wrong URL, bucket or credential. */
int s3_guard_start(const struct settings *settings, struct s3_guard *guard, struct error *error);

/* Waits for the removal. If a signal ends this process meanwhile, the removal continues. */
void s3_guard_finish(struct s3_guard *guard);

#endif
