/* admin.c: counts the situations of a rolling upgrade, and of changes of members by commands. */
#include "harness/judge/situations/internal.h"
#include "harness/judge/verdict/crashes.h"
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

static bool has_led_after(const struct timeline *timeline, int32_t node, int64_t since_ns) {
  for (size_t i = 0; i < timeline->primary_count; i++)
    if (timeline->primaries[i].time_ns > since_ns && node_number_of(timeline->primaries[i].node) == node)
      return true;
  return false;
}

/* Returns when the node last began to run another build or to join, or 0. */
static int64_t last_change_ns(const struct timeline *timeline, int32_t node) {
  int64_t last_ns = 0;
  for (const struct timeline_fault *fault = timeline->faults;
       fault < timeline->faults + timeline->fault_count; fault++) {
    const struct fault *known = catalogue_find(fault->name);
    if (!known || known->kind == FAULT_COMMAND || fault->work_began_ns == 0 ||
        !(timeline_fault_targets(fault) >> node & 1))
      continue;
    last_ns =
        known->kind == FAULT_UPGRADE || known->kind == FAULT_WIPE ? fault->installed_ns : fault->healed_ns;
  }
  return last_ns;
}

/* A node that was left outside answers `primary` just as a follower does. */
void count_rejoins(struct census *census) {
  const struct timeline *timeline = census->evidence->timeline;
  const int32_t serving = (int32_t)system_serving_nodes(census->settings->cluster.system,
                                                        (size_t)census->settings->cluster.nodes);
  struct situation_row row = {0};
  struct bytes names = {0};
  for (int32_t node = 1; node <= serving; node++) {
    const int64_t since_ns = last_change_ns(timeline, node);
    if (since_ns == 0)
      continue;
    row.minimum++;
    if (timeline->replicas == REPLICAS_EQUAL || has_led_after(timeline, node, since_ns) ||
        node_served_between(census->evidence->history, node, since_ns + 1, INT64_MAX))
      row.count++;
    else
      bytes_append_format(&names, "n%d ", (int)node);
  }
  if (row.minimum > 0)
    census_add(
        census, row,
        "%sneither served nor led after being upgraded or added, and may be outside the cluster; add `questions digest`",
        names.data ? (const char *)names.data : "");
  bytes_free(&names);
}

void count_spare_leads(struct census *census) {
  const struct timeline *timeline = census->evidence->timeline;
  const int32_t spare = (int32_t)census->settings->cluster.nodes + 1;
  if (!census->settings->cluster.system->traits.has_known_reach &&
      requested_count_installed(timeline, "membership-add,membership-replace") > 0)
    census_add(
        census, (struct situation_row){has_led_after(timeline, spare, 0), 1, .is_optional = true},
        "the spare node has no clients and was not seen to lead, so only add-member says that it joined");
}
