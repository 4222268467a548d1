/* resemblance.h: tells operations from the other text of a log, also if they are quoted or damaged. A reader
 * may skip only what does not resemble an operation. */
#ifndef ASSAY_HISTORIES_FOREIGN_RESEMBLANCE_H
#define ASSAY_HISTORIES_FOREIGN_RESEMBLANCE_H

#include "histories/dialect/fields.h"

/* Returns true if the text has the member names of an operation or a header, or Jepsen's columns. It need not
 * parse, and may have any kind of quotes. */
bool resembles_operation(struct text text, const struct name_map *renames);
/* Returns true if the text has a type and then a function, as in "3 :ok :read 5". */
bool resembles_columns(struct text text);

/* These take the members of an object, read with NAMES_OF_RECORDS. */

bool fields_are_header(const struct fields *fields);
/* Returns true if the object may be an operation. The parser reports what such an operation lacks. */
bool fields_may_be_operation(const struct fields *fields);
/* Returns true if the object is a whole operation, so that its members are values. */
bool fields_are_operation(const struct fields *fields);
/* Returns true if the value of a member resembles an operation. */
bool fields_hold_operation(const struct fields *fields, const struct name_map *renames);

#define UNREADABLE_OPERATION "this looks like an operation, but cannot be read; repair or remove it"
#define PREFIXED_LINES                                                                                       \
  "each line has a prefix, which only an operation on one line may have; remove it, as with cut -f 2-"
#define ENCLOSED_OPERATION                                                                                   \
  "this object has an operation inside it, unlike those before it; remove it, or extract the operations with jq -r .NAME"

/* Returns why a line that cannot be read is neither JSON nor EDN, and the command that converts such a file.
 * The text begins with "; ". It is empty if the cause is unknown. */
const char *conversion_advice(struct text line);

#endif
