/* work.h: measures what a node has done so far, as far as that shows from outside. A node that only repeats
 * itself raises none of these numbers for long. The functions block. */
#ifndef ASSAY_HARNESS_RUN_RUNNER_WORK_H
#define ASSAY_HARNESS_RUN_RUNNER_WORK_H

#include <sys/types.h>

#include "base/base.h"
#include "base/containers/hash_table.h"

struct work {
  int64_t read_bytes;     /* What its living threads have read, from files and sockets */
  int64_t received_bytes; /* What has arrived in its network */
  int64_t memory_bytes;   /* The most that its processes have had in memory */
  int64_t file_bytes;     /* The size of the files in its directory, without its output */
  int64_t log_lines;      /* The number of different lines in its output, apart from their times */
  int64_t log_steps;      /* Likewise, apart from all numbers that are not a fraction or a percentage */
};

/* Follows one node's output from the first look on. A zeroed struct is valid. */
struct log_reader {
  bool has_begun;
  off_t offset;
  struct hash_table lines, steps;
};

void work_add_process(struct work *work, pid_t pid);
/* Call this for one process of each of the node's networks. */
void work_add_network(struct work *work, pid_t pid);
void work_add_files(struct work *work, const char *directory, struct log_reader *log);
void log_reader_free(struct log_reader *log);

#endif
