/* class.h: decides whether two runs have the same class of violation (docs/reference/reproduction.md).
 *
 * A class is coarse, because one bug often shows as different anomalies in different runs. */
#ifndef ASSAY_HARNESS_JUDGE_CLASS_H
#define ASSAY_HARNESS_JUDGE_CLASS_H

#include "harness/judge/verdict/reader.h"

/* Returns the class of an invalid result in words, such as "log error". */
struct class_name class_title(const json_t *result);
/* Adds the details to the title, which may quote a node's log. */
struct class_name class_name(const json_t *result);
enum check class_check(const json_t *result);

/* Returns true if `result` shows the class of the invalid result `original`, even beside a worse
 * violation. */
bool class_recurs(const json_t *original, const json_t *result);

/* Returns true if class_name() can return such a name. */
bool class_exists(const char *name);

/* Returns true for the class of a panic or a fatal signal. */
bool class_is_panic(const char *name);

/* Returns a new array with a copy of the result for each violation in it, the worst first. Each copy has that
 * violation as its own. The classes also tell the features of S3 and the phenomena of transactions apart.
 * Omits the checks in the bit set `exempt`. */
json_t *class_split(const json_t *result, unsigned exempt);

#endif
