/* pieces.h: which of the texts that were written does a text begin with? */
#ifndef ASSAY_CHECKER_OBJECTS_REGISTERS_PIECES_H
#define ASSAY_CHECKER_OBJECTS_REGISTERS_PIECES_H

#include "checker/objects/atoms.h"

struct piece {
  struct text text;
  uint32_t number; /* the caller's */
};

/* By their bytes. */
void pieces_sort(struct piece *pieces, uint32_t count);
/* The shortest of the sorted pieces that `text` begins with, of those with at least `size` bytes; of equal
 * ones the first. NULL: there is none. */
const struct piece *pieces_find(const struct piece *pieces, uint32_t count, struct text text, uint32_t size);
/* How many bytes two texts have in common at their beginnings. */
uint32_t common_beginning(struct text a, struct text b);

#endif
