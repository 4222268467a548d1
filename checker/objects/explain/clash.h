/* clash.h: describes a contradiction among the reads and writes of a cell. */
#ifndef ASSAY_CHECKER_OBJECTS_EXPLAIN_CLASH_H
#define ASSAY_CHECKER_OBJECTS_EXPLAIN_CLASH_H

#include "checker/anomaly/cell.h"
#include "checker/objects/explain/explain.h"

/* Returns the observation of a call that neither reads nor writes the cell. */
static inline struct observation call_observation(const struct object_calls *part, uint32_t call) {
  return observation_make(call, part->calls[call].invoke, part->calls[call].complete);
}

/* Fills in one observation for each call on a register or key; the values are atoms. Returns false if the
 * value is not read and written as a whole. Defined in value.c. */
bool observe_values(const struct reason *reason, struct observation *observations);

/* Appends the contradiction to the reason's text. For a set, `element` is the element's atom, and the cell's
 * values are 1 (present) and 0 (absent). Otherwise it is NOT_ANY, and the values are atoms. */
void clash_describe(struct reason *reason, const struct cell *cell, const struct clash *clash,
                    uint32_t element);

#endif
