/* machine.h: resources of the local machine. */
#ifndef ASSAY_MACHINE_H
#define ASSAY_MACHINE_H

#include <stdint.h>

#include "base/error.h"

/* Returns the number of online processors, at least 1. */
unsigned processor_count(void);

/* Counts the clock ticks of the processors that this process may use. Waiting for a disk is not idle. */
struct processor_ticks {
  unsigned cores;
  uint64_t all, idle;
};
struct processor_ticks processor_ticks(void);

/* Returns the memory that new processes can get without swapping, in bytes, or UINT64_MAX if it is unknown.
 */
uint64_t memory_available(void);

/* Returns the memory that this process can get, in bytes: the least of the machine's memory, the limits of
 * its cgroups, and what `ulimit -v` and `ulimit -d` leave. */
uint64_t memory_limit(void);
/* Returns the least memory limit of the cgroups that the file `membership` lists and of their ancestors, or
 * UINT64_MAX. `mount` is the directory of the cgroup file systems. */
uint64_t cgroup_memory_limit(const char *membership, const char *mount);
/* Likewise for processor time, in cores. Returns INFINITY without a limit. */
double cgroup_processor_limit(const char *membership, const char *mount);

/* Reserves a free port on 127.0.0.1 with a socket that is bound but never listens. A server that sets
 * SO_REUSEADDR can still bind and listen on the port. The kernel does not assign it to any other socket until
 * this one is closed. */
int port_reserve(int *socket, int *port, struct error *error);

#endif
