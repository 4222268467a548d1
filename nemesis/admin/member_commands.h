/* member_commands.h: performs the steps of standing.h with a description's add-member, remove-member and
 * join. */
#ifndef ASSAY_NEMESIS_ADMIN_MEMBER_COMMANDS_H
#define ASSAY_NEMESIS_ADMIN_MEMBER_COMMANDS_H

#include "nemesis/admin/standing.h"
#include "nemesis/cluster/cluster.h"

struct member_commands {
  struct cluster *cluster;
  struct standings standings;
  struct job job;
  struct roster_step step; /* That of the last job */
  int64_t ended_ns;        /* When that job ended */
  int64_t emptied_ns;      /* When a node was last emptied and started */
};

void member_commands_init(struct member_commands *commands, struct cluster *cluster);

/* Takes at most one step. Returns ROSTER_NONE in the desired state, ROSTER_ELECT if the primary should yield
 * to a node, and otherwise ROSTER_WAIT. Updates `why` when it meets an obstacle. */
struct roster_step member_commands_turn(struct member_commands *commands, struct roster *roster,
                                        const struct roster_nodes *nodes, struct error *why);

/* Returns true if the node may have exited because it is not a member. */
bool member_commands_note_exit(struct member_commands *commands, size_t node);

#endif
