/* zookeeper.c: ZooKeeper as a peer system. It runs Debian's package with the settings that it ships, one
 * process per node, and uses clients of its native protocol (zookeeper_calls.h).
 *
 * All connections go to the leader, which saves ZooKeeper a forwarding hop; our own clients also talk to the
 * primary. ZooKeeper's sync does not confirm leadership with a majority, so its reads are slightly weaker
 * than linearizable. That favours ZooKeeper. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/cluster/reference/zookeeper.h"
#include "harness/master/bench/peers/peer.h"
#include "harness/master/bench/peers/wire.h"
#include "systems/clients/zookeeper_calls.h"

#define WAKE_EVERY_MS 5000 /* keeps idle sessions alive */

/* The callback of an outstanding call. */
struct zk_load {
  system_done *done;
  void *context;
};

struct system_cluster {
  struct peer peer;
  int port; /* client port of the leader */
  struct wires *wires;
  struct zookeeper_calls **lanes; /* an entry is NULL until its connection is established */
  size_t lane_count;
  uv_timer_t waking;
  bool wakes;
};

/* ---- the nodes ---- */

static const struct peer_query question = {
    .text = "srvr", .leads = {"\nMode: leader", "\nMode: standalone"}, .serves = "\nMode: "};

static void zk_stop(struct system_cluster *cluster) {
  peer_end(&cluster->peer);
  free(cluster);
}

/* Starts ZooKeeper. The settings match the package's zoo.cfg, except that more than 60 clients may connect
 * from one address. The heap size is the one in the upstream zkServer.sh. */
static int zk_start(const struct system_options *options, struct system_cluster **result,
                    struct error *error) {
  static const char *const variables[] = {"ZOOKEEPER_SETTINGS=tickTime=2000 initLimit=10 syncLimit=5",
                                          "ZOOKEEPER_JAVA=-Xmx1000m", NULL};
  if (zookeeper_installed(error) != 0)
    return ERR_UNSUPPORTED;
  struct system_cluster *cluster = xcalloc(1, sizeof *cluster);
  int status = peer_start(&cluster->peer, "zookeeper", options, variables, NULL, error);
  if (status == 0)
    status = peer_await(&cluster->peer, &question, &cluster->port, error);
  if (status != 0)
    zk_stop(cluster);
  else
    *result = cluster;
  return status;
}

static size_t zk_pids(const struct system_cluster *cluster, pid_t pids[CLUSTER_NODES_MAX]) {
  return peer_pids(&cluster->peer, pids);
}

/* ---- connections ---- */

static void on_connected(void *context, size_t index) {
  struct system_cluster *cluster = context;
  cluster->lanes[index] = zookeeper_calls_new();
}

static const char *on_received(void *context, size_t index, const unsigned char *frame, size_t size) {
  struct system_cluster *cluster = context;
  struct zookeeper_calls *calls = cluster->lanes[index];
  const bool ready = zookeeper_calls_ready(calls);
  const char *why = zookeeper_calls_receive(calls, frame, size);
  if (!why && !ready)
    wire_ready(cluster->wires);
  return why;
}

static void on_gather(void *context, size_t index, struct bytes *out) {
  const struct system_cluster *cluster = context;
  zookeeper_calls_gather(cluster->lanes[index], time_monotonic_ns(), out);
}

static const struct wire_handler handler = {
    .connected = on_connected, .measure = jute_frame, .received = on_received, .gather = on_gather};

static void on_wake(uv_timer_t *timer) {
  struct system_cluster *cluster = timer->data;
  for (size_t i = 0; i < cluster->lane_count; i++)
    if (cluster->lanes[i])
      wire_output(cluster->wires, i);
}

