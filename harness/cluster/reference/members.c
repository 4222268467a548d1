#include "harness/cluster/reference/members.h"

#include <assert.h>
#include <stdlib.h>

#include "harness/cluster/reference/members_record.h"
#include "master/client/client.h"

#define QUERY_TIMEOUT_NS (500 * NS_PER_MS)
/* Timeout of a membership change. It exceeds the 10 s that a master waits for a node to catch up before
 * making it a voter. */
#define CHANGE_TIMEOUT_NS (12 * NS_PER_S)

#define WATCH_INTERVAL_MS 200

struct watched {
  struct members_client *asker;
  size_t node;
  bool polling;
};

struct members_client {
  struct cluster *cluster;
  struct master_client *client;
  uv_timer_t timer;
  struct watched watched[CLUSTER_NODES_MAX];
  struct members_record record;
  /* Callback for conflicting member lists. It is NULL if none was given or it has already been called. */
  void (*disagree)(void *context, const char *message);
  void *disagree_context;
  int handles;
  void (*closed)(void *context);
  void *closed_context;
};

struct pending_request {
  const struct members_client *asker;
  members_callback *callback;
  void *context;
};

/* Converts a master's member list. Members that are not nodes of this cluster are ignored. */
static struct members take_members(const struct cluster *cluster, const struct quorum *quorum) {
  const size_t nodes = cluster_size(cluster);
  struct members members = {.leader =
                                quorum->leader >= 1 && quorum->leader <= nodes ? (int)quorum->leader - 1 : -1,
                            .index = quorum->index,
                            .committed = quorum->committed};
  for (size_t i = 0; i < quorum->count; i++) {
    const struct quorum_member *member = &quorum->members[i];
    if (member->id >= 1 && member->id <= nodes)
      members.member_roles[member->id - 1] =
          member->role == QUORUM_VOTER ? MEMBER_ROLE_VOTER : MEMBER_ROLE_STANDBY;
  }
  return members;
}

static void on_answer(void *context, const struct admin_answer *answer) {
  struct pending_request *pending = context;
  const struct members_answer converted = {.done = answer->status == ADMIN_DONE,
                                           .message = answer->status == ADMIN_UNREACHABLE ? "no response"
                                                                                          : answer->message,
                                           .members = take_members(pending->asker->cluster, &answer->quorum)};
  pending->callback(pending->context, &converted);
  free(pending);
}

void members_ask(struct members_client *asker, size_t asked, const struct members_request *request,
                 members_callback *callback, void *callback_context) {
  static const enum admin_kind kinds[] = {
      [MEMBERS_LOOK] = ADMIN_QUORUM_INFO,       [MEMBERS_ADD] = ADMIN_QUORUM_ADD,
      [MEMBERS_PROMOTE] = ADMIN_QUORUM_PROMOTE, [MEMBERS_DEMOTE] = ADMIN_QUORUM_DEMOTE,
      [MEMBERS_REMOVE] = ADMIN_QUORUM_REMOVE,   [MEMBERS_ELECT] = ADMIN_QUORUM_ELECT};
  struct pending_request *pending = xcalloc(1, sizeof *pending);
  *pending = (struct pending_request){asker, callback, callback_context};
  const bool look = request->verb == MEMBERS_LOOK;
  const struct admin_request admin = {.kind = kinds[request->verb],
                                      .node = look ? 0 : request->node + 1,
                                      .text = request->verb == MEMBERS_ADD ? request->address : NULL};
  master_client_admin(asker->client, asked, &admin, look ? QUERY_TIMEOUT_NS : CHANGE_TIMEOUT_NS, on_answer,
                      pending);
}

/* -- Checking that all nodes report the same members ----------------------------------------------------- */

static void on_watched(void *context, const struct admin_answer *answer) {
  struct watched *watched = context;
  struct members_client *asker = watched->asker;
  struct error error = {0};
  watched->polling = false;
  if (answer->status != ADMIN_DONE || !asker->disagree)
    return;
  const struct members members = take_members(asker->cluster, &answer->quorum);
  if (members_record_take(&asker->record, watched->node, &members, &error))
    return;
  asker->disagree(asker->disagree_context, error.message);
  asker->disagree = NULL;
}

static void on_watch(uv_timer_t *timer) {
  struct members_client *asker = timer->data;
  for (size_t i = 0; asker->disagree && i < cluster_size(asker->cluster); i++) {
    struct watched *watched = &asker->watched[i];
    if (watched->polling || cluster_node_state(asker->cluster, i) != NODE_RUNNING)
      continue;
    watched->polling = true;
    master_client_admin(asker->client, i, &(struct admin_request){.kind = ADMIN_QUORUM_INFO},
                        QUERY_TIMEOUT_NS, on_watched, watched);
  }
}

/* -- Opening and closing --------------------------------------------------------------------------------- */

int members_open(uv_loop_t *loop, struct cluster *cluster, struct tls_context *tls,
                 void (*disagree)(void *context, const char *message), void *context,
                 struct members_client **client, struct error *error) {
  const char *addresses[CLUSTER_NODES_MAX];
  for (size_t i = 0; i < cluster_size(cluster); i++)
    addresses[i] = cluster_client_address(cluster, i);
  const struct master_client_options options = {
      .addresses = addresses, .address_count = cluster_size(cluster), .only_given = true, .tls = tls};
  struct members_client *made = xcalloc(1, sizeof *made);
  const int status = master_client_open(loop, &options, &made->client, error);
  if (status != 0) {
    free(made);
    return status;
  }
  made->cluster = cluster;
  made->disagree = disagree;
  made->disagree_context = context;
  made->handles = 2;
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
    made->watched[i] = (struct watched){.asker = made, .node = i};
  uv_timer_init(loop, &made->timer);
  made->timer.data = made;
  if (!cluster_lacks(cluster, CAN_MEMBERS))
    uv_timer_start(&made->timer, on_watch, WATCH_INTERVAL_MS, WATCH_INTERVAL_MS);
  *client = made;
  return 0;
}

static void part_closed(void *owner) {
  struct members_client *asker = owner;
  if (--asker->handles > 0)
    return;
  void (*closed)(void *) = asker->closed;
  void *closed_context = asker->closed_context;
  free(asker);
  closed(closed_context);
}

static void timer_closed(uv_handle_t *handle) {
  part_closed(handle->data);
}

void members_close(struct members_client *client, void (*closed)(void *context), void *context) {
  client->closed = closed;
  client->closed_context = context;
  client->disagree = NULL;
  master_client_close(client->client, part_closed, client);
  uv_close((uv_handle_t *)&client->timer, timer_closed);
}
