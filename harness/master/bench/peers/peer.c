#include "harness/master/bench/peers/peer.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "harness/common/program.h"
#include "harness/store/store.h"

#define QUERY_INTERVAL_NS (100 * NS_PER_MS)
#define QUERY_TIMEOUT_S 1
#define READ_SIZE 16384u
#define ANSWER_MAX (1u << 20)

int peer_need_program(const char *peer, const char *program, struct error *error) {
  char *path = program_find(program);
  const bool found = path != NULL;
  free(path);
  return found ? 0
               : error_set(error, ERR_UNSUPPORTED,
                           "--peers: %s needs the program %s, which is not in $PATH: install Debian's "
                           "etcd-server and zookeeper (in Assay's source: ci/setup peers)",
                           peer, program);
}

int peer_start(struct peer *peer, const char *name, const struct system_options *options,
               const char *const *variables, const char *const *arguments, struct error *error) {
  *peer = (struct peer){.options = options, .name = name};
  int status = system_find(name, &peer->system, error);
  const struct cluster_options nodes = {.provider = PROVIDER_HOST,
                                        .nodes = options->nodes,
                                        .system = peer->system,
                                        .variables = variables,
                                        .extra = arguments,
                                        .directory = options->directory};
  if (status == 0)
    status = cluster_new(options->loop, &nodes, &peer->nodes, error);
  for (size_t i = 0; status == 0 && i < options->nodes; i++)
    status = cluster_start(peer->nodes, i, error);
  return status;
}

/* Returns ERR_UNAVAILABLE, with the last lines of the log, if a node has exited. */
static int peer_check(const struct peer *peer, struct error *error) {
  for (size_t i = 0; i < peer->options->nodes; i++) {
    if (cluster_node_state(peer->nodes, i) == NODE_RUNNING)
      continue;
    char ending[128], log[4200];
    const char *node = cluster_node_name(peer->nodes, i);
    process_describe_end(cluster_node_exit_status(peer->nodes, i), ending, sizeof ending);
    snprintf(log, sizeof log, "%s/nodes/%s/log", peer->options->directory, node);
    char *tail = file_tail(log, 5, "  ");
    const int status = error_set(error, ERR_UNAVAILABLE,
                                 "%s-%s exited with %s; last lines of its log:\n"
                                 "%.400s",
                                 peer->name, node, ending, tail[0] ? tail : "  (nothing)");
    free(tail);
    return status;
  }
  return 0;
}

size_t peer_pids(const struct peer *peer, pid_t pids[CLUSTER_NODES_MAX]) {
  size_t count = 0;
  for (size_t i = 0; i < peer->options->nodes; i++)
    if (cluster_node_pid(peer->nodes, i) >= 0)
      pids[count++] = cluster_node_pid(peer->nodes, i);
  return count;
}

void peer_end(struct peer *peer) {
  cluster_free(peer->nodes);
  system_free(peer->system);
  *peer = (struct peer){0};
}

static void pause_for(uv_loop_t *loop, int64_t time_ns) {
  const int64_t until_ns = time_monotonic_ns() + time_ns;
  while (time_monotonic_ns() < until_ns)
    uv_run(loop, UV_RUN_ONCE);
}

/* Sends `question` to a local port and reads the whole response into `answer`, NUL-terminated. Each read
 * blocks for at most a second. Returns false if the connection fails or the read times out. */
static bool query_node(int port, const char *question, struct bytes *answer) {
  const struct sockaddr_in address = {
      .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  const struct timeval timeout = {.tv_sec = QUERY_TIMEOUT_S};
  const size_t size = strlen(question);
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  ssize_t got = -1;
  bytes_clear(answer);
  if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) == 0 &&
      connect(fd, (const struct sockaddr *)&address, sizeof address) == 0 &&
      send(fd, question, size, MSG_NOSIGNAL) == (ssize_t)size)
    do {
      got = recv(fd, bytes_reserve(answer, READ_SIZE), READ_SIZE, 0);
      answer->size += got > 0 ? (size_t)got : 0;
    } while (got > 0 && answer->size < ANSWER_MAX);
  if (fd >= 0)
    close(fd);
  bytes_append_u8(answer, 0);
  return got >= 0;
}

static bool find_leader(const struct peer *peer, const struct peer_query *question, int *leader) {
  struct bytes answer = {0};
  size_t leaders = 0, serving = 0;
  for (size_t i = 0; i < peer->options->nodes; i++) {
    const int port = atoi(strrchr(cluster_client_address(peer->nodes, i), ':') + 1);
    if (!query_node(port, question->text, &answer))
      continue;
    const char *response = (const char *)answer.data;
    if (strstr(response, question->leads[0]) ||
        (question->leads[1] && strstr(response, question->leads[1]))) {
      *leader = port;
      leaders++;
    }
    serving += strstr(response, question->serves) != NULL;
  }
  bytes_free(&answer);
  return leaders == 1 && serving == peer->options->nodes;
}

int peer_await(struct peer *peer, const struct peer_query *question, int *port, struct error *error) {
  const int64_t until_ns = time_monotonic_ns() + SYSTEM_START_WITHIN_NS;
  while (!find_leader(peer, question, port)) {
    const int status = peer_check(peer, error);
    if (status != 0)
      return status;
    if (*peer->options->interrupted)
      return error_set(error, ERR_UNAVAILABLE, "interrupted");
    if (time_monotonic_ns() > until_ns)
      return error_set(error, ERR_TIMEOUT, "%s did not elect a leader within %d s; its logs are in %s",
                       peer->name, (int)(SYSTEM_START_WITHIN_NS / NS_PER_S), peer->options->directory);
    pause_for(peer->options->loop, QUERY_INTERVAL_NS);
  }
  return 0;
}
