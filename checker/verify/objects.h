/* objects.h: the models of docs/histories.md as a program, plainly: objects that hold their values, and one
 * call at a time. Values are compared, never their hashes. Shares nothing with checker/objects; keep it so.
 */
#ifndef ASSAY_CHECKER_VERIFY_OBJECTS_H
#define ASSAY_CHECKER_VERIFY_OBJECTS_H

#include "checker/verify/calls.h"

struct verified_objects;

/* The objects that `calls` are about, which must outlive them, as must `initial`: valid JSON, what they hold
 * at first; absent: nothing. ERR_BAD_INPUT says what belongs there. */
int verified_objects_new(const struct verified_calls *calls, struct text initial,
                         struct verified_objects **objects, struct error *error);
void verified_objects_free(struct verified_objects *objects); /* NULL is fine */

/* Executes the call at `position`, which did not end in END_NOTHING; of a drain, unless it `ends`, the next
 * step alone. False when it cannot have been answered as it was: then what it found is appended to `found`,
 * for people, and the objects are of no further use. */
bool verified_objects_execute(struct verified_objects *objects, size_t position, bool ends,
                              struct bytes *found);

#endif
