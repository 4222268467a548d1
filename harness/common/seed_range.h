/* seed_range.h: parses the seeds on a command line. Errors are ERR_BAD_INPUT and name the flag. */
#ifndef ASSAY_HARNESS_COMMON_SEED_RANGE_H
#define ASSAY_HARNESS_COMMON_SEED_RANGE_H

#include "base/base.h"

/* Parses the value of --seed: one number from 0 to `limit`. */
int seed_parse(const char *text, uint64_t limit, uint64_t *seed, struct error *error);

/* Parses the value of --seeds: "A..B" with both ends included, or one number. */
int seed_range_parse(const char *text, uint64_t limit, uint64_t *first, uint64_t *last, struct error *error);

#endif
