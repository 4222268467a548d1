/* files.h: describes a run on mounts in terms of files and locks, where the checker knows only sets and
 * registers. */
#ifndef ASSAY_HARNESS_VERDICT_FILES_H
#define ASSAY_HARNESS_VERDICT_FILES_H

#include "harness/attach/mounts.h"
#include "harness/verdict/verdict.h"

#define ONE_WORKLOAD " This covers only the workload "

/* Appends a sentence on the violation in `check`. Appends nothing if the checker's own explanation speaks of
 * files. */
void files_describe_violation(enum mount_workload workload, const struct check_result *check,
                              struct bytes *text);

/* Returns a clause if the workload ran in a reduced form, and otherwise NULL. */
const char *files_describe_limit(const struct run_evidence *evidence);

/* Decides "vacuous" and returns true if the mount does not support the workload. */
bool files_decide_unsupported(const struct run_evidence *evidence, struct decision *decision);

/* Adds to a pass what it did not test, and to a violation what it means. */
void files_complete_sentence(const struct run_evidence *evidence, struct decision *decision);

#endif
