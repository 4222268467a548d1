#include "harness/campaign/search/pacing.h"

#include "harness/common/document.h"
#include "harness/judge/situations/situations.h"

#define PROBE_PART 4 /* A probe waits for at most this part of the budget. */
#define MARGIN 2     /* Election timeouts are often random within this factor. */

static int64_t least(int64_t a, int64_t b) {
  return a < b ? a : b;
}

static bool has_fixed_durations(const struct settings *settings) {
  return settings->fault_duration_given || settings->until_failover_ns > 0;
}

bool pacing_has_fixed_load(const struct settings *settings) {
  return settings->given.time || settings->schedule;
}

bool pacing_is_fixed(const struct settings *settings) {
  return has_fixed_durations(settings) || pacing_has_fixed_load(settings) || settings->given.fault_interval ||
         settings->paces.count > 0;
}

int64_t pacing_apply(const struct pacing *pacing, const struct pacing_request *request,
                     struct settings *settings) {
  const struct failover_goal *goal = request->goal;
  const bool is_probe = goal && goal_needs_probe(goal), is_first = goal && goal->state == GOAL_OPEN;
  if (has_fixed_durations(settings) || settings->cluster.nodes == 1 ||
      (goal && goal->state == GOAL_ABANDONED))
    return 0;
  const int64_t most_ns = least(settings_failover_wait_ns(settings), settings->search_ns / PROBE_PART);
  int64_t wait_ns = is_probe ? most_ns : least(MARGIN * pacing->failover_ns / settings->speed, most_ns);
  if (!is_first && wait_ns <= request->duration_ns / 2) /* Even the shortest fault is long enough. */
    return 0;
  const int64_t load_s = least(wait_ns * 5 / 4, request->left_ns) / NS_PER_S + 1;
  if (!pacing_has_fixed_load(settings) && load_s * NS_PER_S > settings->time_ns)
    settings->time_ns = load_s * NS_PER_S;
  wait_ns = least(wait_ns, settings->time_ns * 4 / 5);
  /* A fault on a random node may miss the leader, so the first probe has several. */
  if (!request->can_hold && is_probe)
    return pacing->has_probed ? wait_ns * 2 / 3 : wait_ns / 4;
  if (!request->can_hold)
    return wait_ns;
  /* A fault that is held ends with its failover, so a generous limit costs nothing. */
  const int64_t generous_ns = settings->time_ns * 2 / 3;
  settings->until_failover_ns = (wait_ns > generous_ns ? wait_ns : generous_ns) / NS_PER_MS * NS_PER_MS;
  return 0;
}

/* Several turns may miss their failover before the first probe, which then answers for all of them. */
bool pacing_is_urgent(const struct pacing *pacing, const struct failover_goal *goal) {
  return goal->state == GOAL_URGENT && !pacing->has_probed;
}

void pacing_inherit(struct pacing *pacing, int64_t failover_ms) {
  pacing->is_inherited = true;
  if (failover_ms > pacing->failover_ns / NS_PER_MS)
    pacing->failover_ns = least(failover_ms, INT32_MAX) * NS_PER_MS;
}

void pacing_record(struct pacing *pacing, struct failover_goal *goal, const struct settings *settings,
                   const json_t *result, const char *situation, bool was_probe) {
  const json_t *row = situations_find(json_object_get(result, "situations"), situation),
               *evidence = json_object_get(result, "evidence");
  /* A restart or a slow query is no faster in fast time, so such a measurement serves only as a first one. */
  const int64_t speed = document_integer(result, "speed", 1),
                measured_ms = speed > 1 && pacing->failover_ns > 0
                                  ? 0
                                  : document_integer(evidence, "longest_failover_ms", 0);
  const int64_t failover_ns = measured_ms * speed * NS_PER_MS;
  const bool knows_leader = row || (json_is_integer(json_object_get(evidence, "faults_on_leader")) &&
                                    situations_find(json_object_get(result, "situations"), "failover"));
  const bool was_long = pacing->has_probed || settings->cluster.system->reports_primary;
  const bool may_probe =
      !has_fixed_durations(settings) && !pacing_has_fixed_load(settings) && !result_is_invalid(result);
  pacing->has_probed |= was_probe;
  if (document_boolean(row, "reached", false)) {
    if (goal->state != GOAL_REACHED && failover_ns > (pacing->is_inherited ? 0 : pacing->failover_ns)) {
      pacing->failover_ns = failover_ns;
      pacing->is_inherited = false;
    }
    goal->state = GOAL_REACHED;
  } else if (document_integer(evidence, "awaited_failover_ms", 0) > 0) { /* That was as long as a probe. */
    goal->state = GOAL_ABANDONED;
  } else if (was_probe && goal_needs_probe(goal)) { /* Without the row, no fault has hit a known leader. */
    goal->state = row && was_long ? GOAL_ABANDONED : GOAL_OPEN;
  } else if (may_probe && knows_leader && goal->state == GOAL_OPEN) {
    goal->state = pacing->has_probed || pacing->failover_ns > 0 ? GOAL_MISSED : GOAL_URGENT;
  }
}
