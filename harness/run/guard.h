/* guard.h: controls the process that owns the prefix of a run with --s3, or the directory of one with --dir.
 *
 * That process, `assay-s3 guard` or `assay-posix guard`, checks access, prints "ready PLACE" or an error, and
 * removes the place when its input has a byte or ends. It has its own session, and all processes of the run
 * inherit the other end of its input. The place is therefore removed even if the run is killed, and only
 * after the last client. */
#ifndef ASSAY_HARNESS_RUN_GUARD_H
#define ASSAY_HARNESS_RUN_GUARD_H

#include "harness/settings/settings.h"

struct guard {
  const char *program;
  pid_t pid; /* 0 if there is no process */
  int socket;
  char warning[1024]; /* The line that follows "ready", or "" */
};

/* Does nothing without those flags. Returns ERR_BAD_INPUT for a wrong URL, credential or directory. */
int guard_start(const struct settings *settings, struct guard *guard, struct error *error);

/* Waits for the removal. If a signal ends this process meanwhile, the removal continues. */
void guard_finish(struct guard *guard);

#endif
