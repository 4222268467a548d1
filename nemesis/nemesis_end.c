/* nemesis_end.c: ends fault injection. Heals the active faults, repairs anything they left behind, and
 * verifies the result. */
#include <assert.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "nemesis/inject/fault_ops.h"
#include "nemesis/inject/member_changes.h"
#include "nemesis/nemesis_internal.h"

#define STOP_POLL_MS 20
#define REVIVE_NS NS_PER_S /* A node that exits at once must not keep the machine busy. */
/* Generous, because a rejoining node must receive all data, and a heal may have to wait for an election. */
#define STOP_TIMEOUT_NS (45 * NS_PER_S)
#define CLOCK_TOLERANCE_NS NS_PER_S
#define RATE_TOLERANCE 0.001

/* Clears a node's disk and store faults, and resets its clock if that is wrong by more than the tolerances.
 * This is needed if a heal has failed permanently. */
static int restore_node(struct cluster *cluster, size_t node, struct error *error) {
  struct clock_setting clock = CLOCK_RIGHT;
  int status = 0;
  if (!cluster_lacks(cluster, CAN_CLOCK) && cluster_get_clock(cluster, node, &clock, NULL) == 0 &&
      (llabs(clock.offset_ns) > CLOCK_TOLERANCE_NS || fabs(clock.rate - 1) > RATE_TOLERANCE)) {
    log_warn("the clock of %s was still wrong", cluster_node_name(cluster, node));
    status = cluster_set_clock(cluster, node, &CLOCK_RIGHT, error);
  }
  if (status == 0 && !cluster_lacks(cluster, CAN_DISK))
    status = cluster_set_disk(cluster, node, NULL, error);
  if (status == 0 && !cluster_lacks(cluster, CAN_STORE))
    status = cluster_set_store(cluster, node, NULL, error);
  return status;
}

/* Restores the state that nemesis_stop() guarantees, regardless of what the faults left behind. */
static int restore(struct nemesis *nemesis, struct error *error) {
  int status = command_check_healed(nemesis->cluster, error);
  for (size_t i = 0; i < cluster_size(nemesis->cluster); i++) {
    const int restored = restore_node(nemesis->cluster, i, status == 0 ? error : NULL);
    status = status == 0 ? restored : status;
  }
  const int restarted = nemesis_restart_dead(nemesis, status == 0 ? error : NULL);
  status = status == 0 ? restarted : status;
  if (!cluster_links_clear(nemesis->cluster, NULL)) {
    log_warn("links were still cut or shaped");
    cluster_open_links(nemesis->cluster, NULL);
    cluster_shape_links(nemesis->cluster, NULL, NULL, NULL);
  }
  if (status == 0 && !cluster_links_clear(nemesis->cluster, error))
    status = ERR_IO;
  /* NODE_DIED is not an error here: a node that crashes again is a finding about the system, which the
   * liveness check reports. */
  for (size_t i = 0; i < cluster_size(nemesis->cluster) && status == 0; i++) {
    const enum node_state state = cluster_node_state(nemesis->cluster, i);
    if ((state == NODE_STOPPED || state == NODE_PAUSED) && !nemesis->cluster->nodes[i].off)
      status = error_set(error, ERR_IO, "node %s is not running", cluster_node_name(nemesis->cluster, i));
    else if (nemesis->cluster->nodes[i].killed)
      status = error_set(error, ERR_TIMEOUT, "node %s did not exit after SIGKILL, so it cannot be restarted",
                         cluster_node_name(nemesis->cluster, i));
  }
  return status;
}

int64_t nemesis_stop_limit_ns(const struct system_description *system) {
  /* An action may time out and need its undo. A change of members needs up to two more commands. */
  const int64_t usual_ns = system_scale_ns(system, STOP_TIMEOUT_NS),
                commands_ns = system->action_ns / 4 * (system->add_member ? 17 : 9);
  return usual_ns > commands_ns ? usual_ns : commands_ns;
}

/* Heals the active faults in reverse order, because a later fault may depend on an earlier one. A fault whose
 * heal fails twice is dropped; restore() then repairs the state or reports what remains. Heals that are in
 * progress stay in the schedule. */
static void heal_all(struct nemesis *nemesis) {
  struct schedule *schedule = &nemesis->schedule;
  struct error error = {0};
  for (size_t i = schedule->present_count; i-- > 0;) {
    int status = nemesis_heal_present(nemesis, i, &error);
    if (status < 0)
      status = nemesis_heal_present(nemesis, i, &error);
    const bool awaits_clock = status == GOES_ON && present_awaits_clock(&schedule->present[i]);
    if (status < 0 || (awaits_clock && nemesis->abandons_clocks)) {
      schedule_healed(schedule, i, time_monotonic_ns());
    } else if (awaits_clock) {
      nemesis->progress_ns = time_running_ns();
      nemesis_emit_awaiting_clocks(nemesis);
    }
  }
}

