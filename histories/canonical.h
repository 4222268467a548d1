/* canonical.h: gives each JSON value one canonical text, so that equal values have equal texts.
 *
 * Numbers are equal if they have the same value (1, 1.0, 10e-1); they are compared as decimals, so no digit
 * is lost. Strings are equal regardless of escapes, and objects regardless of the order of members. Lists are
 * equal if they have equal items in the same order. 1 and "1" are not equal. */
#ifndef ASSAY_HISTORIES_CANONICAL_H
#define ASSAY_HISTORIES_CANONICAL_H

#include "histories/histories.h"

/* Returns true if the valid JSON text is already canonical. May return false for some canonical texts. */
bool canonical_is(struct text json);

/* Appends the canonical text of `json`, which must be valid JSON followed by a readable byte (jscan.h). The
 * canonical text of a string is its unescaped content between quotes; that of any other value is equivalent
 * JSON. */
void canonical_append(struct text json, struct bytes *out);

/* Converts a canonical text back into valid JSON, and appends it. */
void canonical_write(struct text canonical, struct bytes *out);
/* Appends unescaped text as a JSON string. */
void canonical_write_string(struct text content, struct bytes *out);

/* Appends user input as one line of JSON and a NUL. Valid JSON is kept, and other text becomes a JSON string.
 * Returns false if the input is empty, or is malformed JSON that starts with [, { or a quote. */
bool canonical_take_word(const char *typed, struct bytes *out);

/* Returns true if two JSON texts have equal values. An absent text means null. */
bool canonical_equal(struct text a, struct text b);

/* Sorts the JSON list that runs from `start` to the end of `out` by the canonical texts of its items,
 * shortest first. Equal sets then become equal lists. */
void canonical_sort_list(struct bytes *out, size_t start);

#endif
