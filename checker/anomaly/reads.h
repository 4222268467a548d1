/* reads.h: the conditions for the anomalies of reads and writes, for all models.
 *
 * A model translates the whole history of its object into a cell: the value of a register, the presence of an
 * element, of an appended string or of a file, or whether a version has been passed. The name then follows
 * from the cell alone, however the counterexample was found. */
#ifndef ASSAY_CHECKER_ANOMALY_READS_H
#define ASSAY_CHECKER_ANOMALY_READS_H

#include "checker/anomaly/anomaly.h"
#include "checker/anomaly/cell.h"

/* The origin of one observation. */
struct provenance {
  const struct operation *operation; /* NULL for the write of a declared initial value */
  /* The event after which the state that it observed was extended by a write, or 0. A read-only replica
   * cannot produce such a state. */
  uint32_t extended;
  bool is_shown; /* The operation is in the counterexample */
  bool is_vague; /* Its write has an unknown value, and the cell gives it the reader's */
};

struct read_case {
  const struct history *history;
  struct cell cell;                     /* Includes the failed writes */
  const struct provenance *provenances; /* One for each observation */
  uint32_t reader;                      /* The blamed observation */
  bool is_initial_known;
};

struct diagnosis read_diagnose(const struct read_case *read);

#endif
