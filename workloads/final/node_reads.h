/* node_reads.h: how one node has responded to reads. The final read derives from it what it may demand of the
 * node. */
#ifndef ASSAY_WORKLOADS_FINAL_NODE_READS_H
#define ASSAY_WORKLOADS_FINAL_NODE_READS_H

#include "base/base.h"

enum read_result {
  READ_ANSWERED,
  READ_REFUSED, /* A prompt fail. */
  READ_LATE,    /* A fail that may be the client's own timeout. */
  READ_UNKNOWN,
};

/* All zero is the initial state. */
struct node_reads {
  int64_t answer_ns, refusal_ns; /* Times of the last such results; 0 if there was none. */
  uint64_t refusal;              /* Checksum of the error of the last refusal. */
  bool responsive; /* The last read of the load was answered or refused, and no recent one was late. */
  /* The last reads of the load, up to 16: their number, and a bit for each unanswered or late one. */
  unsigned recent_count;
  uint16_t recent_failures, recent_late;
};

/* Records a result and returns it. A late fail becomes a refusal if it repeats the `error` of the last one,
 * because clients back off. A result of the final read counts as recent only if the load has left none. */
enum read_result node_reads_record(struct node_reads *reads, enum read_result result, struct text error,
                                   bool final, int64_t now_ns);

/* Forgets the recent reads, because a fault may have caused their results. */
void node_reads_forget_recent(struct node_reads *reads);

/* Returns true if at least two nodes have each answered three quarters of their recent reads. That cannot
 * happen if only the leader, or only the owner of a key, serves reads. */
bool node_reads_are_shared(const struct node_reads *nodes, size_t count);

#endif
