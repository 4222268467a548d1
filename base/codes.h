/* codes.h: the one table that gives each code of a result its kind (docs/reference/warnings.md). */
#ifndef ASSAY_BASE_CODES_H
#define ASSAY_BASE_CODES_H

#include <stddef.h>
#include <stdint.h>

enum line_kind {
  LINE_VIOLATION, /* The system broke its promise. The exit code is 1. */
  LINE_GAP,       /* Something that was asked for was not shown. The exit code is 2. */
  LINE_UNCHECKED, /* A note that a part of the results was not checked, which only --strict rejects */
  LINE_NOTE,      /* A fact about the test */
};

/* The codes of a history. Those of a run follow them in the table, and are found by name. */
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
  WARNING_CODES,
  /* Marks a gap that concerns so little of a history that it is a note. See warning_gap_if(). */
  WARNING_SLIGHT = 1 << 8,
};

/* Returns the code of a gap, or the same code as a note that only --strict rejects. */
static inline enum warning_code warning_gap_if(bool is_gap, enum warning_code code) {
  return is_gap ? code : code | WARNING_SLIGHT;
}

/* Returns true if `part` is more than the tenth that any test may leave unchecked, as at its end. */
static inline bool is_much_of(uint64_t part, uint64_t whole) {
  return 10 * part > whole;
}

/* So many failures in a row are no accident, and a history with fewer operations is an example. */
#define MANY_TRIES 10

struct warning_kind {
  const char *code; /* Stable: users name it in --allow */
  enum line_kind line;
};

extern const struct warning_kind warning_kinds[];
extern const size_t warning_kind_count;

const struct warning_kind *warning_kind_of(enum warning_code code);

/* Returns the row with this code, or NULL. The class of a finding, such as "idle faults: kill", serves as its
 * code. */
const struct warning_kind *warning_find(const char *code);

struct warning_label {
  char text[80];
};
/* Returns what follows the text of a line with a code, such as " [torn-end, weakens a pass]". */
struct warning_label warning_label(const struct warning_kind *kind);

#endif
