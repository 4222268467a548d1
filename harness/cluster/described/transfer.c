/* transfer.c: the states of a leadership transfer (see transfer.h).
 *
 *   requested ──▶ sent to the primary's client ──another node is primary──▶ done
 *                          └──refused, or 5 s pass──▶ failed; the caller may retry */
#include "harness/cluster/described/transfer.h"

#include <stdio.h>
#include <stdlib.h>

#include "workloads/adapter.h"

#define WITHIN_NS (5 * NS_PER_S)

struct transfer_client {
  struct leader_transfer *transfer;
  /* This node has not yet responded to a "transfer" query. The flag stays set even if that transfer has
   * ended. */
  bool busy;
};

struct leader_transfer {
  uv_loop_t *loop;
  const struct system_description *system;
  struct cluster *cluster;
  const char *const *addresses;
  struct adapter *adapter; /* opened on first use */
  struct transfer_client clients[CLUSTER_NODES_MAX];
  int primary;
  /* The transfer in progress. */
  members_callback *callback; /* NULL if no transfer is in progress */
  void *context;
  size_t from;
  int64_t deadline_ns;
};

static void answer(const struct leader_transfer *transfer, members_callback *callback, void *context,
                   bool done, const char *message) {
  struct members_answer answer = {
      .done = done, .message = message, .members = {.leader = transfer->primary, .committed = true}};
  for (size_t i = 0; i < cluster_initial_size(transfer->cluster); i++)
    answer.members.member_roles[i] = MEMBER_ROLE_VOTER;
  callback(context, &answer);
}

static void end(struct leader_transfer *transfer, bool done, const char *message) {
  members_callback *callback = transfer->callback;
  transfer->callback = NULL;
  if (callback)
    answer(transfer, callback, transfer->context, done, message);
}

static void on_reply(void *context, const struct reply *reply) {
  struct transfer_client *client = context;
  struct leader_transfer *transfer = client->transfer;
  char why[200];
  client->busy = false;
  if (reply->outcome != OUTCOME_FAIL || &transfer->clients[transfer->from] != client)
    return; /* the transfer may still take effect */
  text_format(why, sizeof why, "%s refused: %.*s", cluster_node_name(transfer->cluster, transfer->from),
              (int)reply->answer.value.size, reply->answer.value.data ? reply->answer.value.data : "");
  end(transfer, false, why);
}

static void start_transfer(struct leader_transfer *transfer, size_t from, size_t to) {
  const int64_t within_ns = system_scale_ns(transfer->system, WITHIN_NS);
  char name[16];
  snprintf(name, sizeof name, "\"%s\"", cluster_node_name(transfer->cluster, to));
  const struct request request = {
      .args = {.kind = OPERATION_CALL, .function = text_of("transfer"), .value = text_of(name)}};
  if (!transfer->adapter)
    transfer->adapter = adapter_open_questions(transfer->loop, transfer->system, transfer->addresses,
                                               cluster_size(transfer->cluster), within_ns);
  transfer->from = from;
  transfer->deadline_ns = time_running_ns() + within_ns;
  transfer->clients[from] = (struct transfer_client){transfer, true};
  adapter_submit(transfer->adapter, from, &request, on_reply, &transfer->clients[from]);
}

/* Returns why a request to `node` must be refused, or NULL if it can proceed. */
static const char *refusal_of(const struct leader_transfer *transfer, size_t node,
                              const struct members_request *request) {
  if (request->verb == MEMBERS_LOOK)
    return transfer->primary < 0 ? "no node reports being the primary" : NULL;
  if (request->verb != MEMBERS_ELECT)
    return "this system does not support membership changes";
  return transfer->clients[node].busy ? "the node has not responded to the previous request yet" : NULL;
}

void transfer_ask(struct leader_transfer *transfer, size_t node, const struct members_request *request,
                  members_callback *callback, void *callback_context) {
  const char *refused = refusal_of(transfer, node, request);
  if (refused || request->verb == MEMBERS_LOOK) {
    answer(transfer, callback, callback_context, !refused, refused);
    return;
  }
  transfer->callback = callback;
  transfer->context = callback_context;
  start_transfer(transfer, node, request->node);
}

void transfer_note_primary(struct leader_transfer *transfer, int primary) {
  char why[64];
  transfer->primary = primary;
  if (!transfer->callback)
    return;
  snprintf(why, sizeof why, "%s is still the primary", cluster_node_name(transfer->cluster, transfer->from));
  if (primary >= 0 && primary != (int)transfer->from)
    end(transfer, true, NULL);
  else if (time_running_ns() >= transfer->deadline_ns)
    end(transfer, false, primary < 0 ? "there is no primary" : why);
}

bool transfer_is_waiting(const struct leader_transfer *transfer) {
  return transfer->callback != NULL;
}

struct leader_transfer *transfer_open(uv_loop_t *loop, const struct system_description *system,
                                      struct cluster *cluster, const char *const *addresses) {
  struct leader_transfer *transfer = xcalloc(1, sizeof *transfer);
  *transfer = (struct leader_transfer){
      .loop = loop, .system = system, .cluster = cluster, .addresses = addresses, .primary = -1};
  return transfer;
}

void transfer_close(struct leader_transfer *transfer) {
  if (!transfer)
    return;
  end(transfer, false, "no response");
  adapter_close(transfer->adapter);
  free(transfer);
}
