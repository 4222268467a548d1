/* features.h: the table of the guarantees that an S3 store or a mount keeps (docs/how-to/s3.md). */
#ifndef ASSAY_HARNESS_JUDGE_FEATURES_FEATURES_H
#define ASSAY_HARNESS_JUDGE_FEATURES_FEATURES_H

#include "harness/common/table.h"
#include "harness/judge/verdict/verdict.h"

/* Returns the member "features" of result.json, or NULL unless a history of the model s3 or of mounts was
 * checked. */
json_t *features_decide(const struct run_evidence *evidence, const json_t *situations, bool has_ended_early);

/* Merges the rows of one run into those of a series. The worse result prevails, but "holds" over "not
 * exercised". */
void features_add_up(json_t *total, const json_t *rows);

/* Rows of a mount. */
#define FEATURE_OF_NAMES "names"
#define FEATURE_OF_FCNTL "fcntl locks"

/* Returns a new array with the rows of all workloads of a mount. Those that `rows` lacks are not exercised.
 */
json_t *features_complete_mounts(const json_t *rows);

/* Appends a sentence on the rows that were not tested, or that hold only with a limit. */
void features_append_gaps(const json_t *rows, struct bytes *text);

/* Prints the examples of the violations, and then the table. Prints nothing without rows. */
void features_print(FILE *out, const json_t *rows);

extern const struct table_column feature_columns[4];

#endif
