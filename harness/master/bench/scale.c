/* scale.c: `assay bench scale`, the steps of a many-files benchmark on a running cluster. The script
 * ci/tools/scale combines them. The name of a file is computed from its number, so an interrupted step can
 * resume at any number, and any file can be looked up later.
 *
 *   /scale/<million>/<thousand>-…/<name of 12 to 40 bytes>
 *
 * Every step prints JSON lines. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "harness/common/stops.h"
#include "harness/master/bench/bench.h"
#include "harness/master/bench/histogram.h"
#include "harness/master/masters.h"

#define DIRECTORY_FILES 1000u
#define TREE_FILES 1000000u
#define REQUEST_TIMEOUT_NS (30 * NS_PER_S)
#define RETRY_AFTER_MS 100
#define NO_PRIMARY "cannot reserve a client number: check that the cluster has a primary"

struct scale {
  struct masters masters;
  const char *step;
  int64_t files, from, connections, outstanding, time_ns, interval_ns, tree;
  uv_signal_t interrupt;
  struct master_client *clients[64]; /* connections of the create step */
  uint32_t numbers[64], sequences[64];
  bool interrupted, reserved, failed;
  /* Progress of the current step. */
  uint64_t next, end;      /* range of file numbers that are not requested yet */
  size_t active;           /* number of outstanding requests */
  uint64_t done, existing; /* completed creates, and how many of those files already existed */
  /* Number of responses to a create that were neither success nor "exists". Such a create is retried unless
   * the step has failed or was interrupted. */
  uint64_t unknown;
  const char *first_error;
  struct histogram latencies; /* in ns, since the last progress line */
  int64_t took_ns, slowest_ns;
};

struct scale_slot {
  struct scale *scale;
  size_t lane;
  uint64_t file;
  int64_t sent_ns;
  uv_timer_t again;
};

/* The splitmix64 hash. It determines the length and letters of a name. */
static uint64_t mix(uint64_t z) {
  z += UINT64_C(0x9e3779b97f4a7c15);
  z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
  z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
  return z ^ (z >> 31);
}

static void tree_path(uint64_t file, char *path, size_t size) {
  snprintf(path, size, "/scale/%" PRIu64, file / TREE_FILES);
}

static void file_path(uint64_t file, char *path, size_t size) {
  static const char *const kinds[] = {"part", "segment", "checkpoint", "image", "log", "shard-of-a-table"};
  const uint64_t hash = mix(file), directory = file % TREE_FILES / DIRECTORY_FILES;
  char letters[17];
  snprintf(letters, sizeof letters, "%016" PRIx64, hash);
  letters[4 + (hash >> 8) % 13] = '\0';
  snprintf(path, size, "/scale/%" PRIu64 "/%03" PRIu64 "-%s/%s-%06" PRIu64 "-%s", file / TREE_FILES,
           directory, kinds[mix(file / DIRECTORY_FILES) % 6], kinds[hash % 6], file % DIRECTORY_FILES,
           letters);
}

static uint64_t next_op_id(struct scale *scale, size_t lane) {
  return (uint64_t)scale->numbers[lane] << 32 | ++scale->sequences[lane];
}

/* -- connections -- */

static void on_signal(uv_signal_t *handle, int number) {
  (void)number;
  ((struct scale *)handle->data)->interrupted = true;
}

static void on_reserved(void *context, const struct reply *reply) {
  struct scale *scale = context;
  scale->reserved = true;
  scale->failed = reply->outcome != OUTCOME_OK;
  for (size_t i = 0; i < (size_t)scale->connections; i++)
    scale->numbers[i] = reply->first_client + (uint32_t)i;
}

