/* batches.h: runs numbered batches of independent work on several threads, up to the first that fails. */
#ifndef ASSAY_CHECKER_COMMON_BATCHES_H
#define ASSAY_CHECKER_COMMON_BATCHES_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* Approximate number of operations in a batch: enough to be worth a thread. */
#define BATCH_OPERATIONS 4096u

struct batches {
  uint32_t count;
  bool (*run)(void *context, uint32_t batch); /* Returns false if the batch fails */
  void *context;
  _Atomic uint32_t first_failed; /* UINT32_MAX while none has failed */
  _Atomic uint32_t next;
};

/* Runs every batch up to the first that fails, and perhaps some later ones. The batches start in order. The
 * calling thread is one of the `threads`. */
void batches_run(struct batches *batches, uint32_t threads);

#endif
