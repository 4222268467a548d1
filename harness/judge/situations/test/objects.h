/* objects.h: a correct store for every model that has a workload, except fs. */
#ifndef ASSAY_HARNESS_JUDGE_SITUATIONS_TEST_OBJECTS_H
#define ASSAY_HARNESS_JUDGE_SITUATIONS_TEST_OBJECTS_H

#include <jansson.h>

#include "histories/histories.h"

/* Executes a call on `store`, a JSON object. Returns NULL and a new *result, which may be NULL, or an error
 * as JSON. */
const char *objects_execute(json_t *store, enum model_id model, const struct arguments *call,
                            json_t **result);

#endif
