/* time_doubts.h: keeps a verdict from resting on one of several readings of a history's times. */
#ifndef ASSAY_CHECKER_TIME_DOUBTS_H
#define ASSAY_CHECKER_TIME_DOUBTS_H

#include "checker/common/rewrite.h"

/* Decides the other readings with `check`, and adds the warnings about times to `result`. If a reading has
 * the opposite verdict, frees `result` and returns ERR_BAD_INPUT. If one stays undecided, the verdict becomes
 * unknown. */
int time_doubts_resolve(const struct history *history, history_checker *check,
                        const struct check_options *options, struct check_result *result,
                        struct error *error);

#endif
