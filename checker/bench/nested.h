/* nested.h: work on few names at two depths, where whole directories are renamed and deleted.
 *
 *   /d0 ─┬─ f0 … f7                 a third of the mutations has a flag: parents, overwrite, recursive …
 *   /d1  ├─ s0 ─┬─ f0 … f7          half of the sets ask for a version: one that was seen, or any
 *        └─ s1  └─ t                s0 and s1 move between d0 and d1 with all that they hold
 *
 * Who needs a file that is there often takes one that was made lately. */
#ifndef ASSAY_CHECKER_BENCH_NESTED_H
#define ASSAY_CHECKER_BENCH_NESTED_H

#include "checker/test/simulator.h"

#define NESTED_BATCH_MAX 4u
#define NESTED_VERSION_SLOTS 1024u
#define NESTED_RECENT 8u
#define NESTED_TEXT_SIZE 40u

struct nested_work {
  uint64_t directories; /* at the top; the first operations make them */
  bool batches;         /* one operation in twenty is a batch */
  bool conditional;     /* sets may ask for a version */
};

/* Draws the operations of one history. Lives as long as `source` is used, and stays where it is. */
struct nested_source {
  struct workload_source source;
  struct nested_work work;
  struct random random;
  uint64_t drawn, values;
  uint64_t versions[NESTED_VERSION_SLOTS]; /* the last that was seen, by the hash of a path */
  struct text recent[NESTED_RECENT];       /* files that were made last; the texts are the history's */
  uint64_t made;
  struct arguments items[NESTED_BATCH_MAX];
  char texts[2 * NESTED_BATCH_MAX][NESTED_TEXT_SIZE];
  size_t text_count;
};

void nested_source_init(struct nested_source *source, const struct nested_work *work, uint64_t seed);

#endif
