/* node_reads.c: see node_reads.h. */
#include "workloads/final/node_reads.h"

#define RECENT_MAX 16

enum read_result node_reads_record(struct node_reads *reads, enum read_result result, struct text error,
                                   bool final, int64_t now_ns) {
  assert(now_ns > 0);
  const uint64_t sum = result != READ_ANSWERED && error.size > 0 ? checksum(error.data, error.size) : 0;
  if (result == READ_LATE && sum != 0 && sum == reads->refusal)
    result = READ_REFUSED;
  if (result == READ_ANSWERED)
    reads->answer_ns = now_ns;
  if (result == READ_REFUSED) {
    reads->refusal_ns = now_ns;
    reads->refusal = sum;
  }
  if (!final || reads->recent_count == 0) {
    reads->recent_count += reads->recent_count < RECENT_MAX;
    reads->recent_failures = (uint16_t)(reads->recent_failures << 1 | (result != READ_ANSWERED));
    reads->recent_late = (uint16_t)(reads->recent_late << 1 | (result == READ_LATE));
  }
  if (!final)
    reads->responsive = result != READ_UNKNOWN && reads->recent_late == 0;
  return result;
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
