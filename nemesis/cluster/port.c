#include "nemesis/cluster/port.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/process/status.h"
#include "nemesis/link/network.h"

#define LISTENERS_MAX 256

struct listeners {
  struct listener {
    int port;
    ino_t inode;
    size_t clients; /* Open or recently closed connections that no node made */
  } items[LISTENERS_MAX];
  size_t count;
};

/* `address` is hexadecimal, as in /proc. Clients use IPv4, which is the end of a mapped address. */
static bool is_client(const struct cluster *cluster, const char *address) {
  const bool is_mapped = strlen(address) == 32 && memmem(address + 16, 8, "FFFF", 4);
  const in_addr_t peer = (in_addr_t)strtoul(address + (is_mapped ? 24 : 0), NULL, 16);
  for (size_t i = 0; i < cluster->size; i++)
    if (peer == inet_addr(cluster->nodes[i].host))
      return false;
  return (is_mapped || strlen(address) == 8) && ntohl(peer) >> 24 != IN_LOOPBACKNET;
}

/* Adds the listeners on `port`. If that is 0, adds all and counts their clients. Linux lists listeners first.
 */
static void read_table(const char *table, const struct cluster *cluster, int port, struct listeners *found) {
  FILE *file = fopen(table, "re");
  for (char line[512], peer[33]; file && fgets(line, sizeof line, file);) {
    unsigned local_port, state;
    unsigned long inode;
    if (sscanf(line, "%*d: %*[0-9A-F]:%x %32[0-9A-F]:%*x %x %*s %*s %*s %*s %*s %lu", &local_port, peer,
               &state, &inode) != 4)
      continue;
    if (state == TCP_LISTEN && (port == 0 || port == (int)local_port) && found->count < LISTENERS_MAX)
      found->items[found->count++] = (struct listener){(int)local_port, inode};
    if (port != 0 && (state != TCP_LISTEN || found->count > 0))
      break;
    for (size_t i = 0; state != TCP_LISTEN && i < found->count; i++)
      found->items[i].clients += found->items[i].port == (int)local_port && is_client(cluster, peer);
  }
  if (file)
    fclose(file);
}

/* Adds the listeners on `port`, or all if that is 0. Returns false if the kernel lacks sock_diag. A read of
 * /proc walks all connections of the machine instead, which can hold the nemesis up for seconds on a busy
 * one. */
static bool query_listeners(uint8_t family, int port, struct listeners *found) {
  const struct {
    struct nlmsghdr header;
    struct inet_diag_req_v2 body;
  } request = {
      {sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | NLM_F_DUMP},
      {family, IPPROTO_TCP, .idiag_states = 1 << TCP_LISTEN, .id.idiag_sport = htons((uint16_t)port)}};
  const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (fd < 0)
    return false;
  struct nlmsghdr buffer[512];
  bool is_over = send(fd, &request, sizeof request, 0) != sizeof request, is_complete = false;
  for (ssize_t size; !is_over && (size = TEMP_FAILURE_RETRY(recv(fd, buffer, sizeof buffer, 0))) > 0;)
    for (const struct nlmsghdr *message = buffer; !is_over && NLMSG_OK(message, size);
         message = NLMSG_NEXT(message, size)) {
      const struct inet_diag_msg *listener = NLMSG_DATA(message);
      is_over = message->nlmsg_type != SOCK_DIAG_BY_FAMILY;
      is_complete = message->nlmsg_type == NLMSG_DONE && *(const int *)NLMSG_DATA(message) == 0;
      if (!is_over && (port == 0 || port == ntohs(listener->id.idiag_sport)) && found->count < LISTENERS_MAX)
        found->items[found->count++] =
            (struct listener){ntohs(listener->id.idiag_sport), listener->idiag_inode};
    }
  close(fd);
  return is_complete;
}

static struct listeners listeners_of(const struct cluster_node *node, int port, bool counts_clients) {
  assert(node->cluster->local);
  struct listeners found = {0};
  const int home = node->network >= 0 ? network_open_own(NULL) : -1;
  if (home >= 0)
    network_enter(node->network);
  if (counts_clients || !query_listeners(AF_INET, port, &found) || !query_listeners(AF_INET6, port, &found)) {
    found.count = 0;
    read_table("/proc/thread-self/net/tcp", node->cluster, port, &found);
    if (port == 0 || found.count == 0)
      read_table("/proc/thread-self/net/tcp6", node->cluster, port, &found);
  }
  if (home >= 0) {
    network_enter(home);
    close(home);
  }
  return found;
}

ino_t port_listener(const struct cluster_node *node, int port) {
  assert(port > 0 || node->network >= 0);
  return listeners_of(node, port, false).items[0].inode;
}

int port_of_clients(const struct cluster_node *node) {
  if (node->network < 0)
    return 0;
  const struct listeners found = listeners_of(node, 0, true);
  struct listener busiest = {0};
  for (size_t i = 0; i < found.count; i++)
    if (found.items[i].clients > busiest.clients)
      busiest = found.items[i];
  return busiest.port;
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
static pid_t find_holder(const struct cluster_node *node, const struct listeners *sockets,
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
  return find_holder(node, &(struct listeners){.items = {{.inode = listener}}, .count = 1}, NULL);
}

pid_t port_find_server(const struct cluster_node *node, int port, bool (*test)(pid_t pid)) {
  const struct listeners sockets = listeners_of(node, port, false);
  return find_holder(node, &sockets, test);
}
