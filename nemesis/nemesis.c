/* nemesis.c: performs what the schedule says is due, and reports it.
 *
 * One timer on the loop drives everything. Each step is written to the history twice: before it starts
 * ("invoke") and after it has finished or failed ("info"). The history therefore covers the whole period in
 * which the cluster may have been affected.
 *
 * Every operation on the cluster is assumed to be short and bounded, so it may block the loop. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "nemesis/inject/fault_ops.h"
#include "nemesis/inject/member_changes.h"
#include "nemesis/nemesis_internal.h"
#include "nemesis/provider/local.h"
#include "nemesis/provider/local_disks.h"

/* Maximum time after a heal that the next random fault waits for a client operation to succeed. It is scaled
 * by system_scale_ns(). */
#define SERVED_WITHIN_NS (30 * NS_PER_S)
#define RECHECK_NS (100 * NS_PER_MS)
#define LOG_POLL_NS NS_PER_MS
#define TICK_NS (200 * NS_PER_MS) /* Each client process reports its progress a little less often. */

/* Grace period after a heal: a call that failed just before the heal may make the node exit a little
 * later. */
#define EXIT_GRACE_NS (3 * NS_PER_S)

static bool ended_by_itself(int wait_status) {
  return WIFEXITED(wait_status) && WEXITSTATUS(wait_status) == EXIT_HARNESS;
}

/* Returns true if an active fault allows this exit; the node then stays down until the heal. The exit status
 * must be EXIT_HARNESS. The exception is a corruption fault on a system that does not exit cleanly,
 * where any exit or signal counts as a refusal to start. */
static bool is_expected_exit(const struct nemesis *nemesis, size_t node, int wait_status) {
  for (size_t i = 0; i < nemesis->schedule.present_count; i++) {
    const struct present *present = &nemesis->schedule.present[i];
    const struct fault *fault = present->plan.fault;
    const bool any_exit = fault->kind == FAULT_DISK_ROT && !nemesis->cluster->system->traits.exits_cleanly;
    if (fault->may_exit && present->aim.targets[node] && (any_exit || ended_by_itself(wait_status)))
      return true;
  }
  return false;
}

static void start_exit_grace(struct nemesis *nemesis, const struct present *healed, int64_t now_ns) {
  for (size_t i = 0; i < cluster_size(nemesis->cluster); i++)
    if (healed->plan.fault->may_exit && healed->aim.targets[i])
      nemesis->exit_expected_until_ns[i] = now_ns + EXIT_GRACE_NS;
}

static void on_death(void *context, size_t node) {
  struct nemesis *nemesis = context;
  const int wait_status = cluster_node_exit_status(nemesis->cluster, node);
  const bool expected = membership_note_exit(nemesis->cluster->membership, node) ||
                        is_expected_exit(nemesis, node, wait_status);
  const bool late = ended_by_itself(wait_status) && !expected &&
                    time_monotonic_ns() < nemesis->exit_expected_until_ns[node];
  char reason[64];
  const char *lost = cluster_node_lost(nemesis->cluster, node);
  process_describe_end(wait_status, reason, sizeof reason);
  if (lost)
    nemesis_emit_node(nemesis, node, "lost", lost);
  else
    nemesis_emit_node(nemesis, node, expected || late ? "ended" : "died", reason);
  if (late && cluster_node_state(nemesis->cluster, node) == NODE_DIED &&
      cluster_start(nemesis->cluster, node, NULL) == 0)
    nemesis_emit_node(nemesis, node, "restarted", "it had exited");
}

/* -- Installing and healing ------------------------------------------------------------------------------ */

static int skip(struct nemesis *nemesis, size_t which, const struct aim *aim, bool try_again,
                const struct error *reason) {
  const int64_t now_ns = time_monotonic_ns();
  json_t *value = nemesis_fault_json(nemesis, schedule_plan(&nemesis->schedule, which), aim);
  if (schedule_skipped(&nemesis->schedule, which, try_again, now_ns)) {
    json_decref(value);
    return (int)reason->code;
  }
  if (reason->code == ERR_UNSUPPORTED)
    json_object_set_new(value, "lacking", json_true());
  nemesis_report_skip(nemesis, value, reason, now_ns);
  return (int)reason->code;
}

