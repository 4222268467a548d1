/* small_calls.h: random small histories of calls, and what is right of them, by plain objects and every
 * order. */
#ifndef ASSAY_CHECKER_OBJECTS_TEST_SMALL_CALLS_H
#define ASSAY_CHECKER_OBJECTS_TEST_SMALL_CALLS_H

#include "histories/histories.h"

#define CALLS_MAX 8         /* of small_make() */
#define SHAPED_CALLS_MAX 24 /* of any shape */
#define ROOM 64

enum kind { REGISTER, KEY_VALUE, SET, QUEUE, UNORDERED_QUEUE, STACK, LOCK, MUTEX, KINDS };

/* "cas-register", … */
const char *small_model(enum kind kind);

/* What the object holds, or one answered: a few letters. A register holds one, a lock its holder. */
struct content {
  bool present;
  char text[ROOM];
};

struct small_call {
  int function, process, input, expected; /* `expected`: of a cas */
  enum outcome outcome;
  struct content answer;
  int invoke, complete; /* events; complete -1: none */
};

/* What an object may hold at first, at random, and as JSON: "" for nothing. */
struct content small_initial(struct random *random, enum kind kind, char json[4 * ROOM]);

/* Clients in turn invoke, take effect and complete, at random; some never hear an answer, some hear a lie.
 * Returns how many of CALLS_MAX + 1 steps were made. */
int small_make(struct random *random, enum kind kind, struct content initial, struct small_call *steps);

struct small_shape {
  int calls, clients; /* at most SHAPED_CALLS_MAX, and 12 */
  int values;         /* of inputs, at most as many as calls; 0: none is there twice */
  unsigned functions; /* as bits, by their places in the model */
  bool odd_texts;     /* keys are also given "", and what can be made of others */
  double unknown;     /* the share of the calls that hear no answer */
  double lies;        /* and of those that meet the object as it was before, or leave no trace */
};
/* The same, of a register or a key, with lies that are harder to see. What hears no answer takes effect in
 * time, later, or never. Makes `shape->calls` steps. */
void small_make_shaped(struct random *random, enum kind kind, const struct small_shape *shape,
                       struct content initial, struct small_call *steps);

/* To be freed with history_free. */
struct history *small_history(enum kind kind, const struct small_call *steps, int count);

/* Whether these calls may have been answered so, one after the other. */
bool small_allows_order(enum kind kind, struct content object, const struct small_call *steps,
                        const uint32_t *order, size_t count);
/* Whether the call may be the next in real time, those of the set `placed` having a place. */
bool small_may_be_next(const struct small_call *steps, int count, unsigned placed, int next);
/* Whether any order explains all answers. The steps stand in the order of their invocations. */
bool small_has_order(enum kind kind, struct content initial, const struct small_call *steps, int count);

#endif
