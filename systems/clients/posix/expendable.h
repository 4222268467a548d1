/* expendable.h: does work on a mount in a child process, which is abandoned if a system call does not return.
 */
#ifndef ASSAY_SYSTEMS_CLIENTS_POSIX_EXPENDABLE_H
#define ASSAY_SYSTEMS_CLIENTS_POSIX_EXPENDABLE_H

#include "base/base.h"

typedef int mount_work(const char *mount, const char *root, struct error *error);

/* Returns the result of `work`, or ERR_TIMEOUT after 10 s without progress. */
int expendable_run(mount_work *work, const char *mount, const char *root, struct error *error);

/* Restarts that time limit. Only `work` may call this. */
void expendable_note_progress(void);

#endif