static int open_clients(struct scale *scale, struct error *error) {
  const struct masters *masters = &scale->masters;
  const char *addresses[CLUSTER_NODES_MAX];
  for (size_t i = 0; i < masters->count; i++)
    addresses[i] = masters->names[i];
  const struct master_client_options options = {.addresses = addresses,
                                                .address_count = masters->count,
                                                .request_timeout_ns = REQUEST_TIMEOUT_NS,
                                                .retry = true,
                                                .tls = masters->tls};
  for (size_t i = 0; i < (size_t)scale->connections; i++) {
    const int status = master_client_open(&scale->masters.loop, &options, &scale->clients[i], error);
    if (status != 0)
      return status;
  }
  master_client_reserve(scale->clients[0], (uint32_t)scale->connections, on_reserved, scale);
  while (!scale->reserved && !scale->interrupted)
    uv_run(&scale->masters.loop, UV_RUN_ONCE);
  return scale->reserved && !scale->failed ? 0 : error_set(error, ERR_UNAVAILABLE, NO_PRIMARY);
}

/* -- create -- */

static void create_next(struct scale_slot *slot);
static void send_create(struct scale_slot *slot);

static void on_again(uv_timer_t *timer) {
  send_create(timer->data);
}

static void on_created(void *context, const struct reply *reply) {
  struct scale_slot *slot = context;
  struct scale *scale = slot->scale;
  const bool existed = reply->outcome == OUTCOME_FAIL && reply->answer.code == ANSWER_EXISTS;
  if (reply->outcome != OUTCOME_OK && !existed) {
    scale->unknown++;
    scale->first_error = answer_name(reply->answer.code);
    scale->failed = scale->failed || answer_is_observation(reply->answer.code);
    if (!scale->failed && !scale->interrupted) {
      uv_timer_start(&slot->again, on_again, RETRY_AFTER_MS, 0);
      return;
    }
  }
  const int64_t took_ns = time_monotonic_ns() - slot->sent_ns;
  histogram_add(&scale->latencies, (uint64_t)took_ns);
  scale->slowest_ns = took_ns > scale->slowest_ns ? took_ns : scale->slowest_ns;
  scale->done++;
  scale->existing += existed;
  scale->active--;
  create_next(slot);
}

static void send_create(struct scale_slot *slot) {
  struct scale *scale = slot->scale;
  char path[256];
  file_path(slot->file, path, sizeof path);
  const struct request request = {.args.kind = OPERATION_CREATE,
                                  .op_id = next_op_id(scale, slot->lane),
                                  .args.path = text_of(path),
                                  .args.parents = true};
  master_client_submit(scale->clients[slot->lane], &request, on_created, slot);
}

static void create_next(struct scale_slot *slot) {
  struct scale *scale = slot->scale;
  if (scale->next == scale->end || scale->interrupted || scale->failed)
    return;
  slot->file = scale->next++;
  slot->sent_ns = time_monotonic_ns();
  scale->active++;
  send_create(slot);
}

static void print_progress(struct scale *scale, uint64_t since, int64_t time_ns) {
  printf("{\"step\": \"create\", \"files\": %" PRIu64 ", \"creates_per_second\": %.0f, \"p50_ms\": %.2f, "
         "\"p99_ms\": %.2f, \"slowest_ms\": %.1f, \"there\": %" PRIu64 ", \"asked_again\": %" PRIu64 "}\n",
         (uint64_t)scale->from + scale->done, (double)(scale->done - since) / ((double)time_ns / NS_PER_S),
         (double)histogram_quantile(&scale->latencies, 0.5) / NS_PER_MS,
         (double)histogram_quantile(&scale->latencies, 0.99) / NS_PER_MS,
         (double)scale->slowest_ns / NS_PER_MS, scale->existing, scale->unknown);
  fflush(stdout);
  scale->latencies = (struct histogram){0};
  scale->slowest_ns = 0;
}

static void wake(uv_timer_t *timer) {
  (void)timer;
}

