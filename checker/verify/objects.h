/* objects.h: a straightforward implementation of the models in docs/reference/history-formats.md. Objects
 * hold their actual values and execute one call at a time. Values are compared directly, never by hash. This
 * code must not share anything with checker/objects. */
#ifndef ASSAY_CHECKER_VERIFY_OBJECTS_H
#define ASSAY_CHECKER_VERIFY_OBJECTS_H

#include "checker/verify/calls.h"

struct verified_objects;

/* Creates the objects for `calls`. `initial` is their initial value as valid JSON, or absent if they start
 * empty. Both must outlive the objects. Returns ERR_BAD_INPUT, with the expected format, if `initial` does
 * not fit the model. */
int verified_objects_new(const struct verified_calls *calls, struct text initial,
                         struct verified_objects **objects, struct error *error);
void verified_objects_free(struct verified_objects *objects); /* Accepts NULL */

/* Allows what a name cache with this timeout does in the model posix. Other models are unaffected. */
void verified_objects_allow_cache(struct verified_objects *objects, uint64_t bound_ns);
/* Returns true if such a cache explains that the call at `position` succeeded without an effect. */
bool verified_objects_may_omit(struct verified_objects *objects, size_t position);

/* Returns a number that identifies the object of the call at `position`. */
uint32_t verified_objects_key(struct verified_objects *objects, size_t position);

/* Executes the call at `position`, whose `end` must not be END_NOTHING. For a drain, executes only the next
 * step unless `ends` is true. Returns false if the recorded result is impossible; a description of the actual
 * state is then appended to `found`, and the objects must not be used again. */
bool verified_objects_execute(struct verified_objects *objects, size_t position, bool ends,
                              struct bytes *found);

#endif
