#include "harness/judge/verdict/strength.h"

#include <stdio.h>
#include <string.h>

#include "harness/common/document.h"
#include "harness/judge/verdict/crashes.h"
#include "harness/store/timeline/groups.h"
#include "workloads/workloads.h"

#define LEADER_WRITES 20               /* consecutive writes at one node that identify it as the leader */
#define DETECTION_NS (500 * NS_PER_MS) /* allowance for noticing a new leader */
/* An election that a fault began can end this long after its heal. */
#define LATE_ELECTION_NS (10 * NS_PER_S)

static bool is_successful_write(const struct operation *operation) {
  return operation->outcome == OUTCOME_OK && operation->process >= 0 && workload_is_recorded_write(operation);
}

/* Returns the number of the node that was the leader when the fault was injected, or 0 if it is unknown. */
static int32_t leader_at(const struct history *history, const struct timeline *timeline,
                         const struct timeline_fault *fault) {
  if (timeline->primary_count > 0)
    return node_number_of(timeline_primary_at(timeline, timeline_fault_began_ns(fault)));
  int32_t leader = 0, writes = 0;
  size_t i =
      COUNT_WHILE(k, history->count, history->operations[k].invoke_time_ns < timeline_fault_began_ns(fault));
  while (i-- > 0 && writes < LEADER_WRITES) {
    const struct operation *operation = &history->operations[i];
    if (!is_successful_write(operation))
      continue;
    if (operation->node <= 0 || (writes > 0 && operation->node != leader))
      return 0;
    leader = operation->node;
    writes++;
  }
  return writes == LEADER_WRITES && timeline->node_count > 1 ? leader : 0;
}

/* Returns true if a fault affects `node`. A partition lists both of its sides as targets, but affects only
 * the nodes that lose their majority. */
static bool hits(const struct timeline *timeline, const struct timeline_fault *fault, int32_t node) {
  return json_object_size(json_object_get(fault->event, "grudge")) > 0
             ? timeline_fault_effect(timeline, fault, node) != NULL
             : timeline_fault_hits(timeline, fault, node);
}

static bool removes(const struct timeline *timeline, const struct timeline_fault *fault, int32_t node) {
  return hits(timeline, fault, node) && timeline_fault_effect(timeline, fault, node);
}

static size_t count_removed(const struct timeline *timeline, const struct timeline_fault *fault) {
  size_t removed = 0;
  for (int32_t node = 1; node <= (int32_t)timeline->node_count; node++)
    removed += removes(timeline, fault, node);
  return removed;
}

/* Returns when another node began to lead, during the fault or as the first after it. Returns 0 if none did.
 */
static int64_t replacement_ns(const struct history *history, const struct timeline *timeline,
                              const struct timeline_fault *fault, int32_t leader) {
  const int64_t end_ns = fault->healed_ns != 0 ? fault->healed_ns + DETECTION_NS : INT64_MAX;
  int32_t current = leader;
  for (size_t i = 0; i < timeline->primary_count; i++) {
    const struct timeline_primary *primary = &timeline->primaries[i];
    if (primary->time_ns <= timeline_fault_began_ns(fault))
      continue;
    if (primary->time_ns > end_ns && current > 0)
      break;
    current = node_number_of(primary->node);
    if (current > 0 && current != leader)
      return primary->time_ns;
  }
  size_t i =
      COUNT_WHILE(k, history->count, history->operations[k].invoke_time_ns < timeline_fault_began_ns(fault));
  for (; timeline->primary_count == 0 && i < history->count; i++) {
    const struct operation *write = &history->operations[i];
    if (write->node > 0 && (write->node != leader || write->invoke_time_ns > end_ns) &&
        is_successful_write(write))
      return write->node != leader ? write->invoke_time_ns : 0;
  }
  return 0;
}

static void add_fault(struct failovers *failovers, const struct timeline_fault *fault, bool is_removed,
                      int64_t changed_ns) {
  if (changed_ns > failovers->last_ns) {
    failovers->count++;
    failovers->last_ns = changed_ns;
  }
  failovers->removals += is_removed;
  if (is_removed && fault->healed_ns - fault->installed_ns > failovers->longest_ns)
    failovers->longest_ns = fault->healed_ns - fault->installed_ns;
}

static struct failovers *failovers_of(struct strength *strength, const char *family) {
  struct failovers *failovers = strength->of_families;
  while (failovers->family && strcmp(failovers->family, family) != 0)
    failovers++;
  assert(failovers < strength->of_families + FAMILIES_MAX);
  failovers->family = family;
  return failovers;
}