static int create_files(struct scale *scale, struct error *error) {
  const size_t slots = (size_t)(scale->connections * scale->outstanding);
  struct scale_slot *all = xcalloc(slots, sizeof *all);
  uv_timer_t ticker;
  uv_timer_init(&scale->masters.loop, &ticker);
  uv_timer_start(&ticker, wake, 100, 100);
  scale->next = (uint64_t)scale->from;
  scale->end = (uint64_t)(scale->from + scale->files);
  for (size_t i = 0; i < slots; i++) {
    all[i] = (struct scale_slot){.scale = scale, .lane = i % (size_t)scale->connections};
    uv_timer_init(&scale->masters.loop, &all[i].again);
    all[i].again.data = &all[i];
    create_next(&all[i]);
  }
  uint64_t since = 0;
  int64_t printed_ns = time_monotonic_ns();
  while (scale->active > 0) {
    uv_run(&scale->masters.loop, UV_RUN_ONCE);
    const int64_t now_ns = time_monotonic_ns();
    if (now_ns - printed_ns < scale->interval_ns && scale->active > 0)
      continue;
    print_progress(scale, since, now_ns - printed_ns);
    since = scale->done;
    printed_ns = now_ns;
  }
  uv_close((uv_handle_t *)&ticker, NULL);
  for (size_t i = 0; i < slots; i++)
    uv_close((uv_handle_t *)&all[i].again, NULL);
  uv_run(&scale->masters.loop, UV_RUN_NOWAIT);
  free(all);
  if (scale->failed)
    return error_set(error, ERR_UNAVAILABLE, "cannot create a file: %s", scale->first_error);
  return scale->interrupted
             ? error_set(error, ERR_UNAVAILABLE, "interrupted after file %" PRIu64 ": resume with --from",
                         (uint64_t)scale->from + scale->done)
             : 0;
}

/* -- Sequential requests --------------------------------------------------------------------------------- */

static struct reply timed_call(struct scale *scale, struct arguments args) {
  const int64_t begin_ns = time_monotonic_ns();
  const struct reply answer = masters_call(&scale->masters, args, NULL, NULL);
  scale->took_ns = time_monotonic_ns() - begin_ns;
  scale->slowest_ns = scale->took_ns > scale->slowest_ns ? scale->took_ns : scale->slowest_ns;
  histogram_add(&scale->latencies, (uint64_t)scale->took_ns);
  return answer;
}

static struct reply stat_file(struct scale *scale, uint64_t file) {
  char path[256];
  file_path(file, path, sizeof path);
  return timed_call(scale, (struct arguments){.kind = OPERATION_STAT, .path = text_of(path)});
}

/* Measures the latency that a client sees during other activity. Alternates between reading a random file and
 * creating a new one, one request at a time. */
static int probe(struct scale *scale, struct error *error) {
  struct random random;
  random_seed(&random, random_seed_from_system());
  const int64_t begin_ns = time_monotonic_ns();
  uint64_t count = 0;
  while (time_monotonic_ns() - begin_ns < scale->time_ns && !scale->interrupted) {
    const bool writes = count % 2 == 1;
    const uint64_t file = random_below(&random, (uint64_t)scale->files);
    char path[64];
    snprintf(path, sizeof path, "/probe-%" PRIu64 "/%" PRIu64, scale->masters.next_op >> 32, count);
    const struct reply answer =
        writes
            ? timed_call(scale,
                         (struct arguments){.kind = OPERATION_CREATE, .path = text_of(path), .parents = true})
            : stat_file(scale, file);
    if (answer.outcome != OUTCOME_OK)
      return error_set(error, ERR_UNAVAILABLE, "%s %s: %s", writes ? "create" : "stat of file",
                       writes ? path : "", answer_name(answer.answer.code));
    count++;
  }
  printf(
      "{\"step\": \"probe\", \"requests\": %" PRIu64 ", \"p50_ms\": %.2f, \"p99_ms\": %.2f, \"slowest_ms\": "
      "%.1f}\n",
      count, (double)histogram_quantile(&scale->latencies, 0.5) / NS_PER_MS,
      (double)histogram_quantile(&scale->latencies, 0.99) / NS_PER_MS, (double)scale->slowest_ns / NS_PER_MS);
  return 0;
}

