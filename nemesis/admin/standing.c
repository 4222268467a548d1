#include "nemesis/admin/standing.h"

/* A removed node may join again by itself while it runs, so it is removed once more when it has stopped. That
 * is only a precaution, which a command may refuse because there is no such member. */
#define PRECAUTIONS_MAX 3

/* Counts the node as a member that is down, because it may be one and cannot be relied on. */
static bool has_majority_without(const struct standings *standings, const struct roster *roster,
                                 const struct roster_nodes *nodes, size_t voters, size_t node) {
  size_t members = 0, running = 0;
  for (size_t i = 0; i < roster->nodes; i++) {
    if (i >= voters && i < roster->initial_members)
      continue;
    members += i == node || standing_is_member(standings->of[i]);
    running += i != node && standing_is_member(standings->of[i]) && nodes->runs[i];
  }
  return running > members / 2;
}

/* Returns the step that the node needs, and a rank that is lower for a step that must come earlier. */
static enum roster_action action_for(enum standing standing, const struct roster *roster, size_t node,
                                     bool is_off, int *rank) {
  const bool is_wanted = roster->wanted[node] != MEMBER_ROLE_NONE;
  *rank = 0;
  if (is_off && standing != STANDING_OUT && standing != STANDING_GONE && !roster->wiped[node])
    return ROSTER_START;
  *rank = 1;
  switch (standing) {
  case STANDING_LEAVING:
    return ROSTER_REMOVE;
  case STANDING_JOINING:
    return is_wanted ? ROSTER_ADD : ROSTER_REMOVE;
  case STANDING_ARRIVING:
    return is_wanted ? ROSTER_WAIT : ROSTER_REMOVE;
  case STANDING_OUT:
    if (!is_wanted && !roster->stops[node])
      return ROSTER_NONE;
    return is_off ? ROSTER_REMOVE : ROSTER_STOP;
  case STANDING_GONE:
    *rank = 2;
    return is_wanted ? ROSTER_START : ROSTER_NONE;
  default:
    *rank = 3;
    return is_wanted && !roster->wiped[node] ? ROSTER_NONE : ROSTER_REMOVE;
  }
}

struct roster_step standings_next(const struct standings *standings, const struct roster *roster,
                                  const struct roster_nodes *nodes, size_t voters) {
  struct roster_step next = {ROSTER_NONE};
  int lowest = INT32_MAX, rank = 0;
  for (size_t i = 0; i < roster->nodes; i++) {
    const enum roster_action action = action_for(standings->of[i], roster, i, nodes->off[i], &rank);
    if (action != ROSTER_NONE && rank < lowest) {
      lowest = rank;
      next = (struct roster_step){action, i, "it was added but does not respond; see its log"};
    }
  }
  if ((next.action == ROSTER_ADD || next.action == ROSTER_REMOVE) &&
      !has_majority_without(standings, roster, nodes, voters, next.node))
    return (struct roster_step){ROSTER_WAIT, next.node, "too few of the other members are running"};
  return next;
}

void standings_begin(struct standings *standings, struct roster_step step) {
  standings->before = standings->of[step.node];
  assert(step.action == ROSTER_REMOVE ||
         (step.action == ROSTER_ADD && standings->before == STANDING_JOINING));
  if (step.action == ROSTER_REMOVE && standings->before != STANDING_OUT)
    standings->of[step.node] = STANDING_LEAVING;
}

void standings_end(struct standings *standings, struct roster_step step, int status) {
  enum standing *standing = &standings->of[step.node];
  if (status == ERR_UNAVAILABLE) {
    *standing = standings->before;
    return;
  }
  standings->is_doubted[step.node] |= status != 0 && *standing != STANDING_OUT;
  standings->failures = status == 0 ? 0 : standings->failures + 1;
  if (*standing == STANDING_OUT && (status == 0 || standings->failures >= PRECAUTIONS_MAX))
    *standing = STANDING_GONE;
  else if (status == 0)
    *standing = step.action == ROSTER_ADD ? STANDING_ARRIVING : STANDING_OUT;
}

bool standings_resolve_doubts(struct standings *standings) {
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++) {
    if (!standings->is_doubted[i])
      continue;
    assert(standings->of[i] == STANDING_IN || standings->of[i] == STANDING_GONE);
    standings->of[i] = standings->of[i] == STANDING_IN ? STANDING_JOINING : STANDING_OUT;
    standings->is_doubted[i] = false;
    return true;
  }
  return false;
}