/* A command ends the turn only with its heal, so that a fault during it can hit the same shard. */
static void end_shard_turn(struct nemesis *nemesis, const struct aim *aim) {
  const struct facts facts = nemesis_facts(nemesis);
  const int hit = facts_next_leader(&facts, nemesis->last_shard_primary + 1, aim->targets);
  if (hit >= 0 && (hit == facts.primary || aim->fault->at_primary))
    nemesis->last_shard_primary = (size_t)hit;
}

int nemesis_install_due(struct nemesis *nemesis, size_t which, bool may_retry, struct error *error) {
  struct schedule *schedule = &nemesis->schedule;
  const struct facts facts = nemesis_facts(nemesis);
  struct aim aim;
  const int aimed = schedule_aim(schedule, which, &facts, &aim, error);
  if (aimed != 0)
    return skip(nemesis, which, NULL, may_retry && aimed == ERR_UNAVAILABLE, error);
  if (!nemesis->has_counted_traffic)
    nemesis_report_traffic(nemesis);
  nemesis->has_counted_traffic = true;
  const struct nemesis_plan plan = *schedule_plan(schedule, which);
  const struct fault_observation before = nemesis_observation(nemesis, time_monotonic_ns());
  json_t *value = nemesis_fault_json(nemesis, &plan, &aim);
  if (plan.fault->kind != FAULT_COMMAND)
    end_shard_turn(nemesis, &aim);
  servers_watch(&nemesis->servers, nemesis->cluster, &aim);
  const int64_t began_ns = time_monotonic_ns();
  nemesis_write_history(nemesis, true, "install", value, began_ns);
  const int status = fault_ops_of(plan.fault)->install(nemesis->cluster, &aim, error);
  if (status == GOES_ON) {
    json_decref(value);
    schedule_began(schedule, which, &aim, &before, time_monotonic_ns());
    return 0;
  }
  if (status != 0) {
    struct error undone = {0};
    json_decref(value);
    if (fault_ops_of(plan.fault)->heal(nemesis->cluster, &aim, &undone) < 0)
      log_error("%s was partly installed and cannot be undone now: %s", plan.fault->description.name,
                undone.message);
    if (which == WHICH_DRAWN && status == ERR_UNSUPPORTED && (plan.fault->touches & TOUCHES_CLOCKS))
      schedule_note_lack(schedule, CAN_CLOCK, &facts);
    return skip(nemesis, which, &aim, false, error);
  }
  const int64_t now_ns = time_monotonic_ns();
  nemesis_write_history(nemesis, false, "install", value, now_ns);
  const struct fault_observation observation = nemesis_observation(nemesis, now_ns);
  json_object_set_new(value, "seen", nemesis_observation_json(nemesis, &observation));
  json_object_set_new(value, "install_began_ns", json_integer((json_int_t)began_ns));
  /* Setting a clock waits until the node has read it, and that reading may already do the damage. */
  nemesis_emit_fault(nemesis, "installed", value, plan.fault->touches & TOUCHES_CLOCKS ? began_ns : now_ns);
  schedule_installed(schedule, which, &aim, now_ns);
  return 0;
}

int nemesis_restart_dead(struct nemesis *nemesis, struct error *error) {
  int first = 0;
  for (size_t i = 0; i < cluster_size(nemesis->cluster); i++) {
    const enum node_state state = cluster_node_state(nemesis->cluster, i);
    if (state == NODE_RUNNING || nemesis_holds(nemesis, i, TOUCHES_PROCESSES) ||
        nemesis->cluster->nodes[i].off)
      continue;
    struct error *report = first == 0 ? error : NULL;
    const int status = state == NODE_PAUSED ? cluster_resume(nemesis->cluster, i, report)
                                            : cluster_start(nemesis->cluster, i, report);
    first = first == 0 ? status : first;
    if (status == 0 && state == NODE_DIED)
      nemesis_emit_node(nemesis, i, "restarted", "it had exited");
  }
  return first;
}

void nemesis_revive(struct nemesis *nemesis) {
  struct error error = {0};
  if (!nemesis->is_held && nemesis_restart_dead(nemesis, &error) != 0)
    log_warn("%s", error.message);
}

static json_t *evidence_of(const struct present *present) {
  json_t *evidence = json_object();
  for (size_t i = 0; i < present->evidence_count; i++)
    json_object_set_new(evidence, present->evidence[i].name, json_real(present->evidence[i].value));
  return evidence;
}

