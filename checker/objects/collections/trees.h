/* trees.h: two segment trees. Changes and questions take logarithmic time; both live as long as their region.
 */
#ifndef ASSAY_CHECKER_OBJECTS_COLLECTIONS_TREES_H
#define ASSAY_CHECKER_OBJECTS_COLLECTIONS_TREES_H

#include "checker/common/intern.h"

/* ---- Which of the places that have a key has the least ---- */

struct tournament {
  uint64_t *nodes; /* the least key below, and its place, inverted; 0: none */
  size_t leaves;
};

/* Of `count` places, none of which has a key. */
struct tournament tournament_make(struct region *memory, uint32_t count);
/* The place must have no key yet. */
void tournament_enter(struct tournament *tournament, uint32_t place, uint32_t key);
void tournament_leave(struct tournament *tournament, uint32_t place);
/* Of all, or of those before `end`; the first of equal ones. NONE when none has a key. */
uint32_t tournament_winner(const struct tournament *tournament);
uint32_t tournament_winner_before(const struct tournament *tournament, uint32_t end);

/* ---- Where a running sum is no longer positive ---- */

struct running_sum {
  struct sum_node {
    int32_t sum, least; /* of the terms below; of the sums of their beginnings */
  } * nodes;
  size_t leaves;
};

/* Of `count` terms, which are copied. */
struct running_sum running_sum_make(struct region *memory, const int32_t *terms, uint32_t count);
void running_sum_add(struct running_sum *sum, uint32_t place, int32_t more);
/* The first place from `place` on where the sum of the terms up to it, its own included, is 0 or less. NONE
 * when there is none. */
uint32_t running_sum_find(const struct running_sum *sum, uint32_t place);

#endif
