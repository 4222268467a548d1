/* member_changes.c: the membership reconciliation loop. See member_changes.h.
 *
 *   read the membership ──▶ choose the next action (roster.c) ──▶ perform it ──▶ read again …
 *
 * Only one request is pending at a time. If a response is lost, the membership is read again before the
 * action is repeated. A system with add-member cannot be read, so admin/member_commands.c takes its steps. */
#include "nemesis/inject/member_changes.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nemesis/admin/member_commands.h"
#include "nemesis/inject/fault_ops.h"
#include "nemesis/inject/roster.h"

#define TURN_MS 20

struct membership {
  struct cluster *cluster;
  struct roster roster;
  struct members_interface interface;
  bool has_interface;
  uv_timer_t timer;
  struct members seen;
  struct member_commands commands; /* Its `cluster` is NULL unless the description has add-member. */
  bool request_pending, restoring;
  /* `version` counts the changes of the desired state. `read_version` is its value when the last request to
   * read the membership was sent. */
  uint64_t version, read_version;
  bool settled;
  struct roster_step pending_step; /* The action whose response is pending. */
  struct error wait_reason;        /* Why the desired state has not been reached yet. */
};

static void turn(struct membership *membership);

static void on_timer(uv_timer_t *timer) {
  turn(CONTAINER_OF(timer, struct membership, timer));
}

static void stop_polling(struct membership *membership) {
  uv_timer_stop(&membership->timer);
}

/* Starts the reconciliation loop after the desired state has changed. */
static void start_polling(struct membership *membership) {
  membership->version++;
  membership->settled = membership->restoring = false;
  error_set(&membership->wait_reason, ERR_UNAVAILABLE, "no primary has responded yet");
  uv_timer_start(&membership->timer, on_timer, 0, TURN_MS);
}

struct membership *membership_new(struct cluster *cluster) {
  struct membership *membership = xcalloc(1, sizeof *membership);
  membership->cluster = cluster;
  membership->roster.nodes = cluster->size;
  membership->roster.initial_members = cluster->initial_members;
  roster_reset(&membership->roster);
  membership->seen.leader = -1;
  for (size_t i = 0; i < cluster->size; i++)
    membership->seen.member_roles[i] = membership->roster.wanted[i];
  if (cluster->system->add_member)
    member_commands_init(&membership->commands, cluster);
  membership->settled = true;
  uv_timer_init(cluster->loop, &membership->timer);
  return membership;
}

static void on_closed(uv_handle_t *handle) {
  free(CONTAINER_OF(handle, struct membership, timer));
}

void membership_free(struct membership *membership) {
  if (!membership)
    return;
  assert(!membership
              ->request_pending); /* struct members_interface guarantees that every request has completed. */
  job_kill(&membership->commands.job);
  uv_close((uv_handle_t *)&membership->timer, on_closed);
}

void membership_set_interface(struct membership *membership, const struct members_interface *interface) {
  membership->has_interface = interface != NULL;
  if (interface)
    membership->interface = *interface;
  else
    stop_polling(membership);
}

bool membership_has_interface(const struct membership *membership) {
  return membership->has_interface;
}

/* -- The desired state ----------------------------------------------------------------------------------- */

void membership_want(struct membership *membership, size_t node, enum member_role role) {
  membership->roster.wanted[node] = role;
  start_polling(membership);
}

void membership_let_stop(struct membership *membership, size_t node) {
  membership->roster.stops[node] = true;
  start_polling(membership);
}

void membership_want_wipe(struct membership *membership, size_t node) {
  assert(membership->cluster->nodes[node].pid < 0);
  membership->roster.wiped[node] = true;
  membership->cluster->nodes[node].off = true;
  start_polling(membership);
}

void membership_want_leader(struct membership *membership, int node) {
  membership->roster.leader = node;
  start_polling(membership);
}

void membership_restore_initial(struct membership *membership) {
  if (membership->restoring)
    return;
  roster_reset(&membership->roster);
  if (membership->commands.cluster) /* A node that is still a member is needed, and has kept its data. */
    memset(membership->roster.wiped, false, sizeof membership->roster.wiped);
  start_polling(membership);
  membership->restoring = true;
}

void membership_resolve_doubts(struct membership *membership) {
  if (membership->settled && standings_resolve_doubts(&membership->commands.standings))
    start_polling(membership);
}

bool membership_note_exit(struct membership *membership, size_t node) {
  return membership && membership->commands.cluster && member_commands_note_exit(&membership->commands, node);
}

bool membership_is_restoring(const struct membership *membership) {
  return membership->restoring;
}

int membership_await(struct membership *membership, struct error *error) {
  if (membership->settled)
    return 0;
  if (error)
    *error = membership->wait_reason;
  return GOES_ON;
}

bool membership_was_used(const struct membership *membership) {
  return membership->version > 0;
}

enum member_role membership_role(const struct membership *membership, size_t node) {
  if (membership->commands.cluster)
    return standing_is_member(membership->commands.standings.of[node]) ? MEMBER_ROLE_VOTER : MEMBER_ROLE_NONE;
  return membership->seen.member_roles[node];
}

/* -- Actions --------------------------------------------------------------------------------------------- */

static const char *name_of(const struct membership *membership, size_t node) {
  return cluster_node_name(membership->cluster, node);
}

static void wait_for(struct membership *membership, const char *what, const char *why) {
  error_set(&membership->wait_reason, ERR_UNAVAILABLE, "%s: %s", what, why);
}

