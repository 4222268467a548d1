#include "harness/run/runner/rejoin.h"

#define BASELINE_SHARE 0.25
#define BYTES_PER_OPERATION 16 /* Less than the key and the value of a write, at any share of writes */

static double baseline_bytes_per_ns(const struct rejoin *rejoin, size_t node) {
  const int64_t elapsed_ns = rejoin->first_fault.time_ns - rejoin->load.time_ns;
  if (elapsed_ns <= 0)
    return 0;
  return (double)(rejoin->first_fault.bytes[node] - rejoin->load.bytes[node]) / (double)elapsed_ns;
}

static bool has_followed(const struct rejoin *rejoin, const struct traffic_sample *now, size_t node) {
  const int64_t bytes = now->bytes[node] - rejoin->recovery.bytes[node],
                operations = now->operations - rejoin->recovery.operations;
  const double usual =
      baseline_bytes_per_ns(rejoin, node) * (double)(now->time_ns - rejoin->recovery.time_ns);
  if (bytes == 0)
    return false;
  return (double)bytes >= BASELINE_SHARE * usual ||
         (operations > 0 && bytes >= BYTES_PER_OPERATION * operations);
}

void rejoin_note(struct rejoin *rejoin, const struct traffic_sample *sample, bool has_recovered) {
  assert(sample->time_ns != 0);
  if (!has_recovered) {
    *(rejoin->load.time_ns == 0 ? &rejoin->load : &rejoin->first_fault) = *sample;
    return;
  }
  if (rejoin->recovery.time_ns == 0) {
    rejoin->recovery = *sample;
    return;
  }
  for (size_t node = 0; node < CLUSTER_NODES_MAX; node++)
    rejoin->follows[node] |= has_followed(rejoin, sample, node);
}

enum following rejoin_state(const struct rejoin *rejoin, size_t node) {
  assert(node < CLUSTER_NODES_MAX);
  if (baseline_bytes_per_ns(rejoin, node) == 0)
    return FOLLOWING_UNKNOWN;
  return rejoin->follows[node] ? FOLLOWING_YES : FOLLOWING_NOT_YET;
}
