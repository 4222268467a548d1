/* internal.h: the steps of meaning_settle(), and what they share. */
#ifndef ASSAY_HISTORIES_MEANING_INTERNAL_H
#define ASSAY_HISTORIES_MEANING_INTERNAL_H

#include "histories/canonical.h"
#include "histories/meaning/meaning.h"

/* Each step stores the likeliest reading even if it refuses the history. `error` may be NULL. */
int settle_model(const struct history *history, struct meaning *meaning, struct error *error);
int settle_form(const struct history *history, struct meaning *meaning, struct error *error);
int settle_results(const struct history *history, struct text initial, struct meaning *meaning,
                   struct error *error);
/* Follows settle_results(), whose guess for acquire it may replace. */
int settle_tokens(const struct history *history, struct meaning *meaning, struct error *error);

static inline bool is_called(const struct operation *operation, const char *function) {
  return text_equal(operation->arguments->function, text_of(function));
}

/* Splits a list of two values. Returns false, and leaves the outputs unchanged, for any other value. */
bool split_pair(struct text value, struct text *first, struct text *second);

/* Returns true if every argument is [key, value], and every read returns [its key, something that is not a
 * list]. With `allows_bare`, the argument of a read may also be key, [key] or null, and its total must be a
 * number. */
bool reads_keyed_totals(const struct history *history, bool allows_bare);

/* A set of JSON values, which are identified by the checksums of their canonical texts. It starts zeroed. */
struct value_set {
  struct hash_table sums;
  struct bytes canonical; /* Scratch buffer */
};

void value_set_add(struct value_set *set, struct text json);
bool value_set_has(struct value_set *set, struct text json);
void value_set_free(struct value_set *set);

#endif
