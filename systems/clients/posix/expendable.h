/* expendable.h: does work on a mount in a child process, which is abandoned if a system call does not return.
 */
#ifndef ASSAY_SYSTEMS_CLIENTS_POSIX_EXPENDABLE_H
#define ASSAY_SYSTEMS_CLIENTS_POSIX_EXPENDABLE_H

#include <sys/types.h>

#include "systems/clients/posix/root.h"

struct mount_job {
  const struct root *root;
  const char *mount;
  int64_t timeout_ns; /* For a period without progress */
  bool is_awaited;    /* A run waits for it: say so if it is slow, and give up when standard input ends */
  dev_t device;       /* The work may set this */
};

typedef int mount_work(struct mount_job *job, struct error *error);

/* Returns the result of `work`, or ERR_TIMEOUT. */
int expendable_run(mount_work *work, struct mount_job *job, struct error *error);

/* Restarts the timeout, which the work may have changed. Only `work` may call this. */
void expendable_note_progress(void);

#endif
