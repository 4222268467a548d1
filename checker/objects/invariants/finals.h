/* finals.h: finds the final reads, by which the replicas must have converged. */
#ifndef ASSAY_CHECKER_OBJECTS_INVARIANTS_FINALS_H
#define ASSAY_CHECKER_OBJECTS_INVARIANTS_FINALS_H

#include "checker/objects/objects.h"

/* A test that waits for convergence waits at least this long. */
#define FINAL_PAUSE_NS NS_PER_S

struct final_reads {
  bool are_marked;    /* The recorder says which reads are final, so none is inferred */
  bool has_durations; /* Differences of times are nanoseconds */
  uint32_t failed;    /* Final reads without a result */
  /* For each node or process: the position of its last operation if that is a read without a result */
  struct key_table failed_readers;

  /* Of the current object: */
  uint32_t *calls; /* The successful final reads, in invocation order */
  uint32_t count, capacity;
  int64_t quiet_since_ns; /* When its last write ended. Set only if the reads were inferred. */
};

static inline bool final_reads_were_intended(const struct final_reads *finals) {
  return finals->are_marked || finals->failed > 0;
}

struct final_reads final_reads_make(const struct history *history);
/* Makes `part` the current object. */
void final_reads_find(struct final_reads *finals, const struct history *history,
                      const struct objects *objects, const struct object_calls *part);
/* Returns true if a node or process has read the current object, but has no final read of it. */
bool final_reads_omit_reader(const struct final_reads *finals, const struct history *history,
                             const struct object_calls *part);
void final_reads_free(struct final_reads *finals);

#endif
