#include "nemesis/admin/member_commands.h"

#include <stdio.h>

#define RETRY_NS (500 * NS_PER_MS)
#define JOIN_LEAD_NS                                                                                         \
  NS_PER_S /* How long add-member waits for the new node, which may itself wait to be added */

static size_t voters_of(const struct cluster *cluster) {
  return system_role_nodes(cluster->system, cluster->initial_members, 0).count;
}

static bool is_back(const struct cluster *cluster, size_t node) {
  return cluster->is_back(cluster->died_context, node);
}

void member_commands_init(struct member_commands *commands, struct cluster *cluster) {
  *commands = (struct member_commands){.cluster = cluster};
  for (size_t i = cluster->initial_members; i < cluster->size; i++)
    commands->standings.of[i] = STANDING_GONE;
}

static int start_node(struct member_commands *commands, struct roster *roster, size_t index,
                      struct error *error) {
  struct cluster *cluster = commands->cluster;
  enum standing *standing = &commands->standings.of[index];
  if (*standing == STANDING_GONE) {
    const int status = cluster_wipe(cluster, index, error);
    if (status != 0)
      return status;
    roster->wiped[index] = false;
    *standing = STANDING_JOINING;
    commands->emptied_ns = time_monotonic_ns();
  }
  cluster->nodes[index].off = false;
  return cluster_start(cluster, index, error);
}

static void start_command(struct member_commands *commands, struct roster_step step, struct error *why) {
  const struct cluster *cluster = commands->cluster;
  const struct system_description *system = cluster->system;
  const struct cluster_node *node = &cluster->nodes[step.node];
  const bool adds = step.action == ROSTER_ADD;
  const int64_t now_ns = time_monotonic_ns();
  const bool is_starting = now_ns < commands->emptied_ns + JOIN_LEAD_NS && node->state == NODE_RUNNING;
  if ((cluster->contact_turn > 0 && now_ns < commands->ended_ns + RETRY_NS) ||
      (adds && is_starting && !is_back(cluster, step.node)))
    return;
  if (system->reports_primary &&
      (cluster->primary < 0 || cluster->nodes[cluster->primary].state != NODE_RUNNING)) {
    error_set(why, ERR_UNAVAILABLE, "no primary is known");
    return;
  }
  commands->step = step;
  commands->job = (struct job){.directory = system->directory, .limit_ns = system->action_ns};
  snprintf(commands->job.title, sizeof commands->job.title, "%s-member", adds ? "add" : "remove");
  if (described_start_job(cluster, step.node, adds ? system->add_member : system->remove_member,
                          &commands->job, why) == 0)
    standings_begin(&commands->standings, step);
}

/* Some systems refuse to remove their leader. */
static struct roster_step poll_command(struct member_commands *commands, const struct roster_nodes *nodes,
                                       struct error *why) {
  struct cluster *cluster = commands->cluster;
  const int status = job_poll(&commands->job, false, why);
  if (status == JOB_RUNS)
    return (struct roster_step){ROSTER_WAIT};
  log_info("%s for %s: %s", commands->job.title, commands->job.node, status == 0 ? "done" : why->message);
  standings_end(&commands->standings, commands->step, status);
  commands->ended_ns = time_monotonic_ns();
  cluster->contact_turn = status != 0 ? cluster->contact_turn + 1 : 0;
  const bool should_yield =
      status != 0 && cluster->primary == (int)commands->step.node && cluster->system->can_transfer;
  for (size_t i = 0; should_yield && i < voters_of(cluster); i++)
    if (i != commands->step.node && nodes->runs[i] && commands->standings.of[i] == STANDING_IN)
      return (struct roster_step){ROSTER_ELECT, i};
  return (struct roster_step){ROSTER_WAIT};
}

struct roster_step member_commands_turn(struct member_commands *commands, struct roster *roster,
                                        const struct roster_nodes *nodes, struct error *why) {
  struct cluster *cluster = commands->cluster;
  if (commands->job.pid != 0)
    return poll_command(commands, nodes, why);
  const struct roster_step step = standings_next(&commands->standings, roster, nodes, voters_of(cluster));
  struct cluster_node *node = &cluster->nodes[step.node];
  enum standing *standing = &commands->standings.of[step.node];
  if (step.action == ROSTER_NONE)
    return step;
  if (step.action == ROSTER_ADD || step.action == ROSTER_REMOVE) {
    start_command(commands, step, why);
  } else if (*standing == STANDING_ARRIVING && is_back(cluster, step.node)) {
    *standing = STANDING_IN;
  } else if (step.action == ROSTER_WAIT || cluster->is_held(cluster->died_context, step.node)) {
    error_set(why, ERR_UNAVAILABLE, "%s: %s", node->name,
              step.action == ROSTER_WAIT ? step.why : "another fault holds it");
  } else if (step.action == ROSTER_START) {
    start_node(commands, roster, step.node, why);
  } else {
    node->off = node->pid < 0 || cluster_kill(cluster, step.node, why) == 0;
  }
  return (struct roster_step){ROSTER_WAIT};
}

bool member_commands_note_exit(struct member_commands *commands, size_t node) {
  struct cluster_node *exited = &commands->cluster->nodes[node];
  const enum standing standing = commands->standings.of[node];
  exited->off |= standing == STANDING_OUT;
  return standing == STANDING_ARRIVING ? exited->started_ns < commands->ended_ns : standing != STANDING_IN;
}
