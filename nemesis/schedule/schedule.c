/* schedule.c: tracks active faults and what is due next. See schedule.h. */
#include "nemesis/schedule/schedule.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define RETRY_NS (250 * NS_PER_MS)
/* How long a scripted fault keeps retrying when it has no target. */
#define TARGET_TIMEOUT_NS (5 * NS_PER_S)
/* Polling interval for an injection or heal that is in progress, and the timeout for an injection. */
#define POLL_NS (20 * NS_PER_MS)
#define INSTALL_TIMEOUT_NS (10 * NS_PER_S)

/* Plans the next random fault. `last_ns` is the time at which the previous one was installed or skipped, or
 * at which fault injection began. */
static void plan_next(struct schedule *schedule, int64_t last_ns) {
  if (schedule->is_closed)
    schedule->has_next = false;
  else if (schedule->next.followed)
    schedule->next = schedule->deferred;
  else
    schedule->has_next = planner_next(&schedule->planner, &schedule->next);
  const bool now_counts = schedule->present_count == 0 || (schedule->has_next && schedule->next.overlaps &&
                                                           schedule->present_count < OVERLAP_MAX);
  schedule->next_ns = schedule->has_next && now_counts ? last_ns + schedule->next.wait_ns : NEVER;
  if (schedule->has_next)
    schedule->next.number = ++schedule->numbered;
}

static bool can_follow_up(const struct schedule *schedule) {
  return schedule->follow_ups.count + schedule->follow_ups.clocks.count > 0 && schedule->has_next &&
         !schedule->next.followed && !schedule->is_closed;
}

/* A node that never acknowledges writes, as many followers do, counts as back after the scale of follow-ups.
 */
static void follow_up(struct schedule *schedule, const struct nemesis_plan *plan, int64_t now_ns) {
  assert(can_follow_up(schedule) && plan->followed);
  schedule->deferred = schedule->next;
  schedule->deferred.overlaps = false;
  schedule->next = *plan;
  schedule->next.number = schedule->deferred.number;
  schedule->followed_ns = now_ns;
  schedule->next_ns = now_ns + plan->wait_ns + (plan->awaits_return ? schedule->follow_ups.scale_ns : 0);
}

static void plan_swarm(struct schedule *schedule, const struct facts *facts, unsigned lacking,
                       struct tempo tempo) {
  struct swarm *swarm = &schedule->swarm;
  swarm_restrict(swarm, facts, lacking);
  planner_init(&schedule->planner, swarm->seed, swarm->drawn, swarm->drawn_count, facts, tempo.interval_ns,
               tempo.duration_ns);
}

/* The owner paces an upgrade itself. A cluster without an old build keeps it, so that it is reported. */
static void drop_upgrade(const struct facts *facts, const struct fault **faults, size_t *count) {
  if (*count > 0 && faults[*count - 1]->kind == FAULT_UPGRADE && !facts->lacks[CAN_UPGRADE])
    --*count; /* It is the last in the catalogue. */
}

int schedule_draw(struct schedule *schedule, const struct schedule_options *options,
                  const struct facts *facts, struct error *error) {
  const struct fault *faults[FAULTS_MAX] = {NULL};
  size_t count;
  struct tempo tempo = {options->interval_ns, options->duration_ns};
  const int status = catalogue_select(options->list, faults, &count, error);
  if (status != 0)
    return status;
  schedule->list = options->list;
  schedule->nodes = facts->nodes;
  schedule->failover.writer_limit_ns = options->hold_isolated_ns;
  schedule->failover.limit_max_ns = options->until_failover_ns ?: options->failover_wait_ns;
  schedule->failover.holds_all = options->until_failover_ns > 0;
  follow_ups_init(&schedule->follow_ups, options->follow_ups, options->seed, options->follow_up_scale_ns,
                  facts);
  catalogue_drop_unsuited(options->list, facts, faults, &count);
  mix_tempo(options->list, &tempo);
  struct swarm *swarm = &schedule->swarm;
  const bool is_swarm = catalogue_is_swarm(options->list);
  if (is_swarm) {
    *swarm = (struct swarm){.seed = options->seed, .drawn_count = count};
    memcpy(swarm->drawn, faults, sizeof faults);
    swarm_draw(options->seed, swarm->drawn, &swarm->drawn_count, &tempo);
  }
  drop_upgrade(facts, swarm->drawn, &swarm->drawn_count);
  drop_upgrade(facts, faults, &count);
  schedule->paces =
      paces_begin(options->paces, options->seed, tempo.duration_ns, facts, faults, &count, &schedule->script);
  if (is_swarm) {
    memcpy(swarm->possible, faults, sizeof faults);
    swarm->possible_count = count;
    plan_swarm(schedule, facts, 0, tempo);
  } else {
    planner_init(&schedule->planner, options->seed, faults, count, facts, tempo.interval_ns,
                 tempo.duration_ns);
  }
  schedule->next_ns = NEVER;
  return 0;
}

