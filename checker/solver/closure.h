/* closure.h: which nodes come before which, as far as a set of edges says: a transitive closure that grows
 * and is taken back in the manner of a stack, and tells why it holds a pair (after Italiano, 1986). */
#ifndef ASSAY_CHECKER_SOLVER_CLOSURE_H
#define ASSAY_CHECKER_SOLVER_CLOSURE_H

#include "base/base.h"

#define NODES_MAX 2048u

struct node_pair {
  uint16_t from, to;
};

struct closure {
  uint32_t count, words;    /* nodes; of a row */
  uint64_t *later, *sooner; /* a row of bits for each node */
  /* By pair: the edge that brought it. {0, 0}: it was there from the beginning. */
  struct node_pair *causes;
  /* The pairs that edges have brought, in that order. */
  struct node_pair *pairs;
  uint32_t pair_count;
};

/* Of `count` nodes, at most NODES_MAX, each between two times: one that ends before another begins comes
 * before it. The memory is the region's. */
void closure_make(struct closure *closure, struct region *memory, const uint32_t *begins,
                  const uint32_t *ends, uint32_t count);

static inline bool closure_has(const struct closure *closure, uint32_t from, uint32_t to) {
  return closure->later[from * closure->words + to / 64] >> to % 64 & 1;
}

/* Of a pair that it has: its first node is that of the edge or comes before it, and its second likewise. */
static inline struct node_pair closure_cause(const struct closure *closure, uint32_t from, uint32_t to) {
  return closure->causes[from * closure->count + to];
}

/* An edge that makes no cycle. What is new stands at the end of `pairs`. */
void closure_add(struct closure *closure, struct node_pair edge);
/* Until there are so many pairs again. */
void closure_take_back(struct closure *closure, uint32_t pair_count);

#endif
