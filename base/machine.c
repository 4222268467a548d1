#include "base/machine.h"

#include <arpa/inet.h>
#include <limits.h>
#include <math.h>
#include <netinet/in.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

unsigned processor_count(void) {
  const long processors = sysconf(_SC_NPROCESSORS_ONLN);
  return processors < 1 ? 1 : (unsigned)processors;
}

struct processor_ticks processor_ticks(void) {
  struct processor_ticks times = {0};
  cpu_set_t allowed;
  const bool is_limited = sched_getaffinity(0, sizeof allowed, &allowed) == 0;
  FILE *file = fopen("/proc/stat", "re");
  for (char line[256], *at; file && fgets(line, sizeof line, file) && strncmp(line, "cpu", 3) == 0;) {
    const size_t core = strtoul(line + 3, &at, 10);
    if (line[3] == ' ' || (is_limited && !CPU_ISSET(core, &allowed)))
      continue;
    times.cores++;
    for (int column = 0; column < 8; column++) { /* The later ones repeat parts of these. */
      const uint64_t ticks = strtoull(at, &at, 10);
      times.all += ticks;
      times.idle += column == 3 ? ticks : 0;
    }
  }
  if (file)
    fclose(file);
  return times;
}

uint64_t memory_available(void) {
  static const char name[] = "MemAvailable:";
  uint64_t bytes = UINT64_MAX;
  FILE *file = fopen("/proc/meminfo", "re");
  for (char line[256]; file && bytes == UINT64_MAX && fgets(line, sizeof line, file);)
    if (strncmp(line, name, strlen(name)) == 0)
      bytes = strtoull(line + strlen(name), NULL, 10) * 1024;
  if (file)
    fclose(file);
  return bytes;
}

/* Returns the number at a position of the file's first line. */
static uint64_t number_in(const char *path, int position, uint64_t otherwise) {
  char line[256], *at = line, *end = line;
  uint64_t number = 0;
  FILE *file = fopen(path, "re");
  if (!file)
    return otherwise;
  if (fgets(line, sizeof line, file))
    for (int i = 0; i <= position; i++) {
      at = end;
      number = strtoull(at, &end, 10);
    }
  fclose(file);
  return end > at ? number : otherwise;
}

/* Returns the least of what `read` finds in the process's cgroups and their ancestors. */
static uint64_t cgroup_least(const char *membership, const char *mount, const char *controller,
                             uint64_t (*read)(const char *directory, bool is_unified)) {
  uint64_t least = UINT64_MAX;
  char line[PATH_MAX], directory[2 * PATH_MAX], alone[32], first[32];
  FILE *file = fopen(membership, "re");
  if (!file)
    return least;
  snprintf(alone, sizeof alone, ":%s:", controller);
  snprintf(first, sizeof first, ":%s,", controller);
  while (fgets(line, sizeof line, file)) {
    const bool is_unified = strncmp(line, "0::", strlen("0::")) == 0;
    char *group = strchr(line, '/');
    if (!group || (!is_unified && !strstr(line, alone) && !strstr(line, first)))
      continue;
    /* The root is included, because a container has its own cgroup mounted there. */
    for (char *end = group + strcspn(group, "\n"); end; end = strrchr(group, '/')) {
      *end = '\0';
      snprintf(directory, sizeof directory, "%s/%s%s", mount, is_unified ? "" : controller, group);
      const uint64_t limit = read(directory, is_unified);
      least = MIN(least, limit);
    }
  }
  fclose(file);
  return least;
}

static uint64_t number_below(const char *directory, const char *name, int position) {
  char path[2 * PATH_MAX + 32];
  snprintf(path, sizeof path, "%s/%s", directory, name);
  return number_in(path, position, UINT64_MAX);
}

static uint64_t read_memory_limit(const char *directory, bool is_unified) {
  return number_below(directory, is_unified ? "memory.max" : "memory.limit_in_bytes", 0);
}

uint64_t cgroup_memory_limit(const char *membership, const char *mount) {
  return cgroup_least(membership, mount, "memory", read_memory_limit);
}

static uint64_t read_millicores(const char *directory, bool is_unified) {
  const uint64_t quota = number_below(directory, is_unified ? "cpu.max" : "cpu.cfs_quota_us", 0),
                 period = number_below(directory, is_unified ? "cpu.max" : "cpu.cfs_period_us", is_unified);
  return quota == UINT64_MAX || period == 0 ? UINT64_MAX : quota * 1000 / period;
}

double cgroup_processor_limit(const char *membership, const char *mount) {
  const uint64_t millicores = cgroup_least(membership, mount, "cpu", read_millicores);
  return millicores == UINT64_MAX ? INFINITY : (double)millicores / 1000;
}

/* `position` is that of the resource's current use in statm. */
static uint64_t memory_left(unsigned resource, int position) {
  struct rlimit limit;
  if (getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY)
    return UINT64_MAX;
  const uint64_t used = number_in("/proc/self/statm", position, 0) * (uint64_t)sysconf(_SC_PAGESIZE);
  return limit.rlim_cur > used ? limit.rlim_cur - used : 0;
}

uint64_t memory_limit(void) {
  static _Atomic uint64_t known; /* Small checks are faster than reading the files. */
  if (known == 0) {
    const uint64_t machine = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE),
                   group = cgroup_memory_limit("/proc/self/cgroup", "/sys/fs/cgroup");
    known = MIN(machine, group);
  }
  const uint64_t space = memory_left(RLIMIT_AS, 0), data = memory_left(RLIMIT_DATA, 5),
                 left = MIN(space, data);
  return MIN(known, left);
}

int port_reserve(int *held, int *port, struct error *error) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  socklen_t size = sizeof address;
  const int one = 1, fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0)
    return error_set_errno(error, ERR_IO, "cannot create a socket");
  if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one) != 0 ||
      bind(fd, (struct sockaddr *)&address, size) != 0 ||
      getsockname(fd, (struct sockaddr *)&address, &size) != 0) {
    const int status = error_set_errno(error, ERR_IO, "cannot reserve a port on 127.0.0.1");
    close(fd);
    return status;
  }
  *held = fd;
  *port = ntohs(address.sin_port);
  return 0;
}
