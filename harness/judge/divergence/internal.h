/* internal.h: what the files of this folder share. */
#ifndef ASSAY_HARNESS_JUDGE_DIVERGENCE_INTERNAL_H
#define ASSAY_HARNESS_JUDGE_DIVERGENCE_INTERNAL_H

#include "base/containers/words.h"
#include "harness/judge/divergence/divergence.h"
#include "nemesis/nemesis.h"

#define DIFFERENCES_MAX 10

struct difference {
  struct words path; /* The names of the members that lead to the entry */
  char *name;
  bool is_item;                    /* Of a list. Its value may contain its key, as a row does. */
  char *values[CLUSTER_NODES_MAX]; /* As JSON, for each dump; NULL if that lacks the entry */
};

struct differences {
  struct difference first[DIFFERENCES_MAX];
  size_t count; /* Of all, including those that `first` lacks */
};

/* Compares valid JSON texts, each of which is followed by a NUL. */
void differences_find(const struct text *dumps, size_t count, struct differences *found);
void differences_free(struct differences *found);

#define TOUCHES_MAX (3 + CLUSTER_NODES_MAX)

struct touches {
  const struct operation *operations[TOUCHES_MAX]; /* In the order of the history */
  size_t count;
};

/* Finds the last writes of each of the first differences, and the write that each value comes from. */
void touches_find(const struct history *history, const struct differences *found,
                  struct touches out[DIFFERENCES_MAX]);

#endif