void schedule_note_lack(struct schedule *schedule, enum capability capability, const struct facts *facts) {
  const struct tempo tempo = {schedule->planner.interval_ns, schedule->planner.duration_ns};
  if (schedule->swarm.possible_count > 0)
    plan_swarm(schedule, facts, CAPABILITY_BIT(capability), tempo);
}

void schedule_begin(struct schedule *schedule, int64_t now_ns) {
  assert(schedule->present_count == 0);
  plan_next(schedule, now_ns);
  script_begin(&schedule->script, now_ns);
}

static int64_t earlier(int64_t a, int64_t b) {
  return a < b ? a : b;
}

int64_t schedule_when(const struct schedule *schedule) {
  int64_t when_ns = earlier(schedule->next_ns, script_when(&schedule->script));
  for (size_t i = 0; i < schedule->present_count; i++)
    when_ns = earlier(when_ns, earlier(schedule->present[i].act_ns, schedule->present[i].heal_ns));
  return when_ns;
}

void schedule_observe(struct schedule *schedule, const struct observed_counts *seen, int64_t now_ns) {
  script_observe(&schedule->script, seen, now_ns);
  for (size_t i = 0; i < schedule->present_count; i++) {
    struct present *present = &schedule->present[i];
    if (!present->stuck && !present->begins && event_reached(&present->until, &schedule->script.seen))
      present->heal_ns = earlier(present->heal_ns, now_ns);
  }
}

/* The new primary needs time to acknowledge writes that the old one misses. */
static void note_failover(struct present *present, int64_t now_ns) {
  present->has_failed_over = true;
  if (present->is_held)
    present->heal_ns = earlier(present->heal_ns, now_ns + present->plan.duration_ns);
}

void schedule_note_primary(struct schedule *schedule, int primary, int64_t now_ns) {
  assert(primary >= 0);
  for (size_t i = 0; i < schedule->present_count; i++) {
    struct present *present = &schedule->present[i];
    if (present->plan.removed_primary != 0 && present->plan.removed_primary != primary + 1)
      note_failover(present, now_ns);
  }
  const struct present *active = schedule->present_count > 0 ? schedule->present : NULL;
  struct nemesis_plan plan;
  if (can_follow_up(schedule) && schedule->present_count < OVERLAP_MAX &&
      !(active && active->plan.followed) &&
      follow_up_of_election(&schedule->follow_ups, active ? &active->aim : NULL, &plan))
    follow_up(schedule, &plan, now_ns);
}

/* Returns true if the write shows a leader that is cut off. If the leader is unknown, any node without a
 * majority may be one, unless the other side writes too. */
static bool is_isolated_write(const struct schedule *schedule, struct present *partition, size_t node,
                              int64_t now_ns) {
  if (partition->plan.removed_primary != 0)
    return partition->plan.removed_primary == (int)node + 1;
  const unsigned side = failover_side_of(&partition->aim, schedule->nodes, node);
  partition->writers |= 1u << node;
  if (partition->writers & ~side)
    note_failover(partition, now_ns);
  return 2 * (size_t)__builtin_popcount(side) <= schedule->nodes;
}

static bool is_open_partition(const struct present *present) {
  return present->plan.drawn && !present->plan.followed &&
         strcmp(present->plan.fault->description.family, "partition") == 0 && !present->has_failed_over &&
         !present->stuck && !present->ends;
}