/* Records the start of a heal and measures the fault's effects. Does nothing on later attempts to heal the
 * same fault. */
static void begin_heal(struct nemesis *nemesis, struct present *present, const json_t *value) {
  const struct fault_ops *ops = fault_ops_of(present->plan.fault);
  if (present->stuck || present->ends || present->failed.code)
    return;
  present->heal_began_ns = time_monotonic_ns();
  nemesis_write_history(nemesis, true, "heal", value, present->heal_began_ns);
  if (ops->measure)
    present->evidence_count = ops->measure(nemesis->cluster, &present->aim, present->evidence);
  servers_measure(&nemesis->servers, nemesis->cluster, present);
}

static void report_stuck(struct nemesis *nemesis, size_t which, json_t *value, const struct error *error,
                         int64_t now_ns) {
  json_object_set_new(value, "reason", nemesis_error_json(error));
  if (!nemesis->schedule.present[which].stuck)
    nemesis_emit_fault(nemesis, "stuck", json_incref(value), now_ns);
  schedule_stuck(&nemesis->schedule, which, now_ns);
}

/* For a multi-step injection, adds its start time and the cluster's state at that time. Later changes of
 * state may be effects of the injection itself. */
static void add_start_state(const struct nemesis *nemesis, const struct present *present, json_t *value) {
  if (present->began_ns == 0)
    return;
  if (schedule_is_admin(&nemesis->schedule, present->plan.fault))
    json_object_set_new(value, "admin", json_true());
  json_object_set_new(value, "began_ns", json_integer((json_int_t)present->began_ns));
  json_object_set_new(value, "seen", nemesis_observation_json(nemesis, &present->sight));
}

/* Reports that a fault was healed, or that a failed injection was undone. */
static void report_healed(struct nemesis *nemesis, const struct present *healed, json_t *value,
                          int64_t now_ns) {
  const bool failed = healed->failed.code != 0;
  if (failed) {
    json_object_set_new(value, "reason", nemesis_error_json(&healed->failed));
    nemesis->failed_number = healed->plan.number;
    nemesis->failed = healed->failed;
    nemesis->upgrade.has_failed |= healed->plan.fault->kind == FAULT_UPGRADE;
  } else if (fault_ops_of(healed->plan.fault)->measure || healed->evidence_count > 0) {
    json_object_set_new(value, "evidence", evidence_of(healed));
  }
  const char *idle = failed ? NULL : present_idle_reason(healed);
  if (idle)
    json_object_set_new(value, "no_effect", json_string(idle));
  else if (!failed)
    overtime_note_effect(&nemesis->overtime, &healed->aim);
  nemesis_write_history(nemesis, false, failed ? "skip" : "heal", value, now_ns);
  if (present_awaits_clock(healed))
    json_object_set_new(value, "drift_ended_ns", json_integer(healed->heal_began_ns));
  if (failed)
    add_start_state(nemesis, healed, value);
  else
    json_object_set_new(value, "heal_began_ns", json_integer(healed->heal_began_ns));
  nemesis_emit_fault(nemesis, failed ? "skipped" : "healed", json_incref(value), now_ns);
}

static void await_present(struct nemesis *nemesis, size_t which);

int nemesis_heal_present(struct nemesis *nemesis, size_t which, struct error *error) {
  struct schedule *schedule = &nemesis->schedule;
  struct present *present = &schedule->present[which];
  /* Let an injection in progress finish first. It may take longer in a replay than in the original run. */
  if (present->begins) {
    present->unwanted = true;
    await_present(nemesis, which);
    if (present->begins)
      return GOES_ON;
  }
  json_t *value = nemesis_fault_json(nemesis, &present->plan, &present->aim);
  begin_heal(nemesis, present, value);
  const int status = fault_ops_of(present->plan.fault)->heal(nemesis->cluster, &present->aim, error);
  const int64_t now_ns = time_monotonic_ns();
  if (status == GOES_ON) {
    schedule_ends(schedule, which, now_ns);
  } else if (status != 0) {
    report_stuck(nemesis, which, value, error, now_ns);
  } else {
    const struct present healed = *present;
    if (present_has_waited_in_vain(&healed, &schedule->failover, now_ns))
      json_object_set_new(value, "awaited_failover", json_true());
    schedule_healed(schedule, which, now_ns);
    nemesis->healed_at = nemesis->seen.counts[COUNTER_OPERATION];
    /* Make the next random fault wait for a successful operation (see nemesis_is_served()), unless the system
     * recovers promptly or no operation has succeeded so far. */
    nemesis->healed_ns =
        !nemesis->cluster->system->traits.recovers_promptly && nemesis->healed_at > 0 ? now_ns : 0;
    if (healed.plan.fault->kind == FAULT_COMMAND)
      end_shard_turn(nemesis, &healed.aim);
    start_exit_grace(nemesis, &healed, now_ns);
    report_healed(nemesis, &healed, value, now_ns);
    nemesis_restart_dead(nemesis, NULL);
  }
  json_decref(value);
  return status;
}

