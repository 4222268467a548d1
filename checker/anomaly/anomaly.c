#include "checker/anomaly/anomaly.h"

#include <string.h>

#include "checker/checker.h"

#define UNACKNOWLEDGED_WORDS "was never acknowledged: it was visible, and then it was gone from this result"

const char *anomaly_name(enum anomaly anomaly) {
  static const char *const names[] = {
      [ANOMALY_NONE] = NULL,
      [ANOMALY_STALE_READ] = "stale read",
      [ANOMALY_NON_MONOTONIC_READ] = "non-monotonic read",
      [ANOMALY_OWN_WRITE_UNSEEN] = "read-your-writes violation",
      [ANOMALY_LOST_WRITE] = "lost write",
      [ANOMALY_LOST_APPEND] = "lost append",
      [ANOMALY_LOST_UPDATE] = "lost update",
      [ANOMALY_DIRTY_READ] = "dirty read",
      [ANOMALY_UNWRITTEN_VALUE] = "read of a value that was never written",
      [ANOMALY_FUTURE_READ] = "read of a future write",
      [ANOMALY_DUPLICATE_WRITE] = "duplicate write",
      [ANOMALY_REORDERED_WRITES] = "reordered writes",
      [ANOMALY_DUPLICATE_DELIVERY] = "duplicate delivery",
      [ANOMALY_LOST_ITEM] = "lost item",
      [ANOMALY_UNEXPECTED_ITEM] = "unexpected item",
      [ANOMALY_OUT_OF_ORDER] = "out-of-order delivery",
      [ANOMALY_TWO_LOCK_HOLDERS] = "two lock holders",
      [ANOMALY_LOST_LOCK] = "lost lock",
      [ANOMALY_FREE_LOCK_REFUSED] = "refusal of a free lock",
      [ANOMALY_UNHELD_LOCK_RELEASED] = "release of a lock that was not held",
      [ANOMALY_REPEATED_TOKEN] = "repeated token",
      [ANOMALY_TOKEN_GOES_BACK] = "token that goes back",
      [ANOMALY_OLD_TOKEN_RELEASED] = "release with an old token",
      [ANOMALY_DOUBLE_CREATE] = "double create",
      [ANOMALY_DOUBLE_DELETE] = "double delete",
      [ANOMALY_DIVERGENCE] = "divergence",
      [ANOMALY_WRONG_TOTAL] = "wrong total",
      [ANOMALY_UNKNOWN_ACCOUNT] = "unknown account",
      [ANOMALY_MISSING_BALANCE] = "null balance",
      [ANOMALY_NEGATIVE_BALANCE] = "negative balance",
      [ANOMALY_DUPLICATE_ID] = "duplicate id",
      [ANOMALY_REJECTED_CALL] = "rejected call",
      [ANOMALY_OFFSET_CONFLICT] = "two values at one offset",
      [ANOMALY_SKIPPED_ENTRY] = "skipped entry",
      [ANOMALY_REPEATED_POLL] = "poll that goes back",
  };
  return names[anomaly];
}

static bool is_named(const char *name, enum anomaly anomaly) {
  return name && strcmp(name, anomaly_name(anomaly)) == 0;
}

bool anomaly_is_loss(const char *anomaly) {
  return is_named(anomaly, ANOMALY_LOST_WRITE) || is_named(anomaly, ANOMALY_LOST_ITEM) ||
         is_named(anomaly, ANOMALY_LOST_APPEND);
}

const char *anomaly_without_loss(const char *anomaly) {
  return anomaly_is_loss(anomaly) ? anomaly_name(ANOMALY_STALE_READ) : anomaly;
}

bool anomaly_is_unwritten(const char *anomaly) {
  return is_named(anomaly, ANOMALY_UNWRITTEN_VALUE) || is_named(anomaly, ANOMALY_UNEXPECTED_ITEM);
}

bool anomaly_is_staleness(const char *anomaly) {
  return is_named(anomaly, ANOMALY_STALE_READ) || is_named(anomaly, ANOMALY_NON_MONOTONIC_READ) ||
         is_named(anomaly, ANOMALY_OWN_WRITE_UNSEEN);
}

struct anomaly_title anomaly_title(const char *anomaly, const char *phenomenon) {
  struct anomaly_title title;
  assert(anomaly);
  if (phenomenon)
    snprintf(title.text, sizeof title.text, "%s (%s)", anomaly, phenomenon);
  else
    snprintf(title.text, sizeof title.text, "%s", anomaly);
  return title;
}

const char *remark_words(const struct remark *remark) {
  static const char *const words[] = {
      [REMARK_SOURCE] = "wrote a value that was read",
      [REMARK_FAILED] = "had failed",
      [REMARK_SUSPECT] = "failed: if it took effect anyway, that may explain the result",
      [REMARK_UNFINISHED] = "had not completed, and may have removed the old file first",
      [REMARK_UNACKNOWLEDGED] = UNACKNOWLEDGED_WORDS,
  };
  if (remark->kind == REMARK_SOURCE && remark->operation->outcome == OUTCOME_INFO)
    return "has an unknown outcome, and tried to write a value that was read";
  return words[remark->kind];
}

size_t explanation_reason_size(const char *explanation) {
  const size_t line = strcspn(explanation, "\n");
  const char *remark = memmem(explanation, line, UNACKNOWLEDGED_WORDS, strlen(UNACKNOWLEDGED_WORDS));
  const char *clause = remark ? memrchr(explanation, ';', (size_t)(remark - explanation)) : NULL;
  return clause ? (size_t)(clause - explanation) : line;
}

void diagnosis_remark(struct diagnosis *diagnosis, enum remark_kind kind, const struct operation *operation) {
  assert(operation);
  for (uint32_t i = 0; i < diagnosis->remark_count; i++)
    if (diagnosis->remarks[i].operation == operation)
      return;
  if (diagnosis->remark_count == REMARKS_MAX)
    return;
  uint32_t at = diagnosis->remark_count++;
  for (; at > 0 && diagnosis->remarks[at - 1].kind > kind; at--)
    diagnosis->remarks[at] = diagnosis->remarks[at - 1];
  diagnosis->remarks[at] = (struct remark){kind, operation};
}

/* The stronger names for an old state imply the weaker. A value looks unwritten in any excerpt that omits its
 * write. */
static int weight_of(const struct diagnosis *diagnosis) {
  static const enum anomaly ascending[] = {ANOMALY_UNWRITTEN_VALUE, ANOMALY_NON_MONOTONIC_READ,
                                           ANOMALY_STALE_READ, ANOMALY_LOST_WRITE};
  if (diagnosis->anomaly == ANOMALY_NONE)
    return 2 * diagnosis->is_contradicted + (diagnosis->remark_count > 0);
  int rank = 0;
  while (rank < (int)ARRAY_SIZE(ascending) && ascending[rank] != diagnosis->anomaly)
    rank++;
  return 4 + rank;
}

void diagnosis_prefer(struct diagnosis *best, struct diagnosis other) {
  if (weight_of(&other) <= weight_of(best))
    return;
  for (uint32_t i = 0; i < best->remark_count && best->is_contradicted; i++)
    if (best->remarks[i].kind == REMARK_SOURCE || best->remarks[i].kind == REMARK_UNACKNOWLEDGED)
      diagnosis_remark(&other, best->remarks[i].kind, best->remarks[i].operation);
  *best = other;
}
