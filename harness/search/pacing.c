#include "harness/search/pacing.h"

#include <math.h>

#include "harness/document.h"
#include "harness/situations/situations.h"
#include "nemesis/schedule/schedule.h"

#define PROBE_PART 4 /* A probe waits for at most this part of the budget. */
#define MARGIN 2     /* Election timeouts are often random within this factor. */

static int64_t least(int64_t a, int64_t b) {
  return a < b ? a : b;
}

int64_t pacing_apply(const struct pacing *pacing, const struct failover_goal *goal, int64_t duration_ns,
                     int64_t left_ns, struct settings *settings) {
  const struct system_description *system = settings->cluster.system;
  const bool is_probe = goal && goal_needs_probe(goal), is_first = goal && goal->state == GOAL_OPEN;
  if (settings->fault_duration_given || settings->until_failover_ns > 0 || settings->cluster.nodes == 1 ||
      (goal && goal->state == GOAL_ABANDONED))
    return 0;
  const int64_t most_ns = least(system_scale_ns(system, FAILOVER_WAIT_MAX_NS), settings->search_ns / PROBE_PART);
  int64_t wait_ns = is_probe ? most_ns : least(MARGIN * pacing->failover_ns, most_ns);
  if (!is_first && wait_ns <= duration_ns / 2) /* Even the shortest fault is long enough. */
    return 0;
  if (!settings->given.time && !settings->schedule && wait_ns * 5 / 4 > settings->time_ns)
    settings->time_ns = (int64_t)ceil(fmax((double)settings->time_ns, fmin((double)wait_ns * 5 / 4, (double)left_ns)) / 1e9) * NS_PER_S;
  wait_ns = least(wait_ns, settings->time_ns * 4 / 5);
  /* A fault that is held ends with its failover, so a generous limit costs nothing. */
  if (system->reports_primary)
    settings->until_failover_ns = (wait_ns > settings->time_ns * 2 / 3 ? wait_ns : settings->time_ns * 2 / 3) / NS_PER_MS * NS_PER_MS;
  return is_probe ? wait_ns * 2 / 3 : wait_ns;
}

void pacing_record(struct pacing *pacing, struct failover_goal *goal, const struct settings *settings,
                   const json_t *result, const char *situation) {
  const json_t *row = situations_find(json_object_get(result, "situations"), situation),
               *evidence = json_object_get(result, "evidence");
  const bool was_probe = goal_needs_probe(goal);
  pacing->has_probed |= was_probe;
  if (goal->state == GOAL_ABANDONED || settings->fault_duration_given || settings->given.time || settings->schedule)
    return;
  const int64_t failover_ns = document_integer(evidence, "longest_failover_ms", 0) * NS_PER_MS;
  const bool is_reached = document_boolean(row, "reached", false);
  if (is_reached && goal->state != GOAL_REACHED && failover_ns > pacing->failover_ns)
    pacing->failover_ns = failover_ns;
  if (is_reached)
    goal->state = GOAL_REACHED;
  else if (was_probe) /* Without the row, no fault has hit a known leader. */
    goal->state = row ? GOAL_ABANDONED : GOAL_OPEN;
  else if (row && goal->state == GOAL_OPEN && !result_is_invalid(result))
    goal->state = pacing->has_probed || pacing->failover_ns > 0 ? GOAL_MISSED : GOAL_URGENT;
  if (!is_reached && !was_probe && !goal->has_followed_lead && !result_is_invalid(result) &&
      document_integer(evidence, "isolated_writes_without_failover", 0) > 0) {
    goal->state = GOAL_URGENT;
    goal->has_followed_lead = true;
  }
}
