/* etcd_operation.h: parses the arguments and results of the model etcd (docs/reference/etcd-model.md). It
 * gives them no meaning, so the checker and the verifier can both use it. */
#ifndef ASSAY_HISTORIES_VALUES_ETCD_OPERATION_H
#define ASSAY_HISTORIES_VALUES_ETCD_OPERATION_H

#include "histories/histories.h"

/* A number that a result omits. */
enum { ETCD_OMITTED = -1 };

/* In the order of the model's functions. An initial state is the result of ETCD_OP_STATE. */
enum etcd_function {
  ETCD_OP_RANGE,
  ETCD_OP_TXN,
  ETCD_OP_GRANT,
  ETCD_OP_REVOKE,
  ETCD_OP_COMPACT,
  ETCD_OP_STATE
};

/* Keys and values are interned canonical texts (canonical.h), so equal ones have equal numbers. */
struct etcd_pair {
  struct text key, value; /* `value` is absent if the result omits it */
  int64_t mod_revision, version, lease;
};

struct etcd_condition {
  struct text key;
  bool is_of_version; /* Otherwise it compares the mod revision */
  int64_t expected;
};

struct etcd_step {
  enum { ETCD_STEP_GET, ETCD_STEP_PUT, ETCD_STEP_DELETE } kind;
  struct text key, end, value; /* `end` is absent for a single key */
  int64_t limit, lease;        /* 0 for none */
};

struct etcd_steps {
  struct etcd_step *all;
  size_t count;
};

struct etcd_step_result {
  int64_t count, deleted;
  struct etcd_pair *pairs; /* NULL if omitted */
  size_t pair_count;
};

/* A range has the form of a transaction with one get. */
struct etcd_operation {
  enum etcd_function function;
  struct etcd_condition *conditions;
  size_t condition_count;
  struct etcd_steps branches[2]; /* Indexed by whether the conditions hold */
  /* The lease, the revision to read (0 for the latest) or to compact, or the compacted revision of a state */
  int64_t argument;
  /* The result */
  int64_t revision;
  struct etcd_step_result *results; /* NULL if omitted, and then `succeeded` is unknown too */
  size_t result_count;
  bool succeeded;
  int64_t *leases; /* Of a state */
  size_t lease_count;
};

/* Parses a call into the memory of `texts`. `result` is absent unless the call succeeded. Returns NULL, or a
 * description of the expected format. */
const char *etcd_operation_parse(struct history *texts, enum etcd_function function, struct text argument,
                                 struct text result, struct etcd_operation *operation);

#endif
