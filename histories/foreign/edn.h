/* edn.h: reads and writes EDN (https://github.com/edn-format/edn), Clojure's data notation, which Jepsen uses
 * for histories.
 *
 * Values are read one at a time and converted to JSON. Keywords, symbols and characters become strings, lists
 * and vectors become lists, and nil becomes null. Sets become sorted lists, so equal sets give equal lists.
 * Tags and metadata are dropped. */
#ifndef ASSAY_HISTORIES_FOREIGN_EDN_H
#define ASSAY_HISTORIES_FOREIGN_EDN_H

#include "histories/histories.h"

/* Where the sets of a value are. Their order in JSON is made up. */
enum edn_sets { SET_ANYWHERE = 1 << 0, SET_IN_READ_STEP = 1 << 1, SET_OF_STEPS = 1 << 2 };

struct edn {
  const char *at, *end;
  /* The first error, as a static string, or NULL. After an error, `at` points to where it occurred. */
  const char *problem;
  bool ended;    /* True if the error is that the text ends inside a value */
  unsigned sets; /* Bit set of enum edn_sets, for the last edn_take() */
};

struct edn edn_make(struct text text);
/* Skips white space, commas, comments and discarded values. Returns the next byte, or 0 at the end. */
char edn_peek(struct edn *edn);
/* Appends the next value to `out` as JSON without newlines. */
bool edn_take(struct edn *edn, struct bytes *out);

/* Converts a valid JSON history line to EDN and appends it. Uses keywords where Jepsen's histories do. */
void edn_write(struct text json, struct bytes *out);

/* Returns true if the next value is an operation in vector form: [process type …]. */
bool edn_is_operation(struct edn edn);

#endif
