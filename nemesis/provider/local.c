/* local.c: controls nodes on this machine. See local.h. */
#include "nemesis/provider/local.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/process/node_links.h"
#include "nemesis/clock/page.h"
#include "nemesis/cluster/sandbox.h"
#include "nemesis/cluster/worker.h"
#include "nemesis/provider/isolation.h"

/* How long to wait for a newly started program to load the shim. */
#define SHIM_TIMEOUT_NS (2 * NS_PER_S)
/* Fast time ends this long after the decision. A page that changed later would set its clock back. */
#define SLOWING_LEAD_NS (100 * NS_PER_MS)

struct local {
  /* The code is 0 if clock faults are possible, and if the tracer works. */
  struct error no_clock, no_tracer;
  struct clock_shim clock_shim; /* Not open if the tracer handles all programs */
  struct clock_page *clocks[CLUSTER_NODES_MAX];
  struct clock_tracer tracers[CLUSTER_NODES_MAX];
  struct clock_page *client_clock; /* NULL without fast time */
  struct local_disks *disks;
  struct isolation *isolation; /* NULL if the nodes share the host name and /tmp. */
  struct limit_before limits[CLUSTER_NODES_MAX][LIMITS];
};

/* -- Setup and teardown ---------------------------------------------------------------------------------- */

static char *clock_path(const struct cluster_node *node) {
  return path_join(node->directory, "clock");
}

static void open_clocks(struct cluster *cluster, struct local *local) {
  const enum system_clock method = cluster->system->clock;
  const bool traces = clock_tracer_supported(&local->no_tracer) == 0 && method != SYSTEM_CLOCK_SHIM;
  if (method == SYSTEM_CLOCK_TRACER)
    local->no_clock = local->no_tracer;
  else
    clock_shim_open(&local->clock_shim, sandbox_temporary_directory(), &local->no_clock);
  for (size_t i = 0; i < cluster->size && local->no_clock.code == 0; i++) {
    char *path = clock_path(&cluster->nodes[i]);
    if (clock_page_open(path, &local->clocks[i], &local->no_clock) == 0 && traces)
      clock_tracer_start(&local->tracers[i], path, local->clock_shim.path, &local->no_clock);
    free(path);
  }
}

static void set_speed(const struct cluster *cluster, const struct clock_speed *speed) {
  for (size_t i = 0; i < cluster->size; i++)
    clock_page_set_speed(cluster->local->clocks[i], speed);
  clock_page_set_speed(cluster->local->client_clock, speed);
}

static void begin_fast_time(struct cluster *cluster, struct local *local, int64_t lead_ns) {
  char *path = path_join(cluster->directory, CLIENT_CLOCK_FILE);
  if (clock_page_open(path, &local->client_clock, &local->no_clock) == 0) {
    local->client_clock->port = CLOCK_NO_SERVER;
    const int64_t gain = cluster->speed - 1;
    set_speed(cluster, &(struct clock_speed){time_monotonic_ns() - lead_ns / gain, INT64_MAX, gain});
  }
  free(path);
}

static void close_client_clock(const struct cluster *cluster, struct local *local) {
  char *path = path_join(cluster->directory, CLIENT_CLOCK_FILE);
  if (local->client_clock)
    unlink(path);
  clock_page_close(local->client_clock);
  free(path);
}

void local_prepare(struct cluster *cluster, const struct cluster_options *options) {
  struct local *local = xcalloc(1, sizeof *local);
  cluster->local = local;
  local->disks = local_disks_new(cluster, options->needs);
  if ((options->needs & CAPABILITY_BIT(CAN_CLOCK)) || cluster->speed > 1)
    open_clocks(cluster, local);
  else
    error_set(&local->no_clock, ERR_UNSUPPORTED,
              "the nodes were started without the clock shim: select a clock fault when starting "
              "the cluster");
  if (cluster->speed > 1 && local->no_clock.code == 0)
    begin_fast_time(cluster, local, options->lead_ns);
}

void local_isolate(struct cluster *cluster) {
  cluster->local->isolation = isolation_open(cluster);
}

int local_reboot(struct cluster *cluster, size_t node, struct error *error) {
  struct isolation *isolation = cluster->local->isolation;
  return isolation ? isolation_reboot(isolation, &cluster->nodes[node], error) : 0;
}

void local_release(struct cluster *cluster) {
  struct local *local = cluster->local;
  isolation_close(local->isolation);
  for (size_t i = 0; i < cluster->size; i++) {
    clock_tracer_stop(&local->tracers[i]);
    clock_page_close(local->clocks[i]);
  }
  close_client_clock(cluster, local);
  local_disks_free(local->disks);
  clock_shim_close(&local->clock_shim);
  free(local);
  cluster->local = NULL;
}

struct local_disks *local_disks(const struct cluster *cluster) {
  return cluster->local->disks;
}

