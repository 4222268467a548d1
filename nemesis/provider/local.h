/* local.h: process, clock and limit operations for nodes on this machine, shared by the local providers. See
 * struct provider_functions for what each one does. */
#ifndef ASSAY_NEMESIS_PROVIDER_LOCAL_H
#define ASSAY_NEMESIS_PROVIDER_LOCAL_H

#include "nemesis/cluster/cluster.h"
#include "nemesis/provider/local_disks.h"

/* Sets up the capabilities in `options->needs`. The nodes' directories must exist. A capability that cannot
 * be set up is recorded as missing, with the reason; that is not an error. */
void local_prepare(struct cluster *cluster, const struct cluster_options *options);
/* Gives the nodes host names and private temporary directories (isolation.h). Only inside a sandbox. */
void local_isolate(struct cluster *cluster);
/* Calls isolation_reboot() if the nodes are isolated. */
int local_reboot(struct cluster *cluster, size_t node, struct error *error);
void local_release(struct cluster *cluster);
struct local_disks *local_disks(const struct cluster *cluster);
struct clock_page *local_clock_page(const struct cluster *cluster, size_t node);
/* These two need a cluster with fast time. The second blocks until all clocks run at the true rate. */
struct clock_page *local_client_clock(const struct cluster *cluster);
void local_end_fast_time(struct cluster *cluster);
/* Returns NULL if clock faults are possible, or the reason why not. */
const char *local_lacks_clock(const struct cluster *cluster);

int local_start(struct cluster *cluster, size_t node, char *const *argv, struct error *error);
int local_signal(struct cluster *cluster, size_t node, int number, struct error *error);
int local_await_stopped(struct cluster *cluster, size_t node, int timeout_ms, struct error *error);
int local_await_end(struct cluster *cluster, size_t node, int timeout_ms, struct error *error);
int local_reap(struct cluster *cluster, size_t node);
int local_end_fd(const struct cluster *cluster, size_t node);
int local_set_clock(struct cluster *cluster, size_t node, const struct clock_setting *setting,
                    struct error *error);
int local_get_clock(struct cluster *cluster, size_t node, struct clock_setting *setting, struct error *error);
bool local_ignores_clocks(const struct cluster *cluster);
int local_wipe(struct cluster *cluster, size_t node, struct error *error);
int local_set_limit(struct cluster *cluster, size_t node, enum limit limit, double more, struct error *error);

#define LOCAL_PROCESSES                                                                                      \
  .start = local_start, .signal = local_signal, .await_stopped = local_await_stopped,                        \
  .await_end = local_await_end, .reap = local_reap, .end_fd = local_end_fd, .set_clock = local_set_clock,    \
  .get_clock = local_get_clock, .ignores_clocks = local_ignores_clocks, .wipe = local_wipe,                  \
  .set_limit = local_set_limit

#endif
