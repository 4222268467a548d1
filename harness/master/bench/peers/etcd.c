/* etcd.c: etcd as a peer system. It runs Debian's package with default settings, one process per node, and
 * uses gRPC clients (grpc.h). etcd's JSON gateway would be simpler but is several times slower, which would
 * be unfair to etcd.
 *
 * All connections go to the leader, which saves etcd a forwarding hop; our own clients also talk to the
 * primary. A create is a put of a new key. Unlike our create, it does not check whether the key exists. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/master/bench/peers/peer.h"
#include "harness/master/bench/peers/wire.h"
#include "systems/clients/etcd_calls.h"

/* The callback of an outstanding call. */
struct etcd_load {
  enum load_kind kind;
  system_done *done;
  void *context;
};

struct system_cluster {
  struct peer peer;
  int port; /* client port of the leader */
  char authority[32];
  struct wires *wires;
  struct grpc **lanes;
  size_t lane_count;
};

/* ---- the nodes ---- */

static const struct peer_query question = {.text = "GET /metrics HTTP/1.0\r\n\r\n",
                                           .leads = {"\netcd_server_is_leader 1\n"},
                                           .serves = "\netcd_server_has_leader 1\n"};

static void etcd_stop(struct system_cluster *cluster) {
  peer_end(&cluster->peer);
  free(cluster);
}

static int etcd_start(const struct system_options *options, struct system_cluster **result,
                      struct error *error) {
  /* Log errors only. etcd warns about every request that takes 100 ms, and that logging would slow it
   * down. */
  static const char *const arguments[] = {"--logger=zap", "--log-level=error", "--log-outputs=stderr", NULL};
  if (peer_need_program("etcd", "etcd", error) != 0)
    return ERR_UNSUPPORTED;
  struct system_cluster *cluster = xcalloc(1, sizeof *cluster);
  int status = peer_start(&cluster->peer, "etcd", options, NULL, arguments, error);
  if (status == 0)
    status = peer_await(&cluster->peer, &question, &cluster->port, error);
  if (status != 0)
    etcd_stop(cluster);
  else
    *result = cluster;
  return status;
}

static size_t etcd_pids(const struct system_cluster *cluster, pid_t pids[CLUSTER_NODES_MAX]) {
  return peer_pids(&cluster->peer, pids);
}

/* ---- connections ---- */

static void on_connected(void *context, size_t index) {
  struct system_cluster *cluster = context;
  (void)index;
  wire_ready(cluster->wires);
}

static const char *on_received(void *context, size_t index, const unsigned char *data, size_t size) {
  struct system_cluster *cluster = context;
  wire_output(cluster->wires, index); /* HTTP/2 settings and window updates may need a reply */
  return grpc_receive(cluster->lanes[index], data, size);
}

static void on_gather(void *context, size_t index, struct bytes *out) {
  struct system_cluster *cluster = context;
  grpc_gather(cluster->lanes[index], out);
}

static const struct wire_handler handler = {
    .connected = on_connected, .received = on_received, .gather = on_gather};

static int etcd_open(struct system_cluster *cluster, size_t lanes,
                     void (*lost)(void *context, const char *why), void *context, struct error *error) {
  int status = peer_await(&cluster->peer, &question, &cluster->port, error);
  if (status != 0)
    return status;
  snprintf(cluster->authority, sizeof cluster->authority, "127.0.0.1:%d", cluster->port);
  cluster->lanes = xcalloc(lanes, sizeof *cluster->lanes);
  cluster->lane_count = lanes;
  for (size_t i = 0; i < lanes; i++)
    cluster->lanes[i] = grpc_new(cluster->authority);
  const struct wires_options options = {.peer = &cluster->peer,
                                        .port = cluster->port,
                                        .count = lanes,
                                        .handler = &handler,
                                        .context = cluster,
                                        .lost = lost,
                                        .lost_context = context};
  return wires_open(&options, &cluster->wires, error);
}

static void on_called(void *context, const struct etcd_answer *answer) {
  struct etcd_load *load = context;
  const char *error = answer->error;
  if (!error && (load->kind == LOAD_STAT || load->kind == LOAD_LIST || load->kind == LOAD_DELETE) &&
      answer->count == 0)
    error = "not-found";
  system_done *done = load->done;
  void *its_context = load->context;
  free(load);
  done(its_context, error);
}

static void etcd_submit(struct system_cluster *cluster, size_t index, const struct system_request *wanted,
                        system_done *done, void *context) {
  static const enum etcd_request_kind kinds[LOAD_KINDS] = {[LOAD_STAT] = ETCD_GET,
                                                           [LOAD_LIST] = ETCD_LIST,
                                                           [LOAD_DELETE] = ETCD_DELETE,
                                                           [LOAD_CREATE] = ETCD_PUT,
                                                           [LOAD_SET] = ETCD_PUT};
  struct etcd_load *load = xmalloc(sizeof *load);
  *load = (struct etcd_load){.kind = wanted->kind, .done = done, .context = context};
  const struct etcd_request request = {.kind = kinds[wanted->kind],
                                       .key = text_of(wanted->path),
                                       .value = text_of(wanted->kind == LOAD_SET ? wanted->value : NULL)};
  etcd_call(cluster->lanes[index], &request, on_called, load);
  wire_output(cluster->wires, index);
}

static void etcd_close(struct system_cluster *cluster) {
  wires_close(cluster->wires);
  cluster->wires = NULL;
  for (size_t i = 0; i < cluster->lane_count; i++)
    grpc_free(cluster->lanes[i]);
  free(cluster->lanes);
  cluster->lanes = NULL;
  cluster->lane_count = 0;
}

const struct bench_system system_etcd = {.name = "etcd",
                                         .kinds = LOAD_BIT(LOAD_CREATE) | LOAD_BIT(LOAD_STAT) |
                                                  LOAD_BIT(LOAD_LIST) | LOAD_BIT(LOAD_DELETE) |
                                                  LOAD_BIT(LOAD_SET) | LOAD_BIT(LOAD_MIXED),
                                         .rate = 20000,
                                         .start = etcd_start,
                                         .stop = etcd_stop,
                                         .pids = etcd_pids,
                                         .open = etcd_open,
                                         .submit = etcd_submit,
                                         .close = etcd_close};