/* Deletes a tree of a million files in one operation. Then, for the duration of --time, it looks up random
 * files of that tree and checks that none is visible, although the master may still be reclaiming them. */
static int delete_tree(struct scale *scale, struct error *error) {
  char path[256];
  const uint64_t first = (uint64_t)scale->tree * TREE_FILES;
  tree_path(first, path, sizeof path);
  const struct reply gone = timed_call(
      scale, (struct arguments){.kind = OPERATION_DELETE, .path = text_of(path), .recursive = true});
  const int64_t gone_ns = scale->took_ns;
  if (gone.outcome != OUTCOME_OK)
    return error_set(error, ERR_UNAVAILABLE, "cannot delete %s: %s", path, answer_name(gone.answer.code));
  scale->latencies = (struct histogram){0};
  struct random random;
  random_seed(&random, (uint64_t)scale->tree);
  const int64_t begin_ns = time_monotonic_ns();
  uint64_t requests = 0, seen = 0;
  while (time_monotonic_ns() - begin_ns < scale->time_ns && !scale->interrupted) {
    const struct reply one = stat_file(scale, first + random_below(&random, TREE_FILES));
    seen += one.outcome != OUTCOME_FAIL || one.answer.code != ANSWER_NOT_FOUND;
    requests++;
  }
  printf("{\"step\": \"delete\", \"path\": \"%s\", \"answer_ms\": %.2f, \"asked_since\": %" PRIu64
         ", \"still_seen\": %" PRIu64 ", \"p99_ms\": %.2f}\n",
         path, (double)gone_ns / NS_PER_MS, requests, seen,
         (double)histogram_quantile(&scale->latencies, 0.99) / NS_PER_MS);
  return seen == 0
             ? 0
             : error_set(error, ERR_CORRUPT, "files under %s are still visible after it was deleted", path);
}

/* Measures how long a starting cluster takes until a file can be read. */
static int await_serving(struct scale *scale, int64_t begin_ns, struct error *error) {
  struct reply one = {.outcome = OUTCOME_FAIL};
  while (!scale->interrupted && time_monotonic_ns() - begin_ns < scale->time_ns) {
    one = stat_file(scale, (uint64_t)scale->from);
    if (one.outcome == OUTCOME_OK)
      break;
  }
  if (one.outcome != OUTCOME_OK)
    return error_set(error, ERR_TIMEOUT, "cannot read file %" PRId64 ": %s", scale->from,
                     answer_name(one.answer.code));
  printf("{\"step\": \"await\", \"seconds\": %.2f}\n", (double)(time_monotonic_ns() - begin_ns) / NS_PER_S);
  return 0;
}

static int print_status(struct scale *scale) {
  struct node_status nodes[CLUSTER_NODES_MAX];
  masters_get_status(&scale->masters, 0, scale->masters.count, false, nodes);
  for (size_t i = 0; i < scale->masters.count; i++) {
    const struct node_status *status = &nodes[i];
    printf("{\"step\": \"status\", \"address\": \"%s\", \"role\": \"%s\", \"applied\": %" PRIu64
           ", \"commit\": %" PRIu64 ", \"inodes\": %" PRIu64
           ", \"taking\": %s, \"sending\": %s, \"installing\": %s, \"installed\": %" PRIu64 "}\n",
           scale->masters.names[i], node_role_name(status->role), status->applied_index, status->commit_index,
           status->inodes, status->taking_snapshot ? "true" : "false",
           status->sending_snapshot ? "true" : "false", status->installing_snapshot ? "true" : "false",
           status->snapshots_installed);
  }
  return 0;
}

/* -- the command line -- */