bool present_has_waited_in_vain(const struct present *present, const struct failover_search *failover,
                                int64_t now_ns) {
  return present->has_isolated_writer && !present->has_failed_over && failover->writer_limit_ns > 0 &&
         now_ns - present->installed_ns >= failover->writer_limit_ns;
}

void schedule_note_write(struct schedule *schedule, size_t node, int64_t invoked_ns, int64_t now_ns) {
  struct nemesis_plan *next = &schedule->next;
  if (schedule->has_next && next->awaits_return && (next->followed >> node & 1) &&
      invoked_ns > schedule->followed_ns) {
    next->awaits_return = false;
    schedule->next_ns = now_ns + next->wait_ns;
  }
  for (struct present *at = schedule->present; at < schedule->present + schedule->present_count; at++) {
    if (!is_open_partition(at) || invoked_ns <= at->installed_ns ||
        !is_isolated_write(schedule, at, node, now_ns) || at->has_failed_over ||
        schedule->failover.writer_limit_ns == 0)
      continue;
    const int64_t until_ns = at->installed_ns + schedule->failover.writer_limit_ns;
    at->is_held |= until_ns > at->heal_ns;
    at->has_isolated_writer = true;
    if (until_ns > at->heal_ns)
      at->heal_ns = until_ns;
  }
}

static void postpone(int64_t *time_ns, int64_t by_ns) {
  if (*time_ns != NEVER && *time_ns != 0)
    *time_ns += by_ns;
}

void schedule_postpone(struct schedule *schedule, int64_t by_ns) {
  if (by_ns == 0)
    return;
  struct script *script = &schedule->script;
  postpone(&script->began_ns, by_ns);
  postpone(&schedule->next_ns, by_ns);
  for (size_t i = 0; i < script->count; i++) {
    postpone(&script->entries[i].due_ns, by_ns);
    postpone(&script->entries[i].give_up_ns, by_ns);
  }
  for (size_t i = 0; i < schedule->present_count; i++) {
    postpone(&schedule->present[i].heal_ns, by_ns);
    postpone(&schedule->present[i].act_ns, by_ns);
    postpone(&schedule->present[i].give_up_ns, by_ns);
  }
}

void schedule_plan_paces(struct schedule *schedule, int64_t now_ns) {
  if (!schedule->is_closed && schedule->script.begun)
    paces_continue(&schedule->paces, &schedule->script, now_ns);
}

/* A node that returned before the next one has left would be repaired by it. */
static bool awaits_leaver(const struct script *script, const struct present *present) {
  for (size_t i = 0; present->plan.round != 0 && i < script->count; i++)
    if (script->entries[i].round != 0 && !script->entries[i].done &&
        script->entries[i].due_ns < present->heal_ns)
      return true;
  return false;
}

enum schedule_turn schedule_turn(const struct schedule *schedule, int64_t now_ns, size_t *which) {
  for (size_t i = 0; i < schedule->present_count; i++)
    if (schedule->present[i].heal_ns <= now_ns && !awaits_leaver(&schedule->script, &schedule->present[i])) {
      *which = i;
      return TURN_HEAL;
    }
  for (size_t i = 0; i < schedule->present_count; i++)
    if (schedule->present[i].act_ns <= now_ns) {
      *which = i;
      return TURN_ACT;
    }
  const size_t due = script_due(&schedule->script, now_ns);
  *which = due < schedule->script.count ? due : WHICH_DRAWN;
  return *which != WHICH_DRAWN || schedule->next_ns <= now_ns ? TURN_INSTALL : TURN_NONE;
}

/* ---- Installing ---- */

static struct planned_fault *pending_entry(struct schedule *schedule, size_t which) {
  assert(which < schedule->script.count && !schedule->script.entries[which].done);
  return &schedule->script.entries[which];
}

