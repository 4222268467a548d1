/* node_reads.h: how one node has responded to reads. The final read derives from it what it may demand of the
 * node. */
#ifndef ASSAY_WORKLOADS_FINAL_NODE_READS_H
#define ASSAY_WORKLOADS_FINAL_NODE_READS_H

#include "base/base.h"

enum read_result {
  READ_ANSWERED,
  READ_REFUSED, /* A prompt fail. */
  READ_MISSED,  /* An unknown outcome, or a fail so late that it may be the client's own timeout. */
};

/* All zero is the initial state. */
struct node_reads {
  int64_t answer_ns, refusal_ns; /* Times of the last such results; 0 if there was none. */
  bool responsive;               /* The last read of the load was answered or refused. */
  /* The last reads of the load, up to 16: their number, and a bit for each one that was not answered. */
  unsigned recent_count;
  uint16_t recent_failures;
};

/* Records a result. One of the final read counts as recent only if the load has left none. */
void node_reads_record(struct node_reads *reads, enum read_result result, bool final, int64_t now_ns);

/* Forgets the recent reads, because a fault may have caused their results. */
void node_reads_forget_recent(struct node_reads *reads);

/* Returns true if at least two nodes have each answered three quarters of their recent reads. That cannot
 * happen if only the leader, or only the owner of a key, serves reads. */
bool node_reads_are_shared(const struct node_reads *nodes, size_t count);

#endif
