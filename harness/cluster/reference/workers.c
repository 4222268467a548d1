#include "harness/cluster/reference/workers.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "harness/common/program.h"
#include "harness/common/secure.h"
#include "workloads/child.h"

#define STOP_TIMEOUT_MS 10000

struct worker_child {
  struct child child;
  struct workers *workers;
};

struct workers {
  struct workers_options options;
  struct worker_child items[WORKERS_AT_ONCE];
  size_t running;
  uv_timer_t kill_timer;
  bool stopping;
  void (*stopped)(void *context);
  void *stopped_context;
};

static void on_timer_closed(uv_handle_t *handle) {
  struct workers *workers = handle->data;
  void (*const stopped)(void *context) = workers->stopped;
  void *const context = workers->stopped_context;
  free(workers);
  if (stopped)
    stopped(context);
}

static void free_if_over(struct workers *workers) {
  if (workers->stopping && workers->running == 0 && !uv_is_closing((uv_handle_t *)&workers->kill_timer))
    uv_close((uv_handle_t *)&workers->kill_timer, on_timer_closed);
}

static void on_line(struct child *child, const char *text) {
  (void)child;
  (void)text;
}

static void on_ended(struct child *child) {
  struct worker_child *one = CONTAINER_OF(child, struct worker_child, child);
  struct workers *workers = one->workers;
  workers->running--;
  char how[128];
  if (!workers->stopping)
    workers->options.died(workers->options.context, child->name, child_ending(child, how, sizeof how));
  free_if_over(workers);
}

static void on_kill_timer(uv_timer_t *timer) {
  struct workers *workers = timer->data;
  for (size_t i = 0; i < workers->options.count; i++)
    child_kill(&workers->items[i].child);
}

void workers_stop(struct workers *workers, void (*stopped)(void *context), void *context) {
  workers->stopping = true;
  workers->stopped = stopped;
  workers->stopped_context = context;
  for (size_t i = 0; i < workers->options.count; i++)
    child_signal(&workers->items[i].child, SIGTERM);
  uv_timer_start(&workers->kill_timer, on_kill_timer, STOP_TIMEOUT_MS, 0);
  free_if_over(workers);
}

const char *worker_name(size_t number, char out[WORKER_NAME_SIZE]) {
  snprintf(out, WORKER_NAME_SIZE, "worker-%zu", number + 1);
  return out;
}

static struct words command_of(const struct workers_options *options) {
  struct words words = {0};
  struct secure_files files;
  program_add_own(&words, "assay-worker", NULL);
  for (size_t i = 0; i < cluster_size(options->cluster); i++)
    words_add(&words, "--master=%s", cluster_client_address(options->cluster, i));
  for (size_t i = 0; options->mount_roots && i < options->mount_roots->count; i++)
    words_add(&words, "--mount-root=%s", options->mount_roots->items[i]);
  for (const struct cluster_file *file =
           options->certificates ? secure_files(options->certificates, TLS_WORKER, &files) : NULL;
       file && file->flag; file++)
    words_add(&words, "%s=%s", file->flag, file->path);
  return words;
}

static int start_one(struct workers *workers, size_t number, struct error *error) {
  struct worker_child *one = &workers->items[number];
  char data[4096 + 64], log[sizeof data + 8];
  one->workers = workers;
  one->child.line = on_line;
  one->child.ended = on_ended;
  worker_name(number, one->child.name);
  snprintf(data, sizeof data, "%s/nodes/%s", workers->options.directory, one->child.name);
  snprintf(log, sizeof log, "%s/log", data);
  const int status = directory_make(data, error);
  if (status != 0)
    return status;
  struct words words = command_of(&workers->options);
  words_add(&words, "--with-parent=%d", (int)getpid());
  words_add(&words, "--data=%s/data", data);
  workers->running++;
  const int started = child_start(workers->options.loop, &one->child, words.items, log, error);
  if (started != 0 && !one->child.running)
    workers->running--;
  words_free(&words);
  return started;
}

int workers_start(const struct workers_options *options, struct workers **result, struct error *error) {
  struct workers *workers = xcalloc(1, sizeof *workers);
  workers->options = *options;
  uv_timer_init(options->loop, &workers->kill_timer);
  workers->kill_timer.data = workers;
  int status = 0;
  for (size_t i = 0; i < options->count && status == 0; i++)
    status = start_one(workers, i, error);
  if (status != 0)
    workers_stop(workers, NULL, NULL);
  else
    *result = workers;
  return status;
}

int workers_add_to_nodes(const struct workers_options *options, struct error *error) {
  struct words words = command_of(options);
  int status = 0;
  for (size_t i = 0; i < cluster_initial_size(options->cluster) && status == 0; i++)
    status = cluster_add_worker(options->cluster, i, words.items, options->died, options->context, error);
  words_free(&words);
  return status;
}
