/* model_process.h: runs the program of a user's model for one check. */
#ifndef ASSAY_HARNESS_CHECK_MODEL_PROCESS_H
#define ASSAY_HARNESS_CHECK_MODEL_PROCESS_H

#include "checker/checker.h"
#include "harness/check/user_program.h"
#include "systems/description.h"

/* Returns the command of the model that the system has in use. It points into `system`. */
struct model_command model_command_of(const struct system_description *system);

/* Like check_history(), with the model of `command` if there is one. Its process group ends before this
 * returns, or when a stop signal ends the caller. Only one thread may call this at a time. */
int model_process_check(const struct model_command *command, const struct history *history,
                        const struct check_options *options, struct check_result *result,
                        struct error *error);

/* Starts the system's model only to read its first line. Without such a program, the description's `reads`
 * and `refusals` are the declaration. Call declaration_free() even after an error. */
int model_process_declare(const struct system_description *system, struct declaration *declaration,
                          struct error *error);

#endif
