/* posix.h: the verifier's model posix (docs/reference/posix-model.md). */
#ifndef ASSAY_CHECKER_VERIFY_POSIX_H
#define ASSAY_CHECKER_VERIFY_POSIX_H

#include "checker/verify/calls.h"

/* All zero is a set of absent names. It points into the calls and the initial value. Free `all` afterwards.
 */
struct verified_names {
  struct verified_name *all;
  size_t count, capacity;
};

/* Returns NULL, or the expected format of the initial value. */
const char *verified_posix_fill(struct verified_names *names, struct text initial);

/* Executes a call. If its result is impossible, appends why to `found` and returns false. */
bool verified_posix_execute(struct verified_names *names, const struct verified_call *call,
                            struct bytes *found);

#endif
