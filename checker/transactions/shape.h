/* shape.h: shortens a cycle to the transactions that it needs, and names it. */
#ifndef ASSAY_CHECKER_TRANSACTIONS_SHAPE_H
#define ASSAY_CHECKER_TRANSACTIONS_SHAPE_H

#include "checker/transactions/graph.h"

/* Returns true if one edge can stand for two: lists, sessions and time are transitive. */
bool edges_are_joinable(const struct lists *lists, const struct edge *first, const struct edge *second);

/* The shorter cycle violates every level that the longer one does. */
void cycle_shorten(const struct lists *lists, struct cycle *cycle);

struct cycle_names {
  const char *anomaly, *phenomenon; /* Static */
  bool is_overlap; /* Two transactions read a key and appended to it, and no read shows in which order */
};

/* `needed` is an order that the violation needs even if this cycle does not. */
struct cycle_names cycle_names(const struct lists *lists, const struct cycle *cycle,
                               enum transaction_order needed);

/* Two writes to one register. `earlier` is NONE for the initial value. */
struct write_pair {
  uint32_t earlier, later;
};

/* Returns the writes on whose order an edge between transactions on registers rests, or two NONE. */
struct write_pair edge_writes(const struct lists *lists, const struct edge *edge);

#endif
