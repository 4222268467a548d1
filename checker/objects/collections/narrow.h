/* narrow.h: few values of a queue, a stack or a set whose calls have no order.
 *
 * Take a value out of an order, with all that was done to it and out of every list that shows it: what
 * remains is an order. So is what remains without a call that only looks. If the rest has none, the whole has
 * none, whatever else happened. Calls that take nobody knows what always stay. */
#ifndef ASSAY_CHECKER_OBJECTS_COLLECTIONS_NARROW_H
#define ASSAY_CHECKER_OBJECTS_COLLECTIONS_NARROW_H

#include "checker/objects/model.h"

struct narrowed {
  struct call *calls; /* as the part has them, but the lists of reads are in `items` */
  uint32_t *places;   /* of each in the part */
  uint32_t count;
  uint32_t *items; /* atoms */
};

/* Whether the calls about the values that were put in exactly once have no order. */
bool narrow_is_possible(const struct object_model *model, const struct object_calls *part);

/* Leaves out values and looks until none can go, or until `deadline_ns`. False when it is not possible. What
 * is left lives as long as `memory`. */
bool narrow_down(const struct object_model *model, const struct object_calls *part, int64_t deadline_ns,
                 struct region *memory, struct narrowed *narrowed);

#endif