/* Polls an injection that is in progress. */
static void await_present(struct nemesis *nemesis, size_t which) {
  struct schedule *schedule = &nemesis->schedule;
  const struct present *present = &schedule->present[which];
  struct error error = {0};
  const int status = fault_ops_of(present->plan.fault)->await(nemesis->cluster, &present->aim, &error);
  const int64_t now_ns = time_monotonic_ns();
  if (status == GOES_ON && now_ns < present->give_up_ns) {
    schedule_waits(schedule, which, now_ns);
    return;
  }
  if (status != 0) {
    if (error.code == 0)
      error_set(&error, ERR_TIMEOUT, "the fault did not take effect in time");
    schedule_failed(schedule, which, &error, now_ns);
    return;
  }
  json_t *value = nemesis_fault_json(nemesis, &present->plan, &present->aim);
  nemesis_write_history(nemesis, false, "install", value, now_ns);
  add_start_state(nemesis, present, value);
  nemesis_emit_fault(nemesis, "installed", value, now_ns);
  schedule_took_effect(schedule, which, now_ns);
}

/* Performs the fault's next action. A failed action is only logged, because the heal undoes the whole fault
 * anyway. */
static void act(struct nemesis *nemesis, size_t which) {
  struct present *present = &nemesis->schedule.present[which];
  const struct fault *fault = present->plan.fault;
  struct facts facts = nemesis_facts(nemesis);
  facts.stage = &present->stage;
  struct error error = {0};
  const int64_t began_ns = time_monotonic_ns();
  const int status = fault_ops_of(fault)->act(nemesis->cluster, &facts, &present->aim, present->acts, &error);
  const int64_t now_ns = time_monotonic_ns();
  if (status != ACT_QUIET) {
    json_t *value = nemesis_fault_json(nemesis, &present->plan, &present->aim);
    json_object_set_new(value, "step", json_integer((json_int_t)present->acts));
    if (fault_is_crash_point(fault))
      json_object_set(value, "crash", nemesis->cluster->crash.report);
    nemesis_write_history(nemesis, true, "act", value, began_ns);
    if (status < 0) {
      json_object_set_new(value, "reason", nemesis_error_json(&error));
      log_warn("action %zu of %s failed: %s", present->acts, fault->description.name, error.message);
    }
    nemesis_write_history(nemesis, false, "act", value, now_ns);
    nemesis_emit_fault(nemesis, "act", value, now_ns);
  }
  schedule_act_done(&nemesis->schedule, which, status == ACT_OVER, now_ns);
}

static void on_timer(uv_timer_t *timer);

/* Returns for how long the machine has stalled since the last call. */
static int64_t take_stall_ns(struct nemesis *nemesis) {
  const int64_t before_ns = nemesis->stalled_ns;
  nemesis->stalled_ns = time_stalled_ns();
  return nemesis->stalled_ns - before_ns;
}

void nemesis_wait_for_turn(struct nemesis *nemesis) {
  if (nemesis->is_held)
    return;
  if (!uv_is_active((uv_handle_t *)&nemesis->timer)) /* Nothing was planned during an earlier stall. */
    take_stall_ns(nemesis);
  int64_t poll_ns = nemesis->upgrade.due_ns;
  if (nemesis_read_logs(nemesis))
    poll_ns = time_monotonic_ns() + LOG_POLL_NS;
  else if (poll_ns < time_monotonic_ns())
    poll_ns = time_monotonic_ns() + RECHECK_NS;
  if (nemesis->rounds.is_playing && nemesis->rounds_due_ns < poll_ns)
    poll_ns = nemesis->rounds_due_ns;
  const int64_t due_ns = schedule_when(&nemesis->schedule), when_ns = due_ns < poll_ns ? due_ns : poll_ns;
  if (when_ns == NEVER)
    return;
  const int64_t wait_ns = when_ns - time_monotonic_ns();
  /* Round up, because a timer that fires early would find nothing due. */
  const uint64_t wait_ms = wait_ns > 0 ? (uint64_t)((wait_ns + NS_PER_MS - 1) / NS_PER_MS) : 0;
  uv_update_time(nemesis->loop);
  uv_timer_start(&nemesis->timer, on_timer, wait_ms, 0);
}

