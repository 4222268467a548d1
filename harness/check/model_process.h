/* model_process.h: runs the program of a user's model for one check. */
#ifndef ASSAY_HARNESS_CHECK_MODEL_PROCESS_H
#define ASSAY_HARNESS_CHECK_MODEL_PROCESS_H

#include "checker/checker.h"
#include "systems/description.h"

struct model_command {
  const char *command;   /* For /bin/sh. NULL if the model is a built-in one. */
  const char *directory; /* NULL for the current one */
  int64_t timeout_ns;    /* For each line; 0 for the default */
  const char *log;       /* The file to which its standard error is appended; NULL to inherit that */
};

/* Returns the command of the model that the system has in use. It points into `system`. */
struct model_command model_command_of(const struct system_description *system);

/* Like check_history(), with the model of `command` if there is one. Its process group ends before this
 * returns, or when a stop signal ends the caller. Only one thread may call this at a time. */
int model_process_check(const struct model_command *command, const struct history *history,
                        const struct check_options *options, struct check_result *result,
                        struct error *error);

/* Starts the model only to read its first line. Leaves `declaration` empty if there is no command. Call
 * declaration_free() even after an error. */
int model_process_declare(const struct model_command *command, struct declaration *declaration,
                          struct error *error);

#endif
