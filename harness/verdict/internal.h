/* internal.h: helpers shared by the files that decide and record a run's verdict. */
#ifndef ASSAY_HARNESS_VERDICT_INTERNAL_H
#define ASSAY_HARNESS_VERDICT_INTERNAL_H

#include "harness/verdict/verdict.h"

/* Appends formatted text to the decision's sentence. */
void append_text(struct decision *decision, const char *format, ...) __attribute__((format(printf, 2, 3)));
void conclude(struct decision *decision, enum verdict verdict, enum violation violation);

/* If the history is linearizable, appends a sentence such as " The 12 345 checked operations are
 * linearizable, with 1 kill." */
void append_history_verdict(const struct run_evidence *evidence, struct decision *decision);

/* Returns the member "story", which explains a violation in terms of nodes, faults and times, or NULL. */
json_t *explain_violation(const struct run_evidence *evidence);

/* Returns the member "mount_warnings", an array of clauses, or NULL unless a history of mounts was checked.
 */
json_t *mount_warnings(const struct run_evidence *evidence);

bool was_interrupted(const struct run_evidence *evidence);

/* Returns why the harness failed, or NULL if it did not. */
const char *harness_failure(const struct run_evidence *evidence);

/* Looks for violations that the checker cannot see in the history, and decides the verdict if it finds one.
 * Returns false if there is none. */
bool decide_findings(const struct run_evidence *evidence, struct decision *decision);

/* Appends the counts of the final read that show a violation, if there are any. */
void append_losses(const struct run_evidence *evidence, struct decision *decision);

/* Decides "invalid" and returns true if acknowledged file data is missing or damaged. */
bool decide_data_lost(const struct run_evidence *evidence, struct decision *decision);

/* Appends the numbers of intact and lost files, if the workload `data` completed its final read. */
void append_data_counts(const struct run_evidence *evidence, struct decision *decision);

#endif
