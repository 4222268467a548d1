/* get.c: `assay fs get` and `assay fs cat`, which download a file block by block. Each block is read from any
 * worker that stores it. If that worker fails, another continues at the same offset. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "harness/master/fs/data.h"

#define FAILED 1

struct file_block {
  uint64_t block, length;
  size_t first_worker, worker_count; /* range in `addresses` of the workers that store the block */
};

struct get_command {
  struct masters *masters;
  const char *path, *local; /* `local` is NULL for standard output */
  int target;
  struct random random; /* picks the first worker to try */
  struct file_block *parts;
  size_t part_count;
  char (*addresses)[128];
  size_t address_count;
  /* The fields from `got` to `last_failure` describe the block that is being read. `got` is the number of
   * bytes received so far. */
  uint64_t got;
  struct data_stream *stream;
  enum data_status status;
  bool cannot_write;
  int write_error;
  char last_failure[600];
  uint64_t length; /* length of a file that is read from the under-store */
  char *source;    /* path of the file in the under-store; NULL if it has no copy there */
};

/* -- Locating the blocks --------------------------------------------------------------------------------- */

static void keep_places(void *context, const struct reply *reply) {
  struct get_command *get = context;
  const struct answer *answer = &reply->answer;
  get->parts = xrealloc(get->parts, (answer->block_entry_count + 1) * sizeof *get->parts);
  get->addresses = xrealloc(get->addresses, (reply->place_count + 1) * sizeof *get->addresses);
  get->part_count = answer->block_entry_count;
  get->address_count = 0;
  for (size_t i = 0; i < get->part_count; i++) {
    struct file_block *part = &get->parts[i];
    *part = (struct file_block){.block = answer->blocks[i].block,
                                .length = answer->blocks[i].length,
                                .first_worker = get->address_count};
    for (; get->address_count < reply->place_count && reply->places[get->address_count].block == i;
         part->worker_count++, get->address_count++)
      snprintf(get->addresses[get->address_count], sizeof *get->addresses, "%s",
               reply->workers[reply->places[get->address_count].worker].address.data);
  }
}

static struct reply locate(struct get_command *get) {
  return masters_call(get->masters, (struct arguments){.kind = OPERATION_LOCATE, .path = text_of(get->path)},
                      keep_places, get);
}

/* ---- one block ---- */

static bool on_chunk(void *context, const void *data, size_t size) {
  struct get_command *get = context;
  get->got += size;
  if (file_write_all(get->target, data, size) == 0)
    return true;
  get->cannot_write = true;
  get->write_error = errno;
  get->stream = NULL; /* returning false ends the stream */
  return false;
}

static void on_ended(void *context, enum data_status status, const char *message) {
  struct get_command *get = context;
  get->stream = NULL;
  get->status = status;
  if (status != DATA_DONE)
    snprintf(get->last_failure, sizeof get->last_failure, "%s (%s)", message, data_status_name(status));
}

/* Reads the bytes from get->got up to `length` from one worker. Returns true if all of them arrived. */
static bool read_remainder(struct get_command *get, const char *address, struct data_object left,
                           uint64_t length) {
  struct error error;
  const struct data_target target = fs_data_target(get->masters, address);
  left.offset = get->got;
  left.length = length - get->got;
  get->status = DATA_FAILED;
  if (data_read_begin(&target, &left, on_chunk, on_ended, get, &get->stream, &error) != 0) {
    snprintf(get->last_failure, sizeof get->last_failure, "%.500s", error.message);
    return false;
  }
  while (get->stream)
    uv_run(&get->masters->loop, UV_RUN_ONCE);
  return get->status == DATA_DONE && get->got == length;
}

/* Reads one block. Retries with fresh locations until the timeout, because a new primary does not know the
 * block locations until the workers have reported. */
static bool read_block(struct get_command *get, size_t number) {
  const int64_t until_ns = time_monotonic_ns() + get->masters->timeout_ns;
  const uint64_t block = get->parts[number].block;
  get->got = 0;
  snprintf(get->last_failure, sizeof get->last_failure, "no live worker stores it");
  for (;;) {
    const struct file_block part = get->parts[number];
    if (part.length == get->got)
      return true;
    const size_t first = part.worker_count ? random_below(&get->random, part.worker_count) : 0;
    for (size_t i = 0; i < part.worker_count; i++) {
      const size_t worker = part.first_worker + (first + i) % part.worker_count;
      if (read_remainder(get, get->addresses[worker], (struct data_object){.block = part.block}, part.length))
        return true;
      if (get->cannot_write)
        return false;
    }
    if (time_monotonic_ns() > until_ns)
      return false;
    fs_data_pause(get->masters, FS_DATA_PAUSE_NS);
    const struct reply reply = locate(get);
    if (answer_is_observation(reply.answer.code) || number >= get->part_count ||
        get->parts[number].block != block) {
      snprintf(get->last_failure, sizeof get->last_failure,
               "the file was removed or replaced during the read");
      return false;
    }
  }
}

/* -- Files that exist only in the under-store ------------------------------------------------------------ */

static enum attempt read_under_from(void *context, const char *address) {
  struct get_command *get = context;
  const struct data_object file = {.path = get->source, .file_length = get->length};
  if (read_remainder(get, address, file, get->length))
    return ATTEMPT_DONE;
  if (get->cannot_write)
    return ATTEMPT_USELESS;
  return get->status == DATA_REFUSED || get->status == DATA_NOT_FOUND ? ATTEMPT_REFUSED : ATTEMPT_FAILED;
}

