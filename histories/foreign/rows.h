/* rows.h: converts an operation in columns into a JSON line. */
#ifndef ASSAY_HISTORIES_FOREIGN_ROWS_H
#define ASSAY_HISTORIES_FOREIGN_ROWS_H

#include "histories/foreign/foreign.h"

enum column {
  COLUMN_PROCESS,
  COLUMN_TYPE,
  COLUMN_F,
  COLUMN_VALUE,
  COLUMN_ERROR,
  COLUMN_KEY,
  COLUMN_TIME,
  COLUMNS
};

/* The text of each column: EDN, or plain words. An empty cell is omitted. */
struct text_row {
  struct text cells[COLUMNS];
  const struct text *other_names, *other_cells; /* Further columns; these cells are not empty */
  size_t other_count;
};

/* Appends the row as a JSON object. Returns an error message if the argument or result of a client's
 * operation is a malformed list, map or string, and NULL otherwise. Any other cell that does not parse
 * becomes a string. */
const char *row_append(const struct text_row *row, struct foreign *foreign);

/* Returns true if an unquoted cell is a marker for a missing value, as databases, Python and R write it. */
bool is_missing(struct text cell);

/* Returns the text without surrounding white space. */
struct text trim(struct text text);

#endif
