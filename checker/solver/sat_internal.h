/* sat_internal.h: what sat.c (clauses, propagation, the search) and learn.c (conflicts, proofs) share. */
#ifndef ASSAY_CHECKER_SOLVER_SAT_INTERNAL_H
#define ASSAY_CHECKER_SOLVER_SAT_INTERNAL_H

#include "checker/solver/closure.h"
#include "checker/solver/sat.h"

/* Why a variable has its value: one of these, or a clause by its place in the arena. */
enum { REASON_CHOSEN, REASON_ORDER, REASON_FIRST_CLAUSE };

/* Behind the literals of a learnt one stand its premises: twice the place of a learnt clause, or twice a
 * variable that is fixed at level 0 and one more. Clauses never move, and stay readable when dropped. */
struct clause {
  uint32_t size;
  uint32_t premise_count;
  uint32_t glue : 29; /* levels among its literals; 0: it was given */
  uint32_t used : 1, dropped : 1, traced : 1;
  literal literals[];
};
#define CLAUSE_WORDS 3u

struct clause_watch {
  literal blocker; /* another literal of the clause */
  uint32_t clause : 31;
  uint32_t binary : 1; /* it has no third literal, or none that can still become true */
};

struct clause_watches {
  struct clause_watch *items;
  uint32_t count, capacity;
};

#define VALUE_FIXED 2 /* of a literal that is true at level 0, and so for good */

enum variable_mark { MARK_NONE, MARK_SEEN, MARK_NEEDED /* it cannot be left out of what is learnt */ };

struct sat_variable {
  float activity;
  uint32_t reason, level;
  uint32_t position;     /* in the trail */
  uint32_t heap_place;   /* 0: it is not in the heap */
  struct node_pair pair; /* it says that the first comes before the second; {0, 0}: it is not of the order */
  uint8_t sign;          /* of the literal that is tried first */
  uint8_t mark;          /* enum variable_mark */
};

struct sat_level {
  uint32_t trail_count, pair_count, parked_count; /* when it began */
  uint32_t stamp;
};

struct numbers {
  uint32_t *items;
  uint32_t count, capacity;
};

static inline void numbers_add(struct numbers *numbers, uint32_t number) {
  ARRAY_MAKE_ROOM(numbers->items, numbers->count, numbers->capacity);
  numbers->items[numbers->count++] = number;
}

struct sat {
  struct region memory;
  struct closure closure;
  literal *befores;               /* by pair of nodes; LITERAL_TRUE: nobody asks */
  double *times;                  /* by node */
  struct sat_variable *variables; /* the constant, one for each node, the others */
  uint32_t variable_count, variable_capacity;
  struct numbers arena, given, learnt; /* the two lists have places of clauses */
  /* From the first sat_solve() on: */
  int8_t *values;                 /* by literal: above 0 true, below 0 false, 0 for none */
  struct clause_watches *watches; /* by literal: looked at when it becomes false */
  literal *trail;
  uint32_t trail_count, propagated, ordered; /* how many the clauses, and the closure, have taken in */
  struct sat_level *levels;
  uint32_t level;
  uint32_t *heap, heap_count; /* variables by activity, from place 1 */
  struct numbers parked;      /* of the order of nodes that take no part now */
  float bump;
  double recent_glue, usual_glue;
  uint32_t conflicts, restarted_at, reduce_at;
  uint64_t work;
  /* The literals of a conflict, all false; behind them reasons, as a stack. */
  struct numbers conflict;
  uint32_t conflict_clause; /* or REASON_ORDER */
  struct numbers lesson, premises, marked;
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

/* Who comes before whom when that literal of the order is true. */
static inline struct node_pair pair_of_literal(const struct sat *sat, literal of) {
  const struct node_pair pair = variable_of(sat, of)->pair;
  return of % 2 == 0 ? pair : (struct node_pair){pair.to, pair.from};
}

/* ---- sat.c ---- */

void sat_bump(struct sat *sat, literal of);

/* ---- learn.c ---- */

/* Adds to `conflict` the negations of literals from which it follows that the closure has the pair. All stand
 * in the trail before `position`. */
void explain_pair(struct sat *sat, struct node_pair pair, uint32_t position);

/* From `conflict`, above level 0: fills `lesson` and `premises`. Its first literal alone is of the present
 * level, and the second of the highest other one. Returns its glue. */
uint32_t learn_lesson(struct sat *sat);

#endif
