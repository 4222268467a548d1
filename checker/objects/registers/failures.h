/* failures.h: the positions from which no order goes on.
 *
 * A position is remembered with its gap and with the shortages that its failure rests on. Any other with the
 * same hash fails, too, if its gap is no later and it has used as many of those unknown outcomes or more,
 * whatever it has left of others. */
#ifndef ASSAY_CHECKER_OBJECTS_REGISTERS_FAILURES_H
#define ASSAY_CHECKER_OBJECTS_REGISTERS_FAILURES_H

#include "checker/objects/registers/position.h"

/* All zero but for `limit_bytes` is an empty one. */
struct failures {
  struct hash_table positions;
  uint32_t *words; /* of one failure after the other */
  uint32_t word_count, word_capacity;
  uint64_t limit_bytes; /* when it has so much it forgets all: that costs time, and never an answer */
};

/* With the position's shortages from `first_shortage` on. */
void failures_add(struct failures *failures, const struct position *position);
/* If it is known to fail, the position notes the shortages that this rests on. */
bool failures_have(const struct failures *failures, struct position *position);
/* Remembers any other hash as long as the failures. False: it was there already. */
bool failures_visit(struct failures *failures, struct hash hash);
uint64_t failures_bytes(const struct failures *failures);
void failures_free(struct failures *failures);

#endif
