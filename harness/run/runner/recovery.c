#include "harness/run/runner/recovery.h"

#include <stdio.h>
#include <string.h>

#include "harness/common/document.h"

#define QUICK_ROUND_NS (600 * NS_PER_MS)
#define QUICK_ROUNDS 3
/* Time allowed for the restart of a crashed node. The supervisor tries once a second. */
#define RESTART_NS (2 * NS_PER_S)
/* A crash after a longer uptime than this is not treated as a failure to start. */
#define UPTIME_MAX_NS (10 * NS_PER_S)

static int64_t scaled(const struct recovery *recovery, int64_t duration_ns) {
  return (int64_t)((double)duration_ns * recovery->time_scale);
}

void recovery_init(struct recovery *recovery, double time_scale) {
  *recovery = (struct recovery){.time_scale = time_scale};
}

void recovery_require_all(struct recovery *recovery) {
  recovery->serving.quick = recovery->responding.quick = QUICK_ROUNDS;
}

static struct recovery_node *find(struct recovery *recovery, const char *name) {
  size_t i = 0;
  while (i < recovery->count && strcmp(recovery->nodes[i].name, name) != 0)
    i++;
  if (i == RECOVERY_NODES_MAX)
    return &recovery->nodes[i - 1];
  if (i == recovery->count)
    snprintf(recovery->nodes[recovery->count++].name, sizeof recovery->nodes[i].name, "%s", name);
  return &recovery->nodes[i];
}

void recovery_note_answer(struct recovery *recovery, const char *name, int64_t ok_ns, int64_t response_ns,
                          const char *error) {
  struct recovery_node *node = find(recovery, name);
  node->has_clients = true;
  node->refuses |= response_ns > ok_ns;
  if (error[0] != '\0' || ok_ns > node->ok_ns)
    text_format(node->error, sizeof node->error, "%s", error);
  if (ok_ns > node->ok_ns)
    node->ok_ns = ok_ns;
  if (response_ns > node->response_ns)
    node->response_ns = response_ns;
}

/* Ends the current round if every node has been active since it began. `oldest_ns` is the minimum, over the
 * nodes with clients, of the time of each node's latest activity. */
static void advance(const struct recovery *recovery, struct rounds *rounds, int64_t oldest_ns,
                    int64_t now_ns) {
  if (rounds->quick == QUICK_ROUNDS)
    return;
  if (rounds->start_ns == 0)
    rounds->start_ns = now_ns;
  const bool slow = now_ns - rounds->start_ns > scaled(recovery, QUICK_ROUND_NS);
  if (slow)
    rounds->quick = 0;
  if (oldest_ns <= rounds->start_ns)
    return;
  rounds->quick += !slow;
  rounds->start_ns = now_ns;
}

/* Returns true if no other node served in the round before the latest success. */
static bool one_node_serves(const struct recovery *recovery) {
  int64_t latest_ns = 0;
  size_t serving = 0;
  for (size_t i = 0; i < recovery->count; i++)
    if (recovery->nodes[i].ok_ns > latest_ns)
      latest_ns = recovery->nodes[i].ok_ns;
  for (size_t i = 0; i < recovery->count; i++)
    serving += latest_ns - recovery->nodes[i].ok_ns <= scaled(recovery, QUICK_ROUND_NS);
  return serving == 1;
}

static void track_leader_only(struct recovery *recovery, int64_t oldest_ok_ns, int64_t now_ns,
                              bool fault_active) {
  if (fault_active && !recovery->had_fault)
    recovery->seems_leader_only = recovery->serving.quick < QUICK_ROUNDS && one_node_serves(recovery);
  recovery->had_fault |= fault_active;
  if (fault_active || now_ns - oldest_ok_ns > scaled(recovery, QUICK_ROUND_NS))
    recovery->disturbed_ns = now_ns;
  if (now_ns - recovery->disturbed_ns > scaled(recovery, RECOVERY_STEP_DOWN_NS))
    recovery->seems_leader_only = false;
}

static bool requires_service(const struct recovery *recovery) {
  return recovery->serving.quick == QUICK_ROUNDS &&
         !(recovery->seems_leader_only && one_node_serves(recovery));
}

void recovery_end_round(struct recovery *recovery, int64_t now_ns, bool fault_active) {
  int64_t ok_ns = INT64_MAX, response_ns = INT64_MAX;
  for (size_t i = 0; i < recovery->count; i++) {
    const struct recovery_node *node = &recovery->nodes[i];
    if (node->has_clients && node->ok_ns < ok_ns)
      ok_ns = node->ok_ns;
    if (node->has_clients && node->response_ns < response_ns)
      response_ns = node->response_ns;
  }
  advance(recovery, &recovery->serving, ok_ns, now_ns);
  track_leader_only(recovery, ok_ns, now_ns, fault_active);
  /* A fault can cause prompt errors, such as "no route to host", at a standby that never responds. Time under
   * a fault therefore does not count, but the rounds before and after it add up. */
  if (fault_active)
    recovery->responding.start_ns = now_ns;
  else
    advance(recovery, &recovery->responding, response_ns, now_ns);
}

