/* anomaly.h: the usual names of consistency violations. docs/reference/anomalies.md defines each
 * of them. */
#ifndef ASSAY_CHECKER_ANOMALY_ANOMALY_H
#define ASSAY_CHECKER_ANOMALY_ANOMALY_H

#include "histories/histories.h"

enum anomaly {
  ANOMALY_NONE, /* the history does not prove a specific anomaly */
  ANOMALY_STALE_READ,
  ANOMALY_NON_MONOTONIC_READ,
  ANOMALY_OWN_WRITE_UNSEEN,
  ANOMALY_LOST_WRITE,
  ANOMALY_LOST_APPEND,
  ANOMALY_LOST_UPDATE,
  ANOMALY_DIRTY_READ,
  ANOMALY_UNWRITTEN_VALUE,
  ANOMALY_FUTURE_READ,
  ANOMALY_DUPLICATE_WRITE,
  ANOMALY_REORDERED_WRITES,
  ANOMALY_DUPLICATE_DELIVERY,
  ANOMALY_LOST_ITEM,
  ANOMALY_UNEXPECTED_ITEM,
  ANOMALY_OUT_OF_ORDER,
  ANOMALY_TWO_LOCK_HOLDERS,
  ANOMALY_LOST_LOCK,
  ANOMALY_FREE_LOCK_REFUSED,
  ANOMALY_UNHELD_LOCK_RELEASED,
  ANOMALY_REPEATED_TOKEN,
  ANOMALY_TOKEN_GOES_BACK,
  ANOMALY_OLD_TOKEN_RELEASED,
  ANOMALY_DOUBLE_CREATE,
  ANOMALY_DOUBLE_DELETE,
  ANOMALY_DIVERGENCE,
  ANOMALY_WRONG_TOTAL,
  ANOMALY_UNKNOWN_ACCOUNT,
  ANOMALY_MISSING_BALANCE,
  ANOMALY_NEGATIVE_BALANCE,
  ANOMALY_DUPLICATE_ID,
  ANOMALY_REJECTED_CALL, /* A user's model has given it a class. */
  ANOMALY_OFFSET_CONFLICT,
  ANOMALY_SKIPPED_ENTRY,
  ANOMALY_REPEATED_POLL,
};

/* Returns a static name in lower case, or NULL for ANOMALY_NONE. */
const char *anomaly_name(enum anomaly anomaly);

/* Why a write belongs in a counterexample, even if the contradiction does not need it. */
enum remark_kind {
  REMARK_FAILED,         /* It failed, and nothing else can have produced the blamed result */
  REMARK_UNACKNOWLEDGED, /* Its outcome is unknown; an earlier result shows it, and the blamed one does not */
  REMARK_SUSPECT,        /* It failed, and is one of several explanations */
  REMARK_UNFINISHED,     /* The blamed result shows the state between its two steps */
  REMARK_SOURCE,         /* A read of the counterexample saw its value */
};

struct remark {
  enum remark_kind kind;
  const struct operation *operation;
};

/* Returns the static words that follow the name of the operation in a reason. */
const char *remark_words(const struct remark *remark);

/* Returns true if the remark continues the sentence of the reason. The others get lines of their own. */
static inline bool remark_is_in_reason(const struct remark *remark) {
  return remark->kind <= REMARK_UNACKNOWLEDGED;
}

#define REMARKS_MAX 6u

/* What the whole history shows about one part of the blamed result. */
struct diagnosis {
  enum anomaly anomaly;
  bool is_contradicted;               /* This part is impossible, even if that has no name */
  const struct operation *witness;    /* For a lost update: the other write */
  struct remark remarks[REMARKS_MAX]; /* Sorted by kind */
  uint32_t remark_count;
};

/* Adds a remark, unless the operation has one or there is no room. */
void diagnosis_remark(struct diagnosis *diagnosis, enum remark_kind kind, const struct operation *operation);

/* Replaces `best` if `other` says more. The writes that contradictory reads saw are kept. */
void diagnosis_prefer(struct diagnosis *best, struct diagnosis other);

#endif
