/* seeds.h: how many random cases a property test tries. */
#ifndef ASSAY_CHECKER_TEST_SEEDS_H
#define ASSAY_CHECKER_TEST_SEEDS_H

#include <stdint.h>
#include <stdlib.h>

/* Returns the value of the environment variable, if it is set. `ci/check --quick asan` sets ASSAY_FEW_SEEDS,
 * because the release build has already tried the usual number. */
static inline uint64_t seeds_to_try(const char *variable, uint64_t usual) {
  const char *given = getenv(variable);
  if (given)
    return strtoull(given, NULL, 10);
  return getenv("ASSAY_FEW_SEEDS") ? usual / 4 : usual;
}

#endif
