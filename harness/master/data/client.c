/* client.c: `assay data-client`, a client process of the workload `data`.
 *
 * It writes, reads and deletes files (files.h) until a line arrives on standard input. It then reads all
 * remaining files and exits. The end of the input stops it at any time. It prints these JSON lines:
 *
 *   {"event": "data-ready"}              every worker has stored a block
 *   {"event": "data-lost", "message"}    the first acknowledged file that is missing or damaged
 *   {"event": "data-read", "intact", "lost", "unread", "error"}    the numbers of files after the final read
 */
#include <assert.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "harness/common/document.h"
#include "harness/master/data/files.h"
#include "harness/master/fs/data.h"

/* Limits the disk space and the duration of the final read. The pace spreads half as many over --time. */
#define FILES_MAX 2000
#define PAUSE_MIN_NS (10 * NS_PER_MS)
#define DELETE_PROBABILITY 0.1

struct data_client {
  struct data_cluster cluster;
  int64_t seed, shard, time_ns, read_timeout_ns;
  struct random random;
  struct data_file *files; /* The acknowledged files that have no final result yet. */
  size_t file_count;
  uint64_t names_used;
  uint64_t unused_workers; /* One bit for each worker that has stored no block yet. */
  json_int_t intact, lost;
  bool load_ended, stopped;
};

/* Waits for standard input for at most `timeout_ns`. */
static void await_input(struct data_client *client, int64_t timeout_ns) {
  struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
  char line[64];
  if (poll(&input, 1, (int)(timeout_ns / NS_PER_MS)) > 0) {
    client->load_ended = true;
    client->stopped = read(STDIN_FILENO, line, sizeof line) <= 0;
  }
  uv_run(&client->cluster.masters.loop, UV_RUN_NOWAIT); /* Updates the loop's time and its connections. */
}

static void forget_file(struct data_client *client, size_t index) {
  assert(index < client->file_count);
  client->files[index] = client->files[--client->file_count];
}

static void report_loss(struct data_client *client, const char *message) {
  log_error("%s", message);
  if (client->lost++ == 0)
    document_print(json_pack("{s:s, s:o}", "event", "data-lost", "message", document_text(message)));
}

/* ---- The load ---- */

static void delete_file(struct data_client *client, const struct data_file *file) {
  masters_call(&client->cluster.masters,
               (struct arguments){.kind = OPERATION_DELETE, .path = text_of(file->path)}, NULL, NULL);
}

static void write_file(struct data_client *client) {
  assert(client->file_count < FILES_MAX);
  struct data_file *file = &client->files[client->file_count];
  snprintf(file->path, sizeof file->path, "/data-%" PRId64 "/f%" PRIu64, client->shard, client->names_used++);
  if (!data_file_write(&client->cluster, &client->random, file)) {
    delete_file(client, file);
    return;
  }
  client->file_count++;
  if (client->unused_workers == 0)
    return;
  for (size_t i = 0; i < file->block_count; i++)
    client->unused_workers &= ~(UINT64_C(1) << file->blocks[i].worker);
  if (client->unused_workers == 0)
    document_print(json_pack("{s:s}", "event", "data-ready"));
}

/* Reads a file, and sometimes deletes it if it is intact, so that workers remove blocks. A missing block is
 * left to the final read, because a worker that started on a failing disk omits the blocks it cannot read. */
static void read_random_file(struct data_client *client) {
  const size_t index = random_below(&client->random, client->file_count);
  const struct data_file_reading reading = data_file_read(&client->cluster, &client->files[index]);
  if (reading.state == DATA_FILE_DAMAGED) {
    report_loss(client, reading.message);
    forget_file(client, index);
  } else if (reading.state == DATA_FILE_INTACT && random_chance(&client->random, DELETE_PROBABILITY)) {
    delete_file(client, &client->files[index]);
    forget_file(client, index);
  }
}

static void apply_load(struct data_client *client) {
  const int64_t pause_ns = PAUSE_MIN_NS + client->time_ns / (FILES_MAX / 2);
  while (!client->load_ended) {
    if (client->file_count < FILES_MAX)
      write_file(client);
    if (client->file_count > 0)
      read_random_file(client);
    await_input(client, client->unused_workers != 0 ? PAUSE_MIN_NS : pause_ns);
  }
}

