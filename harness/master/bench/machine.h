/* machine.h: measures the background load of the machine, which is needed to judge any benchmark result. */
#ifndef ASSAY_HARNESS_MASTER_BENCH_MACHINE_H
#define ASSAY_HARNESS_MASTER_BENCH_MACHINE_H

#include <stdint.h>
#include <sys/types.h>

#include "base/base.h"

struct machine_probe {
  double spin_us; /* time of a fixed computation; grows if the CPU is shared or throttled */
  double sync_us; /* median time of a 4 KiB write plus fdatasync */
};

/* Measures CPU speed and fsync time, using a temporary file in `directory`. It makes 41 synced writes, so its
 * duration depends on the disk. */
int machine_probe(const char *directory, struct machine_probe *probe, struct error *error);

/* CPU times in seconds, counted since boot or, for `ours`, since each process started. */
struct machine_time {
  double all;  /* total of all CPUs, including idle time */
  double busy; /* non-idle time, including steal time */
  double ours; /* time used by this process and by `pids` */
};

/* Reads the CPU times. Returns ERR_UNSUPPORTED without a usable /proc. */
int machine_time(const pid_t *pids, size_t pid_count, struct machine_time *time, struct error *error);

/* Returns the fraction of CPU time (0 to 1) that other processes or the hypervisor used between two
 * readings. */
double machine_foreign_share(const struct machine_time *from, const struct machine_time *to);

#endif
