/* put.c: `assay fs put`, which uploads a local file.
 *
 * The file is written under a temporary name next to PATH, with each block going to `--replicas` workers, and
 * is then renamed atomically. A reader of PATH therefore sees either the old file or the complete new one. A
 * block that a worker fails to store goes to other workers. On failure, the temporary file is removed, or its
 * name is printed. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "harness/master/fs/data.h"

#define FAILED 1
#define REPLICAS_MAX 8
#define WORKERS_MAX 256
#define STOP_TIMEOUT_NS (5 * NS_PER_S)

struct candidate {
  uint64_t id;
  char address[128];
  bool failed; /* the worker failed to store the current block */
};

struct put_command {
  struct masters masters;
  const char *local, *path;
  bool overwrite, parents;
  int64_t block_size, replicas;
  int source; /* the local file, or a temporary file that buffers standard input */
  bool spools;
  uint64_t length; /* number of bytes uploaded so far */
  uint64_t block_count;
  char *name; /* temporary name next to PATH */
  bool made;
  struct candidate workers[WORKERS_MAX];
  size_t worker_count;
  struct data_copy copies[REPLICAS_MAX];
  size_t takers[REPLICAS_MAX]; /* index in `workers` of each copy's worker */
  char last_failure[600];
};

/* ---- workers ---- */

static void keep_workers(void *context, const struct reply *reply) {
  struct put_command *put = context;
  put->worker_count = 0;
  for (size_t i = 0; i < reply->worker_count && put->worker_count < WORKERS_MAX; i++) {
    if (!reply->workers[i].live)
      continue;
    struct candidate *worker = &put->workers[put->worker_count++];
    *worker = (struct candidate){.id = reply->workers[i].id};
    snprintf(worker->address, sizeof worker->address, "%s", reply->workers[i].address.data);
  }
}

/* Fetches the live workers and shuffles them to spread the blocks. Returns false if there are still fewer
 * than --replicas at the timeout. */
static bool find_workers(struct put_command *put) {
  const int64_t until_ns = time_monotonic_ns() + put->masters.timeout_ns;
  for (;;) {
    const struct reply reply =
        masters_call(&put->masters, (struct arguments){.kind = OPERATION_WORKERS}, keep_workers, put);
    if (reply.outcome == OUTCOME_OK && put->worker_count >= (size_t)put->replicas)
      break;
    if (time_monotonic_ns() > until_ns) {
      snprintf(put->last_failure, sizeof put->last_failure,
               "%zu workers are running, but --replicas needs %" PRId64
               ": start assay-worker, or wait for it to register",
               put->worker_count, put->replicas);
      return false;
    }
    fs_data_pause(&put->masters, FS_DATA_PAUSE_NS);
  }
  struct random random;
  random_seed(&random, random_seed_from_system());
  for (size_t i = put->worker_count; i > 1; i--) {
    const size_t j = random_below(&random, i);
    const struct candidate kept = put->workers[i - 1];
    put->workers[i - 1] = put->workers[j];
    put->workers[j] = kept;
  }
  return true;
}

/* ---- one block ---- */

static bool begin_copies(struct put_command *put, uint64_t block) {
  size_t worker = 0;
  for (size_t i = 0; i < (size_t)put->replicas; i++, worker++) {
    while (worker < put->worker_count && put->workers[worker].failed)
      worker++;
    if (worker == put->worker_count)
      return false;
    struct data_copy *copy = &put->copies[i];
    *copy = (struct data_copy){.failure = put->last_failure, .status = DATA_DONE};
    put->takers[i] = worker;
    if (!fs_data_begin(&put->masters, put->workers[worker].address, (struct data_object){.block = block},
                       copy))
      return false;
  }
  return true;
}

/* Sends one block, from `offset` in the source, and returns the result of fs_data_send(): 1 if all replicas
 * were stored, 0 if one failed or could not be started, and -1 if the source cannot be read. */
static int send_block(struct put_command *put, uint64_t block, uint64_t offset, uint64_t length) {
  const size_t count = (size_t)put->replicas;
  memset(put->copies, 0, sizeof put->copies);
  const bool begun = begin_copies(put, block);
  const int sent = fs_data_send(&put->masters, put->copies, count, put->source, offset, begun ? length : 0);
  for (size_t i = 0; i < count; i++)
    if (put->copies[i].status != DATA_DONE)
      put->workers[put->takers[i]].failed = true;
  return sent;
}

/* Stores a block on enough workers. Tries every worker, then retries until the timeout. */
static bool place_block(struct put_command *put, uint64_t block, uint64_t offset, uint64_t length) {
  const int64_t until_ns = time_monotonic_ns() + put->masters.timeout_ns;
  bool first = true;
  for (;;) {
    if (!find_workers(put))
      return false;
    for (size_t tries = 0; tries < put->worker_count; tries++) {
      const int sent = send_block(put, block, offset, length);
      if (sent == 1)
        return true;
      if (sent < 0)
        return false;
    }
    if (!first && time_monotonic_ns() > until_ns)
      return false;
    first = false;
    fs_data_pause(&put->masters, FS_DATA_PAUSE_NS);
  }
}

