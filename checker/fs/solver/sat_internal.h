/* sat_internal.h: declarations shared by sat.c (clauses, propagation, search) and learn.c (conflicts,
 * proofs). */
#ifndef ASSAY_CHECKER_FS_SOLVER_SAT_INTERNAL_H
#define ASSAY_CHECKER_FS_SOLVER_SAT_INTERNAL_H

#include "checker/common/number_list.h"
#include "checker/fs/solver/closure.h"
#include "checker/fs/solver/sat.h"

/* The reason for an assignment: a decision, the order theory, or the arena offset of a clause. */
enum { REASON_CHOSEN, REASON_ORDER, REASON_FIRST_CLAUSE };

/* A clause in the arena. The literals of a learnt clause are followed by its premises. A premise is twice the
 * offset of a learnt clause, or one plus twice a variable that is fixed at level 0. Clauses never move and
 * stay readable after they are dropped. */
struct clause {
  uint32_t size;
  uint32_t premise_count;
  uint32_t glue : 29; /* number of decision levels among its literals; 0 for an original clause */
  uint32_t used : 1, dropped : 1, traced : 1;
  literal literals[];
};
#define CLAUSE_WORDS 3u

struct clause_watch {
  literal blocker; /* another literal of the clause */
  uint32_t clause : 31;
  uint32_t binary : 1; /* the clause has no third literal that can still become true */
};

struct clause_watches {
  struct clause_watch *items;
  uint32_t count, capacity;
};

#define VALUE_FIXED 2 /* value of a literal that is true at level 0, and so permanently */

enum variable_mark { MARK_NONE, MARK_SEEN, MARK_NEEDED /* cannot be removed from the learnt clause */ };

struct sat_variable {
  float activity;
  uint32_t reason, level;
  uint32_t position;     /* index in the trail */
  uint32_t heap_place;   /* 0 if it is not in the heap */
  struct node_pair pair; /* for an order variable, true means `from` precedes `to`; otherwise {0, 0} */
  uint8_t sign;          /* 0 to try true first, 1 to try false first, or REQUIRED_SIGN (sat.c) */
  uint8_t mark;          /* enum variable_mark */
};

struct sat_level {
  uint32_t trail_count, pair_count, parked_count; /* values at the start of this level */
  uint32_t stamp;
};

struct sat {
  struct region memory;
  struct closure closure;
  literal *befores;               /* order literal of each pair of nodes; LITERAL_TRUE if none was created */
  double *times;                  /* expected time of each node */
  struct sat_variable *variables; /* the constant, then one per node, then all others */
  uint32_t variable_count, variable_capacity;
  struct numbers arena, given, learnt; /* `given` and `learnt` hold offsets into `arena` */
  /* Allocated by the first sat_solve(): */
  int8_t *values;                 /* for each literal: positive if true, negative if false, 0 if unassigned */
  struct clause_watches *watches; /* for each literal, the clauses to visit when it becomes false */
  literal *trail;
  /* trail length, and how much of it the clauses and the closure have processed */
  uint32_t trail_count, propagated, ordered;
  struct sat_level *levels;
  uint32_t level;
  uint32_t *heap, heap_count; /* heap of variables by activity, starting at index 1 */
  struct numbers parked;      /* order variables set aside because one of their nodes does not take part */
  float bump;
  double recent_glue, usual_glue;
  uint32_t conflicts, restarted_at, reduce_at;
  uint64_t work;
  /* The literals of a conflict, all false. Also used as a stack of reasons during analysis. */
  struct numbers conflict;
  uint32_t conflict_clause; /* offset of the conflicting clause, or REASON_ORDER */
  struct numbers new_clause, premises, marked;
};

static inline struct clause *clause_at(const struct sat *sat, uint32_t place) {
  return (struct clause *)(void *)&sat->arena.items[place];
}

static inline struct sat_variable *variable_of(const struct sat *sat, literal of) {
  return &sat->variables[of / 2];
}

static inline bool is_of_order(const struct sat_variable *variable) {
  return variable->pair.from != variable->pair.to;
}

/* Returns the pair (earlier, later) that an order literal asserts. */
static inline struct node_pair pair_of_literal(const struct sat *sat, literal of) {
  const struct node_pair pair = variable_of(sat, of)->pair;
  return of % 2 == 0 ? pair : (struct node_pair){pair.to, pair.from};
}

/* ---- sat.c ---- */

void sat_bump(struct sat *sat, literal of);

/* ---- learn.c ---- */

/* Adds to `conflict` the negations of the literals that imply this pair of the closure. All of them are in
 * the trail before `position`. */
void explain_pair(struct sat *sat, struct node_pair pair, uint32_t position);

/* Analyses `conflict`, above level 0, and fills in `new_clause` and `premises`. Only the first literal of the
 * clause is of the current level, and the second is of the next highest. Returns the clause's glue. */
uint32_t learn_clause(struct sat *sat);

#endif
