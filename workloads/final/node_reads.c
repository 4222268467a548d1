/* node_reads.c: see node_reads.h. */
#include "workloads/final/node_reads.h"

#define RECENT_MAX 16

void node_reads_record(struct node_reads *reads, enum read_result result, bool final, int64_t now_ns) {
  assert(now_ns > 0);
  if (result == READ_ANSWERED)
    reads->answer_ns = now_ns;
  if (result == READ_REFUSED)
    reads->refusal_ns = now_ns;
  if (!final)
    reads->responsive = result != READ_MISSED;
  if (final && reads->recent_count > 0)
    return;
  reads->recent_count += reads->recent_count < RECENT_MAX;
  reads->recent_failures = (uint16_t)(reads->recent_failures << 1 | (result != READ_ANSWERED));
}

void node_reads_forget_recent(struct node_reads *reads) {
  reads->recent_count = reads->recent_failures = 0;
}

bool node_reads_are_shared(const struct node_reads *nodes, size_t count) {
  size_t serving = 0;
  for (const struct node_reads *node = nodes; node < nodes + count; node++)
    serving += node->recent_count > 0 &&
               4 * (unsigned)__builtin_popcount(node->recent_failures) <= node->recent_count;
  return serving >= 2;
}
