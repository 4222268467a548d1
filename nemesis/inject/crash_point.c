/* crash_point.c: crashes nodes at a file operation. After a fault, the node recovers and serves
 * undisturbed, so that damage points to one place. A fault that aims at a recovery begins with a kill, or
 * with a first crash at a place whose remains that recovery must clean up. */
#include <stdatomic.h>

#include "nemesis/inject/fault_ops.h"
#include "nemesis/places/places.h"

/* The wait begins when a node has recovered or reconnected, or has made no call for this long. It is
 * multiplied by `time-scale`. */
#define SILENCE_NS (5 * NS_PER_S)
/* How long the other targets get to reach a place too. Healthy replicas would hide the damage of one. */
#define GATHER_NS (100 * NS_PER_MS)

enum crash_stage { LAGGING, RETURNING, WAITING, WAITING_FOR_ANY, GATHERING };

static int install(struct cluster *cluster, const struct aim *aim, struct error *error) {
  struct crash_moment *first = &cluster->places->first;
  *first = aim->first;
  if (aim->fault->restarts_first && aim->wait_ns > 0 && !*aim->moment.place.call)
    *first = places_choose_first(cluster->places, aim->fault);
  const bool has_first = *first->place.call != '\0';
  cluster->crash.is_first_due = has_first;
  cluster->crash.is_complete = false;
  cluster->crash.stage_ends_ns = time_monotonic_ns() + (has_first ? 0 : aim_get_ns(aim, "lag_ms"));
  if (aim->cuts)
    return cluster_set_links(cluster, aim->hears, error);
  if (!aim->fault->restarts_first || (has_first && !first->place.is_recovering))
    return 0;
  return cluster_kill_many(cluster, aim->targets, error);
}

static void arm(struct cluster *cluster, const struct aim *aim) {
  struct aim next = *aim;
  if (cluster->crash.is_first_due)
    next.moment = cluster->places->first;
  places_arm(cluster->places, &next);
}

static int end_lag(struct cluster *cluster, const struct aim *aim, struct error *error) {
  const int status = aim->cuts ? partition_heal(cluster, aim, error) : 0;
  return status != 0 ? status : start_targets(cluster, aim, error);
}

static int enter(struct cluster *cluster, int *stage, enum crash_stage next, int64_t for_ns) {
  *stage = (int)next;
  cluster->crash.stage_ends_ns = for_ns == INT64_MAX ? INT64_MAX : time_monotonic_ns() + for_ns;
  return ACT_QUIET;
}

static int crash(struct cluster *cluster, const struct aim *aim, size_t node, int *stage,
                 struct error *error) {
  struct crash_moment moment;
  json_t *calls = places_count_crash(&cluster->places->nodes[node], aim->fault, &moment);
  json_t *first = cluster->crash.report;
  assert(!cluster->crash.is_complete && !(first && cluster->crash.is_first_due));
  cluster->crash.report =
      json_pack("{s:s, s:o, s:o, s:O*}", "node", cluster_node_name(cluster, node), "place",
                crash_moment_json(&moment), "preceding", calls, FIRST_PLACE, json_object_get(first, "place"));
  json_decref(first);
  const int status = aim->fault->kind == FAULT_POINT_KILL
                         ? cluster_kill_held(cluster, aim->targets, moment.is_early, error)
                         : power_loss_ops.install(cluster, aim, error);
  places_release(cluster->places);
  cluster->crash.is_complete = !cluster->crash.is_first_due;
  cluster->crash.is_first_due = false;
  enter(cluster, stage, LAGGING, aim_get_ns(aim, "lag_ms"));
  return status == 0 && cluster->crash.is_complete ? ACT_OVER : status;
}

/* Returns the first target whose trap is in that state, or -1. */
static int find_target(const struct cluster *cluster, enum trap_state state) {
  for (size_t i = 0; i < cluster->size; i++)
    if (cluster->places->nodes[i].state == state && cluster_node_state(cluster, i) == NODE_RUNNING)
      return (int)i;
  return -1;
}

static int act(struct cluster *cluster, const struct facts *facts, const struct aim *aim, size_t step,
               struct error *error) {
  (void)step;
  int *stage = facts->stage;
  const bool is_late = time_monotonic_ns() >= cluster->crash.stage_ends_ns;
  const int64_t silence_ns = system_scale_ns(cluster->system, SILENCE_NS);
  if (*stage == LAGGING) {
    if (!is_late)
      return ACT_QUIET;
    if (aim->wait_ns > 0)
      arm(cluster, aim);
    enter(cluster, stage, RETURNING, silence_ns);
    return aim->cuts || aim->fault->restarts_first ? end_lag(cluster, aim, error) : ACT_QUIET;
  }
  const bool is_armed = find_target(cluster, TRAP_ARMED) >= 0;
  const int held = find_target(cluster, TRAP_HOLDING);
  if (held >= 0 && (!is_armed || (*stage == GATHERING && is_late)))
    return crash(cluster, aim, (size_t)held, stage, error);
  if (held >= 0)
    return *stage == GATHERING ? ACT_QUIET : enter(cluster, stage, GATHERING, GATHER_NS);
  if (!is_armed)
    return ACT_OVER;
  if (*stage == RETURNING && !cluster->places->is_steady &&
      atomic_exchange(&cluster->places->has_called, false))
    return enter(cluster, stage, RETURNING, silence_ns);
  if (*stage == RETURNING && (is_late || cluster->places->is_steady))
    return enter(cluster, stage, WAITING, aim->wait_ns);
  if (!is_late)
    return ACT_QUIET;
  if (*stage != WAITING || *aim->moment.place.call)
    return ACT_OVER;
  places_widen(cluster->places, aim->fault);
  return enter(cluster, stage, WAITING_FOR_ANY, aim->wait_ns);
}

static size_t measure(struct cluster *cluster, const struct aim *aim,
                      struct aim_number evidence[AIM_NUMBERS_MAX]) {
  const bool has_crashed = cluster->crash.report != NULL;
  const size_t count = has_crashed && aim->fault->kind == FAULT_POINT_POWER_LOSS
                           ? power_loss_ops.measure(cluster, aim, evidence)
                           : 0;
  if (*aim->moment.place.call)
    evidence[count] = (struct aim_number){"named_places_reached", cluster->crash.is_complete};
  else
    evidence[count] = (struct aim_number){"places_reached", has_crashed};
  return count + 1;
}

static int heal(struct cluster *cluster, const struct aim *aim, struct error *error) {
  places_release(cluster->places);
  json_decref(cluster->crash.report);
  cluster->crash.report = NULL;
  return end_lag(cluster, aim, error);
}

const struct fault_ops crash_point_ops = {.install = install, .act = act, .measure = measure, .heal = heal};
