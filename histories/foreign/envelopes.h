/* envelopes.h: takes operations out of the JSON that a logger or a program wrote around them.
 *
 * An envelope is a JSON string or object that is not an operation itself, but has operations inside:
 *
 *   {"log": "{\"process\":0,\"type\":\"invoke\",\"f\":\"read\"}\n", "stream": "stdout"}
 *   {"name": "run 7", "ops": [{"process": 0, "type": "invoke", "f": "read"}]}
 *
 * Only its contents identify it, and never the name of a member. */
#ifndef ASSAY_HISTORIES_FOREIGN_ENVELOPES_H
#define ASSAY_HISTORIES_FOREIGN_ENVELOPES_H

#include "histories/foreign/translation.h"

/* Returns true if the first operation of the text is in an envelope. The text may end anywhere. */
bool envelopes_come_first(struct text text, const struct read_options *options);

/* Appends the text of `translation` with each outermost envelope replaced by its contents, on the same line.
 * Appends nothing unless the first operation is in one. Returns ERR_BAD_INPUT if several members of an
 * envelope have different operations. */
int envelopes_open(struct translation *translation, struct bytes *out, struct error *error);

#endif
