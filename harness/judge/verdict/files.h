/* files.h: describes a run on mounts in terms of files and locks, where the checker knows only sets and
 * registers. */
#ifndef ASSAY_HARNESS_JUDGE_VERDICT_FILES_H
#define ASSAY_HARNESS_JUDGE_VERDICT_FILES_H

#include "harness/judge/verdict/verdict.h"
#include "harness/settings/mounts.h"

/* Appends a sentence on the violation in `check`. Appends nothing if the checker's own explanation speaks of
 * files. */
void files_describe_violation(enum mount_workload workload, const struct check_result *check,
                              struct bytes *text);

/* Returns a clause if the workload ran in a reduced form, and otherwise NULL. */
const char *files_describe_limit(const struct run_evidence *evidence);

#endif
