/* fault_commands.h: controls the process that executes --inject, --heal and the actions on an external
 * system.
 *
 * That process has its own session and ignores stop signals. When the run ends in any way, even by SIGKILL,
 * it heals a fault that is still active. It holds the guard's socket (guard.h), so the removal follows the
 * heal. */
#ifndef ASSAY_HARNESS_RUN_FAULT_COMMANDS_H
#define ASSAY_HARNESS_RUN_FAULT_COMMANDS_H

#include "harness/settings/settings.h"

struct fault_commands {
  pid_t pid;    /* 0 if there is no process */
  int requests; /* The nemesis inherits it: see FAULT_COMMANDS_SOCKET in nemesis.h */
  int lifeline; /* No child inherits it, so it closes with the run even if a client is stuck */
};

/* Does nothing if there are no such commands. The output of the commands goes to logs/commands.log in `run`.
 */
int fault_commands_start(const struct settings *settings, const char *run, struct fault_commands *commands,
                         struct error *error);

/* Waits until no fault is active, or a last heal has failed. */
void fault_commands_finish(struct fault_commands *commands);

#endif
