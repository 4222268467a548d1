/* environment.c: the default environment, and random ones. */
#include "simulator/plan/environment.h"

#include "simulator/plan/draw.h"

#define ENVIRONMENT(name, type, low, high)                                                                   \
  { #name, type, offsetof(struct environment, name), low, high, false }
const struct parameter environment_parameters[] = {
    ENVIRONMENT(loss, PARAMETER_DOUBLE, 0, 1),
    ENVIRONMENT(duplication, PARAMETER_DOUBLE, 0, 1),
    ENVIRONMENT(delay_ns, PARAMETER_I64, 0, PARAMETER_DAY_NS),
    ENVIRONMENT(jitter_ns, PARAMETER_I64, 0, PARAMETER_DAY_NS),
    ENVIRONMENT(slow_frame, PARAMETER_DOUBLE, 0, 1),
    ENVIRONMENT(disk_ns, PARAMETER_I64, 0, PARAMETER_DAY_NS),
    ENVIRONMENT(disk_jitter_ns, PARAMETER_I64, 0, PARAMETER_DAY_NS),
    ENVIRONMENT(disk_stall, PARAMETER_DOUBLE, 0, 1),
    ENVIRONMENT(store_ns, PARAMETER_I64, 0, PARAMETER_DAY_NS),
    {"replay", PARAMETER_DOUBLE, offsetof(struct environment, replay), 0, 1, true},
    {"page_cache", PARAMETER_BOOL, offsetof(struct environment, page_cache), 0, 1, true},
};
const size_t environment_parameter_count = ARRAY_SIZE(environment_parameters);

struct environment environment_default(void) {
  return (struct environment){.delay_ns = 500 * NS_PER_US,
                              .jitter_ns = 200 * NS_PER_US,
                              .disk_ns = 200 * NS_PER_US,
                              .disk_jitter_ns = 100 * NS_PER_US,
                              .store_ns = NS_PER_MS,
                              .page_cache = true};
}

static double by_severity(bool rough, bool awful, double if_benign, double if_rough, double if_awful) {
  if (awful)
    return if_awful;
  return rough ? if_rough : if_benign;
}

/* Three quarters of the runs get a benign environment, so that their failures are due to the faults. */
struct environment environment_draw(struct random *random, size_t nodes) {
  struct environment environment = environment_default();
  const double severity = random_unit(random);
  const bool rough = severity > 0.75, awful = severity > 0.93;
  environment.delay_ns = draw_time(random, 0.1e6, by_severity(rough, awful, 2e6, 10e6, 20e6));
  environment.jitter_ns = draw_time(random, 0.05e6, by_severity(rough, awful, 1e6, 10e6, 30e6));
  environment.disk_ns = draw_time(random, 0.05e6, by_severity(rough, awful, 1e6, 5e6, 10e6));
  environment.disk_jitter_ns = draw_time(random, 0.02e6, by_severity(rough, awful, 0.5e6, 4e6, 10e6));
  environment.store_ns = draw_time(random, 0.2e6, awful ? 100e6 : 20e6);
  if (rough) {
    environment.loss = draw_rarity(random, 0.001, awful ? 0.1 : 0.02);
    environment.duplication = draw_rarity(random, 0.001, awful ? 0.1 : 0.02);
    environment.slow_frame = draw_rarity(random, 0.0003, awful ? 0.01 : 0.003);
    environment.disk_stall = draw_rarity(random, 0.0003, awful ? 0.01 : 0.003);
  }
  if (random_chance(random, 0.3))
    for (size_t i = 0; i < nodes; i++)
      environment.clock_drift[i] = three_digits((random_unit(random) - 0.5) * 0.02);
  /* Rarely, use disks as slow as an election timeout, or a network that duplicates many frames. */
  if (random_chance(random, 0.04)) {
    environment.disk_ns = draw_time(random, 20e6, 200e6);
    environment.disk_jitter_ns = draw_time(random, 20e6, 300e6);
  }
  if (random_chance(random, 0.04))
    environment.duplication = draw_scale(random, 0.1, 0.7);
  return environment;
}
