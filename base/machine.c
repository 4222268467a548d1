#include "base/machine.h"

#include <arpa/inet.h>
#include <limits.h>
#include <netinet/in.h>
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

uint64_t cgroup_memory_limit(const char *membership, const char *mount) {
  uint64_t least = UINT64_MAX;
  char line[PATH_MAX], path[2 * PATH_MAX];
  FILE *file = fopen(membership, "re");
  if (!file)
    return least;
  while (fgets(line, sizeof line, file)) {
    const bool is_unified = strncmp(line, "0::", strlen("0::")) == 0;
    char *group = strchr(line, '/');
    if (!group || (!is_unified && !strstr(line, ":memory:")))
      continue;
    /* The root is included, because a container has its own cgroup mounted there. */
    for (char *end = group + strcspn(group, "\n"); end; end = strrchr(group, '/')) {
      *end = '\0';
      snprintf(path, sizeof path, is_unified ? "%s%s/memory.max" : "%s/memory%s/memory.limit_in_bytes", mount,
               group);
      const uint64_t limit = number_in(path, 0, UINT64_MAX);
      least = MIN(least, limit);
    }
  }
  fclose(file);
  return least;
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
