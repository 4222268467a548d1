/* warnings.h: says what a verdict on transactions leaves open. */
#ifndef ASSAY_CHECKER_TRANSACTIONS_WARNINGS_H
#define ASSAY_CHECKER_TRANSACTIONS_WARNINGS_H

#include "checker/checker.h"
#include "checker/transactions/lists.h"

/* The result must have its verdict and its level. */
void transactions_add_warnings(const struct lists *lists, struct check_result *result);

#endif