static void note_failover_time(struct strength *strength, const struct timeline_fault *fault,
                               int64_t changed_ns) {
  if (changed_ns - fault->installed_ns > strength->longest_failover_ns)
    strength->longest_failover_ns = changed_ns - fault->installed_ns;
}

/* A client that fails over silently has the writes of the new leader recorded at the old one, so the count
 * ends before `changed_ns`, if that is not 0. */
static void count_isolated_writes(const struct history *history, const struct timeline *timeline,
                                  const struct timeline_fault *fault, int32_t leader, int64_t changed_ns,
                                  struct isolated_writes *writes) {
  if (!timeline_fault_counts(fault) || !timeline_fault_isolates(timeline, fault, leader) ||
      fault_is_crash_point(catalogue_find(fault->name)))
    return;
  const int64_t end_ns = changed_ns != 0 && changed_ns - DETECTION_NS < fault->heal_began_ns
                             ? changed_ns - DETECTION_NS
                             : fault->heal_began_ns;
  size_t i = COUNT_WHILE(k, history->count, history->operations[k].invoke_time_ns <= fault->installed_ns);
  for (; i < history->count && history->operations[i].invoke_time_ns < end_ns; i++) {
    const struct operation *write = &history->operations[i];
    if (write->node != leader || write->complete_time_ns >= end_ns || !is_successful_write(write))
      continue;
    writes->count++;
    writes->unopposed += changed_ns == 0;
    writes->node = leader;
  }
}

static void measure_failover(const struct history *history, const struct timeline *timeline,
                             const struct timeline_fault *fault, int32_t leader, struct strength *strength) {
  const size_t removed = count_removed(timeline, fault);
  const bool is_partition = json_object_get(fault->event, "grudge") != NULL;
  if (removed == timeline->node_count && !is_partition)
    return; /* An election after all nodes were down is no failover. */
  /* A partition of two nodes cuts off both, and yet a standby may take over. */
  const bool is_removed =
      removes(timeline, fault, leader) && (2 * removed <= timeline->node_count || timeline->node_count == 2);
  const int64_t changed_ns = replacement_ns(history, timeline, fault, leader);
  add_fault(&strength->failovers, fault, is_removed, changed_ns);
  if (is_removed && changed_ns != 0 && !strength->has_doubtful_leader)
    note_failover_time(strength, fault, changed_ns);
  count_isolated_writes(history, timeline, fault, leader, changed_ns, &strength->isolated_writes);
  /* A fault on other nodes may merely overlap the one that caused the failover. */
  if (is_removed || (changed_ns != 0 && hits(timeline, fault, leader)))
    add_fault(failovers_of(strength, fault->family), fault, is_removed, changed_ns);
}

/* A group's members are unknown. If the new leader was down as well, all of them may have been. */
static bool is_cold_start(const struct timeline *timeline, const struct timeline_fault *fault,
                          const struct timeline_primary *next) {
  return count_removed(timeline, fault) == timeline->node_count ||
         (timeline_fault_restarts(fault) && removes(timeline, fault, node_number_of(next->node)));
}

/* Returns the fault that last hit a group's leader before `next` replaced it, or NULL. Once the leader has
 * outlasted a fault for long, a change is the system's own choice. */
static const struct timeline_fault *cause_of_takeover(const struct timeline *timeline,
                                                      const struct timeline_primary *next) {
  const struct timeline_primary *old = next->previous;
  const int64_t led_ns =
      old->claim->last_ns != 0 && old->claim->last_ns < next->time_ns ? old->claim->last_ns : next->time_ns;
  const int64_t since_ns =
      led_ns - LATE_ELECTION_NS > old->time_ns ? led_ns - LATE_ELECTION_NS : old->time_ns;
  const struct timeline_fault *on_links = NULL;
  for (size_t i = timeline->fault_count; i-- > 0;) {
    const struct timeline_fault *fault = &timeline->faults[i];
    const bool has_links = json_object_get(fault->event, "grudge") || json_object_get(fault->event, "links");
    if (!timeline_fault_counts(fault) || !timeline_fault_was_on(fault, since_ns, next->time_ns))
      continue;
    if (hits(timeline, fault, node_number_of(old->node)))
      return has_links || !is_cold_start(timeline, fault, next) ? fault : NULL;
    if (has_links && !on_links)
      on_links = fault;
  }
  return on_links;
}

