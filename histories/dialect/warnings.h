/* warnings.h: a list of the things that reading or checking a history left out or assumed
 * (docs/reference/warnings.md). */
#ifndef ASSAY_HISTORIES_DIALECT_WARNINGS_H
#define ASSAY_HISTORIES_DIALECT_WARNINGS_H

#include <stdbool.h>
#include <stddef.h>

enum warning_code {
  /* Reading */
  WARNING_TORN_END,
  WARNING_SKIPPED_LINES,
  WARNING_MISSING_VALUE,
  WARNING_UNUSED_MEMBER,
  WARNING_UNUSED_KEY,
  WARNING_ASSUMED_OUTCOME,
  WARNING_TEXT_VALUES,
  WARNING_LOSSY_EXPORT,
  /* Times and processes */
  WARNING_DOUBTFUL_ORDER,
  WARNING_OVERLAPPING_PROCESS,
  WARNING_ASSUMED_UNIT,
  WARNING_COARSE_TIMES,
  WARNING_NO_REAL_TIME,
  WARNING_NO_SESSIONS,
  /* What the model or the level does not check */
  WARNING_UNCHECKED_ERRORS,
  WARNING_UNCHECKED_RESULTS,
  WARNING_PARTIAL_CHECK,
  WARNING_UNTESTED_LEVEL,
  WARNING_OMITTED_RENAMES,
  WARNING_TOLERATED_READ,
  WARNING_IMPOSSIBLE_READ,
  /* What the test did not show */
  WARNING_NOTHING_OBSERVED,
  WARNING_FEW_RESULTS,
  WARNING_FAILING_FUNCTION,
  WARNING_STOPPED_FUNCTION,
  WARNING_UNREAD_WRITES,
  WARNING_MISSED_WRITES,
  WARNING_UNDELIVERED_ITEMS,
  WARNING_FAILED_FINAL_READS,
  WARNING_UNCONFIRMED_CONVERGENCE,
  WARNING_RUN_NOT_VALID,
  WARNING_CODES
};

struct warning_kind {
  const char *code; /* Stable: users name it in --allow */
  bool weakens;     /* A pass with this warning can hide a violation, so --strict rejects it. */
};

extern const struct warning_kind warning_kinds[WARNING_CODES];

/* A zeroed struct is empty. Each warning is one line that is safe to print. */
struct warnings {
  char **all;
  enum warning_code *codes; /* Of each */
  size_t count;
};

void warnings_add(struct warnings *warnings, enum warning_code code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Appends copies of `more`, after `path` unless it is NULL. */
void warnings_add_all(struct warnings *warnings, const struct warnings *more, const char *path);
bool warnings_have(const struct warnings *warnings, enum warning_code code);

struct warning_label {
  char text[80];
};
/* Returns what follows the text of a warning, such as " [torn-end, weakens a pass]". */
struct warning_label warning_label(const struct warning_kind *kind);

/* Prints each warning with its label to standard error, after the name of the program. */
void warnings_print(const struct warnings *warnings, const char *program);
void warnings_free(struct warnings *warnings);

#endif
