/* limits.c: the master's limits (master/limits.h) as plan parameters. In a plan, 0 selects the production
 * value. */
#include "simulator/plan/draw.h"
#include "simulator/plan/plan.h"

#define AS_PARAMETER(name, production, low, high, small, real)                                               \
  {#name, PARAMETER_U64, offsetof(struct master_limits, name), low, high, true},
#define AS_SMALL(name, production, low, high, small, real) small,

const struct parameter limit_parameters[] = {COMMON_LIMITS(AS_PARAMETER) RARE_LIMITS(AS_PARAMETER)};
const size_t limit_parameter_count = ARRAY_SIZE(limit_parameters);

/* Some limits are reached only after others: a scan has several chunks only if its group is large. So a plan
 * gets no, a few, or nearly all small limits, and in some plans most of those have their minimum value. */
struct master_limits limits_draw(struct random *random) {
  static const double small[] = {COMMON_LIMITS(AS_SMALL)};
  static const double shares[] = {0, 0.2, 0.5, 0.9};
  const double share = shares[random_below(random, ARRAY_SIZE(shares))];
  const double least = random_chance(random, 0.5) ? 0.7 : 0;
  struct master_limits limits = {0};
  for (size_t i = 0; i < ARRAY_SIZE(small); i++) {
    const struct parameter *limit = &limit_parameters[i];
    const double drawn = draw_scale(random, limit->low, small[i]);
    if (random_chance(random, share))
      parameter_set(limit, &limits, random_chance(random, least) ? limit->low : drawn);
  }
  /* Only a quarter of the plans may expire clients or results early, because many of their operations then
   * end with an unknown outcome. */
  if (!random_chance(random, 0.25))
    limits.client_idle_s = limits.retry_window = 0;
  /* If clients never expire, frequent expiry scans are wasted work. */
  if (limits.client_idle_s == 0)
    limits.expire_ms = 0;
  /* Only some plans may limit the entries in flight, because that hides bugs between concurrent entries. */
  if (!random_chance(random, 0.3))
    limits.flights = limits.flight_bytes = 0;
  /* Only some plans may lower replay_bytes. That writes the rows after almost every entry, which hides bugs
   * with dirty rows. */
  if (!random_chance(random, 0.35))
    limits.replay_bytes = 0;
  return limits;
}

void limits_draw_rare(struct master_limits *limits, struct random *random) {
  static const double small[] = {RARE_LIMITS(AS_SMALL)};
  const struct parameter *rare = limit_parameters + limit_parameter_count - ARRAY_SIZE(small);
  for (size_t i = 0; i < ARRAY_SIZE(small); i++)
    if (random_chance(random, 0.6))
      parameter_set(&rare[i], limits, draw_scale(random, rare[i].low, small[i]));
}

struct master_limits limits_in_force(const struct master_limits *planned) {
  struct master_limits limits = *master_limits(NULL);
  for (size_t i = 0; i < limit_parameter_count; i++)
    if (parameter_get(&limit_parameters[i], planned) != 0)
      parameter_set(&limit_parameters[i], &limits, parameter_get(&limit_parameters[i], planned));
  return limits;
}
