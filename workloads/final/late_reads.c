#include "workloads/final/late_reads.h"

#include <assert.h>
#include <stdlib.h>

#include "base/operations/request.h"

#define READS_PER_SAMPLE 5

struct late_read {
  int64_t due_ns;
  struct arguments arguments;
  struct bytes storage;
};

struct late_reads {
  int64_t delay_ns, next_sample_ns;
  uint64_t offered;
  uint64_t first, end; /* The waiting reads, as positions in `ring` before wrapping */
  struct late_read ring[LATE_READS_MAX];
};

struct late_reads *late_reads_new(int64_t delay_ns) {
  assert(delay_ns >= 0);
  struct late_reads *reads = xcalloc(1, sizeof *reads);
  reads->delay_ns = delay_ns;
  return reads;
}

void late_reads_free(struct late_reads *reads) {
  for (size_t i = 0; i < LATE_READS_MAX; i++)
    bytes_free(&reads->ring[i].storage);
  free(reads);
}

/* Only the generator knows when a readdir is safe; see objects/posix.c. */
static bool can_repeat(const struct arguments *operation) {
  return !workload_is_write(operation) &&
         !(operation->kind == OPERATION_CALL && text_equal(operation->function, text_of("readdir")));
}

void late_reads_offer(struct late_reads *reads, const struct arguments *operation, int64_t now_ns) {
  assert(reads->end - reads->first <= LATE_READS_MAX);
  if (reads->delay_ns == 0 || now_ns < reads->next_sample_ns || reads->end - reads->first == LATE_READS_MAX ||
      !can_repeat(operation) || ++reads->offered % READS_PER_SAMPLE != 0)
    return;
  struct late_read *read = &reads->ring[reads->end++ % LATE_READS_MAX];
  read->due_ns = now_ns + reads->delay_ns;
  arguments_keep(operation, bytes_reserve(&read->storage, arguments_size(operation)), &read->arguments);
  reads->next_sample_ns = now_ns + reads->delay_ns / LATE_READS_MAX;
}

const struct arguments *late_reads_take(struct late_reads *reads, int64_t now_ns) {
  const struct arguments *newest = NULL;
  while (reads->first < reads->end && reads->ring[reads->first % LATE_READS_MAX].due_ns <= now_ns)
    newest = &reads->ring[reads->first++ % LATE_READS_MAX].arguments;
  return newest;
}
