/* posix.h: the verifier's model posix (docs/reference/posix-model.md). */
#ifndef ASSAY_CHECKER_VERIFY_POSIX_H
#define ASSAY_CHECKER_VERIFY_POSIX_H

#include "checker/verify/calls.h"

/* All zero is a set of absent names. It points into the calls and the initial value. Free `all` and `changes`
 * afterwards. */
struct verified_names {
  struct verified_name *all;
  size_t count, capacity;
  struct verified_change *changes; /* Of files; empty unless the level allows a cache */
  size_t change_count, change_capacity;
  uint64_t bound_ns; /* The age that a cached entry may have */
  uint32_t now;      /* The latest invocation of a call that has changed a name */
};

/* Allows the effects of a name cache. Call this with each call of the object, before executing any. */
void verified_posix_allow_cache(struct verified_names *names, const struct verified_call *call,
                                uint64_t bound_ns);

/* Returns true for a successful rename whose names a cache may have taken for one file. */
bool verified_posix_may_omit(struct verified_names *names, const struct verified_call *call);

/* Returns NULL, or the expected format of the initial value. */
const char *verified_posix_fill(struct verified_names *names, struct text initial);

/* Executes a call. If its result is impossible, appends why to `found` and returns false. */
bool verified_posix_execute(struct verified_names *names, const struct verified_call *call,
                            struct bytes *found);

#endif