struct clock_page *local_clock_page(const struct cluster *cluster, size_t node) {
  assert(cluster->local->clocks[node]);
  return cluster->local->clocks[node];
}

struct clock_page *local_client_clock(const struct cluster *cluster) {
  assert(cluster->local->client_clock);
  return cluster->local->client_clock;
}

const char *local_lacks_clock(const struct cluster *cluster) {
  return cluster->local->no_clock.code == 0 ? NULL : cluster->local->no_clock.message;
}

const char *cluster_lacks_clock_tracer(const struct cluster *cluster) {
  return cluster->local && cluster->local->no_tracer.code != 0 ? cluster->local->no_tracer.message : NULL;
}

/* ---- Processes ---- */

/* Lets the clients of a sandbox find the mounts of a node. A `pid` of -1 removes the links. */
static void link_node(const struct cluster_node *node, pid_t pid) {
  char process_link[64], directory_link[64], process[32];
  if (!node->cluster->local->isolation)
    return;
  snprintf(process_link, sizeof process_link, NODE_PROCESS_LINK, node->name);
  snprintf(directory_link, sizeof directory_link, NODE_DIRECTORY_LINK, node->name);
  snprintf(process, sizeof process, "/proc/%d", (int)pid);
  unlink(process_link);
  unlink(directory_link);
  char *directory = pid > 0 ? realpath(node->directory, NULL) : NULL;
  if (pid > 0 &&
      (!directory || symlink(directory, directory_link) != 0 || symlink(process, process_link) != 0))
    log_warn("clients cannot reach the mounts of %s: %s", node->name, strerror(errno));
  free(directory);
}

int local_start(struct cluster *cluster, size_t index, char *const *argv, struct error *error) {
  struct cluster_node *node = &cluster->nodes[index];
  char *path = clock_path(node);
  const struct clock_tracer *tracer = &cluster->local->tracers[index];
  const bool has_clock = !local_lacks_clock(cluster);
  char **environment =
      has_clock ? clock_environment(SYSTEM_PRELOAD, cluster->local->clock_shim.path ?: "", path) : NULL;
  if (has_clock && cluster->local->clocks[index]->port == 0) /* A watch may find another port later. */
    cluster->local->clocks[index]->port = node->client_port;
  struct process_options options = {.argv = argv,
                                    .directory = node->directory,
                                    .network = node->network,
                                    .environment = environment,
                                    .tree = !cluster->system->one_process,
                                    .clock_tracer = has_clock && tracer->pid != 0 ? tracer : NULL};
  const struct isolation *isolation = cluster->local->isolation;
  struct words binds = {0}, log_roots = {0};
  static char *const no_other_roots[] = {NULL};
  if (isolation)
    isolation_list_private(isolation, node, &log_roots);
  /* The reference master is one process, and logs only to its output. */
  if (!cluster->system->traits.is_self_contained)
    options.log_roots = log_roots.items ?: no_other_roots;
  int status = isolation ? isolation_prepare(isolation, node, &options, &binds, error) : 0;
  if (status == 0)
    status = local_disks_prepare(cluster->local->disks, index, &options, error);
  if (status == 0)
    status = process_start(&node->process, &options, error);
  words_free(&binds);
  words_free(&log_roots);
  clock_environment_free(environment);
  free(path);
  node->pid = status == 0 ? process_command(&node->process) : -1;
  link_node(node, node->pid);

  return status;
}

int local_signal(struct cluster *cluster, size_t node, int number, struct error *error) {
  return process_signal(&cluster->nodes[node].process, number, error);
}

int local_await_stopped(struct cluster *cluster, size_t node, int timeout_ms, struct error *error) {
  return process_await_stopped(&cluster->nodes[node].process, timeout_ms, error);
}

int local_await_end(struct cluster *cluster, size_t node, int timeout_ms, struct error *error) {
  return process_await_end(&cluster->nodes[node].process, timeout_ms, error);
}

int local_reap(struct cluster *cluster, size_t node) {
  link_node(&cluster->nodes[node], -1);
  return process_reap(&cluster->nodes[node].process);
}

int local_end_fd(const struct cluster *cluster, size_t node) {
  return cluster->nodes[node].process.pidfd;
}

static int is_of_master(const struct dirent *entry) {
  return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 &&
         strcmp(entry->d_name, NODE_WORKER_DIRECTORY) != 0;
}

static int wipe_master(const char *data, struct error *error) {
  struct dirent **entries;
  const int count = scandir(data, &entries, is_of_master, NULL);
  if (count < 0)
    return error_set_errno(error, ERR_IO, "cannot read %s", data);
  int status = 0;
  for (int i = 0; i < count; i++) {
    char *path = path_join(data, entries[i]->d_name);
    if (status == 0)
      status = directory_remove(path, error);
    free(path);
    free(entries[i]);
  }
  free((void *)entries);
  return status;
}

