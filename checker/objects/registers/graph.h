/* graph.h: accesses as a graph of values. What equal accesses do is an action; its edges say from which value
 * to which. */
#ifndef ASSAY_CHECKER_OBJECTS_REGISTERS_GRAPH_H
#define ASSAY_CHECKER_OBJECTS_REGISTERS_GRAPH_H

#include "checker/objects/registers/accesses.h"

/* The action of all refusals, whatever they refuse. It has no edge. */
#define ACTION_REFUSE 0u

struct action {
  enum access_kind kind;
  uint32_t to;            /* of a write and an append: what it can leave whatever the value was */
  uint32_t first_unknown; /* in `unknown` */
  uint32_t unknown_count;
};

/* Of a read `from` and `to` are the same. An edge that overwrites is from NONE. */
struct edge {
  uint32_t action, from, to;
};

/* The edges of a value are those from `starts[value]` to before `starts[value + 1]`. */
struct edges {
  struct edge *all;
  uint32_t *starts;
};

struct value_graph {
  struct action *actions;
  uint32_t action_count;
  uint32_t *action_of; /* by access */
  uint32_t *unknown;   /* the accesses of unknown outcome, by action, then by invocation */
  /* The actions that overwrite and have such accesses, by the first invocation of one. */
  uint32_t *unknown_writes;
  uint32_t unknown_write_count;
  struct edges reads, out; /* by `from` */
  struct edges in;         /* by `to`; without reads */
  /* By value: the event after which it is as good as VALUE_OTHER, and the last invocation that saw it. */
  uint32_t *expires, *last_seen;
};

/* It lives in `memory`. */
struct value_graph graph_make(const struct accesses *accesses, struct region *memory);

static inline const struct edge *edges_first(const struct edges *edges, uint32_t value) {
  return edges->all + edges->starts[value];
}

static inline const struct edge *edges_end(const struct edges *edges, uint32_t value) {
  return edges_first(edges, value + 1);
}

#endif
