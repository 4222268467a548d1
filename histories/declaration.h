/* declaration.h: what a user's model says about its functions and errors, in its first line.
 *
 * The history of a run has a copy in its header, so that reports can tell reads from writes, and refusals
 * from outages, without starting the model. With a built-in model, the copy has only the errors of the
 * description's key `refusals`. */
#ifndef ASSAY_HISTORIES_DECLARATION_H
#define ASSAY_HISTORIES_DECLARATION_H

#include "base/containers/words.h"
#include "histories/histories.h"

/* The member of a header, and of a run's test.json, that has the copy. */
#define DECLARATION_MEMBER "declaration"

/* All zero declares nothing. */
struct declaration {
  struct words reads;   /* The functions that change neither the system nor the model's state */
  struct words reveals; /* The reads whose results may tell the model more about the state */
  struct words errors;  /* The errors that depend on the state, as JSON */
};

/* Reads the members "reads", "reveals" and "errors" of a JSON object, and ignores others. Returns false if
 * one is malformed. Call declaration_free() in either case. */
bool declaration_parse(struct text object, struct declaration *declaration);
/* Appends a JSON object that declaration_parse() reads. */
void declaration_write(const struct declaration *declaration, struct bytes *out);
void declaration_free(struct declaration *declaration);

bool declaration_has_reads(const struct declaration *declaration);
enum declared_role declaration_role(const struct declaration *declaration, const char *function);
/* `error` is JSON, or absent for null. */
bool declaration_has_error(const struct declaration *declaration, struct text error);

/* If the history's header has a declaration, gives the calls of a user's model their roles, and all calls
 * with a declared error the code ANSWER_DECLARED. */
void declaration_apply_header(struct history *history);

#endif
