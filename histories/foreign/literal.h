/* literal.h: reads a list or an object as JSON or Python writes it into a cell of a table.
 *
 * The reader of EDN would take the colon in {"a": 1} for a keyword, and None for a word. */
#ifndef ASSAY_HISTORIES_FOREIGN_LITERAL_H
#define ASSAY_HISTORIES_FOREIGN_LITERAL_H

#include "base/base.h"

/* Appends `cell` as one line of JSON. Returns false, and appends nothing, if it is no such literal or if it
 * means the same in EDN. */
bool literal_append(struct text cell, struct bytes *out);

#endif
