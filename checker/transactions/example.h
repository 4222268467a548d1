/* example.h: cuts a violation out of a history (example.c), and puts it into words (words.c). */
#ifndef ASSAY_CHECKER_TRANSACTIONS_EXAMPLE_H
#define ASSAY_CHECKER_TRANSACTIONS_EXAMPLE_H

#include "checker/transactions/graph.h"

/* A kind of flaw or, if `flaw` is FLAW_KINDS, the absence of an order for the graph at `level`. */
struct violation {
  enum flaw_kind flaw;
  struct consistency level;
};

/* Sets the counterexample of `result` and everything that describes it. The graph must have the violation.
 * Reduces the counterexample until the deadline. Returns the number of places that have the violation. */
uint32_t example_make(struct dependencies *graph, struct violation violation, int64_t deadline_ns,
                      struct check_result *result);

/* Sets the names, the explanation, the roles and the cycle of `result` from the graph of its counterexample.
 */
void example_describe(const struct dependencies *graph, struct violation violation,
                      struct check_result *result);

/* Appends a line about the acknowledged appends that are lost to the explanation. There must be one. */
void example_mention_losses(const struct lists *lists, struct check_result *result);

#endif