/* Returns when the fault made another node take a group from this one, or 0. */
static int64_t takeover_ns(const struct timeline *timeline, const struct timeline_fault *fault,
                           int32_t leader) {
  for (size_t i = 0; i < timeline->primary_count; i++) {
    const struct timeline_primary *next = &timeline->primaries[i];
    if (next->previous && node_number_of(next->previous->node) == leader &&
        cause_of_takeover(timeline, next) == fault)
      return next->time_ns;
  }
  return 0;
}

static void measure_groups(const struct history *history, const struct timeline *timeline,
                           struct strength *strength) {
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    const unsigned leaders =
        timeline_fault_counts(fault) ? groups_leaders_at(timeline, timeline_fault_began_ns(fault)) : 0;
    bool is_hit = false, is_removed = false;
    for (int32_t node = 1; leaders >> node != 0; node++) {
      is_hit |= (leaders >> node & 1) && hits(timeline, fault, node);
      if (!(leaders >> node & 1) || !removes(timeline, fault, node))
        continue;
      const int64_t changed_ns = takeover_ns(timeline, fault, node);
      is_removed = true;
      if (changed_ns != 0)
        note_failover_time(strength, fault, changed_ns);
      if (timeline->named_oks > 0) /* Otherwise another shard may have answered. */
        count_isolated_writes(history, timeline, fault, node, changed_ns, &strength->isolated_writes);
    }
    strength->faults_on_leader += is_hit;
    if (is_removed && 2 * count_removed(timeline, fault) <= timeline->node_count) {
      add_fault(&strength->failovers, fault, true, 0);
      add_fault(failovers_of(strength, fault->family), fault, true, 0);
    }
  }
  for (size_t i = 0; i < timeline->primary_count; i++) {
    const struct timeline_primary *next = &timeline->primaries[i];
    const struct timeline_fault *cause = next->previous ? cause_of_takeover(timeline, next) : NULL;
    if (cause) {
      strength->failovers.count++;
      failovers_of(strength, cause->family)->count++;
    }
  }
}

/* Returns true if a node took writes again after another, before any fault. Writes then show no leader. */
static bool has_several_writers(const struct history *history, const struct timeline *timeline) {
  const struct timeline_fault *first = timeline_next_fault(timeline, INT64_MIN);
  int32_t last = 0;
  size_t changes = 0;
  for (size_t i = 0;
       first && i < history->count && history->operations[i].invoke_time_ns < timeline_fault_began_ns(first);
       i++)
    if (is_successful_write(&history->operations[i])) {
      changes += history->operations[i].node != last;
      last = history->operations[i].node;
    }
  return changes > 2;
}

/* Returns true if a node failed a write after another had acknowledged one, before any fault. */
static bool has_refusing_node(const struct history *history, const struct timeline *timeline) {
  const struct timeline_fault *first = timeline_next_fault(timeline, INT64_MIN);
  int32_t writer = 0;
  for (size_t i = 0;
       first && i < history->count && history->operations[i].invoke_time_ns < timeline_fault_began_ns(first);
       i++) {
    const struct operation *at = &history->operations[i];
    if (is_successful_write(at))
      writer = at->node;
    else if (writer > 0 && at->node != writer && at->process >= 0 && at->outcome != OUTCOME_OK &&
             at->complete_time_ns < timeline_fault_began_ns(first) && workload_is_recorded_write(at))
      return true;
  }
  return false;
}

static void measure_faults(const struct history *history, const struct timeline *timeline,
                           struct strength *strength) {
  bool leader_known = timeline->primary_count > 0 && !timeline->has_unnamed_groups;
  const bool has_one_leader = !timeline->groups && (leader_known || !has_several_writers(history, timeline));
  strength->has_unnamed_groups = timeline->has_unnamed_groups;
  strength->has_doubtful_leader =
      timeline->primary_count == 0 && timeline->named_oks > 0 && !has_refusing_node(history, timeline);
  if (timeline->groups)
    measure_groups(history, timeline, strength);
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    if (!timeline_fault_counts(fault))
      continue;
    const int32_t leader = has_one_leader ? leader_at(history, timeline, fault) : 0;
    strength->faults++;
    if (fault->awaited_failover)
      strength->isolated_writes.awaited_ns = fault->healed_ns - fault->installed_ns;
    leader_known |= leader != 0;
    strength->faults_on_leader += leader != 0 && hits(timeline, fault, leader);
    if (leader > 0)
      measure_failover(history, timeline, fault, leader, strength);
  }
  if (!leader_known)
    strength->faults_on_leader = -1;
}

/* Returns true if any fault is active at `time_ns`. Faults are sorted by injection time. *first is a cursor
 * that skips those healed before `since_ns`, which must not decrease between calls. */