/* ---- the source ---- */

/* Waits for standard input. The writer may be slow, so this keeps the loop running to handle signals and the
 * masters' connections. */
static void await_input(struct put_command *put) {
  struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
  while (poll(&input, 1, 100) <= 0)
    uv_run(&put->masters.loop, UV_RUN_NOWAIT);
}

/* Buffers the next block of standard input in a temporary file, because a block may have to be sent again.
 * Returns its length, or -1 on error. */
static int64_t spool(struct put_command *put) {
  static unsigned char chunk[FS_DATA_CHUNK];
  int64_t length = 0;
  if (ftruncate(put->source, 0) != 0)
    return -1;
  while (length < put->block_size) {
    const size_t wanted =
        put->block_size - length < FS_DATA_CHUNK ? (size_t)(put->block_size - length) : FS_DATA_CHUNK;
    await_input(put);
    const ssize_t got = read(STDIN_FILENO, chunk, wanted);
    if (got < 0 && errno == EINTR)
      continue;
    if (got < 0)
      return -1;
    if (got == 0)
      break;
    if (pwrite(put->source, chunk, (size_t)got, length) != got)
      return -1;
    length += got;
  }
  return length;
}

static int open_source(struct put_command *put, struct error *error) {
  put->spools = strcmp(put->local, "-") == 0;
  if (put->spools) {
    FILE *file = tmpfile();
    put->source = file ? fileno(file) : -1;
  } else {
    put->source = open(put->local, O_RDONLY | O_CLOEXEC);
  }
  struct stat info;
  if (put->source >= 0 && fstat(put->source, &info) == 0 && S_ISREG(info.st_mode))
    return 0;
  return error_set(error, ERR_BAD_INPUT, "cannot read %s: %s", put->local,
                   put->source < 0 ? strerror(errno) : "not a regular file (use - for standard input)");
}

/* Returns the length of the next block, 0 at the end of the input, or -1 on error. */
static int64_t next_block(struct put_command *put) {
  if (put->spools)
    return spool(put);
  struct stat info;
  if (fstat(put->source, &info) != 0)
    return -1;
  const int64_t left = info.st_size - (int64_t)put->length;
  if (left <= 0)
    return 0;
  return left < put->block_size ? left : put->block_size;
}

/* ---- the file ---- */

static int failed(struct put_command *put, const struct reply *reply) {
  return masters_explain(&put->masters, put->path, reply);
}

static int put_block(struct put_command *put, int64_t length) {
  struct reply reply = masters_call(
      &put->masters, (struct arguments){.kind = OPERATION_ADD_BLOCK, .path = text_of(put->name)}, NULL, NULL);
  if (reply.outcome != OUTCOME_OK)
    return failed(put, &reply);
  const uint64_t block = reply.answer.block;
  put->block_count++;
  if (!place_block(put, block, put->spools ? 0 : put->length, (uint64_t)length)) {
    fprintf(stderr, "assay fs put: %s: no worker could store block %" PRIu64 ": %s\n", shown(put->path),
            put->block_count, shown(put->last_failure));
    return FAILED;
  }
  reply = masters_call(&put->masters,
                       (struct arguments){.kind = OPERATION_COMMIT_BLOCK,
                                          .block = block,
                                          .length = (uint64_t)length,
                                          .worker = put->workers[put->takers[0]].id},
                       NULL, NULL);
  put->length += (uint64_t)length;
  return failed(put, &reply);
}

static int put_blocks(struct put_command *put) {
  for (;;) {
    const int64_t length = next_block(put);
    if (length < 0) {
      fprintf(stderr, "assay fs put: cannot read %s: %s\n", shown(put->local), strerror(errno));
      return FAILED;
    }
    if (length == 0)
      return 0;
    const int code = put_block(put, length);
    if (code != 0)
      return code;
  }
}

struct existing {
  bool file, directory;
};

static int check_destination(struct put_command *put, struct existing *existing) {
  const struct reply reply = masters_call(
      &put->masters, (struct arguments){.kind = OPERATION_STAT, .path = text_of(put->path)}, NULL, NULL);
  *existing = (struct existing){.file = reply.outcome == OUTCOME_OK && reply.answer.inode_kind == INODE_FILE,
                                .directory = reply.outcome == OUTCOME_OK &&
                                             reply.answer.inode_kind == INODE_DIRECTORY};
  if (reply.outcome == OUTCOME_FAIL && reply.answer.code == ANSWER_NOT_FOUND)
    return 0;
  if (reply.outcome != OUTCOME_OK)
    return failed(put, &reply);
  if (!existing->directory && put->overwrite)
    return 0;
  fprintf(stderr, "assay fs put: %s %s\n", shown(put->path),
          existing->directory ? "is a directory" : "already exists (--overwrite replaces it)");
  return FAILED;
}