/* Returns true if the next random fault may start: either it need not wait for a successful operation
 * (`healed_ns` is 0), or the wait has timed out. The reference master recovers within a second, but other
 * systems may take half a minute, and a fault that hits them before they recover tests nothing. */
bool nemesis_is_served(const struct nemesis *nemesis, int64_t now_ns) {
  return nemesis->healed_ns == 0 ||
         now_ns - nemesis->healed_ns > system_scale_ns(nemesis->cluster->system, SERVED_WITHIN_NS);
}

/* A follow-up does not wait for service, but lets a node that starts slowly finish its recovery. */
static bool may_start_next(const struct nemesis *nemesis, int64_t now_ns) {
  const struct schedule *schedule = &nemesis->schedule;
  const struct system_description *system = nemesis->cluster->system;
  if (upgrade_has_priority(nemesis))
    return false;
  if (!schedule->next.followed)
    return nemesis_is_served(nemesis, now_ns);
  bool responds = true;
  for (size_t i = 0; system->reports_primary && i < cluster_serving_nodes(nemesis->cluster); i++)
    responds &= !(schedule->next.followed >> i & 1) || nemesis->nodes[i].known;
  return responds || !schedule->next.awaits_return ||
         now_ns - schedule->followed_ns > system_scale_ns(system, SERVED_WITHIN_NS);
}

static void on_timer(uv_timer_t *timer) {
  struct nemesis *nemesis = CONTAINER_OF(timer, struct nemesis, timer);
  const int64_t now_ns = time_monotonic_ns();
  size_t which = 0;
  struct error error = {0};
  schedule_postpone(&nemesis->schedule, take_stall_ns(nemesis));
  schedule_plan_paces(&nemesis->schedule, now_ns);
  switch (schedule_turn(&nemesis->schedule, now_ns, &which)) {
  case TURN_NONE:
    nemesis_play_rounds(nemesis);
    upgrade_turn(nemesis);
    break;
  case TURN_INSTALL:
    if (which != WHICH_DRAWN || may_start_next(nemesis, now_ns))
      nemesis_install_due(nemesis, which, true, &error);
    else
      schedule_delay(&nemesis->schedule, now_ns + RECHECK_NS);
    upgrade_turn(nemesis);
    break;
  case TURN_ACT:
    (nemesis->schedule.present[which].begins ? await_present : act)(nemesis, which);
    break;
  case TURN_HEAL:
    nemesis_heal_present(nemesis, which, &error);
    break;
  }
  if (!nemesis->writer) {
    nemesis_end_rounds(nemesis);
    schedule_end(&nemesis->schedule, time_monotonic_ns());
  }
  nemesis_continue_overtime(nemesis);
  nemesis_wait_for_turn(nemesis);
}

/* -- Setup ----------------------------------------------------------------------------------------------- */

static void on_closed(uv_handle_t *handle) {
  struct nemesis *nemesis = CONTAINER_OF(handle, struct nemesis, timer);
  script_free(&nemesis->schedule.script);
  paces_free(&nemesis->schedule.paces);
  overtime_free(&nemesis->overtime);
  layers_free(&nemesis->servers.layers);
  free(nemesis);
}

