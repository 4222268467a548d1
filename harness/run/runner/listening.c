#include "harness/run/runner/listening.h"

#include <dirent.h>
#include <limits.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SURVEY_INTERVAL_NS (500 * NS_PER_MS)
/* After this time a survey is no longer believed, unless its successor is in progress. */
#define SURVEY_LIFETIME_NS (2 * SURVEY_INTERVAL_NS)
#define NAMESPACES_MAX 16 /* for each node */

/* ---- The survey's thread ---- */

/* Returns the index of the node in whose directory the process works, or the number of nodes. */
static size_t node_of(const struct listening *listening, const char *pid) {
  char link[300], target[PATH_MAX + 1], directory[PATH_MAX];
  snprintf(link, sizeof link, "/proc/%s/cwd", pid);
  const ssize_t length = readlink(link, target, PATH_MAX);
  if (length <= 0)
    return listening->count;
  target[length] = '/';
  for (size_t node = 0; node < listening->count; node++) {
    snprintf(directory, sizeof directory, "%s/nodes/%s/", listening->run, listening->nodes[node].name);
    const size_t prefix = strlen(directory);
    if ((size_t)length + 1 >= prefix && memcmp(target, directory, prefix) == 0)
      return node;
  }
  return listening->count;
}

struct network_namespaces {
  ino_t inodes[NAMESPACES_MAX];
  size_t count;
};

/* Returns true, and adds it to `seen`, if the network namespace of the process is new. */
static bool has_new_namespace(const char *pid, struct network_namespaces *seen) {
  char link[300];
  struct stat info;
  snprintf(link, sizeof link, "/proc/%s/ns/net", pid);
  if (seen->count == NAMESPACES_MAX || stat(link, &info) != 0)
    return false;
  for (size_t i = 0; i < seen->count; i++)
    if (seen->inodes[i] == info.st_ino)
      return false;
  seen->inodes[seen->count++] = info.st_ino;
  return true;
}

static bool has_listener(const char *pid, const char *table, unsigned long port) {
  char line[512];
  snprintf(line, sizeof line, "/proc/%s/net/%s", pid, table);
  FILE *file = fopen(line, "re");
  if (!file)
    return false;
  bool found = false;
  while (!found && fgets(line, sizeof line, file)) {
    unsigned local_port, state;
    if (sscanf(line, "%*d: %*[0-9A-F]:%x %*s %x", &local_port, &state) != 2)
      continue;
    if (state != TCP_LISTEN) /* Linux lists the listening sockets first. */
      break;
    found = local_port == port;
  }
  fclose(file);
  return found;
}

static void survey_nodes(uv_work_t *work) {
  struct listening *listening = CONTAINER_OF(work, struct listening, survey);
  struct network_namespaces seen[CLUSTER_NODES_MAX] = {0};
  DIR *processes = opendir("/proc");
  if (!processes)
    return;
  for (const struct dirent *entry; (entry = readdir(processes));) {
    const char *pid = entry->d_name;
    const size_t index = node_of(listening, pid);
    if (index == listening->count)
      continue;
    struct listening_node *node = &listening->nodes[index];
    if (!node->found && has_new_namespace(pid, &seen[index]))
      node->found = has_listener(pid, "tcp", node->port) || has_listener(pid, "tcp6", node->port);
  }
  closedir(processes);
}

/* ---- The loop's thread ---- */

static int64_t longest_backoff_ns(const char *pid, const char *table) {
  enum { RETRANSMIT_TIMER = 1, PROBE_TIMER = 4 };
  char line[512];
  snprintf(line, sizeof line, "/proc/%s/net/%s", pid, table);
  FILE *file = fopen(line, "re");
  if (!file)
    return 0;
  unsigned longest = 0, state, timer, ticks, timeout;
  while (fgets(line, sizeof line, file)) {
    if (sscanf(line, "%*d: %*s %*s %x %*s %x:%x %*s %*s %*s %*s %*s %*s %u", &state, &timer, &ticks,
               &timeout) != 4 ||
        (state != TCP_ESTABLISHED && state != TCP_SYN_SENT) ||
        (timer != RETRANSMIT_TIMER && timer != PROBE_TIMER))
      continue;
    ticks += timeout / 8; /* The kernel's timers may be this late. */
    if (ticks > longest)
      longest = ticks;
  }
  fclose(file);
  return longest * (NS_PER_S / sysconf(_SC_CLK_TCK));
}

int64_t listening_last_retransmission_ns(const struct listening *listening) {
  struct network_namespaces seen[CLUSTER_NODES_MAX] = {0};
  int64_t longest_ns = 0;
  DIR *processes = opendir("/proc");
  for (const struct dirent *entry; processes && (entry = readdir(processes));) {
    const size_t node = node_of(listening, entry->d_name);
    if (node == listening->count || !has_new_namespace(entry->d_name, &seen[node]))
      continue;
    for (int is_v6 = 0; is_v6 < 2; is_v6++) {
      const int64_t backoff_ns = longest_backoff_ns(entry->d_name, is_v6 ? "tcp6" : "tcp");
      if (backoff_ns > longest_ns)
        longest_ns = backoff_ns;
    }
  }
  if (processes)
    closedir(processes);
  return time_monotonic_ns() + longest_ns;
}

static void start_survey(struct listening *listening);

static void on_surveyed(uv_work_t *work, int status) {
  struct listening *listening = CONTAINER_OF(work, struct listening, survey);
  assert(status == 0 && listening->is_surveying);
  listening->is_surveying = false;
  if (listening->is_outdated) {
    start_survey(listening);
    return;
  }
  listening->surveyed_ns = time_monotonic_ns();
  for (size_t i = 0; i < listening->count; i++)
    listening->nodes[i].listens = listening->nodes[i].found;
}

static void start_survey(struct listening *listening) {
  assert(!listening->is_surveying);
  for (size_t i = 0; i < listening->count; i++)
    listening->nodes[i].found = false;
  listening->is_outdated = false;
  listening->is_surveying =
      uv_queue_work(listening->loop, &listening->survey, survey_nodes, on_surveyed) == 0;
}

void listening_add_node(struct listening *listening, const char *name, const char *address) {
  assert(listening->count < CLUSTER_NODES_MAX && !listening->is_surveying);
  struct listening_node *node = &listening->nodes[listening->count++];
  const char *colon = strrchr(address, ':');
  snprintf(node->name, sizeof node->name, "%s", name);
  node->port = colon ? strtoul(colon + 1, NULL, 10) : 0;
}

bool listening_at(struct listening *listening, size_t node) {
  assert(node < listening->count);
  const int64_t age_ns = time_monotonic_ns() - listening->surveyed_ns;
  if (!listening->is_surveying && age_ns >= SURVEY_LIFETIME_NS)
    listening_forget(listening);
  if (!listening->is_surveying && age_ns >= SURVEY_INTERVAL_NS)
    start_survey(listening);
  return listening->nodes[node].listens;
}

void listening_forget(struct listening *listening) {
  for (size_t i = 0; i < listening->count; i++)
    listening->nodes[i].listens = false;
  if (listening->is_surveying)
    listening->is_outdated = true;
  else if (listening->surveyed_ns != 0) /* Otherwise the run has not needed a survey so far. */
    start_survey(listening);
}
