/* defective.h: seeded histories of simulated stores that have one known flaw each.
 *
 * Four clients use three nodes. Every node forwards writes to n1, which has the current state. */
#ifndef ASSAY_CHECKER_ANOMALY_TEST_DEFECTIVE_H
#define ASSAY_CHECKER_ANOMALY_TEST_DEFECTIVE_H

#include "histories/histories.h"

enum store_model {
  STORE_REGISTER,
  STORE_CAS_REGISTER,
  STORE_VERSIONED_REGISTER,
  STORE_KEY_VALUE,
  STORE_SET,
  STORE_QUEUE,
  STORE_UNORDERED_QUEUE,
  STORE_AT_LEAST_ONCE_QUEUE,
  STORE_STACK,
  STORE_LOCK,
  STORE_MUTEX,
  STORE_FS,
  STORE_MODELS
};

enum flaw {
  FLAW_LAG,          /* n2 and n3 often answer from an earlier state; nothing is lost */
  FLAW_LOST_WRITE,   /* Some writes are acknowledged and have no effect */
  FLAW_FAILED_WRITE, /* Some writes fail and take effect */
  FLAW_DUPLICATE,    /* Some writes take effect twice in a row */
  FLAW_INITIAL,      /* The store does not start empty */
  FLAW_NONE
};

struct defective_store {
  uint64_t seed; /* Also decides whether nodes and versions are recorded, and whether operations time out */
  enum store_model model;
  enum flaw flaw;
  bool repeats_values;
  unsigned key; /* From 1: the key, or the top-level directory */
};

/* Runs the clients on the store and appends their operations to `history`. */
void defective_run(const struct defective_store *store, struct history *history);

#endif