const struct nemesis_plan *schedule_plan(struct schedule *schedule, size_t which) {
  if (which == WHICH_DRAWN) {
    assert(schedule->has_next);
    return &schedule->next;
  }
  struct planned_fault *entry = pending_entry(schedule, which);
  if (entry->number == 0)
    entry->number = ++schedule->numbered;
  schedule->scripted_plan = (struct nemesis_plan){.number = entry->number,
                                                  .fault = entry->fault,
                                                  .took_ns = entry->took_ns,
                                                  .duration_ns = entry->for_ns,
                                                  .round = entry->round,
                                                  .is_bounce = entry->is_bounce};
  if (entry->round != 0 && entry->at_ns >= 0)
    schedule->scripted_plan.planned_ns = schedule->script.began_ns + entry->at_ns;
  return &schedule->scripted_plan;
}

bool present_awaits_clock(const struct present *present) {
  return present->ends && !present->stuck && present->plan.fault->kind == FAULT_CLOCK_DRIFT;
}

static void time_crash_point(const struct nemesis_plan *plan, struct aim *aim) {
  const int64_t duration_ms = plan->duration_ns / NS_PER_MS;
  aim->wait_ns = plan->duration_ns;
  if (plan->drawn && aim_get(aim, "lag_ms") > 0)
    aim_set(aim, "lag_ms", (double)duration_ms);
}

bool schedule_is_admin(const struct schedule *schedule, const struct fault *fault) {
  return fault->kind == FAULT_COMMAND || fault->kind == FAULT_UPGRADE ||
         (schedule->has_member_commands && (fault->needs & CAPABILITY_BIT(CAN_MEMBERS)));
}

static bool share_queue(const struct schedule *schedule, const struct fault *fault,
                        const struct fault *other) {
  if (schedule_is_admin(schedule, fault))
    return fault == other || (fault->touches & other->touches & TOUCHES_MEMBERS);
  return fault_is_crash_point(fault) && fault_is_crash_point(other);
}

/* A crash point takes as long as its place does to come, and a command as long as it likes, so those of a
 * script queue up in their order. */
static bool is_queued(const struct schedule *schedule, size_t which) {
  const struct planned_fault *entries = schedule->script.entries;
  if (which == WHICH_DRAWN)
    return false;
  for (size_t i = 0; i < which; i++)
    if (!entries[i].done && entries[i].give_up_ns != 0 &&
        share_queue(schedule, entries[which].fault, entries[i].fault))
      return true;
  for (size_t i = 0; i < schedule->present_count; i++)
    if (share_queue(schedule, entries[which].fault, schedule->present[i].plan.fault))
      return true;
  return false;
}

/* In a replay, another node may win an election. It then trades names with the recorded winner, unless one of
 * them is out: the later rounds depend on which nodes have missed what. */
static void rename_for_round(struct schedule *schedule, const struct planned_fault *entry,
                             const struct facts *facts) {
  size_t *renamed = schedule->renamed;
  for (size_t i = 0; schedule->renamed_round == 0 && i < CLUSTER_NODES_MAX; i++)
    renamed[i] = i;
  const bool is_new = entry->round != schedule->renamed_round;
  schedule->renamed_round = entry->round;
  if (!is_new || entry->primary < 0 || facts->primary < 0)
    return;
  const size_t recorded = renamed[entry->primary], actual = (size_t)facts->primary;
  for (const struct present *at = schedule->present; at < schedule->present + schedule->present_count; at++)
    if (at->plan.round != 0 && (at->aim.targets[recorded] || at->aim.targets[actual]))
      return;
  if (facts->roles.of[recorded] != facts->roles.of[actual])
    return;
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
    if (renamed[i] == actual)
      renamed[i] = recorded;
  renamed[entry->primary] = actual;
}

