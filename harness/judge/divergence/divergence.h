/* divergence.h: says in what diverged replicas differ, from their answers to the query `dump`, and which
 * operations last touched those entries. docs/reference/results.md describes the member
 * "replica_differences". */
#ifndef ASSAY_HARNESS_JUDGE_DIVERGENCE_DIVERGENCE_H
#define ASSAY_HARNESS_JUDGE_DIVERGENCE_DIVERGENCE_H

#include <jansson.h>

#include "harness/store/timeline/timeline.h"
#include "histories/histories.h"

#define REPLICA_DIFFERENCES "replica_differences"

/* Returns that member of a result, or NULL if no node was asked for its data. `history` may be NULL. */
json_t *divergence_find(const char *run, const struct timeline *timeline, const struct history *history);

/* Appends one sentence about the first entry, or nothing. The text is NUL-terminated unless it is empty. */
void divergence_append_first(struct bytes *out, const json_t *differences);

/* Returns the member of this result as escaped lines, or "". The caller frees the text. */
char *divergence_text(const json_t *result);

#endif
