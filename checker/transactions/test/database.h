/* database.h: simulated databases that record transactions (database.c), and a checker for small histories
 * that tries all orders (orders.c). */
#ifndef ASSAY_CHECKER_TRANSACTIONS_TEST_DATABASE_H
#define ASSAY_CHECKER_TRANSACTIONS_TEST_DATABASE_H

#include "histories/histories.h"

/* It takes snapshots, and aborts the second of two overlapping writers of a key. Each probability weakens it.
 */
struct database {
  bool has_registers; /* A read shows only the last element */
  bool checks_reads; /* A writer also aborts if a key that it read has changed, which makes it serializable */
  unsigned transactions, clients, keys;
  unsigned most_steps, most_appends; /* Of a transaction; of a key, which is then replaced */
  double reads;                      /* The share of the steps */
  double unknown;                    /* A transaction's outcome is withheld, and it may commit later */
  double old_snapshot;               /* A transaction takes a snapshot from before its invocation */
  double any_version;                /* A read returns any committed list */
  double dirty;                      /* A read also shows the appends of a running transaction */
  double no_abort;                   /* A conflict is ignored */
  double nonsense;                   /* A list is damaged, or a failed transaction commits */
  double dropped;                    /* A commit is acknowledged and has no effect */
  double rollback;                   /* A commit first undoes the last ten */
};

struct history *database_run(const struct database *database, uint64_t seed);

/* The history may have at most 12 transactions and 8 keys, and its keys and elements must be small integers.
 */
bool some_order_explains(const struct history *history, struct consistency level);

#endif
