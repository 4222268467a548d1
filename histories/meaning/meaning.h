/* meaning.h: settles what a history of objects means: its model, the place of its keys, and what its writes
 * return.
 *
 * Whatever the header and the flags leave open is inferred here from the operations alone, for the checker
 * and for assay-verify. No operation is executed: each of the two has its own semantics.
 * docs/reference/history-formats.md and docs/reference/other-recorders.md have the rules. */
#ifndef ASSAY_HISTORIES_MEANING_MEANING_H
#define ASSAY_HISTORIES_MEANING_MEANING_H

#include "histories/histories.h"

/* The results of one function that writes. */
struct write_results {
  enum returns meaning; /* Remains RETURNS_GUESSED if they are only acknowledgements */
  bool is_guessed;
  enum returns stricter; /* Another plausible meaning of ignored results, or RETURNS_GUESSED */
  bool is_always_false;  /* Set only if the meaning is guessed */
  uint32_t example;      /* If guessed: the position of an operation that led to the guess */
};

/* The result of one successful write. */
struct result_reading {
  bool is_informative : 1; /* It does more than repeat or confirm the request */
  bool may_be_initial : 1; /* See receipts_add_result(). */
  uint8_t kind : 3;        /* An enum result_kind */
  bool has_token : 1;      /* In the result of an acquire, or in the argument of a release with any outcome */
  bool is_sure_grant : 1;  /* Its token cannot be a way to report a failure, as 0 and -1 can */
};

struct meaning {
  const struct model_entry *model;
  bool may_be_set;     /* The model was guessed to be a counter, but its reads also fit a set */
  bool keys_in_values; /* Each value is [key, value], as with Jepsen's independent objects */
  struct write_results results[KNOWN_FUNCTIONS];
  struct result_reading *readings; /* Indexed by operation */
  bool has_kinds; /* Results may be receipts or previous values, so the readings have all their members */
};

/* `model` replaces the history's own, unless it is NULL. `initial` is the initial value of the objects, or
 * absent. Returns ERR_BAD_INPUT, with the flag or the tool to use, if no model fits or the history is
 * ambiguous. `meaning` is then the likeliest reading, or has no model. Call meaning_free() in either case. */
int meaning_settle(const struct history *history, const struct model_entry *model, struct text initial,
                   struct meaning *meaning, struct error *error);
void meaning_free(struct meaning *meaning);

/* Returns true if a result has the form of a token: a number, or a string other than a word such as "OK". */
bool spells_token(struct text json);

/* The parts of an operation as JSON. Both values are without the key, and the argument is without the
 * version. */
struct call_content {
  struct text key, input, output;
  struct text expected; /* Only for a cas of the form [key, expected, new], whose `input` is the new value */
};

/* `function` is that of the operation, or NULL if the model accepts any. Returns ERR_BAD_INPUT if the result
 * has a different key than the invocation. */
int meaning_split(const struct meaning *meaning, const struct operation *operation,
                  const struct function *function, struct call_content *content, struct error *error);

/* Returns ERR_BAD_INPUT for an operation whose function the model lacks. */
int meaning_refuse_function(const struct model_entry *model, const struct operation *operation,
                            struct error *error);
/* Returns ERR_BAD_INPUT with a request to specify what `function` returns. `why` continues the sentence "put
 * returned 7". `likely` is the meaning to suggest, or RETURNS_GUESSED. */
int meaning_refuse_results(const struct history *history, const struct meaning *meaning,
                           enum known_function function, const char *why, enum returns likely,
                           struct error *error);

#endif
