/* sandbox.h: the internal sandbox functions of nemesis/. */
#ifndef ASSAY_NEMESIS_CLUSTER_SANDBOX_H
#define ASSAY_NEMESIS_CLUSTER_SANDBOX_H

#include <stdbool.h>

#include <sys/types.h>

#include "base/error.h"

/* A file that exists only in a sandbox, on the sandbox's own tmpfs. */
#define SANDBOX_MARKER "/run/assay-sandbox"

/* Returns true inside a sandbox, where network changes cannot affect the host. */
bool sandbox_inside(void);
/* Returns a directory for temporary files, or NULL for /tmp. That of a sandbox disappears even if the harness
 * is killed. */
const char *sandbox_temporary_directory(void);

/* Converts a wait() status to an exit code: the exit status, or 128 + the signal. */
int exit_code_of(int wait_status);

/* Explains in `error` why `what` failed with errno `number` on this machine, and how to fix it. `uid` is
 * the user outside the sandbox. Returns ERR_UNSUPPORTED. */
int sandbox_explain(struct error *error, int number, uid_t uid, const char *what);

#endif
