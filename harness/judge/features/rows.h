/* rows.h: what the tables of a store and of a mount have in common. Private to this folder. */
#ifndef ASSAY_HARNESS_JUDGE_FEATURES_ROWS_H
#define ASSAY_HARNESS_JUDGE_FEATURES_ROWS_H

#include "harness/judge/features/violations.h"

/* A feature holds only if the run has reached its needed situations. The first is that of its requests. */
struct feature_entry {
  const char *name, *needed[3], *optional;
};

/* Returns one element of "features", and takes over `found->kinds`. `remark` is a further detail, or NULL. */
json_t *feature_row(const struct feature_entry *entry, const struct feature_violations *found,
                    const char *remark, const struct run_evidence *evidence, const json_t *situations);

/* mounts.c: implements features_decide(). `doubt` is as in struct feature_violations. */
json_t *features_of_mounts(const struct run_evidence *evidence, const json_t *situations, const char *doubt);

#endif
