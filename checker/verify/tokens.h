/* tokens.h: the verifier's tokens of one lock. */
#ifndef ASSAY_CHECKER_VERIFY_TOKENS_H
#define ASSAY_CHECKER_VERIFY_TOKENS_H

#include "checker/verify/calls.h"

/* It starts zeroed. All tokens are canonical texts, and an absent one is unknown. */
struct verified_tokens {
  struct text current; /* Of the grant that holds the lock */
  struct text last;    /* Of the last grant whose token is known */
  struct hash_table used;
};

/* Returns true if the two tokens are the same. `meaning` is RETURNS_TOKEN or RETURNS_UNIQUE. */
bool verified_tokens_equal(enum returns meaning, struct text a, struct text b);
/* Returns true if the earlier grants allow that a new one has this token. */
bool verified_tokens_allow(const struct verified_tokens *tokens, enum returns meaning, struct text token);
/* Records that a grant had this token. */
void verified_tokens_use(struct verified_tokens *tokens, struct text token);
void verified_tokens_free(struct verified_tokens *tokens);

#endif