/* Renames the temporary file to PATH, atomically replacing any existing file. */
static int name_file(struct put_command *put) {
  for (;;) {
    struct existing existing;
    const int code = check_destination(put, &existing);
    if (code != 0)
      return code;
    struct arguments items[] = {
        {.kind = OPERATION_DELETE, .path = text_of(put->path)},
        {.kind = OPERATION_RENAME, .path = text_of(put->name), .destination = text_of(put->path)}};
    const struct reply reply = masters_call(
        &put->masters,
        existing.file ? (struct arguments){.kind = OPERATION_BATCH, .items = items, .item_count = 2}
                      : items[1],
        NULL, NULL);
    const bool raced = reply.outcome == OUTCOME_FAIL && put->overwrite &&
                       (reply.answer.code == ANSWER_NOT_FOUND || reply.answer.code == ANSWER_EXISTS);
    if (reply.outcome == OUTCOME_INFO)
      fprintf(stderr, "assay fs put: %s was fully uploaded under the temporary name %s\n", shown(put->path),
              shown(put->name));
    if (!raced)
      return failed(put, &reply);
  }
}

static int put_file(struct put_command *put) {
  struct existing existing;
  int code = check_destination(put, &existing);
  if (code != 0)
    return code;
  struct bytes name = {0};
  bytes_append_format(&name, "%s.put-%" PRIx64, put->path, random_seed_from_system());
  bytes_append_u8(&name, 0);
  put->name = (char *)name.data;
  struct reply reply = masters_call(
      &put->masters,
      (struct arguments){.kind = OPERATION_CREATE, .path = text_of(put->name), .parents = put->parents}, NULL,
      NULL);
  put->made = reply.outcome == OUTCOME_OK || reply.outcome == OUTCOME_INFO;
  code = failed(put, &reply);
  if (code == 0)
    code = put_blocks(put);
  if (code != 0)
    return code;
  reply = masters_call(
      &put->masters,
      (struct arguments){.kind = OPERATION_COMPLETE, .path = text_of(put->name), .length = put->length}, NULL,
      NULL);
  code = failed(put, &reply);
  if (code == 0)
    code = name_file(put);
  return code;
}

/* Removes the temporary file. It may already be gone if a rename with an unknown outcome took effect. */
static void clean_up(struct put_command *put) {
  const struct reply reply = masters_call(
      &put->masters, (struct arguments){.kind = OPERATION_DELETE, .path = text_of(put->name)}, NULL, NULL);
  if (reply.outcome == OUTCOME_OK)
    fprintf(stderr, "assay fs put: the partial upload was removed; %s is unchanged\n", shown(put->path));
  else if (!answer_is_observation(reply.answer.code))
    fprintf(stderr,
            "assay fs put: a partial upload may remain as %s (remove it with assay fs rm); %s is unchanged\n",
            shown(put->name), shown(put->path));
}

/* Cleans up after a stop signal. It needs a new client, because the main one may be in the middle of a
 * request. */
static void stop(void *context) {
  struct put_command last = *(const struct put_command *)context;
  struct error error;
  const struct master_client_options options = {.request_timeout_ns = STOP_TIMEOUT_NS, .retry = true};
  if (last.made && masters_connect(&last.masters, options, &error) == 0)
    clean_up(&last);
}

static int run(void *context, struct error *error) {
  struct put_command *put = context;
  int code = open_source(put, error);
  if (code == 0)
    code = fs_data_open(&put->masters, error);
  if (code != 0)
    return code;
  masters_catch_stops(&put->masters, stop, put);
  code = put_file(put);
  if (code != 0 && put->made)
    clean_up(put);
  masters_release_stops();
  masters_close(&put->masters);
  free(put->name);
  close(put->source);
  return code;
}

int put_command(int argc, char **argv) {
  struct put_command put = {
      .masters = FS_DATA_MASTERS("assay fs put"), .block_size = 64 << 20, .replicas = 1};
  const struct flag flags[] = {
      {"overwrite", FLAG_BOOL, &put.overwrite, NULL, "replace an existing file atomically", 0, 0},
      {"parents", FLAG_BOOL, &put.parents, NULL, "create missing parent directories", 0, 0},
      {"block-size", FLAG_SIZE, &put.block_size, "SIZE", "size of each block (default 64M)", 1, 1e12},
      {"replicas", FLAG_INT, &put.replicas, "N", "number of workers that store each block (default 1)", 1,
       REPLICAS_MAX},
      FS_DATA_FLAGS(&put.masters),
  };
  return command_run(
      &(struct command_frame){.program = put.masters.program,
                              .summary = "Uploads the file LOCAL, or standard input if LOCAL is -.",
                              .positional = "LOCAL PATH",
                              .values = {&put.local, &put.path},
                              FLAGS(flags),
                              .run = run,
                              .context = &put},
      argc, argv);
}
