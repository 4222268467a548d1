/* table.h: the fault table test. Every fault of the catalogue has a "proof": an external measurement that it
 * takes effect and is gone after the heal.
 *
 *   fault              probe                          expected        before     during     after
 *   partition-halves   UDP between all nodes          8 of 20 pass    20         8          20        holds
 *
 * A proof measures three times. It takes only the targets and the parameters from the nemesis, as the values
 * that the probe must find. Each fault is tested in its own sandbox and cluster, so one cannot affect the
 * next. */
#ifndef ASSAY_NEMESIS_TEST_TABLE_H
#define ASSAY_NEMESIS_TEST_TABLE_H

#include "nemesis/test/table/testbed.h"

enum table_phase { BEFORE, DURING, AFTER, PHASES };

enum table_verdict {
  BROKE_OFF, /* The proof exited early; its output is on standard error. */
  HOLDS,
  FALLS_SHORT,
  LACKING, /* The cluster does not support the fault on this machine. */
  VERDICTS,
};

/* The result of a probe in one phase. */
struct table_cell {
  bool holds;
  char text[64];
};

struct table_row {
  const struct proof *proof;
  char expected[64];
  struct table_cell cells[PHASES];
  enum table_verdict verdict;
  char reason[512];
  unsigned lacks; /* CAPABILITY_BITs that are missing. */
  char link[16];  /* The kind of link: "veth", "netem" or "tap". */
};

struct proof {
  const char *fault;
  const char *probe; /* Human-readable description of what is measured. */
  const char
      *overrides; /* Extra JSON members for the fault's schedule entry; NULL to let the fault choose. */
  /* Fills in the row's cell for this phase and, in the phase DURING, the expected result. */
  void (*measure)(struct testbed *testbed, enum table_phase phase, struct table_row *row);
  /* Argument for a measure() function that several faults share, such as a variant, a count or an errno. */
  int of;
};

struct proof_table {
  const struct proof *proofs;
  size_t count;
};

/* One table per family or group of related families, as in the catalogue. */
extern const struct proof_table partition_proofs;
extern const struct proof_table process_proofs;
extern const struct proof_table lifecycle_proofs;
extern const struct proof_table link_proofs;
extern const struct proof_table clock_proofs;
extern const struct proof_table snapshot_proofs;
extern const struct proof_table resource_proofs;
extern const struct proof_table disk_proofs;
extern const struct proof_table membership_proofs;
extern const struct proof_table zookeeper_proofs;
extern const struct proof_table store_proofs;
extern const struct proof_table crash_point_proofs;

void row_expect(struct table_row *row, const char *format, ...) __attribute__((format(printf, 2, 3)));
void row_found(struct table_row *row, enum table_phase phase, bool holds, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

#endif