static int run_step(struct scale *scale, struct error *error) {
  const int64_t begin_ns = time_monotonic_ns();
  if (strcmp(scale->step, "status") == 0)
    return print_status(scale);
  if (strcmp(scale->step, "await") == 0)
    return await_serving(scale, begin_ns, error);
  if (strcmp(scale->step, "create") == 0) {
    const int status = open_clients(scale, error);
    return status != 0 ? status : create_files(scale, error);
  }
  if (!masters_reserve(&scale->masters))
    return error_set(error, ERR_UNAVAILABLE, NO_PRIMARY);
  return strcmp(scale->step, "probe") == 0 ? probe(scale, error) : delete_tree(scale, error);
}

static bool is_step(const char *word) {
  static const char *const steps[] = {"create", "probe", "await", "delete", "status"};
  for (size_t i = 0; i < ARRAY_SIZE(steps); i++)
    if (strcmp(word, steps[i]) == 0)
      return true;
  return false;
}

#define STEPS "expected one step: create, probe, await, delete or status"

static int run(void *context, struct error *error) {
  struct scale *scale = context;
  if (!is_step(scale->step))
    return error_set(error, ERR_BAD_INPUT, STEPS);
  int status = masters_open(
      &scale->masters,
      (struct master_client_options){.request_timeout_ns = scale->masters.timeout_ns, .retry = true}, error);
  if (status != 0)
    return status;
  uv_signal_init(&scale->masters.loop, &scale->interrupt);
  scale->interrupt.data = scale;
  uv_signal_start(&scale->interrupt, on_signal, SIGINT);
  uv_unref((uv_handle_t *)&scale->interrupt);
  status = run_step(scale, error);
  uv_close((uv_handle_t *)&scale->interrupt, NULL);
  for (size_t i = 0; i < ARRAY_SIZE(scale->clients) && scale->clients[i]; i++)
    master_client_close(scale->clients[i], NULL, NULL);
  masters_close(&scale->masters);
  if (status != ERR_CORRUPT)
    return status;
  fprintf(stderr, "%s: %s\n", scale->masters.program, error->message);
  return EXIT_INVALID;
}

int bench_scale_command(int argc, char **argv) {
  stops_ignore_sigpipe();
  struct scale *scale = xcalloc(1, sizeof *scale);
  *scale = (struct scale){
      .masters = {.program = "assay bench scale", .store = "store", .timeout_ns = REQUEST_TIMEOUT_NS},
      .files = 1000000,
      .connections = 8,
      .outstanding = 128,
      .time_ns = 10 * NS_PER_S,
      .interval_ns = 5 * NS_PER_S};
  const struct flag flags[] = {
      MASTERS_FLAGS(&scale->masters, "timeout of a request, including retries (default 30s)"),
      {"files", FLAG_INT, &scale->files, "N",
       "number of files to create, or that were created (default 1000000)", 1, 1e12},
      {"from", FLAG_INT, &scale->from, "N", "number of the first file (default 0)", 0, 1e12},
      {"connections", FLAG_INT, &scale->connections, "N", "number of connections for create (default 8)", 1,
       64},
      {"outstanding", FLAG_INT, &scale->outstanding, "N", "outstanding requests per connection (default 128)",
       1, 4096},
      {"interval", FLAG_DURATION, &scale->interval_ns, "TIME",
       "time between progress lines of create (default 5s)", 1e8, 3600e9},
      {"time", FLAG_DURATION, &scale->time_ns, "TIME",
       "duration of probe and of the check after delete; timeout of await (default 10s)", 0, 36000e9},
      {"tree", FLAG_INT, &scale->tree, "N", "index of the million-file tree to delete (default 0)", 0, 1e9},
  };
  const int exit_code = command_run(
      &(struct command_frame){.program = scale->masters.program,
                              .summary = "Runs one step of a many-files benchmark on a running cluster. "
                                         "ci/tools/scale combines the steps.",
                              .positional = "create|probe|await|delete|status",
                              .values = {&scale->step},
                              .usage_error = STEPS,
                              FLAGS(flags),
                              .run = run,
                              .context = scale},
      argc, argv);
  free(scale);
  return exit_code;
}