/* ---- The final read ---- */

/* Reads the files in rounds, until each has a result or there was no new result for --read-timeout. */
static void read_all_files(struct data_client *client) {
  struct data_file_reading reading = {0};
  int64_t progress_ns = time_monotonic_ns();
  size_t index = 0;
  while (client->file_count > 0 && !client->stopped &&
         time_monotonic_ns() - progress_ns < client->read_timeout_ns) {
    if (index == client->file_count) {
      await_input(client, FS_DATA_PAUSE_NS);
      index = 0;
    }
    reading = data_file_read(&client->cluster, &client->files[index]);
    await_input(client, 0);
    if (reading.state == DATA_FILE_UNREAD) {
      index++;
      continue;
    }
    if (reading.state == DATA_FILE_INTACT)
      client->intact++;
    else
      report_loss(client, reading.message);
    forget_file(client, index);
    progress_ns = time_monotonic_ns();
  }
  if (!client->stopped)
    document_print(json_pack("{s:s, s:I, s:I, s:I, s:o*}", "event", "data-read", "intact", client->intact,
                             "lost", client->lost, "unread", (json_int_t)client->file_count, "error",
                             client->file_count > 0 ? document_text(reading.message) : NULL));
}

/* ---- The command ---- */

static int run(void *context, struct error *error) {
  struct data_client *client = context;
  struct masters *masters = &client->cluster.masters;
  const size_t workers = client->cluster.workers.count;
  if (workers == 0 || workers != masters->addresses.count)
    return error_set(error, ERR_BAD_INPUT, "give --address and --worker once for each node");
  const int status = fs_data_open(masters, error);
  if (status != 0)
    return status;
  static_assert(CLUSTER_NODES_MAX < 64, "unused_workers needs a bit for each node");
  client->unused_workers = (UINT64_C(1) << workers) - 1;
  client->files = xcalloc(FILES_MAX, sizeof *client->files);
  random_seed(&client->random, (uint64_t)client->seed << 10 | (uint64_t)client->shard);
  apply_load(client);
  read_all_files(client);
  free(client->files);
  masters_close(masters);
  return 0;
}

int data_client_command(int argc, char **argv) {
  struct data_client client = {
      .cluster.masters = {.program = "assay data-client", .timeout_ns = 2 * NS_PER_S},
      .time_ns = 30 * NS_PER_S,
      .read_timeout_ns = 30 * NS_PER_S};
  struct masters *masters = &client.cluster.masters;
  const struct flag flags[] = {
      {"address", FLAG_LIST, &masters->addresses, "HOST:PORT",
       "client address of a node; repeat for each node", 0, 0},
      {"worker", FLAG_LIST, &client.cluster.workers, "HOST:PORT",
       "address of a node's worker; repeat for each node", 0, 0},
      {"seed", FLAG_INT, &client.seed, "N", "seed for the files (default 0)", 0, 0x1p53},
      {"shard", FLAG_INT, &client.shard, "N", "index of this client process in the run, from 0", 0, 1023},
      {"time", FLAG_DURATION, &client.time_ns, "TIME",
       "expected duration of the load, which sets the pace (default 30s)", 1e6, 86400e9},
      {"request-timeout", FLAG_DURATION, &masters->timeout_ns, "TIME",
       "time to wait for a master or a worker (default 2s)", 1e7, 600e9},
      {"read-timeout", FLAG_DURATION, &client.read_timeout_ns, "TIME",
       "time for which the final read may make no progress (default 30s)", 1e9, 3600e9},
      TLS_FLAGS(&masters->tls_files),
  };
  return command_run(
      &(struct command_frame){
          .program = masters->program,
          .summary =
              "Writes files through the workers until a line arrives on standard input, and then reads them all\n"
              "back. Prints events as JSON lines.",
          FLAGS(flags),
          .run = run,
          .context = &client},
      argc, argv);
}
