/* descendants.c: notices the fatal signals of a node's processes, whichever supervisor reaps them. */
#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process/panics.h"
#include "base/process/status.h"
#include "nemesis/output/internal.h"

/* PIDFD_GET_INFO and PIDFD_INFO_EXIT of Linux 6.15, which older headers lack. */
struct exit_query {
  uint64_t mask, cgroup;
  uint32_t ids[11];
  int32_t wait_status;
};
#define QUERY_EXIT _IOWR(0xFF, 11, struct exit_query)
#define HAS_EXIT (UINT64_C(1) << 3)

#define STAT_EXIT_FIELD 52 /* In /proc/PID/stat */

/* ---- Finding them ---- */

static bool descends_from(pid_t pid, pid_t root) {
  /* An orphan leaves the tree, unless the root is the first process of a pid namespace. */
  if (getsid(pid) == root)
    return true;
  while (pid > 0 && pid != root)
    pid = (pid_t)process_status_number(pid, "PPid");
  return pid == root;
}

static void watch(struct descendants *descendants, pid_t pid) {
  const int pidfd = (int)syscall(SYS_pidfd_open, pid, 0);
  if (pidfd < 0)
    return;
  ARRAY_MAKE_ROOM(descendants->items, descendants->count, descendants->capacity);
  descendants->items[descendants->count++] = (struct descendant){pid, pidfd};
}

void descendants_search(struct descendants *descendants) {
  struct hash_table present = {0};
  DIR *processes = opendir("/proc");
  for (const struct dirent *entry; processes && (entry = readdir(processes));) {
    const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
    /* Assay sees the end of the root itself. */
    if (pid <= 0 || pid == descendants->root)
      continue;
    hash_table_add(&present, sizeof(uint64_t), (uint64_t)pid);
    const bool is_new = !hash_table_find(&descendants->seen, sizeof(uint64_t), (uint64_t)pid);
    if (is_new && descends_from(pid, descendants->root))
      watch(descendants, pid);
  }
  if (processes)
    closedir(processes);
  hash_table_free(&descendants->seen, sizeof(uint64_t));
  descendants->seen = present;
}

/* ---- Their ends ---- */

/* Returns the wait() status of a process that its parent has not reaped yet, or 0. */
static int status_of_zombie(pid_t pid) {
  char path[40];
  struct bytes text = {0};
  snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
  file_read(path, &text, NULL);
  bytes_append_u8(&text, 0);
  /* The second field is the name, in parentheses. */
  const char *space = strrchr((const char *)text.data, ')');
  for (int field = 2; space && field < STAT_EXIT_FIELD; field++)
    space = strchr(space + 1, ' ');
  const int wait_status = space ? (int)strtol(space, NULL, 10) : 0;
  bytes_free(&text);
  return wait_status;
}

/* The kernel keeps the status from the moment of the reaping, so the zombie must be tried first. Before Linux
 * 6.15 it keeps nothing, and a quick parent hides the status. */
static int status_of(const struct descendant *ended) {
  const int wait_status = status_of_zombie(ended->pid);
  struct exit_query query = {.mask = HAS_EXIT};
  if (ioctl(ended->pidfd, QUERY_EXIT, &query) == 0 && query.mask & HAS_EXIT)
    return query.wait_status;
  return wait_status;
}

static void report(const struct descendants *descendants, const struct descendant *ended) {
  const int wait_status = status_of(ended);
  if (WIFSIGNALED(wait_status) && signal_is_fatal(WTERMSIG(wait_status)))
    dprintf(descendants->pipe, LOGGED_SIGNAL "signal %d (%s)\n", WTERMSIG(wait_status),
            strsignal(WTERMSIG(wait_status)));
}

void descendants_await(struct descendants *descendants, struct pollfd *control, int timeout_ms) {
  const size_t count = descendants->count;
  struct pollfd *inputs = xcalloc(count + 1, sizeof *inputs);
  for (size_t i = 0; i < count; i++)
    inputs[i] = (struct pollfd){descendants->items[i].pidfd, POLLIN};
  inputs[count] = *control;
  poll(inputs, count + 1, timeout_ms);
  *control = inputs[count];
  descendants->count = 0;
  for (size_t i = 0; i < count; i++) {
    const struct descendant one = descendants->items[i];
    if (inputs[i].revents == 0) {
      descendants->items[descendants->count++] = one;
      continue;
    }
    report(descendants, &one);
    close(one.pidfd);
  }
  free(inputs);
}