int schedule_aim(struct schedule *schedule, size_t which, const struct facts *facts, struct aim *aim,
                 struct error *error) {
  const struct fault *fault = schedule_plan(schedule, which)->fault;
  if (is_queued(schedule, which)) {
    pending_entry(schedule, which)->give_up_ns = NEVER;
    return error_set(error, ERR_UNAVAILABLE, "another %s is active",
                     fault_is_crash_point(fault) ? "crash point" : "fault");
  }
  if (which != WHICH_DRAWN && pending_entry(schedule, which)->give_up_ns == NEVER)
    pending_entry(schedule, which)->give_up_ns = 0;
  struct facts known = *facts;
  memcpy(known.last, schedule->last, sizeof known.last);
  known.drawn = which == WHICH_DRAWN;
  if (!known.drawn && pending_entry(schedule, which)->round != 0) {
    rename_for_round(schedule, pending_entry(schedule, which), facts);
    known.renamed = schedule->renamed;
  }
  known.plans_overlaps = known.drawn && schedule->planner.plans_overlaps;
  char role[ROLE_NAME_SIZE];
  struct random copy = schedule->next.aim;
  const char *list = schedule->next.followed ? schedule->follow_ups.list : schedule->next.list ?: schedule->list;
  if (known.drawn && list && catalogue_pick_role(list, fault, facts, random_next(&copy), role) && role[0])
    facts_set_role(&known, role);
  follow_up_restrict(schedule_plan(schedule, which), &known);
  int status;
  if (which != WHICH_DRAWN)
    status = planned_fault_aim(pending_entry(schedule, which), &known, aim, error);
  else if (schedule->next.accompanies)
    status = follow_up_aim_clock(&schedule->next, &known, aim, error);
  else
    status = fault_aim(fault, &known, &schedule->next.aim, aim, error);
  if (status == 0)
    status = aim_check_effect(aim, facts, error);
  if (status == 0 && fault_is_crash_point(fault))
    time_crash_point(schedule_plan(schedule, which), aim);
  if (status == 0 && known.drawn && !schedule->next.followed)
    schedule->next.removed_primary = failover_is_expected(aim, &known) ? known.primary + 1 : 0;
  if (status == 0 && schedule->present_count == PRESENT_MAX)
    return error_set(error, ERR_UNAVAILABLE, "%d faults are already active", PRESENT_MAX);
  for (size_t i = 0; status == 0 && i < schedule->present_count; i++) {
    const struct present *present = &schedule->present[i];
    if (!fault_conflicts(fault, aim, present->plan.fault, &present->aim))
      continue;
    if (which != WHICH_DRAWN && present_awaits_clock(present))
      pending_entry(schedule, which)->give_up_ns = 0; /* The wait is finite, so it does not count. */
    return error_set(error, ERR_UNAVAILABLE, "conflicts with the active fault %s",
                     present->plan.fault->description.name);
  }
  return status;
}

static int64_t later(int64_t now_ns, int64_t wait_ns) {
  return wait_ns == DURATION_UNTIL_END ? NEVER : now_ns + wait_ns;
}

static void start_active_period(struct schedule *schedule, struct present *present, int64_t now_ns) {
  const struct nemesis_plan *plan = &present->plan;
  const int64_t half_ns = plan->duration_ns / 2, after_ns = plan->fault->act_after_ns;
  present->installed_ns = now_ns;
  present->heal_ns =
      fault_is_crash_point(plan->fault) ? NEVER : later(plan->planned_ns ?: now_ns, plan->duration_ns);
  present->act_ns = after_ns > 0 ? now_ns + earlier(after_ns, half_ns) : NEVER;
  if (plan->removed_primary == 0 || present->has_failed_over)
    return;
  const int64_t limit_ns = failover_limit_ns(&schedule->failover, plan->fault);
  present->is_held = limit_ns > plan->duration_ns;
  if (present->is_held)
    present->heal_ns = now_ns + limit_ns;
}

static void add_present(struct schedule *schedule, size_t which, const struct present *present,
                        int64_t now_ns) {
  assert(schedule->present_count < PRESENT_MAX);
  schedule->present[schedule->present_count++] = *present;
  memcpy(schedule->last, present->aim.targets, sizeof schedule->last);
  if (which == WHICH_DRAWN) {
    plan_next(schedule, now_ns);
    return;
  }
  struct planned_fault *entry = pending_entry(schedule, which);
  const struct script_event next_election = {
      .set = true, .counter = COUNTER_ELECTION, .count = schedule->script.seen.counts[COUNTER_ELECTION] + 1};
  schedule->present[schedule->present_count - 1].until = entry->until.next ? next_election : entry->until;
  entry->done = true;
}

/* If the fault present[which] has `prefers_overlap` and was planned to overlap, moves the heal of the other
 * active random fault to `until_ns`. */
