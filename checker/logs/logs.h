/* logs.h: decides a history of the model log (docs/reference/logs.md).
 *
 * Offsets name the order of each log, so nothing is searched. index.c, appends.c and polls.c collect what
 * each offset holds and what each poll covered. logs.c and trims.c apply the rules to that, result.c says
 * what a pass covers, and example.c explains a finding. */
#ifndef ASSAY_CHECKER_LOGS_LOGS_H
#define ASSAY_CHECKER_LOGS_LOGS_H

#include "checker/checker.h"

int check_logs(const struct history *history, const struct check_options *options,
               struct check_result *result, struct error *error);

#endif
