/* compare.h: declarations shared by the files of `assay compare`. compare.c runs the designs and prints the
 * table, and gaps.c computes the periods without a primary from a run's events. */
#ifndef ASSAY_HARNESS_MASTER_COMPARE_COMPARE_H
#define ASSAY_HARNESS_MASTER_COMPARE_COMPARE_H

#include <stdint.h>

#include "base/base.h"

/* Leadership statistics for the main load phase of a run. */
struct primary_gaps {
  int64_t without_ns;        /* total time in which no node was seen to be the primary */
  int64_t median_ns, max_ns; /* median and longest period without a primary; 0 if none */
  int64_t two_ns;            /* total time in which two nodes both claimed to be the primary */
};

/* Computes the statistics from events.jsonl in the directory `run`. */
int primary_gaps_read(const char *run, struct primary_gaps *gaps, struct error *error);

#endif