static void extend_overlapped(struct schedule *schedule, size_t which, int64_t until_ns) {
  const struct nemesis_plan *plan = &schedule->present[which].plan;
  for (size_t i = 0; plan->fault->prefers_overlap && plan->overlaps && i < schedule->present_count; i++)
    if (i != which && schedule->present[i].plan.drawn && !schedule->present[i].ends &&
        !schedule->present[i].has_isolated_writer)
      schedule->present[i].heal_ns = until_ns;
}

void schedule_installed(struct schedule *schedule, size_t which, const struct aim *aim, int64_t now_ns) {
  struct present present = {.plan = *schedule_plan(schedule, which), .aim = *aim};
  start_active_period(schedule, &present, now_ns);
  add_present(schedule, which, &present, now_ns);
  extend_overlapped(schedule, schedule->present_count - 1, present.heal_ns);
  struct nemesis_plan plan;
  if (present.plan.drawn && can_follow_up(schedule) && schedule->present_count < OVERLAP_MAX &&
      follow_up_of_onset(&schedule->follow_ups, aim, present.heal_ns - now_ns, &plan))
    follow_up(schedule, &plan, now_ns);
}

void schedule_began(struct schedule *schedule, size_t which, const struct aim *aim,
                    const struct fault_observation *sight, int64_t now_ns) {
  const struct present present = {
      .plan = *schedule_plan(schedule, which),
      .aim = *aim,
      .installed_ns = now_ns,
      .heal_ns = NEVER,
      .act_ns = now_ns,
      .begins = true,
      .began_ns = now_ns,
      .sight = *sight,
      .give_up_ns =
          now_ns + INSTALL_TIMEOUT_NS +
          (schedule_is_admin(schedule, schedule_plan(schedule, which)->fault) ? schedule->command_ns : 0)};
  add_present(schedule, which, &present, now_ns);
  extend_overlapped(schedule, schedule->present_count - 1, present.give_up_ns);
}

void schedule_took_effect(struct schedule *schedule, size_t which, int64_t now_ns) {
  struct present *present = &schedule->present[which];
  assert(present->begins);
  present->begins = false;
  start_active_period(schedule, present, now_ns);
  /* In a replay, if the fault took longer to take effect than in the recorded run, shorten it by the
   * difference, because the next fault may conflict with it. */
  const int64_t late_ns = now_ns - present->began_ns - present->plan.took_ns;
  if (present->plan.took_ns > 0 && late_ns > 0 && present->heal_ns != NEVER)
    present->heal_ns = present->heal_ns - late_ns > now_ns ? present->heal_ns - late_ns : now_ns;
  if (present->unwanted)
    present->heal_ns = now_ns;
  extend_overlapped(schedule, which, present->heal_ns);
}

void schedule_waits(struct schedule *schedule, size_t which, int64_t now_ns) {
  assert(schedule->present[which].begins);
  schedule->present[which].act_ns = now_ns + POLL_NS;
}

void schedule_failed(struct schedule *schedule, size_t which, const struct error *why, int64_t now_ns) {
  struct present *present = &schedule->present[which];
  present->begins = false;
  present->failed = *why;
  present->act_ns = NEVER;
  present->heal_ns = now_ns;
  extend_overlapped(schedule, which, now_ns);
}

static bool retry_scripted(struct planned_fault *entry, bool try_again, int64_t now_ns) {
  if (entry->give_up_ns == 0)
    entry->give_up_ns = now_ns + TARGET_TIMEOUT_NS;
  if (try_again && now_ns < entry->give_up_ns) {
    entry->due_ns = now_ns + (entry->round != 0 ? POLL_NS : RETRY_NS);
    return true;
  }
  entry->done = true;
  return false;
}

bool schedule_skipped(struct schedule *schedule, size_t which, bool try_again, int64_t now_ns) {
  if (which != WHICH_DRAWN)
    return retry_scripted(pending_entry(schedule, which), try_again, now_ns);
  assert(schedule->has_next);
  if (try_again && !schedule->is_closed && planner_substitute(&schedule->planner, &schedule->next)) {
    schedule->next_ns = schedule->present_count == 0 || schedule->next.overlaps ? now_ns + RETRY_NS : NEVER;
    return false;
  }
  const bool is_follow_up = schedule->next.followed;
  plan_next(schedule, now_ns);
  return is_follow_up && try_again;
}

