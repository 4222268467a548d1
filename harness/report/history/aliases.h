/* aliases.h: short numbers for the processes of a page. A process whose number has more than four digits gets
 * one of the smallest unused numbers, in ascending order. Other processes keep their numbers. */
#ifndef ASSAY_HARNESS_REPORT_HISTORY_ALIASES_H
#define ASSAY_HARNESS_REPORT_HISTORY_ALIASES_H

#include <jansson.h>

#include "histories/histories.h"

/* Returns an object that maps each long process number to its alias: {"2097153": 7}. `history` may be NULL.
 * The caller releases the object. */
json_t *aliases_new(const struct history *history);

/* Returns the alias of the process, or its own number if it has none. */
int64_t aliases_get(const json_t *aliases, int64_t process);

#endif
