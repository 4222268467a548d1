/* example.h: cuts a violation out of a history (example.c), and puts it into words (words.c). */
#ifndef ASSAY_CHECKER_TRANSACTIONS_EXAMPLE_H
#define ASSAY_CHECKER_TRANSACTIONS_EXAMPLE_H

#include "checker/transactions/shape.h"

/* A kind of flaw or, if `flaw` is FLAW_KINDS, the absence of an order for the graph at `level`. */
struct violation {
  enum flaw_kind flaw;
  struct consistency level;
};

/* Sets the counterexample of `result` and everything that describes it. The graph must have the violation.
 * Reduces the counterexample until the deadline. */
void example_make(struct dependencies *graph, struct violation violation, int64_t deadline_ns,
                  struct check_result *result);

/* Like example_make(), for a shortened cycle. */
void example_of_cycle(struct dependencies *graph, const struct cycle *cycle, struct check_result *result);

/* These set the names, the explanation, the roles and the cycle of `result` from its counterexample. */
void example_describe_flaw(const struct lists *lists, enum flaw_kind kind, struct check_result *result);
/* `is_overlap` means that the cycle violates the level only together with the appends that no read shows. */
void example_describe_cycle(const struct dependencies *graph, const struct cycle *cycle, bool is_overlap,
                            struct check_result *result);

/* Appends a line about the acknowledged appends that are lost to the explanation. There must be one. */
void example_mention_losses(const struct lists *lists, struct check_result *result);

#endif
