/* traffic.h: counts the shapes of a run's requests, and how clients and nodes met on its keys.
 *
 * One pass in the order of invocation counts everything. It misses a read of a write that was invoked after
 * it, so the counts are lower bounds. They cover the load, and the final read only where stated. */
#ifndef ASSAY_HARNESS_JUDGE_SITUATIONS_TRAFFIC_H
#define ASSAY_HARNESS_JUDGE_SITUATIONS_TRAFFIC_H

#include "harness/store/timeline/timeline.h"
#include "nemesis/schedule/faults.h"
#include "workloads/shapes.h"

struct shape_counts {
  int64_t sent, ok, unsupported;
  int64_t refused; /* Failed with an error that the model checks */
  int64_t final_ok;
  int64_t errors_at_start; /* See strength_start_ns() */
  /* By node. An error counts only if the node's previous operation had a result, so an outage adds just one.
   */
  struct {
    int64_t ok, errors;
  } at_node[CLUSTER_NODES_MAX + 1];
};

/* How often something happened, and how often it could have. */
struct occurrences {
  int64_t count, chances;
};

struct traffic {
  struct shapes shapes;
  struct shape_counts of_shape[SHAPES_MAX];
  int64_t overlaps;                 /* Accesses that overlapped another on their key; one of them wrote. */
  struct occurrences second_writes; /* Unconditional writes to a key that held data */
  struct occurrences shared_writes; /* Writes to a key that another client wrote last */
  int64_t shared_reads;             /* Reads of another client's write */
  /* Reads, or steps of read-only transactions, that returned data. Index 0 has the total, and N the node N.
   */
  struct occurrences data_reads[CLUSTER_NODES_MAX + 1];
  struct occurrences replicated_reads[CLUSTER_NODES_MAX + 1]; /* Reads of a write at another node */
  int64_t node_changes; /* Reads with data whose node differs from that of the previous one */
  int64_t final_data_reads;
  struct occurrences
      read_keys; /* The keys that got a call in the final read. Each written key is a chance. */
  /* Reads, including final ones, of a write from before the node's last restart. Each restart is a chance. */
  struct occurrences restart_reads;
  int64_t old_reads; /* Reads after the last step of an upgrade, of a write from before its first */
};

/* `traffic` must have its shapes, and be zero otherwise. */
void traffic_count(const struct history *history, const struct timeline *timeline, struct traffic *traffic);

#endif
