#include "harness/run/runner/inspector.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/process/sockets.h"

#define SURVEY_INTERVAL_NS (500 * NS_PER_MS)
/* After this time a survey is no longer believed, unless its successor is in progress. */
#define SURVEY_LIFETIME_NS (2 * SURVEY_INTERVAL_NS)
#define NAMESPACES_MAX 16 /* for each node */

/* ---- The survey's thread ---- */

struct networks {
  ino_t inodes[NAMESPACES_MAX];
  size_t count;
};

/* Returns the inode of the network namespace of a process, or 0. */
static ino_t network_of(pid_t pid) {
  char link[64];
  struct stat info;
  snprintf(link, sizeof link, "/proc/%d/ns/net", (int)pid);
  return stat(link, &info) == 0 ? info.st_ino : 0;
}

static bool has_network(const struct networks *networks, ino_t inode) {
  for (size_t i = 0; i < networks->count; i++)
    if (networks->inodes[i] == inode)
      return true;
  return false;
}

/* Returns the index of the node in whose directory the process works, or the number of nodes. */
static size_t node_by_directory(const struct inspector *inspector, pid_t pid) {
  char link[64], target[PATH_MAX + 1], directory[PATH_MAX];
  snprintf(link, sizeof link, "/proc/%d/cwd", (int)pid);
  const ssize_t length = readlink(link, target, PATH_MAX);
  if (length <= 0)
    return inspector->count;
  target[length] = '/';
  for (size_t node = 0; node < inspector->count; node++) {
    snprintf(directory, sizeof directory, "%s/nodes/%s/", inspector->run, inspector->nodes[node].name);
    const size_t prefix = strlen(directory);
    if ((size_t)length + 1 >= prefix && memcmp(target, directory, prefix) == 0)
      return node;
  }
  return inspector->count;
}

static void add_sockets(const struct inspector *inspector, struct inspector_node *node, pid_t pid) {
  const unsigned kinds =
      SOCKET_LISTENER | (inspector->topics & SURVEY_RETRANSMISSIONS ? SOCKET_CONNECTION : 0);
  const struct sockets sockets = sockets_near_process(pid, kinds);
  const int64_t now_ns = time_monotonic_ns();
  for (size_t i = 0; i < sockets.count; i++) {
    const struct socket_entry *socket = &sockets.items[i];
    node->found.listens |= socket->kind == SOCKET_LISTENER && socket->port == node->port;
    node->found.listens_anywhere |= socket->kind == SOCKET_LISTENER;
    if (socket->retransmit_ns > 0 && !socket->is_closing)
      node->found.retransmit_ns = MAX(node->found.retransmit_ns, now_ns + socket->retransmit_ns);
  }
  free(sockets.items);
}

static pid_t next_process(DIR *processes) {
  return (pid_t)directory_next_number(processes);
}

static void find_sockets(struct inspector *inspector, DIR *processes, struct networks *networks) {
  for (pid_t pid; (pid = next_process(processes)) != 0;) {
    const size_t node = node_by_directory(inspector, pid);
    const ino_t network = node < inspector->count ? network_of(pid) : 0;
    if (network == 0 || networks[node].count == NAMESPACES_MAX || has_network(&networks[node], network))
      continue;
    networks[node].inodes[networks[node].count++] = network;
    add_sockets(inspector, &inspector->nodes[node], pid);
    if (inspector->topics & SURVEY_WORK)
      work_add_network(&inspector->nodes[node].found.work, pid);
  }
}

static void find_work(struct inspector *inspector, DIR *processes, const struct networks *networks) {
  const ino_t own = network_of(getpid());
  for (pid_t pid; (pid = next_process(processes)) != 0;) {
    const size_t owner = node_by_directory(inspector, pid);
    const ino_t network = network_of(pid);
    for (size_t node = 0; node < inspector->count; node++)
      if (node == owner || (network != own && has_network(&networks[node], network)))
        work_add_process(&inspector->nodes[node].found.work, pid);
  }
  for (struct inspector_node *node = inspector->nodes; node < inspector->nodes + inspector->count; node++) {
    char directory[PATH_MAX];
    snprintf(directory, sizeof directory, "%s/nodes/%s", inspector->run, node->name);
    work_add_files(&node->found.work, directory, &node->log);
  }
}

