/* upgrade.c: paces a rolling upgrade. It gives each mix of builds an equal share of the load, and upgrades
 * the rest before the final read. It takes the next node only while there is no fault and
 * all nodes run, and it halts after a step that fails. */
#include "nemesis/nemesis_internal.h"

/* These are multiplied by the system's `time-scale`. */
#define REST_NS NS_PER_S                     /* The least time that a node has to catch up */
#define LATE_STEP_TIMEOUT_NS (35 * NS_PER_S) /* Longer than the wait in nemesis_is_served() */

static bool is_pending(const struct cluster *cluster) {
  for (size_t i = 0; i < cluster->size; i++)
    if (cluster->nodes[i].awaits_upgrade)
      return true;
  return false;
}

void upgrade_prepare(struct nemesis *nemesis, const struct nemesis_options *options) {
  nemesis->upgrade.due_ns = NEVER;
  if (!is_pending(nemesis->cluster))
    return;
  const struct planned_fault entry = {.fault = catalogue_find(UPGRADE),
                                      .for_ns = system_scale_ns(nemesis->cluster->system, REST_NS),
                                      .primary = -1,
                                      .draw = options->seed,
                                      .done = true};
  if (fault_list_needs(options->families, options->seed) & CAPABILITY_BIT(CAN_UPGRADE))
    nemesis->upgrade.share_ns = options->load_ns / (int64_t)(cluster_initial_size(nemesis->cluster) + 1);
  nemesis->upgrade.entry = script_add(&nemesis->schedule.script, &entry, 0);
}

void upgrade_begin(struct nemesis *nemesis) {
  if (nemesis->upgrade.share_ns > 0)
    nemesis->upgrade.due_ns = time_monotonic_ns() + nemesis->upgrade.share_ns;
}

static size_t renew_entry(struct nemesis *nemesis) {
  struct planned_fault *entry = &nemesis->schedule.script.entries[nemesis->upgrade.entry];
  assert(entry->done && entry->fault->kind == FAULT_UPGRADE);
  entry->done = false;
  entry->number = 0;
  entry->draw++;
  return nemesis->upgrade.entry;
}

static bool is_ready_for_step(const struct nemesis *nemesis, int64_t now_ns) {
  const struct cluster *cluster = nemesis->cluster;
  for (size_t i = 0; i < cluster->initial_members; i++)
    if (cluster->nodes[i].state != NODE_RUNNING ||
        now_ns < cluster->nodes[i].started_ns + system_scale_ns(cluster->system, REST_NS))
      return false;
  return nemesis->schedule.present_count == 0 && nemesis_is_served(nemesis, now_ns);
}

static void take_step(struct nemesis *nemesis) {
  struct error error = {0}; /* A failure is reported as a skipped fault. */
  nemesis->upgrade.has_failed = nemesis_install_due(nemesis, renew_entry(nemesis), false, &error) != 0;
}

void upgrade_turn(struct nemesis *nemesis) {
  const int64_t now_ns = time_monotonic_ns(), share_ns = nemesis->upgrade.share_ns;
  if (!is_pending(nemesis->cluster) || nemesis->upgrade.has_failed || !nemesis->writer)
    nemesis->upgrade.due_ns = NEVER;
  if (now_ns < nemesis->upgrade.due_ns || !is_ready_for_step(nemesis, now_ns))
    return;
  /* After a delay, there must still be time for other faults. */
  const int64_t planned_ns = nemesis->upgrade.due_ns + share_ns, earliest_ns = now_ns + share_ns / 4 * 3;
  nemesis->upgrade.due_ns = planned_ns > earliest_ns ? planned_ns : earliest_ns;
  take_step(nemesis);
}

bool upgrade_has_priority(const struct nemesis *nemesis) {
  for (size_t i = 0; i < nemesis->schedule.present_count; i++)
    if (nemesis->schedule.present[i].plan.fault->kind == FAULT_UPGRADE)
      return true;
  return time_monotonic_ns() >= nemesis->upgrade.due_ns;
}

static void report_rest(struct nemesis *nemesis, const char *reason, int64_t now_ns) {
  json_t *value = nemesis_fault_json(nemesis, schedule_plan(&nemesis->schedule, renew_entry(nemesis)), NULL);
  struct error why = {0};
  error_set(&why, ERR_UNAVAILABLE, "%s", reason);
  nemesis_report_skip(nemesis, value, &why, now_ns);
}

bool upgrade_finish(struct nemesis *nemesis) {
  const int64_t now_ns = time_monotonic_ns();
  if (!is_pending(nemesis->cluster) || !nemesis->started || nemesis->upgrade.has_failed)
    return false;
  if (nemesis->abandons_clocks ||
      time_running_ns() >
          nemesis->progress_ns + system_scale_ns(nemesis->cluster->system, LATE_STEP_TIMEOUT_NS)) {
    report_rest(nemesis,
                nemesis->abandons_clocks ? "the run ended early"
                                         : "the cluster did not recover, so the upgrade was halted",
                now_ns);
    return false;
  }
  if (is_ready_for_step(nemesis, now_ns))
    take_step(nemesis);
  return true;
}