/* If writing to the local target has failed, prints that error and returns true. */
static bool cannot_write(const struct get_command *get) {
  if (get->cannot_write)
    fprintf(stderr, "%s: cannot write %s: %s\n", get->masters->program,
            get->local ? get->local : "standard output", strerror(get->write_error));
  return get->cannot_write;
}

/* Reads a file from the under-store. Tries each worker, because only a worker knows which directories it may
 * read. */
static int get_under(struct get_command *get, uint64_t length) {
  get->got = 0;
  get->length = length;
  if (fs_data_try_workers(get->masters, get->last_failure, read_under_from, get))
    return 0;
  if (!cannot_write(get))
    fprintf(stderr, "%s: cannot read %s from %s in the under-store: %s\n", get->masters->program,
            shown(get->path), shown(get->source), shown(get->last_failure));
  return FAILED;
}

static int read_file(struct get_command *get) {
  struct reply reply =
      masters_call(get->masters, (struct arguments){.kind = OPERATION_STAT, .path = text_of(get->path)},
                   fs_data_keep_source, &get->source);
  if (reply.outcome != OUTCOME_OK)
    return masters_explain(get->masters, get->path, &reply);
  const bool completed = reply.answer.completed;
  const uint64_t length = reply.answer.length, blocks = reply.answer.block_count;
  if (completed && blocks == 0 && length > 0 && get->source)
    return get_under(get, length);
  reply = locate(get);
  if (reply.outcome != OUTCOME_OK)
    return masters_explain(get->masters, get->path, &reply);
  if (!completed || (length > 0 && blocks == 0)) {
    fprintf(stderr, "%s: %s: %s\n", get->masters->program, shown(get->path),
            completed ? "the file has no data: it was completed without blocks"
                      : "the file is not complete: it is still being written, or its writer gave up");
    return FAILED;
  }
  for (size_t i = 0; i < get->part_count; i++) {
    if (read_block(get, i))
      continue;
    if (!cannot_write(get))
      fprintf(stderr, "%s: %s: cannot read block %" PRIu64 " (%zu of %zu): %s\n", get->masters->program,
              shown(get->path), get->parts[i].block, i + 1, get->part_count, shown(get->last_failure));
    return FAILED;
  }
  return 0;
}

static void free_buffers(struct get_command *get) {
  free(get->parts);
  free(get->addresses);
  free(get->source);
}

int fs_read_file(struct masters *masters, const char *path, int target) {
  struct get_command get = {.masters = masters, .path = path, .local = "a temporary file", .target = target};
  random_seed(&get.random, random_seed_from_system());
  const int code = read_file(&get);
  free_buffers(&get);
  return code;
}

/* -- The local file: written under a temporary name, then renamed ---------------------------------------- */

static void remove_temporary(void *name) {
  unlink(name);
}

static int get_to_file(struct get_command *get) {
  struct bytes text = {0};
  bytes_append_format(&text, "%s.part%d", get->local, (int)getpid());
  bytes_append_u8(&text, 0);
  char *temporary = (char *)text.data;
  masters_catch_stops(get->masters, remove_temporary, temporary);
  get->target = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  int code = 0;
  if (get->target < 0) {
    fprintf(stderr, "%s: cannot create %s: %s\n", get->masters->program, shown(temporary), strerror(errno));
    code = FAILED;
  } else {
    code = read_file(get);
    if ((close(get->target) != 0 || (code == 0 && rename(temporary, get->local) != 0)) && code == 0) {
      fprintf(stderr, "%s: cannot write %s: %s\n", get->masters->program, shown(get->local), strerror(errno));
      code = FAILED;
    }
    if (code != 0)
      unlink(temporary);
  }
  masters_release_stops();
  bytes_free(&text);
  return code;
}

static int run(void *context, struct error *error) {
  struct get_command *get = context;
  const int status = fs_data_open(get->masters, error);
  if (status != 0)
    return status;
  random_seed(&get->random, random_seed_from_system());
  get->target = STDOUT_FILENO;
  if (get->local && strcmp(get->local, "-") == 0)
    get->local = NULL;
  const int code = get->local ? get_to_file(get) : read_file(get);
  masters_close(get->masters);
  free_buffers(get);
  return code;
}

static int read_command(const char *program, const char *summary, const char *positional, int argc,
                        char **argv) {
  struct masters masters = FS_DATA_MASTERS(program);
  struct get_command get = {.masters = &masters};
  const struct flag flags[] = {FS_DATA_FLAGS(&masters)};
  return command_run(&(struct command_frame){.program = program,
                                             .summary = summary,
                                             .positional = positional,
                                             .values = {&get.path, &get.local},
                                             FLAGS(flags),
                                             .run = run,
                                             .context = &get},
                     argc, argv);
}

int get_command(int argc, char **argv) {
  return read_command("assay fs get", "Downloads a file to LOCAL, or to standard output if LOCAL is -.",
                      "PATH LOCAL", argc, argv);
}

int cat_command(int argc, char **argv) {
  return read_command("assay fs cat", "Prints a file.", "PATH", argc, argv);
}
