#include "nemesis/cluster/worker.h"

#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>

struct node_worker {
  struct words argv;
  char name[NODE_NAME_SIZE + 8], address[ADDRESS_SIZE + 8];
  char *directory; /* Holds the log. */
  struct process process;
  uv_poll_t *watch;        /* Watches for the exit of `process`; NULL if there is no process. */
  bool killed, terminated; /* The process was sent SIGKILL or SIGTERM. */
  bool disk_fails;
  worker_crash_callback *crashed;
  void *context;
};

int cluster_add_worker(struct cluster *cluster, size_t index, char *const *argv,
                       worker_crash_callback *crashed, void *context, struct error *error) {
  assert(index < cluster->size);
  struct cluster_node *node = &cluster->nodes[index];
  assert(!node->worker && node->pid < 0);
  if (!cluster->local || !cluster->system->traits.has_workers)
    return error_set(error, ERR_UNSUPPORTED, "only local nodes of the reference master can have a worker");
  struct node_worker *worker = xcalloc(1, sizeof *worker);
  node->worker = worker;
  worker->crashed = crashed;
  worker->context = context;
  snprintf(worker->name, sizeof worker->name, "%s-worker", node->name);
  snprintf(worker->address, sizeof worker->address, "%s:%d", node->host, node->extra_port);
  words_add_all(&worker->argv, (const char *const *)argv);
  words_add(&worker->argv, "--listen-insecure");
  words_add(&worker->argv, "--listen=%s", worker->address);
  words_add(&worker->argv, "--data=%s/data/" NODE_WORKER_DIRECTORY, node->directory);
  struct bytes directory = {0};
  bytes_append_format(&directory, "%s-worker", node->directory);
  worker->directory = (char *)directory.data;
  return directory_make(worker->directory, error);
}

const char *cluster_worker_address(const struct cluster *cluster, size_t node) {
  assert(node < cluster->size);
  return cluster->nodes[node].worker ? cluster->nodes[node].worker->address : NULL;
}

static bool is_expected_exit(const struct node_worker *worker, int wait_status) {
  if (WIFSIGNALED(wait_status))
    return (worker->killed && WTERMSIG(wait_status) == SIGKILL) ||
           (worker->terminated && WTERMSIG(wait_status) == SIGTERM);
  return (worker->terminated && WEXITSTATUS(wait_status) == 0) ||
         (worker->disk_fails && WEXITSTATUS(wait_status) == EXIT_HARNESS);
}

static void on_watch_closed(uv_handle_t *handle) {
  free(handle);
}

static void reap(struct node_worker *worker) {
  uv_close((uv_handle_t *)worker->watch, on_watch_closed);
  worker->watch = NULL;
  const int wait_status = process_reap(&worker->process);
  if (is_expected_exit(worker, wait_status))
    return;
  char reason[64];
  process_describe_end(wait_status, reason, sizeof reason);
  worker->crashed(worker->context, worker->name, reason);
}

static void on_end(uv_poll_t *watch, int status, int events) {
  (void)status;
  (void)events;
  reap(watch->data);
}

int node_worker_start(struct cluster_node *node, struct error *error) {
  struct node_worker *worker = node->worker;
  if (!worker)
    return 0;
  assert(!worker->watch);
  /* Overwrite freed memory, so that a later use fails. glibc does not do that in its thread cache. */
  char poison[] = "GLIBC_TUNABLES=glibc.malloc.perturb=90:glibc.malloc.tcache_count=0";
  const struct process_options options = {.argv = worker->argv.items,
                                          .directory = worker->directory,
                                          .network = node->network,
                                          .environment = (char *const[]){poison, NULL}};
  int status = process_start(&worker->process, &options, error);
  if (status != 0)
    return status;
  uv_poll_t *watch = xcalloc(1, sizeof *watch);
  status = uv_poll_init(node->cluster->loop, watch, worker->process.pidfd);
  if (status != 0) {
    free(watch);
    process_signal(&worker->process, SIGKILL, NULL);
    process_reap(&worker->process);
    return error_set(error, ERR_IO, "cannot watch %s: %s", worker->name, uv_strerror(status));
  }
  watch->data = worker;
  worker->watch = watch;
  worker->killed = worker->terminated = false;
  uv_poll_start(watch, UV_READABLE, on_end);
  return 0;
}

void node_worker_signal(struct cluster_node *node, int number) {
  struct node_worker *worker = node->worker;
  if (!worker || !worker->watch)
    return;
  worker->killed |= number == SIGKILL;
  worker->terminated |= number == SIGTERM;
  /* Ignore errors: the process may already have exited. */
  process_signal(&worker->process, number, NULL);
}

void node_worker_kill(struct cluster_node *node) {
  if (!node->worker || !node->worker->watch)
    return;
  node_worker_signal(node, SIGKILL);
  reap(node->worker);
}

static bool fails_calls(const struct disk_fault *fault) {
  return fault && (fault->full || fault->once.at || fault->sync_error > 0 || fault->write_error > 0 ||
                   fault->read_error > 0);
}

int node_worker_note_disk(struct cluster_node *node, const struct disk_fault *fault, struct error *error) {
  struct node_worker *worker = node->worker;
  if (!worker || worker->disk_fails == fails_calls(fault))
    return 0;
  if (fails_calls(fault)) {
    worker->disk_fails = true;
    return 0;
  }
  node_worker_kill(node);
  worker->disk_fails = false;
  if (node->pid < 0)
    return 0;
  const int status = node_worker_start(node, error);
  if (node->state == NODE_PAUSED)
    node_worker_signal(node, SIGSTOP);
  return status;
}

void node_worker_free(struct cluster_node *node) {
  if (!node->worker)
    return;
  assert(!node->worker->watch);
  words_free(&node->worker->argv);
  free(node->worker->directory);
  free(node->worker);
}