static int zk_open(struct system_cluster *cluster, size_t lanes, void (*lost)(void *context, const char *why),
                   void *context, struct error *error) {
  int status = peer_await(&cluster->peer, &question, &cluster->port, error);
  if (status != 0)
    return status;
  cluster->lanes = xcalloc(lanes, sizeof *cluster->lanes);
  cluster->lane_count = lanes;
  uv_timer_init(cluster->peer.options->loop, &cluster->waking);
  cluster->waking.data = cluster;
  cluster->wakes = true;
  uv_timer_start(&cluster->waking, on_wake, WAKE_EVERY_MS, WAKE_EVERY_MS);
  const struct wires_options options = {.peer = &cluster->peer,
                                        .port = cluster->port,
                                        .count = lanes,
                                        .handler = &handler,
                                        .context = cluster,
                                        .lost = lost,
                                        .lost_context = context};
  return wires_open(&options, &cluster->wires, error);
}

/* Callback for make_directories(), which creates the parents of a file ("/3-0", then "/3-0/0"). Errors are
 * ignored because a parent may already exist. */
static void ignore(void *context, int32_t error, struct text value) {
  (void)context, (void)error, (void)value;
}

static void make_directories(struct zookeeper_calls *calls, const char *path) {
  for (const char *slash = strchr(path + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
    char directory[128];
    snprintf(directory, sizeof directory, "%.*s", (int)(slash - path), path);
    zookeeper_call(calls,
                   &(struct zookeeper_request){.operation = JUTE_CREATE, .path = directory, .value = ""},
                   ignore, NULL);
  }
}

static void on_called(void *context, int32_t error, struct text value) {
  const struct zk_load load = *(struct zk_load *)context;
  (void)value;
  free(context);
  load.done(load.context, jute_error_name(error));
}

static void zk_submit(struct system_cluster *cluster, size_t index, const struct system_request *wanted,
                      system_done *done, void *context) {
  static const enum jute_operation operations[LOAD_KINDS] = {[LOAD_CREATE] = JUTE_CREATE,
                                                             [LOAD_STAT] = JUTE_GET,
                                                             [LOAD_LIST] = JUTE_CHILDREN,
                                                             [LOAD_DELETE] = JUTE_DELETE,
                                                             [LOAD_SET] = JUTE_SET};
  struct zk_load *load = xmalloc(sizeof *load);
  *load = (struct zk_load){done, context};
  if (wanted->new_directory)
    make_directories(cluster->lanes[index], wanted->path);
  const struct zookeeper_request request = {.operation = operations[wanted->kind],
                                            .path = wanted->path,
                                            .value = wanted->kind == LOAD_SET ? wanted->value : "",
                                            .sync = wanted->kind == LOAD_STAT || wanted->kind == LOAD_LIST};
  zookeeper_call(cluster->lanes[index], &request, on_called, load);
  wire_output(cluster->wires, index);
}

static void on_waking_closed(uv_handle_t *timer) {
  ((struct system_cluster *)timer->data)->wakes = false;
}

static void zk_close(struct system_cluster *cluster) {
  if (cluster->wakes)
    uv_close((uv_handle_t *)&cluster->waking, on_waking_closed);
  wires_close(cluster->wires);
  cluster->wires = NULL;
  while (cluster->wakes)
    uv_run(cluster->peer.options->loop, UV_RUN_ONCE);
  for (size_t i = 0; i < cluster->lane_count; i++)
    zookeeper_calls_free(cluster->lanes[i]);
  free((void *)cluster->lanes);
  cluster->lanes = NULL;
  cluster->lane_count = 0;
}

const struct bench_system system_zookeeper = {.name = "zookeeper",
                                              .kinds = LOAD_BIT(LOAD_CREATE) | LOAD_BIT(LOAD_STAT) |
                                                       LOAD_BIT(LOAD_LIST) | LOAD_BIT(LOAD_DELETE) |
                                                       LOAD_BIT(LOAD_SET) | LOAD_BIT(LOAD_MIXED),
                                              .rate = 30000,
                                              .start = zk_start,
                                              .stop = zk_stop,
                                              .pids = zk_pids,
                                              .open = zk_open,
                                              .submit = zk_submit,
                                              .close = zk_close};
