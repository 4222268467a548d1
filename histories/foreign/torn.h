/* torn.h: reads what is left of an operation whose writer was stopped in the middle. */
#ifndef ASSAY_HISTORIES_FOREIGN_TORN_H
#define ASSAY_HISTORIES_FOREIGN_TORN_H

#include "histories/histories.h"

/* Appends the readable members of an unterminated JSON object or EDN map as a JSON object. Returns false, and
 * appends nothing, unless they have a result. A number at the end may lack digits. */
bool torn_close(struct text torn, const struct name_map *renames, struct bytes *out);

#endif
