/* readers.h: what the final read does for each family of models. Only the files of plan.h include it. */
#ifndef ASSAY_WORKLOADS_FINAL_READERS_H
#define ASSAY_WORKLOADS_FINAL_READERS_H

#include "workloads/final/plan.h"

struct read_plan {
  const struct generator *generator;
  const struct choices *choices; /* Replaces the generator, the workload and the model if it is not NULL. */
  const struct workload *workload;
  const struct model_entry *model;
  const struct family_reader *family;
  /* Bit set of the model's final reads (for a file system, of enum operation_kind) that have succeeded. */
  unsigned succeeded;
  unsigned unsupported; /* Bit set of the final reads that the client does not support. */
  unsigned reader;      /* The bit of the read that read_plan_finish() chose, or FINAL_READS_MAX. */
  bool drains;          /* That read removes what it returns. */
  size_t items_per_set;
  struct bytes added; /* Key and value of each element that a set may contain. */
  size_t *elements;   /* Offsets into `added`. */
  size_t element_count, element_capacity;
  struct hash_table ends; /* Of struct log_end */
};

struct log_end {
  uint64_t key;   /* A hash */
  int64_t offset; /* It follows the last entry that the load has seen. */
};

/* Each member implements the function of plan.h that its comment names. */
struct family_reader {
  void (*observe)(struct read_plan *plan, const struct arguments *arguments, enum outcome outcome,
                  const struct answer *answer);       /* read_plan_learn() */
  size_t (*finish)(struct read_plan *plan);           /* read_plan_finish() */
  void (*begin)(struct reading *reading);             /* reading_begin(); may be NULL */
  struct arguments (*next)(struct reading *reading);  /* reading_next() */
  struct arguments (*probe)(struct reading *reading); /* reading_probe() */
  enum reading_state (*learn)(struct reading *reading, enum outcome outcome,
                              const struct answer *answer); /* reading_learn() */
};

extern const struct family_reader object_reader, transaction_reader, log_reader; /* read_calls.c */
extern const struct family_reader tree_reader;                                   /* read_tree.c */

static inline bool has_succeeded(const struct read_plan *plan, unsigned bit) {
  return plan->succeeded >> bit & 1;
}

#endif
