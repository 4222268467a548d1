/* cell.h: finds contradictions among the reads and writes of a single value, a "cell".
 *
 * A cell is a register, a key of a store, or the membership of one element in a set. Three things are
 * impossible: a call observes a value that no call wrote before; a call observes a value after all writes of
 * it were done and another value has been present since; or more calls replace a value than wrote it.
 *
 *      p1  ├ write 1 ┤                                upper(write 1): the write has taken effect by then
 *      p2               ├ write 2 ┤                   lower(write 2): the value can be 2 from here on
 *      p3                           ├ read → 1 ┤
 *
 * If a value has only one possible writer, the calls that observed it also bound the time of that write
 * (Gibbons and Korach, "Testing shared memories", 1997). */
#ifndef ASSAY_CHECKER_ANOMALY_CELL_H
#define ASSAY_CHECKER_ANOMALY_CELL_H

#include "histories/histories.h"

/* Marks the absence of a value or of a call. */
#define NOT_ANY UINT32_MAX

/* The effect of one call on the cell, and what the call observed. */
struct observation {
  uint32_t call;             /* Index of the call in the part */
  uint32_t invoke, complete; /* Event numbers; `complete` is NO_EVENT if the outcome is unknown */
  /* The value that the call observed, and a value that its result rules out (as with a failed cas). Each is
   * NOT_ANY if there is none. */
  uint32_t seen, refused;
  uint32_t written; /* The value it wrote, or NOT_ANY */
  /* Only reads.h uses these: the value that a failed or half-done call would have left, and the value that a
   * conditional write needs. Each may be NOT_ANY. */
  uint32_t attempted, expected;
};

static inline struct observation observation_make(uint32_t call, uint32_t invoke, uint32_t complete) {
  return (struct observation){call, invoke, complete, NOT_ANY, NOT_ANY, NOT_ANY, NOT_ANY, NOT_ANY};
}

static inline uint32_t observation_value_after(const struct observation *observation) {
  return observation->written != NOT_ANY ? observation->written : observation->seen;
}

/* Turns the write of a call that failed into an attempt. */
static inline void observation_fail(struct observation *observation) {
  if (observation->written != NOT_ANY)
    observation->attempted = observation->written;
  observation->written = NOT_ANY;
}

/* For a cell that is 1 once a version exceeds `limit`: records that the call found a version, and perhaps
 * raised it. */
static inline void observe_version(struct observation *observation, uint64_t found, bool raises,
                                   uint64_t limit) {
  observation->seen = found > limit;
  observation->written = raises && found >= limit ? 1 : NOT_ANY;
}

struct cell {
  const struct observation *observations; /* In invocation order */
  uint32_t count;
  uint32_t value_count; /* All values are less than this */
  uint32_t initial;
  bool has_hidden_writes; /* A value may come from a call that is not listed as its writer */
};

enum clash_kind {
  /* `reader` observed the value of `writer`, but `witness` shows that this value had already been replaced */
  CLASH_OVERWRITTEN,
  CLASH_REFUSED,     /* `reader` ruled out the value that `witness` shows was present */
  CLASH_TAKEN_TWICE, /* `reader` and `witness` both replaced the value of `writer` */
  CLASH_LATER,       /* `reader` observed a value that `writer` only wrote later */
  CLASH_NEVER,       /* `reader` observed a value that no call wrote */
  CLASH_NONE,
};

/* A contradiction. `reader`, `writer`, `proof`, `witness` and `source` are indices in the cell's
 * `observations`, or NOT_ANY. */
struct clash {
  enum clash_kind kind;
  uint32_t complete; /* The event at which the contradiction becomes certain */
  uint32_t reader;
  uint32_t writer; /* NOT_ANY if the value is the initial value */
  /* A call that observed the value of `writer` and so shows that the write had taken effect; NOT_ANY if the
   * completion of `writer` itself shows that */
  uint32_t proof;
  uint32_t witness;
  /* The only call that can have written the value that `witness` read, or NOT_ANY */
  uint32_t source;
};

/* Returns the contradiction that becomes certain first. */
struct clash cell_find(const struct cell *cell);

/* Returns the contradiction that the result of one completed call is part of. */
struct clash cell_examine(const struct cell *cell, uint32_t reader);

#endif
