/* moves.h: the moves that can lead to a place for the access that is due, the likeliest first. */
#ifndef ASSAY_CHECKER_OBJECTS_REGISTERS_MOVES_H
#define ASSAY_CHECKER_OBJECTS_REGISTERS_MOVES_H

#include "checker/objects/registers/position.h"

/* What one listing has found out; older ones have a lower `listing`. */
struct mark {
  uint64_t listing;
  uint32_t found;
};

/* The moves of one position after the other. */
struct moves {
  struct move *all;
  uint32_t count, capacity;
  uint64_t listing;
  struct mark *distances; /* by value: in how many steps it leads to what is due */
  struct mark *wanted;    /* by value: the first completion of a get that it can lead to */
  struct mark *offered;   /* by action */
  uint32_t *queue;        /* of values */
  uint32_t *goals;        /* the values that the append which is due makes wanted ones of */
  uint32_t goal_count, goal_capacity;
};

/* They live in `memory`, until moves_free(). */
struct moves moves_make(const struct position *position, struct region *memory);
void moves_free(struct moves *moves);
/* Appends those of the position. Without `with_unknown` it leaves out what needs an unknown outcome, at once
 * or on the way to the access that is due. With it, the position notes the shortages that it met. */
void moves_list(struct moves *moves, struct position *position, bool with_unknown);

#endif
