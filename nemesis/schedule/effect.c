/* effect.c: recognizes faults that change nothing, before and after their injection. */
#include <string.h>

#include "nemesis/schedule/schedule.h"

static bool takes_part(const struct facts *facts, size_t node) {
  return facts->free[node] || !facts->outside[node];
}

static bool affects_a_link(const struct aim *aim, const struct facts *facts) {
  for (size_t a = 0; a < facts->nodes; a++)
    for (size_t b = 0; b < facts->nodes; b++)
      if (a != b && takes_part(facts, a) && takes_part(facts, b) &&
          (aim->cuts ? !aim->hears[a * facts->nodes + b] : aim->shaped[a * facts->nodes + b]))
        return true;
  return false;
}

/* Returns a parameter whose value turns the fault off, or NULL. */
static const struct aim_number *neutral_number(const struct aim *aim) {
  static const struct aim_number neutral[] = {
      {"delay_ms", 0},        {"jitter_ms", 0},       {"loss_percent", 0}, {"duplicate_percent", 0},
      {"reorder_percent", 0}, {"corrupt_percent", 0}, {"offset_ms", 0},    {"rate", 1},
      {"chance", 0},          {"late_ms", 0}};
  /* The parameters of these kinds are independent, so any one of them has an effect. */
  const bool independent = aim->fault->kind == FAULT_LINK_DELAY || aim->fault->kind == FAULT_LINK_MESS;
  const struct aim_number *found = NULL;
  for (size_t i = ARRAY_SIZE(neutral); i-- > 0;) {
    if (!aim_has(aim, neutral[i].name))
      continue;
    if (aim_get(aim, neutral[i].name) == neutral[i].value)
      found = &neutral[i];
    else if (independent)
      return NULL;
  }
  return found;
}

/* A cluster may give up its old format once all its members have the new build. */
static bool strands_old_node(const struct fault *fault, const struct facts *facts, size_t node) {
  size_t old = 0;
  for (size_t i = 0; i < facts->nodes; i++)
    old += facts->upgrade[i] == UPGRADE_DUE && facts->roles.of[i] == facts->roles.of[node];
  return (fault->needs & CAPABILITY_BIT(CAN_MEMBERS)) && facts->upgrade[node] == UPGRADE_DUE && old == 1;
}

int aim_check_effect(const struct aim *aim, const struct facts *facts, struct error *error) {
  const struct aim_number *neutral = neutral_number(aim);
  const bool linked = aim->cuts || aim->shapes;
  if (linked ? !affects_a_link(aim, facts) : !memchr(aim->targets, true, facts->nodes)) {
    if (aim->cuts)
      return error_set(
          error, ERR_UNAVAILABLE,
          "it would cut no link: targets must leave nodes on both sides, and a grudge must name another node");
    return error_set(error, ERR_UNAVAILABLE,
                     aim->shapes ? "it would affect no link: targets must name a node, and links another node"
                                 : "it would affect no node: targets must select at least one");
  }
  if (neutral)
    return error_set(error, ERR_UNAVAILABLE, "it would have no effect, because numbers.%s is %g",
                     neutral->name, neutral->value);
  for (size_t i = 0; i < facts->nodes; i++) {
    if (!aim->targets[i])
      continue;
    if (aim->fault->kind == FAULT_UPGRADE && facts->upgrade[i] == UPGRADE_DONE)
      return error_set(error, ERR_UNAVAILABLE, "n%zu already runs the current build", i + 1);
    if (aim->fault->kind == FAULT_OLD_BUILD && facts->upgrade[i] == UPGRADE_DUE)
      return error_set(error, ERR_UNAVAILABLE, "n%zu has not been upgraded yet", i + 1);
    if (strands_old_node(aim->fault, facts, i))
      return error_set(error, ERR_UNAVAILABLE,
                       "n%zu is the last node with the old build, and may be unable to join again", i + 1);
  }
  if (aim_has(aim, "to_node") && aim_get(aim, "to_node") == facts->primary + 1)
    return error_set(error, ERR_UNAVAILABLE, "n%d (to_node) is already the primary", facts->primary + 1);
  return 0;
}

#define OUT_OF_REACH "; `start` must not leave it to a daemon, or fork it under `processes one`"

/* The rules of evidence (docs/reference/faults-and-schedules.md). Each applies to the faults that have its
 * measurement, and the first one that is broken gives the cause. Refused calls and lost bytes are not
 * required: a system without them has reserved its space or synced its data, which is what those faults test.
 */
static const struct {
  const char *measurement;
  enum { SOME, NONE } needs;
  const char *cause;
} rules[] = {
    {"servers_missed", NONE, "the signal missed the server, which kept listening" OUT_OF_REACH},
    {"served_while_down", NONE, "the signal missed the server, which kept serving" OUT_OF_REACH},
    {"served_unconfirmed", NONE,
     "its clients went on writing, so they failed over or the signal missed; report `node` in each response"},
    {"builds_unchanged", NONE,
     "the same program ran again, and no file of the system uses the variable of --old; check its name"},
    {"old_builds_up", SOME,
     "the old build exited or did not listen in time; see the node's log, or use a longer --fault-duration"},
    {"old_build_served", SOME,
     "the old build served no request; see the node's log, or use a longer --fault-duration"},
    {"clocks_refused", NONE,
     "the node began to wait in a way that the clock tracer cannot convert, such as a timeout of io_uring"},
    {"clocks_read", SOME,
     "the server did not read the wrong clock; if it reads the time, add 'clock tracer' to the description"},
    {"clocks_bypassed", NONE,
     "a process that listens kept the true time; add 'clock tracer' to the description"},
    {"disks_written", SOME,
     "the node wrote nothing to $DATA during the load; make it keep its state there, the only place that disk faults reach"},
    {"disks_wiped", SOME,
     "$DATA was already empty; make the node keep its state there, the only place that is wiped"},
    {"named_places_reached", SOME,
     "the node did not reach the place in time; compare it with crash_points in result.json, or raise for_ms"},
    {"places_reached", SOME, "the node changed no file in $DATA before the fault ended"},
    {"syncs_delayed", SOME, "the node synced nothing in its data directory"},
    {"calls_failed", SOME, "the error hit no call of the node"},
    {"calls_delayed", SOME, "the node did not read or sync in the shared store"},
    {"nodes_waiting", SOME, "the node did not use the shared store"},
    {"answers_believed", SOME, "the node did not use the shared store"},
    {"packets_dropped", SOME, "the nodes sent no packet over the affected links"},
    {"packets_seen", SOME, "the nodes sent no packet over the affected links"},
};

const char *effect_refutation(const struct aim_number *evidence, size_t count) {
  for (size_t rule = 0; rule < ARRAY_SIZE(rules); rule++)
    for (size_t i = 0; i < count; i++)
      if (strcmp(evidence[i].name, rules[rule].measurement) == 0 &&
          (evidence[i].value == 0) != (rules[rule].needs == NONE))
        return rules[rule].cause;
  return NULL;
}

const char *present_idle_reason(const struct present *present) {
  if (present->plan.fault->kind == FAULT_SNAPSHOT_KILL_TAKING && present->act_ns != NEVER)
    return "the node was not seen to take a snapshot";
  return effect_refutation(present->evidence, present->evidence_count);
}
