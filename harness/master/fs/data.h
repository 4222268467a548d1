/* data.h: code shared by the `assay fs` commands that transfer file data. */
#ifndef ASSAY_HARNESS_MASTER_FS_DATA_H
#define ASSAY_HARNESS_MASTER_FS_DATA_H

#include "harness/master/masters.h"
#include "master/client/data.h"

int put_command(int argc, char **argv);
int get_command(int argc, char **argv);
int cat_command(int argc, char **argv);
int persist_command(int argc, char **argv);

/* Copies a whole file from the cluster to the descriptor `target` (get.c). Prints any error and returns an
 * exit code. */
int fs_read_file(struct masters *masters, const char *path, int target);

/* The initial struct masters and the common flags of these commands. --timeout limits each request and each
 * search for a worker. */
#define FS_DATA_MASTERS(name)                                                                                \
  { .program = (name), .store = "store", .timeout_ns = 30 * NS_PER_S }
#define FS_DATA_FLAGS(to) MASTERS_FLAGS(to, "time to wait for a primary or a worker (default 30s)")
int fs_data_open(struct masters *masters, struct error *error);

/* Runs the event loop for `ns` nanoseconds. */
void fs_data_pause(struct masters *masters, int64_t ns);

/* Number of bytes that are sent or read at a time. */
#define FS_DATA_CHUNK (256u << 10)

/* Delay between two attempts to find a worker. */
#define FS_DATA_PAUSE_NS (200 * NS_PER_MS)

/* Returns the connection settings for the worker at `address`. */
struct data_target fs_data_target(struct masters *masters, const char *address);

/* The transfer of one replica to one worker. `failure` points to a 600-byte buffer that receives the last
 * error. */
struct data_copy {
  char *failure;
  struct data_stream *stream; /* NULL once the transfer has ended */
  bool ready;
  enum data_status status;
};
/* Starts writing `object` to the worker at `address`. Returns false on failure. */
bool fs_data_begin(struct masters *masters, const char *address, struct data_object object,
                   struct data_copy *copy);
/* Sends `length` bytes of `source`, from `offset`, to all copies. Returns 1 if all workers stored them, 0 if
 * a copy failed (see its `status`), or -1 if the source cannot be read (see `failure`). Cancels any streams
 * that are still open. */
int fs_data_send(struct masters *masters, struct data_copy *copies, size_t count, int source, uint64_t offset,
                 uint64_t length);

enum attempt {
  ATTEMPT_DONE,
  ATTEMPT_FAILED,
  ATTEMPT_REFUSED, /* this worker refused; a retry would not help */
  ATTEMPT_USELESS, /* a local error, so trying another worker would not help */
};
/* Calls `attempt` for each live worker in turn, and repeats after a pause. Stops when an attempt returns
 * ATTEMPT_DONE or ATTEMPT_USELESS, when all workers refuse, or when the masters' timeout_ns expires. Each
 * round first writes "no worker is running" to `failure`, for `attempt` to overwrite. Returns true on
 * success. */
bool fs_data_try_workers(struct masters *masters, char failure[600],
                         enum attempt (*attempt)(void *context, const char *address), void *context);

/* Reply callback that stores a file's path in the under-store, or NULL if it has none, in the char * that
 * `context` points to. Frees the previous value. */
void fs_data_keep_source(void *context, const struct reply *reply);

#endif
