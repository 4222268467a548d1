/* command.c: the faults that are the user's commands: --inject, and the actions of a description. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "nemesis/schedule/fault.h"

/* An action goes to a node that has clients, unless it is aimed at a role. */
static int aim_at_server(const struct aiming *aiming) {
  struct facts servers = *aiming->facts;
  struct aiming restricted = *aiming;
  for (size_t i = 0; servers.roles.count > 0 && !servers.role && i < servers.nodes; i++)
    servers.free[i] &= servers.roles.serves[servers.roles.of[i]];
  restricted.facts = &servers;
  return aim_at_primary_or_one(&restricted);
}

static struct fault faults[1 + ACTIONS_MAX] = {
    {.description = {"command", "command", "run --inject and later --heal for a random node"},
     .kind = FAULT_COMMAND,
     .named_only = true,
     .nodes_min = 1,
     .aim = aim_at_one},
};
struct fault_table command_faults = {faults, 1};

void catalogue_clear_actions(void) {
  command_faults.count = 1;
}

void catalogue_add_action(const char *name, bool has_undo, bool is_alone) {
  static char names[ACTIONS_MAX][48];
  const size_t number = command_faults.count++;
  assert(number <= ACTIONS_MAX);
  const bool at_primary = strcmp(strrchr(name, '-') ?: "", "-primary") == 0;
  snprintf(names[number - 1], sizeof names[0], ACTION "-%s", name);
  faults[number] =
      (struct fault){.description = {names[number - 1], ACTION, "run this action of the description"},
                     .kind = FAULT_COMMAND,
                     .action = number,
                     .is_brief = !has_undo,
                     .at_primary = at_primary,
                     .alone = is_alone,
                     .nodes_min = 1,
                     .aim = at_primary ? aim_at_primary : aim_at_server};
}
