/* bodies.h: which kind of body the built-in S3 client gives to a value. The workload chooses values by their
 * kind, and a history therefore shows which writes were multipart uploads. */
#ifndef ASSAY_BASE_OPERATIONS_BODIES_H
#define ASSAY_BASE_OPERATIONS_BODIES_H

#include "base/base.h"

enum body_kind { BODY_SMALL = 1, BODY_LARGE = 2, BODY_ONE_PART = 4, BODY_TWO_PARTS = 8 };
#define BODIES_WHOLE (BODY_SMALL | BODY_LARGE)
#define BODIES_MULTIPART (BODY_ONE_PART | BODY_TWO_PARTS)
#define BODIES_ALL (BODIES_WHOLE | BODIES_MULTIPART)

static inline enum body_kind body_kind_of(int64_t value) {
  struct random random;
  random_seed(&random, (uint64_t)value);
  const uint64_t per_mille = random_below(&random, 1000);
  if (per_mille >= 40)
    return per_mille >= 80 ? BODY_SMALL : BODY_LARGE;
  return per_mille >= 5 ? BODY_ONE_PART : BODY_TWO_PARTS;
}

#endif
