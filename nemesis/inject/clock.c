/* clock.c: injects clock jumps, strobes and drift. */
#include <math.h>

#include "nemesis/inject/fault_ops.h"

static int set_one(struct cluster *cluster, size_t node, const void *what, struct error *error) {
  return cluster_set_clock(cluster, node, what, error);
}

/* Sets the clocks of all targets. `sign` is 1 for a forward offset and -1 for a backward one. */
static int set_targets(struct cluster *cluster, const struct aim *aim, double sign, struct error *error) {
  const double rate = aim_get(aim, "rate");
  const struct clock_setting setting = {.offset_ns =
                                            (int64_t)(sign * aim_get(aim, "offset_ms") * (double)NS_PER_MS),
                                        .rate = rate > 0 ? rate : 1};
  return for_targets(cluster, aim, IN_ANY_STATE, set_one, &setting, error);
}

static int install(struct cluster *cluster, const struct aim *aim, struct error *error) {
  return set_targets(cluster, aim, aim->fault->backwards ? -1 : 1, error);
}

/* Reverses the sign of the offset every `every_ms`. This happens too often to log each time; the aim's
 * parameters describe the pattern. */
static int act_strobe(struct cluster *cluster, const struct facts *facts, const struct aim *aim, size_t step,
                      struct error *error) {
  (void)facts;
  const double tick_ms = (double)aim->fault->act_every_ns / (double)NS_PER_MS,
               every_ms = fmax(tick_ms, aim_get(aim, "every_ms"));
  const size_t reversals = (size_t)((double)(step + 1) * tick_ms / every_ms);
  if (reversals == (size_t)((double)step * tick_ms / every_ms))
    return ACT_QUIET;
  const int status = set_targets(cluster, aim, reversals % 2 ? -1 : 1, error);
  return status != 0 ? status : ACT_QUIET;
}

/* Returns GOES_ON until the node's clock has rate 1 again. A clock that has drifted needs time to return to
 * the true time (see clock_page_set()). */
static int await_true_rate(struct cluster *cluster, size_t node, const void *what, struct error *error) {
  struct clock_setting setting;
  (void)what;
  const int status = cluster_get_clock(cluster, node, &setting, error);
  if (status != 0)
    return status;
  return setting.rate == 1 ? 0 : GOES_ON;
}

static int heal(struct cluster *cluster, const struct aim *aim, struct error *error) {
  const int status = for_targets(cluster, aim, IN_ANY_STATE, set_one, &CLOCK_RIGHT, error);
  return status != 0 ? status : for_targets(cluster, aim, IN_ANY_STATE, await_true_rate, NULL, error);
}

/* Measures the offset and the rate of the first target's clock. */
static size_t measure(struct cluster *cluster, const struct aim *aim,
                      struct aim_number evidence[AIM_NUMBERS_MAX]) {
  size_t first = 0;
  while (first < cluster_size(cluster) && !aim->targets[first])
    first++;
  struct clock_setting setting;
  if (first == cluster_size(cluster) || cluster_get_clock(cluster, first, &setting, NULL) != 0)
    return 0;
  evidence[0] = (struct aim_number){"clock_offset_ms", (double)setting.offset_ns / (double)NS_PER_MS};
  evidence[1] = (struct aim_number){"clock_rate", setting.rate};
  return 2;
}

const struct fault_ops clock_fault_ops = {.install = install, .measure = measure, .heal = heal};
const struct fault_ops strobe_ops = {.install = install, .act = act_strobe, .measure = measure, .heal = heal};
