/* assertions.h: works with the member "assertions" of results and summaries (docs/reference/results.md). */
#ifndef ASSAY_HARNESS_JUDGE_ASSERTIONS_H
#define ASSAY_HARNESS_JUDGE_ASSERTIONS_H

#include <jansson.h>
#include <stdio.h>

#include "harness/common/table.h"

#define ASSERTION_SITUATION "assertion"
#define ASSERTIONS_NAMED_MAX 5 /* A system may miss hundreds, so a sentence names only so many. */

static inline json_t *assertions_listed(const json_t *document) {
  return json_object_get(json_object_get(document, "assertions"), "list");
}

struct assertion_word {
  char text[280];
};

/* Returns a name as a part of a situation: with a hyphen for each run of blanks and commas. */
struct assertion_word assertion_word(const char *name);

/* A line may have had a secret, which is masked by now. Restores such failures from an earlier result.
 */
void assertions_keep_failures(json_t *assertions, const json_t *recorded);

/* Adds the assertions of a run, or of the summary of other runs, to an object that has them by name. */
void assertions_add_up(json_t *total, const json_t *document);

/* Returns the member "assertions" of a summary, or NULL if there are none. */
json_t *assertions_of_series(const json_t *total);

/* Prints that member as a table, and then those that no run has reached. */
void assertions_print_series(FILE *out, const json_t *assertions);

/* Prints one line with the counts of a run's assertions, if it has any. */
void assertions_print_counts(FILE *out, const json_t *result);

extern const struct table_column assertion_columns[7], assertion_series_columns[4];

#endif
