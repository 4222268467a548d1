/* families.h: the families of models, and what each does.
 *
 * A family is a kind of history with its own checker. Code that serves several families calls a function from
 * FAMILY_TABLE or asks for a trait, and does not compare a family with a name. */
#ifndef ASSAY_BASE_OPERATIONS_FAMILIES_H
#define ASSAY_BASE_OPERATIONS_FAMILIES_H

#include "base/operations/consistency.h"

/* Each column is expanded by the one file that has its type, so a new row does not compile until all exist.
 *
 *   check       decides a history                        checker/check.c
 *   final read  chooses the reads after the load         workloads/final/plan.c
 *   losses      compares those reads with the writes     harness/check/losses/losses.c
 *   situations  says which keys an operation used        harness/judge/situations/traffic.c
 *   try         sends the requests of `assay system try` harness/cli/system/try.c
 */
/* clang-format off */
#define FAMILY_TABLE(ROW)                                                                                                  \
  /*  family              check               final read          losses              situations        try */             \
  ROW(OBJECT_FAMILY,      decide_objects,     object_reader,      count_objects,      take_request,     try_objects)       \
  ROW(TRANSACTION_FAMILY, check_transactions, transaction_reader, count_transactions, take_transaction, try_transactions)  \
  ROW(LOG_FAMILY,         check_logs,         log_reader,         count_logs,         take_request,     try_logs)          \
  ROW(FILE_SYSTEM_FAMILY, decide_file_system, tree_reader,        losses_count_paths, take_request,     try_files)
/* clang-format on */

#define FAMILY_NAME(family, ...) family,
enum model_family { FAMILY_TABLE(FAMILY_NAME) FAMILY_COUNT };

struct family_traits {
  /* The form of an operation. With none of these, it is a call of a function on one key. */
  bool has_paths;   /* It has typed arguments instead of JSON, and its history need not name the model. */
  bool has_steps;   /* Its value lists reads and writes of several keys (histories/transaction.h). */
  bool has_offsets; /* Its entries have offsets (histories/values/log_call.h). */

  bool has_meaning; /* Recorders differ in what its arguments and results mean (histories/meaning/). */
  bool has_points;  /* A valid history has an order in which each operation takes effect at one moment. */

  /* Its levels. With neither of these, they are linearizability and the weaker levels of objects. */
  bool has_isolation;                /* They are isolation levels, none of which has a bound in time. */
  enum consistency_level only_level; /* It has just this one. */
};

extern const struct family_traits family_traits[FAMILY_COUNT];

#endif