static bool is_fault_active(const struct timeline *timeline, size_t *first, int64_t since_ns,
                            int64_t time_ns) {
  while (*first < timeline->fault_count &&
         !timeline_fault_was_on(&timeline->faults[*first], since_ns, INT64_MAX))
    ++*first;
  for (size_t i = *first; i < timeline->fault_count && timeline->faults[i].installed_ns <= time_ns; i++)
    if (timeline_fault_was_on(&timeline->faults[i], time_ns, time_ns))
      return true;
  return false;
}

static int64_t last_heal_ns(const struct timeline *timeline) {
  int64_t last_ns = 0;
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    const int64_t healed_ns = fault->healed_ns != 0 ? fault->healed_ns : INT64_MAX;
    if (!fault->skipped && healed_ns > last_ns)
      last_ns = healed_ns;
  }
  return last_ns;
}

int64_t strength_start_ns(const struct history *history, const struct timeline *timeline) {
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *at = &history->operations[i];
    if (is_successful_write(at))
      return at->invoke_time_ns > timeline->load_began_ns ? at->invoke_time_ns : timeline->load_began_ns;
  }
  return timeline->load_began_ns;
}

struct strength strength_measure(const struct history *history, const struct timeline *timeline) {
  struct strength strength = {0};
  const int64_t healed_ns = last_heal_ns(timeline), start_ns = strength_start_ns(history, timeline);
  size_t first_fault = 0;
  while (first_fault < timeline->fault_count && timeline->faults[first_fault].skipped)
    first_fault++;
  const int64_t first_fault_ns =
      first_fault < timeline->fault_count ? timeline->faults[first_fault].installed_ns : INT64_MAX;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    if (operation->process < 0)
      continue;
    const bool checked = operation_observes_state(operation);
    strength.checked_total += checked;
    if (operation->invoke_time_ns > healed_ns && operation->node > 0 && operation->node < 64) {
      strength.contacted_nodes |= UINT64_C(1) << operation->node;
      strength.serving_nodes |= (uint64_t)checked << operation->node;
    }
    const int64_t read_ns = final_read_first_ns(&timeline->final_read);
    if (read_ns != 0 && operation->invoke_time_ns >= read_ns)
      continue;
    if (!checked && operation->invoke_time_ns < start_ns)
      continue;
    strength.operations++;
    strength.checked += checked;
    strength.client_exits += operation->outcome == OUTCOME_INFO &&
                             text_equal(operation_output(operation), text_of("\"client-ended\""));
    const bool is_amid_faults = operation->outcome == OUTCOME_OK &&
                                operation->invoke_time_ns >= first_fault_ns &&
                                operation->complete_time_ns < healed_ns;
    if (!is_successful_write(operation)) {
      strength.reads_amid_faults += is_amid_faults;
      continue;
    }
    strength.writes_amid_faults += is_amid_faults;
    strength.writes_ok++;
    strength.writes_ok_exposed += operation->complete_time_ns <= healed_ns;
    strength.writes_ok_during_faults +=
        is_fault_active(timeline, &first_fault, operation->invoke_time_ns, operation->complete_time_ns);
  }
  measure_faults(history, timeline, &strength);
  return strength;
}

json_t *strength_json(const struct strength *strength) {
  json_t *silent = json_array();
  for (int node = 1; node < 64; node++)
    if ((strength->contacted_nodes & ~strength->serving_nodes) >> node & 1)
      json_array_append_new(silent, json_sprintf("n%d", node));
  return json_pack("{s:o, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:o*, s:o}", "nodes_not_serving",
                   silent, "awaited_failover_ms",
                   (json_int_t)(strength->isolated_writes.awaited_ns / NS_PER_MS), "longest_failover_ms",
                   (json_int_t)(strength->longest_failover_ns / NS_PER_MS), "isolated_writes",
                   (json_int_t)strength->isolated_writes.count, "isolated_writes_without_failover",
                   (json_int_t)strength->isolated_writes.unopposed, "checked",
                   (json_int_t)strength->checked_total, "writes_ok", (json_int_t)strength->writes_ok,
                   "writes_ok_during_faults", (json_int_t)strength->writes_ok_during_faults, "client_exits",
                   (json_int_t)strength->client_exits, "faults", (json_int_t)strength->faults,
                   "several_primaries", strength->has_unnamed_groups ? json_true() : NULL, "faults_on_leader",
                   strength->faults_on_leader < 0 ? json_null() : json_integer(strength->faults_on_leader));
}
