/* counter.h: the arithmetic of counters, which the levels without an order use too. */
#ifndef ASSAY_CHECKER_OBJECTS_MODELS_COUNTER_H
#define ASSAY_CHECKER_OBJECTS_MODELS_COUNTER_H

#include "checker/objects/model.h"

/* No sum of 64-bit amounts overflows this type. */
typedef __int128_t total __attribute__((aligned(8)));

struct total_text {
  char text[44];
};
struct total_text total_text(total value);

/* The sums of the positive and of the negative amounts of some calls. */
struct sums {
  total up, down;
};

static inline struct sums sums_with(struct sums sums, const struct call *call) {
  if (call->numbers.amount > 0)
    sums.up += call->numbers.amount;
  else
    sums.down += call->numbers.amount;
  return sums;
}

#endif
