/* recheck.h: checks histories of objects, and any at a weaker level, while they are being written. Whenever
 * they have grown enough, the complete part is checked again from the start. That is cheap, because workloads
 * switch to new objects every few hundred operations. */
#ifndef ASSAY_HARNESS_CHECK_RECHECK_H
#define ASSAY_HARNESS_CHECK_RECHECK_H

#include "checker/checker.h"

#define RECHECK_FILES_MAX 64

struct recheck {
  char *const *paths;
  size_t count;
  struct consistency consistency;
  int64_t written_ns[RECHECK_FILES_MAX]; /* Time up to which each file is complete; INT64_MAX once its writer
                                            has exited */
  int64_t checked_bytes;                 /* Total size of the files at the last check */
  uint64_t operations;
  enum verdict verdict;
};

/* The operation reported for a violation: the one in the counterexample that completed last. */
struct culprit {
  int64_t completed_ns, process;
  char text[600];
};

/* Checks the histories again if the files have grown by 20 % since the last check or `last` is true. Fills in
 * `culprit` when the verdict becomes VERDICT_INVALID, and does nothing after that. */
int recheck_look(struct recheck *recheck, bool last, struct culprit *culprit, struct error *error);

#endif
