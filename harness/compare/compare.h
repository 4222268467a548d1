/* compare.h: what the files of `assay compare` share: compare.c (what is run, and the table) and reigns of
 * primaries as a run's events tell them (gaps.c). */
#ifndef ASSAY_HARNESS_COMPARE_COMPARE_H
#define ASSAY_HARNESS_COMPARE_COMPARE_H

#include <stdint.h>

#include "base/base.h"

/* What came of a comparison is kept in STORE/compare/TIME/ under this name (docs/serve.md). */
#define COMPARISON_FILE "comparison.json"

/* While load and faults went on. */
struct reign_gaps {
  int64_t without_ns;        /* in all, while no node was known to be primary */
  int64_t median_ns, max_ns; /* of those times; 0: there was none */
  int64_t two_ns;            /* in all, while two nodes said of themselves that they are */
};

/* Reads events.jsonl of a run. */
int reign_gaps_read(const char *run, struct reign_gaps *gaps, struct error *error);

#endif
