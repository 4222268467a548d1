/* stored_value.h: the state of a register or key for the general search. That search decides the few results
 * that are not accesses (registers/accesses.h), such as that of a delete which found some value. */
#ifndef ASSAY_CHECKER_OBJECTS_MODELS_STORED_VALUE_H
#define ASSAY_CHECKER_OBJECTS_MODELS_STORED_VALUE_H

#include "checker/objects/model.h"

struct stored_value {
  struct hash text; /* Zero for the empty string */
  uint64_t is_present;
};

/* The function `apply` of a model. */
bool stored_value_apply(struct object_state *state, const struct call *call);

#endif
