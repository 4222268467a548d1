/* precedence.h: checks that the order of a certificate keeps the precedences that the history's level
 * requires. */
#ifndef ASSAY_CHECKER_VERIFY_PRECEDENCE_H
#define ASSAY_CHECKER_VERIFY_PRECEDENCE_H

#include "histories/histories.h"

/* Zero all members except `consistency` and `slack_ns`. */
struct precedence {
  struct consistency consistency;
  int64_t slack_ns; /* As in struct history_clock */
  struct hash_table scopes, processes;
};

/* Appends an operation to the order. `key` is a number for its object, and `observes` is true if it only
 * reads. Returns an operation that is already in the order but must follow this one, or NULL. */
const struct operation *precedence_append(struct precedence *precedence, const struct operation *operation,
                                          uint32_t key, bool observes);
void precedence_free(struct precedence *precedence);

#endif
