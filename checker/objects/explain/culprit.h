/* culprit.h: the first answer that no order explains together with those before it. */
#ifndef ASSAY_CHECKER_OBJECTS_EXPLAIN_CULPRIT_H
#define ASSAY_CHECKER_OBJECTS_EXPLAIN_CULPRIT_H

#include "checker/objects/order.h"

/* Of a part that has no order, looking from the call `near` on. `before` gets an order of what was asked
 * before the culprit returned, in which those that had not returned by then, the culprit among them, are of
 * unknown outcome. Where a beginning is hard to decide, it is taken to have no order. After `deadline_ns`:
 * `near`, and no order. */
uint32_t find_first_unexplained(const struct object_model *model, const struct object_calls *part,
                                uint32_t near, int64_t deadline_ns, struct order *before);

#endif
