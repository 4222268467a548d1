/* transactions.h: checks transactions that append unique elements to lists and read whole lists, or that
 * write unique values to registers.
 *
 * A read shows the order of all earlier appends to its key, so the dependencies between the transactions can
 * be computed, and each level means that a part of their graph has no cycle (Adya, "Weak consistency", 1999;
 * Kingsbury and Alvaro, "Elle", VLDB 2020). On registers, a search orders the writes.
 * docs/internals/transactions.md describes the method. */
#ifndef ASSAY_CHECKER_TRANSACTIONS_TRANSACTIONS_H
#define ASSAY_CHECKER_TRANSACTIONS_TRANSACTIONS_H

#include "checker/checker.h"

/* Like check_history(), for a history of transactions. The options must have their budgets. */
int check_transactions(const struct history *history, const struct check_options *options,
                       struct check_result *result, struct error *error);

#endif
