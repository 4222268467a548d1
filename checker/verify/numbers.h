/* numbers.h: the verifier's counter and versioned key. */
#ifndef ASSAY_CHECKER_VERIFY_NUMBERS_H
#define ASSAY_CHECKER_VERIFY_NUMBERS_H

#include "checker/verify/calls.h"

/* A zeroed struct is a counter at 0, or an absent key. */
struct verified_number {
  __int128_t number __attribute__((packed, aligned(8))); /* The count or the version */
  struct text value;
};

/* Sets the initial state. Returns NULL, or a description of the expected format. */
const char *verified_number_fill(enum model_id model, struct verified_number *state, struct text json);

/* Executes a call. If its result is impossible, appends the state to `found` and returns false. */
bool verified_number_execute(enum model_id model, struct verified_number *state,
                             const struct verified_call *call, struct bytes *found);

#endif