int nemesis_new(uv_loop_t *loop, struct cluster *cluster, const struct nemesis_options *options,
                void (*event)(void *context, const char *json), void *context, struct nemesis **nemesis,
                struct error *error) {
  int status = 0;
  struct nemesis *made = xcalloc(1, sizeof *made);
  made->loop = loop;
  made->cluster = cluster;
  made->primary = made->old_primary = -1;
  made->schedule.script.blind_to = nemesis_unobservable_counters(cluster);
  made->schedule.command_ns = cluster->system->action_ns;
  made->schedule.has_member_commands = cluster->system->add_member != NULL;
  made->synced_start = options->synced_start;
  made->event = event;
  made->event_context = context;
  if (options->schedule)
    status = nemesis_read_schedule(options->schedule, cluster_initial_size(cluster), &made->schedule.script,
                                   error);
  if (status == 0 && options->rounds)
    status = nemesis_prepare_rounds(made, options, error);
  if (status == 0)
    upgrade_prepare(made, options);
  if (status == 0 && options->places && cluster->places) {
    json_t *rows = nemesis_read_places(options->places, error);
    status = rows ? 0 : ERR_BAD_INPUT;
    places_load(cluster->places, rows);
    json_decref(rows);
  }
  if (status == 0) {
    const struct facts facts = nemesis_facts(made);
    const struct schedule_options drawn = {options->rounds ? "none" : options->families,
                                           options->paces,
                                           options->seed,
                                           options->interval_ns,
                                           options->duration_ns,
                                           options->failover_wait_ns,
                                           options->until_failover_ns,
                                           options->follow_ups,
                                           system_scale_ns(cluster->system, FOLLOW_UP_SCALE_NS),
                                           options->hold_isolated_ns};
    status = schedule_draw(&made->schedule, &drawn, &facts, error);
  }
  if (status == 0)
    status = history_writer_open(options->history, cluster->system->model, NULL, &made->writer, error);
  if (status != 0) {
    script_free(&made->schedule.script);
    paces_free(&made->schedule.paces);
    free(made);
    return status;
  }
  uv_timer_init(loop, &made->timer);
  cluster_watch(cluster, on_death, made);
  cluster->is_held = nemesis_is_held;
  cluster->is_back = nemesis_is_back;
  *nemesis = made;
  if (options->report_unavailable)
    nemesis_emit_unavailable(made, options);
  nemesis_prepare_overtime(made, options);
  return 0;
}

/* -- Cluster state reported by the caller ---------------------------------------------------------------- */

static void observe(struct nemesis *nemesis) {
  if (!nemesis->started || nemesis->is_held || nemesis->stopping)
    return;
  schedule_observe(&nemesis->schedule, &nemesis->seen, time_monotonic_ns());
  nemesis_continue_overtime(nemesis);
  nemesis_wait_for_turn(nemesis);
}

static void raise_to(uint64_t *counter, uint64_t value) {
  if (value > *counter)
    *counter = value;
}

/* Updates the known primary. A deposed primary may still claim the role, so the claim with the highest term
 * wins. */
static void update_primary(struct nemesis *nemesis) {
  int primary = -1;
  uint64_t term = 0;
  for (size_t i = 0; i < cluster_size(nemesis->cluster); i++)
    if (nemesis->nodes[i].known && nemesis->nodes[i].primary && nemesis->nodes[i].term > term) {
      primary = (int)i;
      term = nemesis->nodes[i].term;
    }
  /* Without real terms, an older claim that is left when the newest one ends belongs to another shard, or is
   * stale. */
  const bool is_elected =
      nemesis->cluster->system->traits.reports_status
          ? primary != nemesis->primary || term != nemesis->primary_term
          : term > nemesis->primary_term || (nemesis->primary < 0 && !nemesis->has_shards);
  if (primary >= 0 && is_elected) {
    if (nemesis->primary_term != 0 && nemesis->started) {
      nemesis->seen.counts[COUNTER_ELECTION]++;
      nemesis->elected_ns = time_monotonic_ns();
      schedule_note_primary(&nemesis->schedule, primary, nemesis->elected_ns);
    }
    nemesis->primary_term = term;
    if (nemesis->has_shards)
      nemesis->old_primary = nemesis->nodes[primary].predecessor - 1;
  }
  if (nemesis->primary >= 0 && nemesis->primary != primary && !nemesis->has_shards)
    nemesis->old_primary = nemesis->primary;
  nemesis->primary = nemesis->cluster->primary = primary;
}

