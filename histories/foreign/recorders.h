/* recorders.h: converts the values that other tools write where Assay's format has an integer. */
#ifndef ASSAY_HISTORIES_FOREIGN_RECORDERS_H
#define ASSAY_HISTORIES_FOREIGN_RECORDERS_H

#include "histories/histories.h"

/* Returns the number of a process. 94.0 gives 94; any other name gets a negative number that is unique in
 * this history. */
int64_t recorded_process(struct history *history, struct text name);

/* Returns the number of a node: 2, "2" and Jepsen's "n2" all give 2. Any other name gets a number
 * below NO_NODE from its checksum, which a saved history keeps, and makes recorded_other_nodes() true. */
int32_t recorded_node(struct history *history, struct text json);

/* If `out` ends with an operation's JSON object from `start` on, adds the time in a logger's text as its
 * member "logged_at". */
void append_logged_time(struct bytes *out, size_t start, struct text logged);

#endif
