/* recorders.h: how other programs write what a line of ours has as a whole number, or as a text in UTF-8. */
#ifndef ASSAY_HISTORIES_FOREIGN_RECORDERS_H
#define ASSAY_HISTORIES_FOREIGN_RECORDERS_H

#include "histories/histories.h"

/* Nanoseconds out of a JSON number with a fraction or an exponent: seconds (Python's time.time()), or, where
 * that would be far in the future, milliseconds and so on. 0 for what is no number. */
int64_t recorded_time_ns(struct text json);

/* The number itself, in whatever unit; false for what is none, or greater than any time. */
bool recorded_number(struct text json, double *value);

/* The number of a process: 94.0 is 94; any other name gets a negative one of its own in this history. */
int64_t recorded_process(struct history *history, struct text name);

/* The number of a node out of a JSON value: 2, "2" and Jepsen's "n2" are 2. Anything else is -1, which the
 * history notes. */
int32_t recorded_node(struct history *history, struct text json);

/* Appends a line that is no JSON as the JSON that it was meant to be: in strings, bytes that are not UTF-8 as
 * Latin-1, control characters escaped, and a backslash that begins no escape as itself; outside of them, NaN
 * as null and infinities as strings. */
void mend_json(struct text line, struct bytes *out);

#endif