void nemesis_note_node(struct nemesis *nemesis, size_t node, const struct node_facts *facts) {
  assert(node < cluster_size(nemesis->cluster));
  struct node_facts *known = &nemesis->nodes[node];
  if (facts->known) {
    /* A restarted node counts from zero again. */
    const uint64_t before = facts->snapshots_begun >= known->snapshots_begun ? known->snapshots_begun : 0;
    if (nemesis->started)
      nemesis->seen.counts[COUNTER_SNAPSHOT] += facts->snapshots_begun - before;
    *known = *facts;
    nemesis->answered_ns[node] = time_monotonic_ns();
    nemesis->has_shards |= facts->has_shards;
    raise_to(&nemesis->seen.counts[COUNTER_LOG_INDEX], facts->last_index);
    raise_to(&nemesis->seen.counts[COUNTER_TERM], facts->term);
  }
  known->known = facts->known;
  update_primary(nemesis);
  observe(nemesis);
}

static void note_load(struct nemesis *nemesis) {
  servers_note_load(&nemesis->servers, nemesis->cluster);
  if (nemesis->cluster->places && time_monotonic_ns() - nemesis->ticked_ns >= TICK_NS) {
    nemesis->ticked_ns = time_monotonic_ns();
    nemesis->cluster->places->tick++;
  }
}

void nemesis_note_operations(struct nemesis *nemesis, uint64_t operations) {
  if (nemesis->started && !nemesis->stopping && operations > nemesis->seen.counts[COUNTER_OPERATION])
    note_load(nemesis);
  raise_to(&nemesis->seen.counts[COUNTER_OPERATION], operations);
  if (nemesis->healed_ns != 0 && operations > nemesis->healed_at) {
    nemesis->healed_ns = 0;
    if (!nemesis->schedule.next.followed)
      schedule_delay(&nemesis->schedule, time_monotonic_ns() + nemesis->schedule.next.wait_ns);
  }
  observe(nemesis);
}

void nemesis_note_write(struct nemesis *nemesis, size_t node, int64_t invoked_ns) {
  assert(node < cluster_size(nemesis->cluster));
  schedule_note_write(&nemesis->schedule, node, invoked_ns, time_monotonic_ns());
  round_player_note_write(&nemesis->rounds, node, invoked_ns);
  observe(nemesis);
}

bool nemesis_is_watching(const struct nemesis *nemesis) {
  const struct schedule *schedule = &nemesis->schedule;
  if (!nemesis->started || nemesis->stopping)
    return false;
  if (nemesis->rounds.is_playing && nemesis->rounds.current.round.of[ROUND_END] == END_ELECTED)
    return true;
  for (size_t i = 0; i < schedule->script.count; i++)
    if (!schedule->script.entries[i].done && schedule->script.entries[i].on.set)
      return true;
  for (size_t i = 0; i < schedule->present_count; i++)
    if (schedule->present[i].until.set || schedule->present[i].act_ns != NEVER)
      return true;
  return false;
}

/* -- Manual control -------------------------------------------------------------------------------------- */

int nemesis_install(struct nemesis *nemesis, const char *entry, uint64_t *number, struct error *error) {
  json_error_t where;
  json_t *object = json_loads(entry, JSON_REJECT_DUPLICATES, &where);
  struct planned_fault planned;
  if (!object)
    return error_set(error, ERR_BAD_INPUT, "invalid JSON at column %d: %s", where.column, where.text);
  int status = script_read_entry(object, NULL, nemesis->schedule.script.count + 1,
                                 cluster_initial_size(nemesis->cluster), &planned, error);
  json_decref(object);
  if (status == 0 && (!nemesis->started || nemesis->stopping))
    status = error_set(error, ERR_UNAVAILABLE, "the cluster is starting or shutting down");
  if (status != 0)
    return status;
  const size_t which = script_add(&nemesis->schedule.script, &planned, time_monotonic_ns());
  *number = schedule_plan(&nemesis->schedule, which)->number;
  if (script_due(&nemesis->schedule.script, time_monotonic_ns()) == which)
    status = nemesis_install_due(nemesis, which, false, error);
  nemesis_wait_for_turn(nemesis);
  return status;
}

int nemesis_heal(struct nemesis *nemesis, uint64_t number, struct error *error) {
  struct schedule *schedule = &nemesis->schedule;
  const size_t which = schedule_find(schedule, number);
  int status = 0;
  if (number != 0 && which == SIZE_MAX)
    return error_set(error, ERR_NOT_FOUND, "fault %llu is not active; see assay nemesis status",
                     (unsigned long long)number);
  if (number != 0)
    status = nemesis_heal_present(nemesis, which, error);
  /* Heal in reverse order, because a later fault may depend on the state that an earlier one created. */
  for (size_t i = schedule->present_count; number == 0 && status >= 0 && i-- > 0;)
    status = nemesis_heal_present(nemesis, i, error);
  status = status == GOES_ON ? 0 : status;
  if (number == 0 && status == 0)
    status = nemesis_restart_dead(nemesis, error);
  nemesis_wait_for_turn(nemesis);
  return status;
}

