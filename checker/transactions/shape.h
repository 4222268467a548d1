/* shape.h: shortens a cycle to the transactions that it needs, and names it. */
#ifndef ASSAY_CHECKER_TRANSACTIONS_SHAPE_H
#define ASSAY_CHECKER_TRANSACTIONS_SHAPE_H

#include "checker/transactions/graph.h"

/* Returns true if one edge can stand for two: lists, sessions and time are transitive. */
bool edges_are_joinable(const struct list_step *steps, const struct edge *first, const struct edge *second);

/* The shorter cycle violates every level that the longer one does. */
void cycle_shorten(const struct lists *lists, struct cycle *cycle);

struct cycle_names {
  const char *anomaly, *phenomenon; /* Static */
  bool is_overlap; /* Two transactions read a key and appended to it, and no read shows in which order */
};

struct cycle_names cycle_names(const struct lists *lists, const struct cycle *cycle);

#endif
