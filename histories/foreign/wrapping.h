/* wrapping.h: removes what a terminal, logger, spreadsheet, web page or `cat -n` added around a history. This
 * happens before the format is detected. */
#ifndef ASSAY_HISTORIES_FOREIGN_WRAPPING_H
#define ASSAY_HISTORIES_FOREIGN_WRAPPING_H

#include "histories/histories.h"
#include "histories/read_budget.h"

enum wrapping {
  WRAPPING_NONE,
  WRAPPING_COLOURS,  /* Terminal escape sequences */
  WRAPPING_RECORDS,  /* Each line is inside a JSON string or object, such as Docker's {"log": "…", …} */
  WRAPPING_MEMBER,   /* The operations are a list in an object: {"history": [{"process": 0, … */
  WRAPPING_CELLS,    /* Each line was saved as CSV cells, with its quotes doubled */
  WRAPPING_QUOTES,   /* Typographic or HTML quotes: “process”, &quot;process&quot; */
  WRAPPING_SPACES,   /* Non-breaking spaces in place of plain ones */
  WRAPPING_PREFIXES, /* Multi-line values with a prefix on each line, such as its number */
};

/* Detects the outermost wrapping from the beginning of a UTF-8 text. */
enum wrapping wrapping_recognise(struct text beginning);

/* Appends the unwrapped UTF-8 text. Line numbers are preserved. */
void wrapping_undo(enum wrapping wrapping, struct text text, struct read_budget *budget, struct bytes *out);

#endif