void recovery_note_read(struct recovery *recovery, const char *name, int64_t answer_ns, int64_t response_ns) {
  struct recovery_node *node = find(recovery, name);
  node->probed |= node->refuses || answer_ns > recovery->healed_ns;
  if (answer_ns > node->answer_ns)
    node->answer_ns = answer_ns;
  if (response_ns > node->read_ns)
    node->read_ns = response_ns;
}

void recovery_note_final_read(struct recovery *recovery, int64_t now_ns) {
  recovery->read_ended_ns = now_ns;
}

void recovery_note_unread(struct recovery *recovery, const char *name) {
  find(recovery, name)->left_unread = true;
}

void recovery_note_crash(struct recovery *recovery, const char *name, int64_t now_ns) {
  struct recovery_node *node = find(recovery, name);
  const int64_t started_ns = node->crash_ns > recovery->healed_ns ? node->crash_ns : recovery->healed_ns,
                uptime_ns = now_ns - started_ns;
  node->crash_ns = now_ns;
  node->stable_ns = now_ns + RESTART_NS + (uptime_ns < scaled(recovery, UPTIME_MAX_NS) ? 2 * uptime_ns : 0);
}

void recovery_note_restart(struct recovery *recovery, const char *name, int64_t now_ns) {
  find(recovery, name)->restart_ns = now_ns;
}

void recovery_note_reachable(struct recovery *recovery, const char *name, bool reachable) {
  find(recovery, name)->unreachable = !reachable;
}

void recovery_note_last_heal(struct recovery *recovery, int64_t now_ns) {
  recovery->healed_ns = now_ns;
}

bool recovery_has_served(const struct recovery *recovery, const char *name) {
  for (size_t i = 0; i < recovery->count; i++)
    if (strcmp(recovery->nodes[i].name, name) == 0)
      return recovery->nodes[i].ok_ns > recovery->healed_ns;
  return false;
}

int64_t recovery_last_response_ns(struct recovery *recovery, const char *name) {
  return find(recovery, name)->response_ns;
}

bool recovery_requires_responses(const struct recovery *recovery) {
  return recovery->responding.quick == QUICK_ROUNDS;
}

/* Returns why the node has not recovered, or NULL if it has. */
static const char *state_of(const struct recovery *recovery, const struct recovery_node *node,
                            int64_t now_ns) {
  if (node->crash_ns > node->ok_ns && now_ns < node->stable_ns)
    return "crashing";
  if (node->has_clients && requires_service(recovery) && node->ok_ns <= recovery->healed_ns)
    return "not serving";
  /* A node that lacks some keys still answers others, and only leaves the run vacuous. */
  if (node->left_unread && node->answer_ns > recovery->healed_ns && node->answer_ns < recovery->read_ended_ns)
    return "not serving";
  const bool silent =
      node->response_ns <= recovery->healed_ns || (node->probed && node->read_ns < recovery->read_ended_ns);
  if (node->has_clients && recovery_requires_responses(recovery) && silent)
    return "not responding";
  return NULL;
}

bool recovery_is_complete(const struct recovery *recovery, int64_t now_ns) {
  for (size_t i = 0; i < recovery->count; i++)
    if (state_of(recovery, &recovery->nodes[i], now_ns))
      return false;
  return true;
}

bool recovery_is_starting(struct recovery *recovery, const char *name) {
  const struct recovery_node *node = find(recovery, name);
  return node->restart_ns > node->ok_ns && node->restart_ns > node->crash_ns;
}

bool recovery_awaits(struct recovery *recovery, const char *name, int64_t now_ns) {
  /* The work of a healthy follower must not buy time for a dead node. */
  if (recovery_is_complete(recovery, now_ns))
    return !recovery_has_served(recovery, name);
  for (size_t i = 0; i < recovery->count; i++)
    if (recovery->nodes[i].ok_ns > recovery->healed_ns)
      return state_of(recovery, find(recovery, name), now_ns);
  return true;
}

json_t *recovery_missing(const struct recovery *recovery, int64_t now_ns) {
  const bool complete = recovery_is_complete(recovery, now_ns);
  json_t *missing = json_array();
  for (size_t i = 0; i < recovery->count; i++) {
    const struct recovery_node *node = &recovery->nodes[i];
    const char *state = state_of(recovery, node, now_ns);
    if (!state && node->unreachable)
      state = "unreachable";
    if (!state && complete && node->has_clients && node->ok_ns <= recovery->healed_ns)
      state = "not serving";
    if (state)
      json_array_append_new(missing, json_pack("{s:s, s:s, s:o}", "node", node->name, "state", state, "error",
                                               document_text(node->error)));
  }
  return missing;
}
