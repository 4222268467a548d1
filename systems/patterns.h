/* patterns.h: the keys of a description whose values are patterns for the nodes' logs. Private to systems/.
 */
#ifndef ASSAY_SYSTEMS_PATTERNS_H
#define ASSAY_SYSTEMS_PATTERNS_H

#include "systems/syntax.h"

/* Refuses the value of `key` unless it is a useful extended regular expression. */
int pattern_check(const struct description_source *source, int line, const char *key, const char *pattern);

/* Handles a line `log-never NAME PATTERN` or `log-sometimes NAME PATTERN`. */
int patterns_take_assertion(const struct description_source *source, int line,
                            struct system_description *system, const char *key, const char *value);

#endif