/* -- Active faults --------------------------------------------------------------------------------------- */

void schedule_act_done(struct schedule *schedule, size_t which, bool last, int64_t now_ns) {
  assert(which < schedule->present_count);
  struct present *present = &schedule->present[which];
  const int64_t every_ns = present->plan.fault->act_every_ns;
  present->acts++;
  present->act_ns = last || every_ns == 0 ? NEVER : now_ns + every_ns;
  if (last && fault_is_crash_point(present->plan.fault))
    present->heal_ns = now_ns;
}

void schedule_healed(struct schedule *schedule, size_t which, int64_t now_ns) {
  assert(which < schedule->present_count);
  const struct present *healed = &schedule->present[which];
  if (healed->plan.removed_primary != 0 && healed->failed.code == 0)
    failover_record(&schedule->failover, healed->plan.fault, now_ns - healed->installed_ns,
                    healed->has_failed_over);
  if (present_has_waited_in_vain(healed, &schedule->failover, now_ns))
    schedule->failover.writer_limit_ns = 0;
  struct nemesis_plan plan;
  if (can_follow_up(schedule) && schedule->present_count == 1 && healed->plan.drawn &&
      healed->failed.code == 0 &&
      follow_up_of_heal(&schedule->follow_ups, &healed->plan, &healed->aim, &plan))
    follow_up(schedule, &plan, now_ns);
  for (size_t i = 0; healed->plan.drawn && i < schedule->present_count; i++)
    if (schedule->present[i].plan.accompanies)
      schedule->present[i].heal_ns = earlier(schedule->present[i].heal_ns, now_ns);
  schedule->present_count--;
  memmove(&schedule->present[which], &schedule->present[which + 1],
          (schedule->present_count - which) * sizeof *schedule->present);
  if (schedule->present_count == 0 && schedule->has_next && schedule->next_ns == NEVER)
    schedule->next_ns = now_ns + schedule->next.wait_ns;
}

void schedule_ends(struct schedule *schedule, size_t which, int64_t now_ns) {
  assert(which < schedule->present_count);
  schedule->present[which].ends = true;
  schedule->present[which].act_ns = NEVER;
  schedule->present[which].heal_ns = now_ns + POLL_NS;
}

void schedule_stuck(struct schedule *schedule, size_t which, int64_t now_ns) {
  assert(which < schedule->present_count);
  schedule->present[which].stuck = true;
  schedule->present[which].heal_ns = now_ns + RETRY_NS;
}

void schedule_delay(struct schedule *schedule, int64_t until_ns) {
  if (schedule->next_ns != NEVER && schedule->next_ns < until_ns)
    schedule->next_ns = until_ns;
}

void schedule_close(struct schedule *schedule) {
  schedule->is_closed = true;
  schedule->has_next = false;
  schedule->next_ns = NEVER;
  for (size_t i = 0; i < schedule->script.count; i++)
    schedule->script.entries[i].done |= !schedule->script.entries[i].scripted;
}

void schedule_add_turn(struct schedule *schedule, const struct fault *fault, const char *list,
                       int64_t duration_max_ns, int64_t now_ns) {
  assert(schedule->is_closed && !schedule->has_next);
  planner_plan_turn(&schedule->planner, fault, duration_max_ns, &schedule->next);
  schedule->next.list = list;
  schedule->next.number = ++schedule->numbered;
  schedule->has_next = true;
  schedule->next_ns = schedule->present_count == 0 ? now_ns + schedule->next.wait_ns : NEVER;
}

void schedule_end(struct schedule *schedule, int64_t now_ns) {
  schedule_close(schedule);
  schedule->failover.writer_limit_ns = 0;
  for (size_t i = 0; i < schedule->script.count; i++)
    schedule->script.entries[i].done = true;
  for (size_t i = 0; i < schedule->present_count; i++)
    schedule->present[i].heal_ns = now_ns;
}

size_t schedule_find(const struct schedule *schedule, uint64_t number) {
  for (size_t i = 0; i < schedule->present_count; i++)
    if (schedule->present[i].plan.number == number)
      return i;
  return SIZE_MAX;
}
