/* share.h: deduplicates the arguments and results that many operations have in common.
 *
 * Most operations have only a path as their argument, and there are few paths. Many results are a code and
 * perhaps a small number. Without sharing, a history of millions of operations would be mostly duplicates.
 * Calls usually differ only in their values, so the operation holds the numbers of those. */
#ifndef ASSAY_HISTORIES_SHARE_H
#define ASSAY_HISTORIES_SHARE_H

#include "base/containers/hash_table.h"
#include "histories/histories.h"

struct shares {
  struct hash_table values; /* Results, and the arguments of a file system's operations */
  struct hash_table calls;  /* The arguments of calls */
  const struct answer *call_answers[ANSWER_CODES][2]; /* By code, and by whether there is a value */
};

/* These store `arguments` or `answer` in an operation of the history, which must get its arguments first.
 * Everything that they point to must already belong to the history. */
void history_keep_arguments(struct history *history, struct operation *operation,
                            const struct arguments *arguments);
void history_keep_answer(struct history *history, struct operation *operation, const struct answer *answer);

/* Returns an unshared copy of the arguments. */
struct arguments *history_own_arguments(struct history *history, const struct arguments *arguments);

/* Frees the lookup tables. */
void share_free(struct shares *shared);

#endif
