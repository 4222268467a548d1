/* plain.h: what is right of the calls on a queue, a stack or a set, by a plain list of values and every
 * order. */
#ifndef ASSAY_CHECKER_OBJECTS_COLLECTIONS_TEST_PLAIN_H
#define ASSAY_CHECKER_OBJECTS_COLLECTIONS_TEST_PLAIN_H

#include "checker/objects/order.h"

/* For some twenty calls at most. */
bool plain_has_order(const struct object_model *model, const struct object_calls *part);

/* Whether that one has every call that completed, keeps to real time, and gives every answer. For some
 * thousand calls at most. */
bool plain_allows(const struct object_model *model, const struct object_calls *part,
                  const struct order *order);

#endif
