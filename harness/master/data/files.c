#include "harness/master/data/files.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/master/fs/data.h"

/* A block has at most 2^k bytes, where k is random from 0 to this value. */
#define LENGTH_DOUBLINGS 20

/* ---- Transferring one block ---- */

struct block_transfer {
  struct data_stream *stream; /* NULL once the transfer has ended. */
  unsigned char *content;     /* The correct content of the block. */
  size_t length;
  size_t done;  /* Number of bytes sent, or received and found correct. */
  bool differs; /* The worker returned a wrong or surplus byte at the offset `done`. */
  enum data_status status;
  char message[300];
};

static struct block_transfer transfer_of(const struct data_file_block *block) {
  struct block_transfer transfer = {.content = xmalloc(block->length + sizeof(uint64_t)),
                                    .length = block->length,
                                    .status = DATA_UNREACHABLE};
  struct random random;
  random_seed(&random, block->seed);
  for (size_t at = 0; at < block->length; at += sizeof(uint64_t))
    le64_store(transfer.content + at, random_next(&random));
  return transfer;
}

static void on_ready(void *context) {
  struct block_transfer *transfer = context;
  if (transfer->done < transfer->length) {
    transfer->done = transfer->length;
    if (!data_write_piece(transfer->stream, transfer->content, transfer->length))
      return;
  }
  data_write_finish(transfer->stream);
}

static bool on_chunk(void *context, const void *data, size_t size) {
  struct block_transfer *transfer = context;
  const unsigned char *bytes = data;
  for (size_t i = 0; i < size; i++, transfer->done++) {
    if (transfer->done == transfer->length || bytes[i] != transfer->content[transfer->done]) {
      transfer->differs = true;
      transfer->stream = NULL; /* Returning false ends the stream. */
      return false;
    }
  }
  return true;
}

static void on_ended(void *context, enum data_status status, const char *message) {
  struct block_transfer *transfer = context;
  transfer->stream = NULL;
  transfer->status = status;
  snprintf(transfer->message, sizeof transfer->message, "%.299s", message);
}

enum direction { TO_WORKER, FROM_WORKER };

/* Writes or reads a block, and returns the ended transfer without its content. */
static struct block_transfer transfer_block(struct data_cluster *cluster, const struct data_file_block *block,
                                            enum direction direction) {
  assert(block->worker < cluster->workers.count && block->length > 0);
  const struct data_target target = fs_data_target(&cluster->masters, cluster->workers.items[block->worker]);
  const struct data_object object = {.block = block->id};
  struct block_transfer transfer = transfer_of(block);
  struct error error = {0};
  int status;
  if (direction == TO_WORKER)
    status = data_write_begin(&target, &object, on_ready, on_ended, &transfer, &transfer.stream, &error);
  else
    status = data_read_begin(&target, &object, on_chunk, on_ended, &transfer, &transfer.stream, &error);
  if (status != 0)
    on_ended(&transfer, DATA_UNREACHABLE, error.message);
  while (transfer.stream)
    uv_run(&cluster->masters.loop, UV_RUN_ONCE);
  free(transfer.content);
  transfer.content = NULL;
  return transfer;
}

/* ---- Writing ---- */

struct worker_ids {
  const struct flag_list *addresses;
  uint64_t ids[CLUSTER_NODES_MAX]; /* The id of the live worker at each address, or 0. */
};

static void keep_worker_ids(void *context, const struct reply *reply) {
  struct worker_ids *workers = context;
  for (size_t i = 0; i < reply->worker_count; i++)
    for (size_t k = 0; k < workers->addresses->count; k++)
      if (reply->workers[i].live &&
          text_equal(reply->workers[i].address, text_of(workers->addresses->items[k])))
        workers->ids[k] = reply->workers[i].id;
}

static bool succeeds(struct data_cluster *cluster, struct arguments args) {
  return masters_call(&cluster->masters, args, NULL, NULL).outcome == OUTCOME_OK;
}

/* Appends a block to the file at `path`. Tries each live worker once, starting with `block->worker`. */
static bool write_block(struct data_cluster *cluster, const struct worker_ids *workers, struct text path,
                        struct data_file_block *block) {
  const struct reply added = masters_call(
      &cluster->masters, (struct arguments){.kind = OPERATION_ADD_BLOCK, .path = path}, NULL, NULL);
  if (added.outcome != OUTCOME_OK)
    return false;
  block->id = added.answer.block;
  for (size_t tries = 0; tries < cluster->workers.count; tries++) {
    const uint64_t worker = workers->ids[block->worker];
    if (worker != 0 && transfer_block(cluster, block, TO_WORKER).status == DATA_DONE)
      return succeeds(cluster, (struct arguments){.kind = OPERATION_COMMIT_BLOCK,
                                                  .block = block->id,
                                                  .length = block->length,
                                                  .worker = worker});
    block->worker = (block->worker + 1) % cluster->workers.count;
  }
  return false;
}

