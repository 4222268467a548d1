/* situations.h: what a run has exercised (docs/reference/situations.md).
 *
 * A checker can only refute what happened. A table therefore names the situations that a run should reach. A
 * run that misses an essential one is vacuous, and a pass names the others that it missed. The idea is that
 * of Antithesis's "sometimes assertions". */
#ifndef ASSAY_HARNESS_JUDGE_SITUATIONS_SITUATIONS_H
#define ASSAY_HARNESS_JUDGE_SITUATIONS_SITUATIONS_H

#include "harness/check/checked.h"
#include "harness/common/table.h"
#include "harness/judge/verdict/verdict.h"

/* Returns the member "situations" of result.json: a new array of the rows that apply to the run. */
json_t *situations_count(const struct run_evidence *evidence);

/* Sets the situations of a recorded history, and makes a pass vacuous if it misses an essential one or has
 * another gap. */
void situations_judge_recorded(struct checked *checked, const struct strictness *strict);

/* Returns ERR_BAD_INPUT if --require names a situation that is unknown, or that the settings rule out.
 * `shapes` has the names that the workloads add. */
int situations_check_required(const struct settings *settings, const struct words *shapes,
                              struct error *error);

/* Returns ERR_BAD_INPUT if --allow has a name that is neither a code nor a situation. */
int situations_check_allowed(const struct strictness *strict, const struct words *shapes,
                             struct error *error);
/* Adds the names of the table, which --allow accepts. */
void situations_add_gap_names(struct words *names);

/* These add names that --require accepts: those of the table that apply to `settings` (all if NULL), and
 * those of a workload. */
void situations_add_names(const struct settings *settings, struct words *names);
void situations_add_shape_names(const struct shapes *shapes, struct words *names);

/* ---- Rows as JSON (rows.c) ---- */

json_t *situations_find(const json_t *rows, const char *name);

/* Returns true if `name` is `group`, or begins with it and a colon. */
bool situation_is_within(const char *name, const char *group);

/* Returns the first essential row that was missed, or NULL. */
const json_t *situations_first_essential_miss(const json_t *rows);

/* Appends " TITLE: failover, …." if any row was missed. Some only advise another model. */
void situations_append_missed(struct bytes *text, const char *title, const json_t *rows, bool with_advice);

/* Adds the rows of one run to those of a series. */
void situations_add_up(json_t *total, const json_t *rows);

extern const struct table_column situation_columns[6];

#endif
