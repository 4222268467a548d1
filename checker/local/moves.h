/* moves.h: moves that may mend a mistaken touch, drawn at random. Whether one does, the draft tells. */
#ifndef ASSAY_CHECKER_LOCAL_MOVES_H
#define ASSAY_CHECKER_LOCAL_MOVES_H

#include "checker/local/draft.h"
#include "checker/local/lookup.h"

#define MOVE_STEPS_MAX 8u

/* Steps and their new times, each in its window, or NEVER for optional ones. */
struct step_moves {
  uint32_t count;
  uint32_t steps[MOVE_STEPS_MAX];
  double times[MOVE_STEPS_MAX];
};

/* What moves are drawn from. */
struct mover {
  const struct problem *problem;
  struct lookup lookup;
  struct draft draft;
  struct random random;
};

/* False when the kind that was drawn has none here. `thorough`: also those of several steps. */
bool moves_draw(struct mover *mover, uint32_t touch, bool thorough, struct step_moves *move);

/* Brings the inode or value that the touch wants, and has not found, to its cell: from where it was seen last
 * or made, through renames that may take it there. False when it wants none, or no way was found. Adds to
 * `move`, which is empty. (route.c) */
bool moves_route(struct mover *mover, uint32_t touch, struct step_moves *move);

static inline void move_add(struct step_moves *move, uint32_t step, double time) {
  move->steps[move->count] = step;
  move->times[move->count++] = time;
}

#endif
