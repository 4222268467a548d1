/* run.h: `assay run`, which starts a single run, a series or a search. */
#ifndef ASSAY_HARNESS_CLI_RUN_H
#define ASSAY_HARNESS_CLI_RUN_H

#include "harness/run/run.h"

/* Parses and validates the command line of `assay run`. Returns -1 to continue, or an exit code after
 * printing a message. In both cases the caller passes settings->junit to junit_finish(). */
int settings_parse(struct settings *settings, int argc, char **argv);

/* Works like run_command(). `observer` may be NULL. */
int run_observed(int argc, char **argv, const struct run_observer *observer);

#endif