int local_wipe(struct cluster *cluster, size_t node, struct error *error) {
  char *data = path_join(cluster->nodes[node].directory, "data");
  char *layer = path_join(NODE_LAYERS_LINK, cluster->nodes[node].name);
  int status = cluster->nodes[node].worker ? wipe_master(data, error) : directory_clear(data, error);
  if (status == 0 && system_has_images(cluster->system))
    status = directory_remove(layer, error);
  free(layer);
  free(data);
  /* A power loss must not bring the old data back. */
  return status ?: local_disks_write_back_one(local_disks(cluster), node, error);
}

/* ---- Clocks ---- */

/* Returns true if the node uses the clock page. A process tree has its own pid namespace, so its pid cannot
 * be compared; instead, some process must have read a clock since the last setting. */
static bool uses_clock_page(const struct cluster_node *node, const struct clock_page *page) {
  return node->cluster->system->one_process ? clock_page_reader(page) == node->pid : clock_page_seen(page);
}

static const char *why_unread(const struct cluster *cluster) {
  if (cluster->system->clock == SYSTEM_CLOCK_SHIM)
    return "under 'clock shim', its program must be dynamically linked with glibc, keep LD_PRELOAD, and not be a Go or setuid program";
  if (cluster_lacks_clock_tracer(cluster))
    return cluster_lacks_clock_tracer(cluster);
  if (cluster->system->clock == SYSTEM_CLOCK_TRACER)
    return "its server must be a 64-bit program that reads the time";
  return "add 'clock tracer' to the description, if the server is a 64-bit program that reads the time";
}

/* Waits until the node uses the clock page, unless it is paused or down. Without this check, a clock fault
 * could be reported as installed while it has no effect. */
static int await_reader(const struct cluster_node *node, const struct clock_page *page, struct error *error) {
  const int64_t deadline_ns = time_running_ns() + SHIM_TIMEOUT_NS;
  while (node->state == NODE_RUNNING && !uses_clock_page(node, page) &&
         !cluster_node_has_exited(node->cluster, node->index)) {
    if (time_running_ns() >= deadline_ns)
      return error_set(error, ERR_UNSUPPORTED, "node %s ignores the injected clock: %s", node->name,
                       why_unread(node->cluster));
    nanosleep(&(struct timespec){.tv_nsec = NS_PER_MS}, NULL);
  }
  return 0;
}

int local_set_clock(struct cluster *cluster, size_t node, const struct clock_setting *setting,
                    struct error *error) {
  struct clock_page *page = cluster->local->clocks[node];
  const char *refusal = clock_tracer_refusal(page);
  if (refusal && (setting->offset_ns != 0 || setting->rate != 1))
    return error_set(error, ERR_UNSUPPORTED, "the clock of node %s cannot be set: %s",
                     cluster->nodes[node].name, refusal);
  const struct clock_tracer *tracer = &cluster->local->tracers[node];
  const bool may_slow_down = setting->rate < 1 || clock_page_read(page).now.rate != 1; /* As a heal does */
  int status = tracer->pid != 0 && may_slow_down ? clock_tracer_expect_drift(tracer, error) : 0;
  if (status == 0)
    status = clock_page_set(page, setting, error);
  return status != 0 ? status : await_reader(&cluster->nodes[node], page, error);
}

int local_get_clock(struct cluster *cluster, size_t node, struct clock_setting *setting,
                    struct error *error) {
  (void)error;
  *setting = clock_page_get(cluster->local->clocks[node]);
  return 0;
}

void local_end_fast_time(struct cluster *cluster) {
  struct clock_speed speed = clock_page_read(local_client_clock(cluster)).speed;
  speed.until_ns = time_monotonic_ns() + SLOWING_LEAD_NS;
  set_speed(cluster, &speed);
  while (time_monotonic_ns() < speed.until_ns)
    nanosleep(&(struct timespec){.tv_nsec = NS_PER_MS}, NULL);
}

bool local_ignores_clocks(const struct cluster *cluster) {
  for (size_t i = 0; i < cluster->size; i++)
    if (clock_page_ever_seen(cluster->local->clocks[i]) && !clock_tracer_refusal(cluster->local->clocks[i]))
      return false;
  return true;
}

/* ---- Limits ---- */

int local_set_limit(struct cluster *cluster, size_t node, enum limit limit, double more,
                    struct error *error) {
  struct limit_before *before = &cluster->local->limits[node][limit];
  if (more < 0)
    return limit_lift(limit, before, error);
  if (cluster->nodes[node].pid < 0)
    return error_set(error, ERR_NOT_FOUND, "node %s is not running", cluster->nodes[node].name);
  return limit_lower(process_command(&cluster->nodes[node].process), limit, (uint64_t)more, before, error);
}
