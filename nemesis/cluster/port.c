#include "nemesis/cluster/port.h"

#include <dirent.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <unistd.h>

#include "nemesis/link/network.h"

static ino_t find_listener(const char *table, int port) {
  FILE *file = fopen(table, "re");
  ino_t found = 0;
  for (char line[512]; file && found == 0 && fgets(line, sizeof line, file);) {
    unsigned local_port, state;
    unsigned long inode;
    if (sscanf(line, "%*d: %*[0-9A-F]:%x %*s %x %*s %*s %*s %*s %*s %lu", &local_port, &state, &inode) != 3)
      continue;
    if (state != TCP_LISTEN) /* Linux lists the listening sockets first. */
      break;
    found = local_port == (unsigned)port ? inode : 0;
  }
  if (file)
    fclose(file);
  return found;
}

ino_t port_listener(const struct cluster_node *node) {
  assert(node->cluster->local);
  const int home = node->network >= 0 ? network_open_own(NULL) : -1;
  if (home >= 0)
    network_enter(node->network);
  const ino_t found = find_listener("/proc/thread-self/net/tcp", node->client_port)
                          ?: find_listener("/proc/thread-self/net/tcp6", node->client_port);
  if (home >= 0) {
    network_enter(home);
    close(home);
  }
  return found;
}

/* Returns 0 if the process has exited. */
static pid_t parent_of(pid_t pid) {
  char line[256];
  int parent = 0;
  snprintf(line, sizeof line, "/proc/%d/status", (int)pid);
  FILE *file = fopen(line, "re");
  if (!file)
    return 0;
  while (fgets(line, sizeof line, file) && sscanf(line, "PPid: %d", &parent) != 1)
    continue;
  fclose(file);
  return parent;
}

static bool is_reached(const struct process *process, pid_t pid) {
  if (process->reach == REACH_GROUP)
    return getpgid(pid) == process->pid;
  while (process->reach == REACH_NAMESPACE && pid > 0 && pid != process->pid)
    pid = parent_of(pid);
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

pid_t port_holder(const struct cluster_node *node, ino_t listener) {
  assert(listener != 0);
  DIR *processes = node->pid >= 0 ? opendir("/proc") : NULL;
  if (!processes)
    return 0;
  pid_t holder = 0;
  for (const struct dirent *entry; holder == 0 && (entry = readdir(processes));) {
    const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
    holder = pid > 0 && is_reached(&node->process, pid) && may_hold(pid, listener) ? pid : 0;
  }
  closedir(processes);
  return holder;
}
