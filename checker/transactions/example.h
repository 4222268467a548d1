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
 * Reduces the counterexample within the budget. */
void example_make(struct dependencies *graph, struct violation violation, struct search_budget budget,
                  struct check_result *result);

/* Like example_make(), for a shortened cycle. */
void example_of_cycle(struct dependencies *graph, const struct cycle *cycle, struct check_result *result);

/* These set the names, the explanation, the roles and the cycle of `result` from its counterexample. */
void example_describe_flaw(const struct lists *lists, enum flaw_kind kind, struct check_result *result);
struct cycle_remarks {
  bool is_overlap;   /* The cycle violates the level only together with the appends that no read shows */
  const char *cases; /* Lines about the other orders of the writes to registers, or NULL */
  enum transaction_order order; /* The order that those need */
};
void example_describe_cycle(const struct dependencies *graph, const struct cycle *cycle,
                            struct cycle_remarks remarks, struct check_result *result);
/* For registers that violate the level, even without a cycle in their graph (cases.c). Adds edges to it. */
void example_describe_cases(struct dependencies *graph, struct consistency level, struct search_budget budget,
                            struct check_result *result);

/* Appends a line about the cycle that an order of two writes would have, within `depth` other such cases. */
void example_describe_case(const struct lists *lists, struct write_pair assumed, const struct cycle *cycle,
                           unsigned depth, struct bytes *text);

/* Appends a line about the acknowledged appends that are lost to the explanation. There must be one. */
void example_mention_losses(const struct lists *lists, struct check_result *result);

#endif
