/* admin.c: counts the situations of a rolling upgrade, of changes of members, and of nodes that return. */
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

static int64_t last_restart_ns(const struct timeline *timeline, int32_t node) {
  int64_t last_ns = 0;
  for (const struct timeline_fault *fault = timeline->faults;
       fault < timeline->faults + timeline->fault_count; fault++)
    if (!fault->skipped && timeline_fault_restarts(fault) && (timeline_fault_targets(fault) >> node & 1))
      last_ns = fault->installed_ns;
  return last_ns;
}

enum rejoin { REJOIN_NOT_ASKED, REJOIN_SHOWN, REJOIN_NOT_SHOWN, REJOIN_REFUTED };

/* A node that was left outside refuses requests and answers `primary` just as a follower does. */
static enum rejoin rejoin_of(const struct run_evidence *evidence, int32_t node) {
  const struct timeline *timeline = evidence->timeline;
  char name[16];
  snprintf(name, sizeof name, "n%d", (int)node);
  const json_t *follows = json_object_get(timeline->followers, name);
  if (follows)
    return json_is_true(follows) ? REJOIN_SHOWN : REJOIN_REFUTED;
  const int64_t changed_ns = last_change_ns(timeline, node),
                since_ns = changed_ns ?: last_restart_ns(timeline, node);
  if (since_ns == 0)
    return REJOIN_NOT_ASKED;
  if (timeline->replicas == REPLICAS_EQUAL || has_led_after(timeline, node, since_ns) ||
      node_served_between(evidence->history, node, since_ns + 1, INT64_MAX))
    return REJOIN_SHOWN;
  /* Without a count of its traffic, a response must do after a plain restart. A node without a client of its
   * own cannot give one. */
  const bool has_clients = evidence->strength->contacted_nodes >> node & 1;
  if (changed_ns == 0 && (timeline->all_nodes_responded || !has_clients))
    return REJOIN_NOT_ASKED;
  return REJOIN_NOT_SHOWN;
}

void count_rejoins(struct census *census) {
  const int32_t serving = (int32_t)system_serving_nodes(census->settings->cluster.system,
                                                        (size_t)census->settings->cluster.nodes);
  struct situation_row row = {.is_essential = true};
  struct bytes names = {0};
  bool is_refuted = false;
  for (int32_t node = 1; node <= serving; node++) {
    const enum rejoin rejoin = rejoin_of(census->evidence, node);
    row.minimum += rejoin != REJOIN_NOT_ASKED;
    row.count += rejoin == REJOIN_SHOWN;
    is_refuted |= rejoin == REJOIN_REFUTED;
    if (rejoin >= REJOIN_NOT_SHOWN)
      bytes_append_format(&names, "%sn%d", names.size > 0 ? ", " : "", (int)node);
  }
  if (row.minimum > 0)
    census_add(
        census, row,
        "%s may be outside the cluster: after the faults, %s; read its log, raise --live-within if it is only slow, or pass --allow rejoin",
        names.data ? (const char *)names.data : "",
        is_refuted ? "it served nothing, and got far less from the other nodes than before"
                   : "it neither served nor led");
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
