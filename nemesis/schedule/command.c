/* command.c: the only fault of a system that Assay did not start. The user's commands decide what it does. */
#include "nemesis/schedule/fault.h"

static const struct fault faults[] = {
    {.description = {"command", "command",
                     "run --inject and later --heal for a random node of a running system"},
     .kind = FAULT_COMMAND,
     .touches = TOUCHES_LINKS, /* A cluster-wide resource, so two never overlap. */
     .alone = true,
     .named_only = true,
     .nodes_min = 1,
     .install_ns = FAULT_COMMAND_SECONDS * NS_PER_S,
     .aim = aim_at_one},
};
const struct fault_table command_faults = {faults, ARRAY_SIZE(faults)};