/* The clients are in this process's namespace. A request still arrives after its client has given up and
 * closed the connection. */
static void find_late_requests(struct inspector *inspector) {
  const struct sockets sockets = sockets_of_network(-1, SOCKET_CONNECTION);
  int64_t latest_ns = 0;
  for (size_t i = 0; i < sockets.count; i++)
    latest_ns = MAX(latest_ns, sockets.items[i].retransmit_ns);
  inspector->clients_retransmit_ns = latest_ns > 0 ? time_monotonic_ns() + latest_ns : 0;
  free(sockets.items);
}

static void look(uv_work_t *job) {
  struct inspector *inspector = CONTAINER_OF(job, struct inspector, job);
  struct networks networks[CLUSTER_NODES_MAX] = {0};
  if (inspector->topics & SURVEY_CLIENTS)
    find_late_requests(inspector);
  DIR *processes = opendir("/proc");
  if (!processes)
    return;
  find_sockets(inspector, processes, networks);
  rewinddir(processes);
  if (inspector->topics & SURVEY_WORK)
    find_work(inspector, processes, networks);
  closedir(processes);
}

/* ---- The loop's thread ---- */

static void start(struct inspector *inspector);

static void on_looked(uv_work_t *job, int status) {
  struct inspector *inspector = CONTAINER_OF(job, struct inspector, job);
  assert(status == 0 && inspector->is_running);
  const unsigned topics = inspector->topics;
  inspector->is_running = false;
  inspector->topics = 0;
  inspector->ended_ns = time_monotonic_ns();
  for (struct inspector_node *node = inspector->nodes; node < inspector->nodes + inspector->count; node++) {
    node->view = node->found;
    node->has_listened |= node->view.listens;
    node->view.listens &= !inspector->is_outdated;
  }
  if (inspector->is_outdated || inspector->wanted != 0)
    start(inspector);
  if (topics != 0)
    inspector->done(inspector->context, topics);
}

static void start(struct inspector *inspector) {
  assert(!inspector->is_running);
  for (size_t i = 0; i < inspector->count; i++)
    inspector->nodes[i].found = (struct node_view){};
  inspector->is_outdated = false;
  inspector->topics = inspector->wanted;
  inspector->wanted = 0;
  inspector->is_running = true;
  const int status = uv_queue_work(inspector->loop, &inspector->job, look, on_looked);
  assert(status == 0);
}

void inspector_add_node(struct inspector *inspector, const char *name, const char *address) {
  assert(inspector->count < CLUSTER_NODES_MAX && !inspector->is_running);
  struct inspector_node *node = &inspector->nodes[inspector->count++];
  const char *colon = strrchr(address, ':');
  snprintf(node->name, sizeof node->name, "%s", name);
  node->port = colon ? (int)strtol(colon + 1, NULL, 10) : 0;
}

bool inspector_listens(struct inspector *inspector, size_t node) {
  assert(node < inspector->count);
  const int64_t age_ns = time_monotonic_ns() - inspector->ended_ns;
  if (!inspector->is_running && age_ns >= SURVEY_LIFETIME_NS)
    inspector_forget(inspector);
  if (!inspector->is_running && age_ns >= SURVEY_INTERVAL_NS)
    start(inspector);
  return inspector->nodes[node].view.listens;
}

bool inspector_is_closed(const struct inspector *inspector, size_t index) {
  const struct inspector_node *node = &inspector->nodes[index];
  return node->has_listened ? !node->view.listens : !node->view.listens_anywhere;
}

void inspector_forget(struct inspector *inspector) {
  for (size_t i = 0; i < inspector->count; i++)
    inspector->nodes[i].view.listens = false;
  if (inspector->is_running)
    inspector->is_outdated = true;
  else if (inspector->ended_ns != 0) /* Otherwise the run has not needed a survey so far. */
    start(inspector);
}

void inspector_request(struct inspector *inspector, unsigned topics) {
  inspector->wanted |= topics;
  if (!inspector->is_running)
    start(inspector);
}

bool inspector_is_pending(const struct inspector *inspector, enum inspector_topic topic) {
  return (inspector->topics | inspector->wanted) & topic;
}

void inspector_free(struct inspector *inspector) {
  assert(!inspector->is_running);
  for (size_t i = 0; i < inspector->count; i++)
    log_reader_free(&inspector->nodes[i].log);
}
