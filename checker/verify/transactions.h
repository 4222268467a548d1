/* transactions.h: executes transactions on lists in the order of a certificate. It builds no graph.
 *
 * A transaction begins, which takes a snapshot of its keys, and commits. Only snapshot isolation lets other
 * transactions commit in between, and only to keys that it does not append to. A read returns the snapshot
 * and the transaction's own appends. Under read committed, a read before any such append may return any list
 * that was committed. A register is a list of which a read returns the last element, or the initial value.
 *
 * Under read uncommitted only an ok has an effect, and a read may also show what any other transaction wrote.
 * A transaction that does not change a key may see it ahead of the commits. */
#ifndef ASSAY_CHECKER_VERIFY_TRANSACTIONS_H
#define ASSAY_CHECKER_VERIFY_TRANSACTIONS_H

#include "histories/histories.h"

struct verified_lists;

/* Returns ERR_BAD_INPUT if a transaction is malformed. Free `*lists` in any case. */
int verified_lists_new(const struct history *history, enum isolation isolation, struct text initial,
                       struct verified_lists **lists, struct error *error);
void verified_lists_free(struct verified_lists *lists); /* Accepts NULL */

/* Begins the transaction at this position of the history unless it has begun, and with `commits` commits it.
 * Returns false, and appends the reason to `found`, if that is impossible here. */
bool verified_lists_execute(struct verified_lists *lists, size_t position, bool commits, struct bytes *found);

#endif