/* Restores the initial membership. Returns GOES_ON until a primary confirms it. Waits until all faults are
 * healed, because one may still be changing the membership. */
static int restore_members(struct nemesis *nemesis, struct error *error) {
  struct membership *membership = nemesis->cluster->membership;
  if (nemesis->schedule.present_count > 0) {
    if (nemesis->schedule.has_member_commands && membership && membership_await(membership, error) != 0)
      return GOES_ON;
    error_set(error, ERR_UNAVAILABLE, "%s is not healed yet",
              nemesis->schedule.present[0].plan.fault->description.name);
    return GOES_ON;
  }
  /* A transfer of leadership also uses the membership, but leaves nothing to restore. */
  if (!membership || !membership_was_used(membership) || !system_changes_members(nemesis->cluster->system))
    return 0;
  membership_restore_initial(membership);
  membership_resolve_doubts(membership);
  return membership_await(membership, error);
}

/* Handles a failure to restore the membership. Without a leader this is only a warning, because no change is
 * possible and the liveness check reports the problem. For the user's commands, only the clients can tell. */
static int give_up_members(struct nemesis *nemesis, const struct error *why, struct error *error) {
  if (nemesis->schedule.has_member_commands) {
    nemesis_emit_unrestored(nemesis, why);
    return 0;
  }
  if (nemesis->primary >= 0)
    return error_set(error, ERR_TIMEOUT, "cannot restore the initial membership: %s", why->message);
  log_warn("there is no leader, so the membership is not restored: %s", why->message);
  return 0;
}

/* Returns true if all that is left is to undo a change of members that has been reported. */
static bool holds_only_members(const struct schedule *schedule) {
  const struct present *last = schedule->present;
  return schedule->present_count == 0 ||
         (schedule->present_count == 1 && (last->plan.fault->touches & TOUCHES_MEMBERS) && last->ends &&
          last->failed.code == 0);
}

static void on_stop(uv_timer_t *timer) {
  struct nemesis *nemesis = CONTAINER_OF(timer, struct nemesis, timer);
  struct error error = {0}, members = {0};
  heal_all(nemesis);
  if (time_monotonic_ns() >= nemesis->revived_ns + REVIVE_NS) {
    nemesis->revived_ns = time_monotonic_ns();
    nemesis_restart_dead(nemesis, NULL);
  }
  const int goes_on = restore_members(nemesis, &members);
  /* The nodes of a cluster that is about to end need not join it again. */
  const bool abandons = nemesis->abandons_clocks && nemesis->schedule.has_member_commands &&
                        holds_only_members(&nemesis->schedule);
  if ((goes_on && !abandons &&
       time_running_ns() < nemesis->progress_ns + nemesis_stop_limit_ns(nemesis->cluster->system)) ||
      upgrade_finish(nemesis)) {
    uv_timer_start(&nemesis->timer, on_stop, STOP_POLL_MS, 0);
    return;
  }
  int status = restore(nemesis, &error);
  if (status == 0 && goes_on)
    status = give_up_members(nemesis, &members, &error);
  nemesis_end_fast_time(nemesis);
  if (status == 0 && !nemesis->writer)
    error_set(&error, ERR_IO, "cannot write the nemesis history");
  nemesis->healed(nemesis->healed_context, error.code, &error);
}

/* Emits a "skipped" event for each scripted fault that has not been injected yet. */
static void report_missed(struct nemesis *nemesis) {
  struct script *script = &nemesis->schedule.script;
  const int64_t now_ns = time_monotonic_ns();
  for (size_t i = 0; script->begun && i < script->count; i++) {
    struct planned_fault *entry = &script->entries[i];
    if (!entry->scripted || entry->done)
      continue;
    struct error why = {0};
    script_explain_missed(script, entry, now_ns, &why);
    json_t *value = nemesis_fault_json(nemesis, schedule_plan(&nemesis->schedule, i), NULL);
    nemesis_report_skip(nemesis, value, &why, now_ns);
    entry->done = true;
  }
}

void nemesis_abandon_clocks(struct nemesis *nemesis) {
  nemesis->abandons_clocks = true;
}

void nemesis_stop(struct nemesis *nemesis,
                  void (*healed)(void *context, int status, const struct error *error), void *context) {
  assert(!nemesis->stopping);
  nemesis_end_rounds(nemesis);
  report_missed(nemesis);
  nemesis_emit_places(nemesis);
  nemesis_emit_outside_volumes(nemesis);
  nemesis->stopping = true;
  nemesis->progress_ns = time_running_ns();
  nemesis->healed = healed;
  nemesis->healed_context = context;
  uv_timer_start(&nemesis->timer, on_stop, 0, 0);
}
