/* draw.h: numbers for plans, drawn so that people can read them again. */
#ifndef ASSAY_SIMULATOR_PLAN_DRAW_H
#define ASSAY_SIMULATOR_PLAN_DRAW_H

#include <assert.h>
#include <math.h>

#include "base/base.h"

/* Three digits and zeros. */
static inline double three_digits(double value) {
  if (value == 0)
    return 0;
  const double scale = pow(10, 2 - floor(log10(fabs(value))));
  return round(value * scale) / scale;
}

/* As often between 1 and 2 as between 2 and 4. */
static inline double draw_scale(struct random *random, double low, double high) {
  assert(low > 0 && low <= high);
  return three_digits(low * pow(high / low, random_unit(random)));
}

static inline int64_t draw_time(struct random *random, double low_ns, double high_ns) {
  return (int64_t)draw_scale(random, low_ns, high_ns);
}

static inline uint64_t draw_count(struct random *random, double low, double high) {
  return (uint64_t)draw_scale(random, low, high);
}

/* A chance that is 0 as often as not. */
static inline double draw_rarity(struct random *random, double low, double high) {
  const double rarity = draw_scale(random, low, high);
  return random_chance(random, 0.5) ? rarity : 0;
}

#endif
