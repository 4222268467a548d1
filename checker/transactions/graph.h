/* graph.h: the dependencies between transactions, and the part of them that each level keeps free of cycles.
 *
 * The first nodes are the transactions. The others only keep the number of edges linear: a moment in real
 * time, or the end of the part of a list that was read. */
#ifndef ASSAY_CHECKER_TRANSACTIONS_GRAPH_H
#define ASSAY_CHECKER_TRANSACTIONS_GRAPH_H

#include "checker/checker.h"
#include "checker/transactions/lists.h"

enum edge_kind {
  EDGE_WW,      /* The target appended after the source; its step is that append */
  EDGE_WR,      /* The target read the source's append; its step is that read */
  EDGE_RW,      /* The source read a list without the target's append; its step is that read */
  EDGE_SESSION, /* The source's process invoked the target afterwards */
  EDGE_TIME,    /* The source completed before the target was invoked */
  EDGE_UNSEEN,  /* Continues an EDGE_RW from the end of a list to an append that no read shows */
  EDGE_REMOVED, /* Belongs to no view */
};

struct edge {
  uint32_t from, to;
  uint32_t step : STEP_BITS;
  uint32_t kind : 32 - STEP_BITS;
};

/* Writers of a key that must follow each other directly, because each has read the one before it. An append
 * that no read shows is a chain by itself. */
struct write_chain {
  uint32_t key;
  uint32_t begin, readers,
      end; /* Indexes in the graph's `members`: the writers, and then the readers of the last one */
};

struct dependencies {
  struct lists lists;
  struct edge *edges;
  uint32_t edge_count, edge_capacity, node_count;
  struct groups incoming; /* The edges into each node */
  /* The appends that no read shows, one for each transaction and key, grouped by key. Their order is unknown.
   */
  uint32_t *unseen;
  uint32_t unseen_count, unseen_capacity;
  bool *is_lost;              /* For each step: true if it counts as a FLAW_LOST_APPEND; NULL if none does */
  uint32_t *likely_order;     /* All transactions. A sorting follows it as far as the edges allow */
  struct write_chain *chains; /* Grouped by key */
  uint32_t *members;          /* Transactions */
  uint32_t chain_count, chain_capacity, member_count, member_capacity;
  uint32_t
      lost_update; /* The first of the two edges of a lost update, which is the clearest cycle, or NONE */
};

/* Fails like lists_read(). Broken keys get no edges. The graph serves either read uncommitted or all other
 * isolations. Free `graph` in any case. */
int dependencies_make(const struct history *history, enum isolation isolation, struct dependencies *graph,
                      struct error *error);
void dependencies_free(struct dependencies *graph);

/* Adds an edge, unless it is a loop or has an end that is NONE. Views have it after dependencies_index(). */
void dependencies_link(struct dependencies *graph, uint32_t from, uint32_t to, enum edge_kind kind,
                       uint32_t step);
void dependencies_index(struct dependencies *graph);
/* These take a step. The writes of a chain must come before its reads. */
void dependencies_begin_chain(struct dependencies *graph, uint32_t write);
void dependencies_extend_chain(struct dependencies *graph, uint32_t step);
/* Adds the flaws, edges and chains of all keys (registers.c). */
void dependencies_link_registers(struct dependencies *graph);

/* The graph as one level sees it. For snapshot isolation, node n is split into the vertices 2n, where it
 * takes its snapshot, and 2n + 1, where it commits (Cerone and Gotsman, "Analysing snapshot isolation",
 * 2016). Otherwise the vertices are the nodes. */
struct view {
  const struct dependencies *graph;
  unsigned kinds; /* Bit set of enum edge_kind */
  unsigned split; /* 1 or 0 */
  uint32_t vertex_count;
};

struct view view_of(const struct dependencies *graph, struct consistency level);

/* The slots of a vertex are its incoming edges, and a last one that leads from a commit to its snapshot. */
static inline uint32_t view_first_slot(const struct view *view, uint32_t vertex) {
  return view->graph->incoming.first[vertex >> view->split];
}
static inline uint32_t view_last_slot(const struct view *view, uint32_t vertex) {
  return view->graph->incoming.first[(vertex >> view->split) + 1];
}
static inline const struct edge *view_edge(const struct view *view, uint32_t slot) {
  return &view->graph->edges[view->graph->incoming.items[slot]];
}

/* Returns the vertex that must precede this one because of the slot, or NONE. */
static inline uint32_t view_predecessor(const struct view *view, uint32_t vertex, uint32_t slot) {
  const bool is_commit = (vertex & view->split) != 0;
  if (slot == view_last_slot(view, vertex))
    return is_commit ? vertex - 1 : NONE;
  const struct edge *edge = view_edge(view, slot);
  if ((view->kinds >> edge->kind & 1) == 0)
    return NONE;
  if (!view->split)
    return edge->from;
  if (is_commit != (edge->kind == EDGE_RW || edge->kind == EDGE_UNSEEN))
    return NONE;
  return 2 * edge->from + (edge->kind != EDGE_RW);
}

/* ---- Cycles (cycles.c) ---- */

/* The strongly connected components of the committed transactions and their predecessors. */
struct sorting {
  uint32_t *order; /* The vertices; in topological order if `cyclic_count` is 0 */
  uint32_t count;
  uint32_t
      *component; /* For each vertex: the same number within a cyclic component, and otherwise NONE or 0 */
  uint32_t cyclic_count;
};

struct sorting view_sort(const struct view *view);
void sorting_free(struct sorting *sorting);

/* Edges between transactions, each of which begins where the one before it ends. */
struct cycle {
  struct edge *edges;
  uint32_t count, capacity;
};

/* Returns a shortened cycle that the level forbids, if possible one with a single EDGE_RW, or an empty one.
 * The caller frees `edges`. */
struct cycle dependencies_find_cycle(const struct dependencies *graph, struct consistency level);

/* The cycles to look for. Each goes through an edge of the kinds `first`, and otherwise through those of
 * `others`. */
struct cycle_query {
  unsigned first, others; /* Bit sets of enum edge_kind */
  bool keeps_key;         /* All edges concern one key */
  uint32_t most_depth;
  const uint32_t *rank; /* For each vertex: its position in a topological order of `others`; may be NULL */
  bool *is_taken; /* For each edge: set if it has a kind of `first` and lies on a cycle that was found */
  int64_t deadline_ns;
  void (*found)(void *context, struct cycle *cycle);
  void *context;
};

/* Reports the shortest cycle through each edge in turn. Unless they keep their key, no two share a taken
 * edge. */
void view_find_cycles(const struct view *view, const struct sorting *sorting,
                      const struct cycle_query *query);

/* The limits of writers_separate(). */
struct search_budget {
  int64_t deadline_ns;
  uint64_t bytes;
};

/* Decides a level, without regard to the flaws. If it holds, `sorting` is an order for it. Free `sorting` in
 * any case. */
enum guarantee dependencies_decide(const struct dependencies *graph, struct consistency level,
                                   struct search_budget budget, struct sorting *sorting);

/* ---- The order of the writers (writers.c) ---- */

/* Rearranges a topological order so that the chains of a key never overlap. If that is impossible, sets
 * `involved`, unless it is NULL, for the transactions that show it. */
enum guarantee writers_separate(const struct view *view, struct sorting *sorting, struct search_budget budget,
                                bool *involved);

#endif
