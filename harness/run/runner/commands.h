/* commands.h: builds the command lines of a run's child processes. */
#ifndef ASSAY_HARNESS_RUN_RUNNER_COMMANDS_H
#define ASSAY_HARNESS_RUN_RUNNER_COMMANDS_H

#include <jansson.h>

#include "harness/run/runner/runner.h"
#include "nemesis/nemesis.h"

/* Each function appends one command line to `words`, which should start empty. */
void command_of_nemesis(struct words *words, const struct runner_plan *plan);
/* `addresses` is the "nodes" array of the nemesis's "cluster" event. */
void command_of_client(struct words *words, const struct runner_plan *plan, const json_t *addresses,
                       size_t index);
void command_of_data_client(struct words *words, const struct runner_plan *plan, const json_t *addresses,
                            size_t index);
void command_of_follower(struct words *words, const struct runner_plan *plan);

#endif