/* Returns a block length. A quarter are powers of two, which are the boundaries of chunks and frames. */
static size_t random_length(struct random *random) {
  const size_t limit = (size_t)1 << random_below(random, LENGTH_DOUBLINGS + 1);
  return random_chance(random, 0.25) ? limit : 1 + random_below(random, limit);
}

bool data_file_write(struct data_cluster *cluster, struct random *random, struct data_file *file) {
  assert(cluster->workers.count > 0 && cluster->workers.count <= CLUSTER_NODES_MAX);
  const struct text path = text_of(file->path);
  struct worker_ids workers = {.addresses = &cluster->workers};
  const struct reply listed = masters_call(&cluster->masters, (struct arguments){.kind = OPERATION_WORKERS},
                                           keep_worker_ids, &workers);
  if (listed.outcome != OUTCOME_OK ||
      !succeeds(cluster, (struct arguments){.kind = OPERATION_CREATE, .path = path, .parents = true}))
    return false;
  uint64_t length = 0;
  file->block_count = 1 + random_below(random, DATA_FILE_BLOCKS_MAX);
  for (size_t i = 0; i < file->block_count; i++) {
    struct data_file_block *block = &file->blocks[i];
    block->seed = random_next(random);
    block->length = random_length(random);
    block->worker = random_below(random, cluster->workers.count);
    if (!write_block(cluster, &workers, path, block))
      return false;
    length += block->length;
  }
  return succeeds(cluster, (struct arguments){.kind = OPERATION_COMPLETE, .path = path, .length = length});
}

/* ---- Reading ---- */

struct file_reader {
  struct data_cluster *cluster;
  const struct data_file *file;
  struct data_file_reading reading;
};

/* Records a result for the file's block number `index`, unless one that is as bad is known. */
static void note(struct file_reader *reader, size_t index, enum data_file_state state, const char *what,
                 const char *detail) {
  assert(index < reader->file->block_count);
  const struct data_file_block *block = &reader->file->blocks[index];
  if (state <= reader->reading.state)
    return;
  reader->reading.state = state;
  snprintf(reader->reading.message, sizeof reader->reading.message,
           "block %" PRIu64 " of %s, acknowledged by n%zu-worker, %s (%s)", block->id, reader->file->path,
           block->worker + 1, what, detail);
}

static void read_block(struct file_reader *reader, size_t index) {
  const struct block_transfer transfer =
      transfer_block(reader->cluster, &reader->file->blocks[index], FROM_WORKER);
  if (transfer.differs || (transfer.status == DATA_DONE && transfer.done != transfer.length)) {
    char where[80];
    snprintf(where, sizeof where, "at offset %zu of %zu bytes", transfer.done, transfer.length);
    note(reader, index, DATA_FILE_DAMAGED, "differs from what was written", where);
  } else if (transfer.status == DATA_CORRUPT) {
    note(reader, index, DATA_FILE_DAMAGED, "is damaged", transfer.message);
  } else if (transfer.status == DATA_NOT_FOUND) {
    note(reader, index, DATA_FILE_MISSING, "is missing", transfer.message);
  } else if (transfer.status != DATA_DONE) {
    note(reader, index, DATA_FILE_UNREAD, "cannot be read", transfer.message);
  }
}

static bool is_located(const struct reply *reply, size_t index, const char *address) {
  for (size_t i = 0; i < reply->place_count; i++)
    if (reply->places[i].block == index &&
        text_equal(reply->workers[reply->places[i].worker].address, text_of(address)))
      return true;
  return false;
}

/* Compares the master's list of blocks with the file. Locations are soft state, so a missing one is no loss.
 */
static void on_located(void *context, const struct reply *reply) {
  struct file_reader *reader = context;
  const struct answer *answer = &reply->answer;
  if (reply->outcome == OUTCOME_FAIL && answer->code == ANSWER_NOT_FOUND) {
    note(reader, 0, DATA_FILE_DAMAGED, "is missing", "the master does not have the file");
    return;
  }
  if (reply->outcome != OUTCOME_OK) {
    note(reader, 0, DATA_FILE_UNREAD, "cannot be located", answer_name(answer->code));
    return;
  }
  for (size_t i = 0; i < reader->file->block_count; i++) {
    const struct data_file_block *block = &reader->file->blocks[i];
    if (answer->block_entry_count != reader->file->block_count || answer->blocks[i].block != block->id ||
        answer->blocks[i].length != block->length)
      note(reader, i, DATA_FILE_DAMAGED, "is in a changed file", "the master lists other blocks or lengths");
    else if (!is_located(reply, i, reader->cluster->workers.items[block->worker]))
      note(reader, i, DATA_FILE_UNREAD, "cannot be located", "the master does not list that worker");
  }
}

struct data_file_reading data_file_read(struct data_cluster *cluster, const struct data_file *file) {
  assert(file->block_count > 0);
  struct file_reader reader = {.cluster = cluster, .file = file};
  for (size_t i = 0; i < file->block_count; i++)
    read_block(&reader, i);
  masters_call(&cluster->masters, (struct arguments){.kind = OPERATION_LOCATE, .path = text_of(file->path)},
               on_located, &reader);
  return reader.reading;
}