int nemesis_progress(const struct nemesis *nemesis, uint64_t number, struct error *error) {
  for (size_t i = 0; i < nemesis->schedule.present_count; i++) {
    const struct present *present = &nemesis->schedule.present[i];
    if ((number == 0 || present->plan.number == number) &&
        (present->begins || present->unwanted || present->ends || present->failed.code))
      return 1;
  }
  if (number == 0 || nemesis->failed_number != number)
    return 0;
  *error = nemesis->failed;
  return (int)nemesis->failed.code;
}

char *nemesis_describe(const struct nemesis *nemesis) {
  static const char *const states[] = {"stopped", "running", "paused", "died"};
  static const char *const role_names[] = {"none", "standby", "voter"};
  const struct membership *membership = nemesis->cluster->membership;
  const int64_t now_ns = time_monotonic_ns();
  json_t *faults = json_array(), *nodes = json_array();
  for (size_t i = 0; i < nemesis->schedule.present_count; i++) {
    const struct present *present = &nemesis->schedule.present[i];
    json_t *fault = nemesis_fault_json(nemesis, &present->plan, &present->aim);
    json_object_set_new(fault, "since_ms",
                        json_integer((json_int_t)((now_ns - present->installed_ns) / NS_PER_MS)));
    json_array_append_new(faults, fault);
  }
  for (size_t i = 0; i < cluster_size(nemesis->cluster); i++) {
    const bool off = nemesis->cluster->nodes[i].off;
    json_array_append_new(
        nodes, json_pack("{s:s, s:s, s:b, s:I, s:s*}", "node", cluster_node_name(nemesis->cluster, i),
                         "state", off ? "off" : states[cluster_node_state(nemesis->cluster, i)], "primary",
                         (int)i == nemesis->primary, "pid", (json_int_t)cluster_node_pid(nemesis->cluster, i),
                         "member", membership ? role_names[membership_role(membership, i)] : NULL));
  }
  json_t *object = json_pack("{s:o, s:o}", "faults", faults, "nodes", nodes);
  char *text = json_dumps(object, JSON_COMPACT);
  json_decref(object);
  return text;
}

void nemesis_start(struct nemesis *nemesis) {
  assert(!nemesis->started);
  nemesis->started = true;
  if (nemesis->stopping)
    return;
  if (catalogue_is_swarm(nemesis->schedule.list) && cluster_ignores_clocks(nemesis->cluster)) {
    const struct facts facts = nemesis_facts(nemesis);
    schedule_note_lack(&nemesis->schedule, CAN_CLOCK, &facts);
    nemesis_emit_omitted(nemesis, "clock",
                         "the nodes do not read the injected clock, or its deadlines cannot be converted");
  }
  struct error error = {0};
  if (nemesis->synced_start && nemesis->cluster->local &&
      local_disks_write_back(local_disks(nemesis->cluster), &error) != 0)
    log_error("%s", error.message); /* The next fault on that disk fails too. */
  note_load(nemesis);
  nemesis_report_traffic(nemesis);
  schedule_begin(&nemesis->schedule, time_monotonic_ns());
  if (nemesis->rounds.plan.count > 0)
    round_player_begin(&nemesis->rounds, &nemesis->schedule, time_monotonic_ns());
  upgrade_begin(nemesis);
  observe(nemesis);
}

void nemesis_hold(struct nemesis *nemesis) {
  nemesis->is_held = true;
  if (!nemesis->stopping) /* The last heals have begun, and the run waits for them. */
    uv_timer_stop(&nemesis->timer);
}

void nemesis_free(struct nemesis *nemesis) {
  if (!nemesis)
    return;
  cluster_watch(nemesis->cluster, NULL, NULL);
  if (nemesis->writer)
    history_writer_close(nemesis->writer, NULL);
  uv_close((uv_handle_t *)&nemesis->timer, on_closed);
}
