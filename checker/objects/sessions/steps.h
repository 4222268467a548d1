/* steps.h: the calls on a register, reduced to what each expects to find and what it stores. */
#ifndef ASSAY_CHECKER_OBJECTS_SESSIONS_STEPS_H
#define ASSAY_CHECKER_OBJECTS_SESSIONS_STEPS_H

#include "checker/objects/order.h"

enum expectation { EXPECTS_ANY, EXPECTS_EQUAL, EXPECTS_OTHER };

/* Values and sessions have dense numbers. */
struct session_step {
  uint32_t call; /* Index in the part */
  uint32_t session;
  uint32_t invoke, complete; /* `complete` is NO_EVENT for a step that need not take effect */
  enum expectation expects;
  uint32_t from; /* The value that `expects` refers to */
  uint32_t to;   /* NONE for a step that only reads */
};

struct session_steps {
  struct session_step *all; /* In invocation order */
  uint32_t count, value_count, session_count;
  uint32_t initial;
  bool is_ordered; /* Writes respect real time */
};

/* Leaves out the reads of unknown outcome. The caller frees `all`. */
struct session_steps steps_make(const struct object_model *model, const struct object_calls *part,
                                struct consistency consistency);

/* Returns the kept steps, with new numbers for their values and sessions. The caller frees `all`. */
struct session_steps steps_select(const struct session_steps *steps, const bool *keep);

static inline bool step_accepts(const struct session_step *step, uint32_t value) {
  return step->expects == EXPECTS_ANY || (step->expects == EXPECTS_EQUAL) == (step->from == value);
}

/* Returns true if the level itself puts `one` before `other`, whatever their values are. */
static inline bool step_precedes(const struct session_steps *steps, const struct session_step *one,
                                 const struct session_step *other) {
  return one->complete < other->invoke &&
         (one->session == other->session || (steps->is_ordered && other->to != NONE));
}

/* Both methods fill in `order` only with ORDER_FOUND. */

/* Decides without a search (chains.c). Returns ORDER_BUDGET if that is not possible. */
enum order_end steps_order_chains(const struct session_steps *steps, struct order *order);
/* Decides any steps, in exponential time at worst (search.c). */
enum order_end steps_search(const struct session_steps *steps, struct order_budget *budget,
                            struct order *order);

/* For steps without an order: returns a flag for each call, set for a few that prove it (shrink.c). The
 * caller frees them. */
bool *steps_shrink(const struct session_steps *steps, uint32_t call_count, int64_t deadline_ns);

#endif
