/* files.h: writes the files of the workload `data` through the workers, and reads them back.
 *
 * A file is acknowledged when a worker has stored each of its blocks and the master has completed it. Each
 * block has one replica, so that no other copy hides a loss. Files are never changed, so a read has only one
 * correct result and needs no search for an order. */
#ifndef ASSAY_HARNESS_MASTER_DATA_FILES_H
#define ASSAY_HARNESS_MASTER_DATA_FILES_H

#include "harness/master/masters.h"

#define DATA_FILE_BLOCKS_MAX 3

struct data_cluster {
  struct masters masters;
  struct flag_list workers; /* The address of each node's worker, in node order. */
};

struct data_file {
  char path[64];
  struct data_file_block {
    uint64_t id;
    uint64_t seed; /* Determines the content. */
    size_t length;
    size_t worker; /* Index into data_cluster.workers. */
  } blocks[DATA_FILE_BLOCKS_MAX];
  size_t block_count;
};

/* Writes random blocks to the new file `file->path`, and records them in `file`. Returns true if the file was
 * acknowledged. Otherwise a part of it may remain. */
bool data_file_write(struct data_cluster *cluster, struct random *random, struct data_file *file);

/* The results of reading a file, from the best to the worst. */
enum data_file_state {
  DATA_FILE_INTACT,
  DATA_FILE_UNREAD,  /* A server did not respond or could not serve the request. */
  DATA_FILE_MISSING, /* A worker responded that it does not have a block. */
  DATA_FILE_DAMAGED, /* A block is corrupt or has other content, or the master has lost the file's blocks. */
};

struct data_file_reading {
  enum data_file_state state;
  char message[500]; /* Names the file, the block and the worker, unless the file is intact. */
};

/* Reads an acknowledged file, compares it with what was written, and returns the worst result. */
struct data_file_reading data_file_read(struct data_cluster *cluster, const struct data_file *file);

#endif
