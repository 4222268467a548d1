/* rules.h: judges a whole history with a program of the user (docs/how-to/write-a-check.md). */
#ifndef ASSAY_HARNESS_CHECK_RULES_H
#define ASSAY_HARNESS_CHECK_RULES_H

#include "harness/check/model_process.h"

/* Returns the command of the system's `check`. It points into `system`. */
struct model_command rules_command_of(const struct system_description *system);

/* Returns an error if the system has a check whose program or script does not exist. */
int rules_try_start(const struct system_description *system, struct error *error);

/* Like model_process_check(), and then runs the program of `rules`, if there is one. At the level rules, only
 * that judges. Each class of its violations is in the result's survey. */
int check_with_rules(const struct model_command *model, const struct model_command *rules,
                     const struct history *history, const struct check_options *options,
                     struct check_result *result, struct error *error);

#endif
