#include "nemesis/cluster/port.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/process/sockets.h"
#include "base/process/status.h"

/* Returns the listeners on `port`, or all if that is 0. */
static struct sockets listeners_of(const struct cluster_node *node, int port) {
  assert(node->cluster->local);
  struct sockets found = sockets_of_network(node->network, SOCKET_LISTENER);
  size_t kept = 0;
  for (size_t i = 0; i < found.count; i++)
    if (port == 0 || found.items[i].port == port)
      found.items[kept++] = found.items[i];
  found.count = kept;
  return found;
}

ino_t port_listener(const struct cluster_node *node, int port) {
  assert(port > 0 || node->network >= 0);
  const struct sockets found = listeners_of(node, port);
  const ino_t inode = found.count > 0 ? found.items[0].inode : 0;
  free(found.items);
  return inode;
}

/* Clients use IPv4, and are on no node. */
static bool is_client(const struct cluster *cluster, in_addr_t peer) {
  for (size_t i = 0; i < cluster->size; i++)
    if (peer == inet_addr(cluster->nodes[i].host))
      return false;
  return peer != 0 && ntohl(peer) >> 24 != IN_LOOPBACKNET;
}

int port_of_clients(const struct cluster_node *node) {
  if (node->network < 0)
    return 0;
  const struct sockets listeners = listeners_of(node, 0),
                       connections = sockets_of_network(node->network, SOCKET_CONNECTION);
  int busiest = 0;
  size_t most = 0;
  for (size_t i = 0; i < listeners.count; i++) {
    size_t clients = 0;
    for (size_t k = 0; k < connections.count; k++)
      clients += connections.items[k].port == listeners.items[i].port &&
                 is_client(node->cluster, connections.items[k].peer);
    if (clients > most) {
      most = clients;
      busiest = listeners.items[i].port;
    }
  }
  free(listeners.items);
  free(connections.items);
  return busiest;
}

static bool is_reached(const struct process *process, pid_t pid) {
  if (process->reach == REACH_GROUP)
    return getpgid(pid) == process->pid;
  while (process->reach == REACH_NAMESPACE && pid > 0 && pid != process->pid)
    pid = (pid_t)process_status_number(pid, "PPid");
  return pid == process->pid;
}

/* Reads the links without following them, because a paused file server would block that. */
static bool may_hold(pid_t pid, ino_t socket) {
  char path[64], wanted[64], target[64];
  snprintf(path, sizeof path, "/proc/%d/fd", (int)pid);
  const int size = snprintf(wanted, sizeof wanted, "socket:[%lu]", (unsigned long)socket);
  DIR *descriptors = opendir(path);
  if (!descriptors)
    return errno == EACCES;
  bool holds = false;
  for (const struct dirent *entry; !holds && (entry = readdir(descriptors));) {
    const ssize_t got = readlinkat(dirfd(descriptors), entry->d_name, target, sizeof target);
    holds = got < 0 ? errno == EACCES : got == size && memcmp(target, wanted, (size_t)size) == 0;
  }
  closedir(descriptors);
  return holds;
}

/* Returns a process that the node's signals reach, that passes `test` if there is one, and that may hold one
 * of the sockets, or 0. */
static pid_t find_holder(const struct cluster_node *node, const struct sockets *sockets,
                         bool (*test)(pid_t pid)) {
  DIR *processes = node->pid >= 0 ? opendir("/proc") : NULL;
  if (!processes)
    return 0;
  pid_t holder = 0;
  for (const struct dirent *entry; holder == 0 && (entry = readdir(processes));) {
    const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
    const bool is_candidate = pid > 0 && is_reached(&node->process, pid) && (!test || test(pid));
    for (size_t i = 0; is_candidate && holder == 0 && i < sockets->count; i++)
      holder = may_hold(pid, sockets->items[i].inode) ? pid : 0;
  }
  closedir(processes);
  return holder;
}

pid_t port_holder(const struct cluster_node *node, ino_t listener) {
  assert(listener != 0);
  return find_holder(node, &(struct sockets){&(struct socket_entry){.inode = listener}, 1}, NULL);
}

pid_t port_find_server(const struct cluster_node *node, int port, bool (*test)(pid_t pid)) {
  const struct sockets sockets = listeners_of(node, port);
  const pid_t server = find_holder(node, &sockets, test);
  free(sockets.items);
  return server;
}
