/* recheck.h: checks histories while they are being written. From time to time, the complete part is checked
 * again from the start, by the checker that decides the whole history later. */
#ifndef ASSAY_HARNESS_CHECK_RECHECK_H
#define ASSAY_HARNESS_CHECK_RECHECK_H

#include "harness/check/model_process.h"

struct recheck {
  char *const *paths;
  size_t count;
  struct consistency consistency;
  struct retention retention;
  uint64_t memory_budget;
  struct model_command model;
  const char *initial; /* As in struct check_options */
  /* For each file: the time up to which it is complete; INT64_MAX once its writer has exited */
  int64_t *written_ns;
  int64_t due_ns;        /* The next check waits until all files are complete up to this time. */
  int64_t checked_bytes; /* Total size of the files at the last check */
  uint64_t operations;
  enum verdict verdict;
  bool is_over; /* A violation was found, or the history has outgrown the memory. */
};

/* The operation reported for a violation: the one in the counterexample that completed last. */
struct culprit {
  int64_t completed_ns, process;
  int32_t node;
  char text[600];
  char request[600]; /* For a client, if the operation is a read that fits; otherwise "" */
  char failure[600]; /* Set instead if a user's model has failed, which ends the checks */
};

/* Checks the histories again if that is due or `last` is true. Fills in `culprit` when the verdict becomes
 * VERDICT_INVALID, and does nothing after that. */
int recheck_look(struct recheck *recheck, bool last, struct culprit *culprit, struct error *error);

#endif
