/* program.h: runs an external program to completion, without a shell or input, and with a timeout. */
#ifndef ASSAY_HARNESS_COMMON_PROGRAM_H
#define ASSAY_HARNESS_COMMON_PROGRAM_H

#include "base/base.h"
#include "base/containers/words.h"

/* Searches PATH for a program. Returns its path, which the caller frees, or NULL if it is not found. */
char *program_find(const char *name);

/* Appends the path of the program `name` next to this executable, and then `command` unless it is NULL. */
void program_add_own(struct words *words, const char *name, const char *command);

/* Runs argv[0], searched in PATH, in the directory `where` (NULL for the current one). Standard output goes
 * to `output` and standard error to `errors`; the caller still owns both. Returns ERR_NOT_FOUND if the
 * program does not exist. Kills it and returns ERR_TIMEOUT after `timeout_ns`, or ERR_UNAVAILABLE after a
 * stop signal that this process catches (stops.h). On success, *wait_status is the status from wait(). */
int program_run(char *const *argv, const char *where, int output, int errors, int64_t timeout_ns,
                int *wait_status, struct error *error);

#endif
