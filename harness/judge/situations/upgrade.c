/* upgrade.c: counts the situations of a rolling upgrade. */
#include "harness/judge/situations/internal.h"
#include "harness/judge/verdict/requested.h"
#include "workloads/workloads.h"

static bool has_write_between(const struct history *history, int64_t from_ns, int64_t to_ns) {
  size_t i = COUNT_WHILE(k, history->count, history->operations[k].invoke_time_ns < from_ns);
  for (; i < history->count && history->operations[i].invoke_time_ns < to_ns; i++) {
    const struct operation *operation = &history->operations[i];
    if (operation->outcome == OUTCOME_OK && operation->complete_time_ns < to_ns &&
        workload_is_recorded_write(operation))
      return true;
  }
  return false;
}

void count_upgrades(struct census *census) {
  const struct timeline *timeline = census->evidence->timeline;
  const char *reason = NULL;
  unsigned nodes = 0;
  for (const struct timeline_fault *step = timeline->faults; step < timeline->faults + timeline->fault_count;
       step++) {
    if (strcmp(step->name, UPGRADE) != 0 || step->lacking)
      continue;
    if (timeline_fault_counts(step))
      nodes |= timeline_fault_targets(step);
    else /* The last obstacle is the one that the nemesis did not overcome. */
      reason = step->reason;
  }
  if (nodes != 0 || reason)
    census_add(census, (struct situation_row){__builtin_popcount(nodes), (int64_t)timeline->node_count, true},
               "not every node was upgraded: %s", reason ?: "the run ended early");
}

void count_old_reads(struct census *census) {
  if (timeline_next_upgrade(census->evidence->timeline, NULL))
    census_add(
        census, (struct situation_row){census->evidence->traffic->old_reads, 1, true},
        "the upgraded cluster returned no data of the old build; start the upgrade later, as with a longer --time");
}

void count_mixed_writes(struct census *census) {
  const struct timeline *timeline = census->evidence->timeline;
  const struct timeline_fault *step = timeline_next_upgrade(timeline, NULL);
  struct situation_row stages = {0};
  for (const struct timeline_fault *next; step && (next = timeline_next_upgrade(timeline, step));
       step = next) {
    stages.minimum++;
    stages.count += has_write_between(census->evidence->history, step->installed_ns, next->work_began_ns);
  }
  if (stages.minimum > 0)
    census_add(census, stages,
               "no write succeeded between two steps of the upgrade; the builds may not work together");
}