static void start_node(struct membership *membership, size_t index) {
  struct cluster_node *node = &membership->cluster->nodes[index];
  struct error error = {0};
  int status = membership->roster.wiped[index] ? cluster_wipe(membership->cluster, index, &error) : 0;
  if (status == 0) {
    membership->roster.wiped[index] = false;
    node->off = false;
    node->joins = node->joins || index >= membership->cluster->initial_members;
    if (node->state == NODE_STOPPED || node->state == NODE_DIED)
      status = cluster_start(membership->cluster, index, &error);
  }
  node->off = status != 0;
  if (status != 0)
    wait_for(membership, "cannot start a node", error.message);
}

static void stop_node(struct membership *membership, size_t index) {
  struct cluster_node *node = &membership->cluster->nodes[index];
  struct error error = {0};
  node->off = true;
  if ((node->state == NODE_RUNNING || node->state == NODE_PAUSED) &&
      cluster_stop(membership->cluster, index, &error) != 0)
    log_warn("%s", error.message);
}

static const char *const action_names[] = {"",        "wait",   "start",  "stop", "add",
                                           "promote", "demote", "remove", "elect"};

static void on_done(void *context, const struct members_answer *answer) {
  struct membership *membership = context;
  const struct roster_step done = membership->pending_step;
  membership->request_pending = false;
  if (answer->done) {
    log_info("%s %s: done", action_names[done.action], name_of(membership, done.node));
    if (done.action == ROSTER_ELECT && membership->roster.leader == (int)done.node)
      membership->roster.leader = -1;
  } else {
    char what[48];
    snprintf(what, sizeof what, "%s %s", action_names[done.action], name_of(membership, done.node));
    wait_for(membership, what, answer->message);
    log_info("%s", membership->wait_reason.message);
  }
}

static void ask(struct membership *membership, size_t asked, const struct members_request *request,
                members_callback *callback) {
  membership->request_pending = true;
  membership->interface.ask(membership->interface.context, asked, request, callback, membership);
}

bool membership_ask_to_demote(struct membership *membership, size_t asked, size_t voter) {
  if (membership->request_pending || !membership->has_interface)
    return false;
  start_polling(membership);
  membership->pending_step = (struct roster_step){.action = ROSTER_DEMOTE, .node = voter};
  ask(membership, asked, &(struct members_request){.verb = MEMBERS_DEMOTE, .node = voter}, on_done);
  return true;
}

static void request_change(struct membership *membership, struct roster_step step) {
  static const enum members_verb verbs[] = {[ROSTER_ADD] = MEMBERS_ADD,
                                            [ROSTER_PROMOTE] = MEMBERS_PROMOTE,
                                            [ROSTER_DEMOTE] = MEMBERS_DEMOTE,
                                            [ROSTER_REMOVE] = MEMBERS_REMOVE,
                                            [ROSTER_ELECT] = MEMBERS_ELECT};
  const struct cluster_node *node = &membership->cluster->nodes[step.node];
  char address[ADDRESS_SIZE + 16];
  snprintf(address, sizeof address, "%s:%d:%d", node->host, node->peer_port, node->client_port);
  membership->pending_step = step;
  ask(membership, (size_t)membership->cluster->primary,
      &(struct members_request){.verb = verbs[step.action], .node = step.node, .address = address}, on_done);
}

static void perform(struct membership *membership, struct roster_step step) {
  switch (step.action) {
  case ROSTER_NONE:
    membership->settled = membership->read_version == membership->version;
    if (membership->settled)
      stop_polling(membership);
    return;
  case ROSTER_WAIT:
    error_set(&membership->wait_reason, ERR_UNAVAILABLE, "%s", step.why);
    return;
  case ROSTER_START:
    start_node(membership, step.node);
    return;
  case ROSTER_STOP:
    stop_node(membership, step.node);
    return;
  default:
    if (membership->has_interface)
      request_change(membership, step);
  }
}

static struct roster_nodes nodes_now(const struct membership *membership) {
  struct roster_nodes nodes = {0};
  for (size_t i = 0; i < membership->cluster->size; i++) {
    nodes.runs[i] = membership->cluster->nodes[i].state == NODE_RUNNING;
    nodes.off[i] = membership->cluster->nodes[i].off;
  }
  return nodes;
}

static void on_members(void *context, const struct members_answer *answer) {
  struct membership *membership = context;
  membership->request_pending = false;
  if (!answer->done) {
    wait_for(membership, "cannot read the membership from the primary", answer->message);
    return;
  }
  /* The primary may have stepped down since the request, so that neither side knows one. */
  if (answer->members.leader < 0 || answer->members.leader != membership->cluster->primary) {
    error_set(&membership->wait_reason, ERR_UNAVAILABLE, "no primary is known");
    return;
  }
  membership->seen = answer->members;
  const struct roster_nodes nodes = nodes_now(membership);
  perform(membership, roster_next(&membership->roster, &membership->seen, &nodes));
}

static void turn_by_commands(struct membership *membership) {
  const struct roster_nodes nodes = nodes_now(membership);
  const struct roster_step step =
      member_commands_turn(&membership->commands, &membership->roster, &nodes, &membership->wait_reason);
  membership->read_version = membership->version;
  if (step.action != ROSTER_WAIT)
    perform(membership, step);
}

static void turn(struct membership *membership) {
  if (membership->request_pending || !membership->has_interface)
    return;
  if (membership->commands.cluster && membership->roster.leader < 0) {
    turn_by_commands(membership);
    return;
  }
  if (membership->cluster->primary < 0) {
    error_set(&membership->wait_reason, ERR_UNAVAILABLE, "no primary is known");
    return;
  }
  membership->read_version = membership->version;
  ask(membership, (size_t)membership->cluster->primary, &(struct members_request){.verb = MEMBERS_LOOK},
      on_members);
}
