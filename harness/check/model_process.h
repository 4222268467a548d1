/* model_process.h: runs the command of --model-command for one check. */
#ifndef ASSAY_HARNESS_CHECK_MODEL_PROCESS_H
#define ASSAY_HARNESS_CHECK_MODEL_PROCESS_H

#include "checker/checker.h"
#include "histories/history_flags.h"

/* Like check_history(), with the model of `flags->model_command`. Its process group ends before this returns,
 * or when a stop signal ends the caller. Only one thread may call this at a time. */
int model_process_check(const struct history_flags *flags, const struct history *history,
                        const struct check_options *options, struct check_result *result,
                        struct error *error);

#endif
