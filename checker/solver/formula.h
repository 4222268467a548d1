/* formula.h: a stretch of a history as clauses.
 *
 * Its nodes are the steps that may take place in the stretch, and its material their touches (local/touch.h).
 * What a touch must find, an earlier one has left there, with no other writer between them; or it was there
 * when the stretch began, of which nothing is known:
 *
 *   stat /a/f finds creator 7  ─▶  its origin is create /a/f (7),
 *                                  or rename /b/g to /a/f, and that finds creator 7 at /b/g  ─▶ …
 *                                  or the beginning, and creator 7 is at /a/f then, and nowhere else
 *
 * Every linearization makes all clauses true. Not every solution is one: lengths, blocks, errors that can be
 * read in several ways and a high version of a directory that is renamed are left out. */
#ifndef ASSAY_CHECKER_SOLVER_FORMULA_H
#define ASSAY_CHECKER_SOLVER_FORMULA_H

#include "checker/common/groups.h"
#include "checker/local/compile.h"
#include "checker/solver/sat.h"

/* A touch of a node. */
struct node_touch {
  const struct touch *touch;
  const struct step *step;
  uint32_t node;
  uint32_t source;   /* that of the touch, among these */
  uint32_t children; /* it counts them: so many of the next look at one path below it each */
  bool certain;      /* it takes place, if what is required does */
  literal active;    /* it takes place */
};

struct formula {
  const struct problem *problem;
  struct sat *sat;
  bool brief;                 /* as its stretch */
  struct node_touch *touches; /* those of a node stand together, in their order */
  uint32_t touch_count;
  struct groups at_cell; /* of `touches` */
  bool *counted;         /* by cell: changes of children raise a version there */
  bool *renamed;         /* by cell: something is moved there, or from there */
};

/* Whether the one touch comes before the other; they are different. */
static inline literal touch_before(const struct formula *formula, const struct node_touch *first,
                                   const struct node_touch *second) {
  return first->node != second->node ? sat_before(formula->sat, first->node, second->node)
         : first < second            ? LITERAL_TRUE
                                     : LITERAL_FALSE;
}

/* The same in every order. */
static inline bool is_surely_before(const struct node_touch *first, const struct node_touch *second) {
  return first->node != second->node ? first->step->deadline < second->step->invoke : first < second;
}

/* Whether it puts another inode there, or none. */
static inline bool touch_replaces(const struct touch *touch) {
  return touch->effect == TOUCH_PUT || touch->effect == TOUCH_MOVE;
}

/* Whether it changes the inode that is there, and raises its version by one. */
static inline bool touch_changes(const struct touch *touch) {
  return touch->effect == TOUCH_SET || touch->effect == TOUCH_COMPLETE || touch->effect == TOUCH_ADD_BLOCK;
}

/* Whether it raises the version of a directory by one, for a change of its children. */
static inline bool touch_counts(const struct touch *touch) {
  return touch->effect == TOUCH_COUNT && touch->given.version != 0;
}

/* Whether a version that it tests counts. A commit-block raises that of a file without naming it. */
static inline bool tests_version(const struct formula *formula, const struct touch *touch) {
  return (touch->fields & FIELD_VERSION) && !touch->differs &&
         (formula->problem->block_count == 0 || touch->wants == STANDS_DIRECTORY);
}

/* What touches find, but for most versions at counted cells. Sets their `active`, which is at first whether
 * their node takes part. The stretch begins before the event `since`. False, with the clauses incomplete,
 * when sat_work() has passed `work_max`. (origins.c) */
bool formula_add_origins(struct formula *formula, uint32_t since, uint64_t work_max);

/* Then those versions, in the same way. (versions.c) */
bool formula_add_versions(const struct formula *formula, uint64_t work_max);

#endif
