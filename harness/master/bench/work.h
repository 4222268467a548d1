/* work.h: the working directory of a benchmark. It stays locked while the process lives, so the next
 * benchmark can recognise and remove the directory of one that was killed. */
#ifndef ASSAY_HARNESS_MASTER_BENCH_WORK_H
#define ASSAY_HARNESS_MASTER_BENCH_WORK_H

#include "base/base.h"

struct bench_work {
  char *path; /* NULL if no directory is open */
  int lock;
};

/* Removes this user's stale benchmark directories in `parent`, then creates and locks a new one there. */
int work_open(const char *parent, struct bench_work *work, struct error *error);

/* Removes the directory. Does nothing if none is open. */
void work_close(struct bench_work *work);

#endif
