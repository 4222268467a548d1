/* check_file_system.h: validates a history of the model fs, and tries each method until one gives a verdict.
 */
#ifndef ASSAY_CHECKER_FS_CHECK_FILE_SYSTEM_H
#define ASSAY_CHECKER_FS_CHECK_FILE_SYSTEM_H

#include "checker/checker.h"

/* Works like check_history(). `result` must be zeroed. */
int check_file_system(const struct history *history, const struct check_options *options,
                      struct check_result *result, struct error *error);

#endif
