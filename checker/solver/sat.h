/* sat.h: whether clauses can all be true when some of their variables say which of two nodes comes first, and
 * these must make one order.
 *
 * Conflict-driven clause learning as in MiniSat (Eén and Sörensson, 2003), with the glue of Glucose (Audemard
 * and Simon, 2009). The order is a theory beside it (Nieuwenhuis, Oliveras and Tinelli, 2006): as clauses it
 * would take one for any three nodes. It draws nothing: the same calls give the same answer. */
#ifndef ASSAY_CHECKER_SOLVER_SAT_H
#define ASSAY_CHECKER_SOLVER_SAT_H

#include "base/base.h"

/* Twice a variable; one more for its negation. */
typedef uint32_t literal;
#define LITERAL_TRUE 0u
#define LITERAL_FALSE 1u

static inline literal negated(literal of) {
  return of ^ 1;
}

struct sat;

/* With `count` nodes, at most NODES_MAX (closure.h): one that ends before another begins comes before it. */
struct sat *sat_new(const uint32_t *begins, const uint32_t *ends, uint32_t count);
void sat_free(struct sat *sat); /* NULL is fine */

/* ---- The question: all of it before the first sat_solve() ---- */

/* A new variable. It is tried false first, and before those of less `urgency`, from 0 to 1. */
literal sat_variable(struct sat *sat, double urgency);
/* Whether the node takes part. Nothing is tried of the order of one that does not, so each clause that asks
 * about it must be true without that. */
literal sat_takes_part(const struct sat *sat, uint32_t node);
/* Each node must get it before it is asked about: the time at which it is tried first, INFINITY for taking no
 * part, and the urgency of what is said of it. */
void sat_expect(struct sat *sat, uint32_t node, double time, double urgency);
/* It does take part. */
void sat_require(struct sat *sat, uint32_t node);
/* Of two different nodes; a constant where their times tell. */
literal sat_before(struct sat *sat, uint32_t first, uint32_t second);

/* One of them is true. They may be constants. */
void sat_add(struct sat *sat, const literal *literals, uint32_t count);
#define SAT_ADD(sat, ...)                                                                                    \
  sat_add(sat, (const literal[]){__VA_ARGS__}, sizeof((const literal[]){__VA_ARGS__}) / sizeof(literal))

/* ---- The answer ---- */

enum sat_end { SAT_GOES_ON, SAT_POSSIBLE, SAT_IMPOSSIBLE };

/* Goes on until sat_work() has reached `work`. Not to be called again behind another end. */
enum sat_end sat_solve(struct sat *sat, uint64_t work);
/* Literals that were added or looked at, and pairs of nodes that were put in order. */
uint64_t sat_work(const struct sat *sat);
uint64_t sat_bytes(const struct sat *sat);

/* Behind SAT_POSSIBLE: fills `nodes`, which has room for all, with those that take part, in an order that
 * makes the clauses true and is otherwise the expected one. Returns how many they are. */
uint32_t sat_order(const struct sat *sat, uint32_t *nodes);

/* Behind SAT_IMPOSSIBLE: marks, by node, those of the required ones that the proof rests on. */
void sat_core(struct sat *sat, bool *needed);

#endif
