/* doubts.h: finds other plausible readings of a history.
 *
 * A verdict must not depend on a guess about the recorder. So the history is also checked in each other
 * reading, and is refused if the verdicts differ. */
#ifndef ASSAY_CHECKER_OBJECTS_READING_DOUBTS_H
#define ASSAY_CHECKER_OBJECTS_READING_DOUBTS_H

#include "checker/checker.h"
#include "checker/objects/objects.h"

/* A reading of a history, with its verdict. */
struct doubted {
  const struct history *history;
  const struct objects *objects;
  enum verdict verdict;
};

struct doubt {
  /* The history in the other reading, which the caller frees. NULL if that reading cannot be checked. */
  struct history *other;
  bool is_better;           /* True if the other reading gives the better explanation when both agree */
  bool has_better_warnings; /* The same for a pass */
  bool has_doubts;          /* True if the other reading must be decidable, and is doubted in turn */
  struct error refusal;     /* Says how to choose a reading */
};

/* Fills a zeroed `doubt`, or returns false if that kind of doubt does not apply. */
typedef bool doubt_finder(const struct doubted *doubted, struct doubt *doubt);

/* The position in the sequence of doubts. It starts zeroed, with the history's candidates. */
struct doubts {
  const struct member_candidate *candidate;
  bool has_begun;
  size_t kind, result_kind;
};

/* Finds the next doubt about the verdict on `objects`. Returns false if there is none. */
bool doubts_next(struct doubts *doubts, const struct history *history, const struct objects *objects,
                 enum verdict verdict, struct doubt *doubt);

/* Returns ERR_BAD_INPUT if a violation may be due to the order that the reader gave to a drain's set. The
 * other orders are too many to check, so this doubt examines the counterexample. */
int doubts_check_violation(const struct history *history, const struct objects *objects,
                           const struct check_result *result, struct error *error);

/* Returns true if the call's result may be a recorder's word for "no value". */
bool doubts_may_mean_empty(const struct objects *objects, const struct call *call);

#endif
