#include "harness/judge/verdict/effects.h"

#include "harness/common/document.h"
#include "harness/judge/verdict/crashes.h"
#include "nemesis/schedule/schedule.h"
#include "workloads/workloads.h"

/* Bit N stands for node N. */
struct served {
  unsigned any, writes;
};

/* A client library can answer a read from its cache, hand out a prefetched item, or give up a lock. */
static bool needs_server(const struct operation *operation) {
  return workload_is_recorded_write(operation) &&
         (operation->arguments->kind != OPERATION_CALL ||
          !has_word(" dequeue pop release ", operation->arguments->function));
}

/* Returns the nodes at which an operation began and succeeded between two times. */
static struct served served_between(const struct history *history, int64_t from_ns, int64_t to_ns) {
  struct served served = {0};
  size_t i = COUNT_WHILE(k, history->count, history->operations[k].invoke_time_ns < from_ns);
  for (; i < history->count && history->operations[i].invoke_time_ns < to_ns; i++) {
    const struct operation *operation = &history->operations[i];
    if (operation->outcome != OUTCOME_OK || operation->complete_time_ns >= to_ns || operation->process < 0 ||
        operation->node < 1 || operation->node > CLUSTER_NODES_MAX)
      continue;
    served.any |= 1u << operation->node;
    served.writes |= (unsigned)needs_server(operation) << operation->node;
  }
  return served;
}

/* A pause takes a moment to reach every thread, so only the second half of a fault counts. A client that
 * fails over silently has its results recorded at its own node, which then seems to serve. Only the server's
 * socket can then confirm the stop. */
static struct aim_number review_stop(const struct history *history, const struct timeline *timeline,
                                     const struct timeline_fault *fault) {
  const unsigned targets = timeline_fault_targets(fault), all = (2u << timeline->node_count) - 2;
  const int64_t middle_ns = fault->installed_ns / 2 + fault->heal_began_ns / 2;
  const bool has_served = served_between(history, middle_ns, fault->heal_began_ns).writes & targets;
  const bool is_certain =
      (timeline->oks > 0 && timeline->named_oks == timeline->oks) || (targets & all) == all;
  if (has_served && !is_certain && !json_object_get(fault->evidence, "servers_missed"))
    return (struct aim_number){"served_unconfirmed", 1};
  return (struct aim_number){"served_while_down", has_served && is_certain};
}

/* A standby may refuse all requests, so the old build must serve only if the current one did before and
 * after.
 */
static struct aim_number review_old_build(const struct history *history, const struct timeline *timeline,
                                          const struct timeline_fault *fault) {
  const struct timeline_fault *previous = timeline_last_fault(timeline, fault->installed_ns - 1),
                              *next = timeline_next_fault(timeline, fault->healed_ns + 1);
  const unsigned targets = timeline_fault_targets(fault);
  const unsigned before =
                     served_between(history, previous ? previous->installed_ns : 0, fault->installed_ns).any,
                 during = served_between(history, fault->installed_ns, fault->heal_began_ns).any,
                 after = served_between(history, fault->healed_ns,
                                        next && next->healed_ns ? next->healed_ns : INT64_MAX)
                             .any;
  const bool may_be_standby = !(targets & during) && !(targets & before & after);
  return (struct aim_number){"old_build_served", (targets & during) || may_be_standby};
}

void effects_review(const struct history *history, struct timeline *timeline) {
  for (size_t i = 0; i < timeline->fault_count && timeline->node_count <= CLUSTER_NODES_MAX; i++) {
    struct timeline_fault *fault = &timeline->faults[i];
    const struct fault *known = catalogue_find(fault->name);
    struct aim_number found;
    if (!known || !timeline_fault_counts(fault) || fault->heal_began_ns == 0)
      continue;
    if (known->kind == FAULT_OLD_BUILD)
      found = review_old_build(history, timeline, fault);
    else if (known->kind == FAULT_PAUSE || known->kind == FAULT_KILL || known->kind == FAULT_STOP ||
             known->kind == FAULT_POWER_LOSS)
      found = review_stop(history, timeline, fault);
    else
      continue;
    const char *cause = effect_refutation(&found, 1);
    fault->idle = cause != NULL;
    if (cause)
      snprintf(fault->reason, sizeof fault->reason, "%s", cause);
  }
}

const struct timeline_fault *effects_find_double_start(const struct timeline *timeline) {
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    const double survivors = document_number(fault->evidence, "servers_missed", 0) +
                             document_number(fault->evidence, "listeners_left", 0);
    if (survivors == 0 || !timeline_fault_restarts(fault))
      continue;
    for (size_t k = 0; k < json_array_size(timeline->notices); k++) {
      const json_t *notice = json_array_get(timeline->notices, k);
      if (document_boolean(notice, "crash", false) &&
          document_integer(notice, "time_ns", 0) > fault->installed_ns &&
          timeline_fault_hits(timeline, fault, node_number_of(document_string(notice, "node", ""))))
        return fault;
    }
  }
  return NULL;
}

static bool is_idle_like(const struct timeline_fault *fault, const struct timeline_fault *other) {
  return fault->idle && other->idle && strcmp(fault->reason, other->reason) == 0;
}

void effects_add_caveats(const struct timeline *timeline, bool has_two_versions,
                         struct judgement *judgement) {
  const struct timeline_fault *same_program = NULL;
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    /* The end of the load usually finds a crash point still waiting. */
    bool is_first = fault->idle &&
                    (strcmp(fault->family, CRASH_POINT) != 0 || fault->healed_ns < timeline->load_ended_ns);
    int64_t count = 0;
    for (size_t k = 0; is_first && k < timeline->fault_count; k++) {
      count += is_idle_like(fault, &timeline->faults[k]);
      is_first = k >= i || count == 0;
    }
    char class[sizeof fault->family + 20];
    snprintf(class, sizeof class, "idle faults: %s", fault->family);
    if (is_first)
      add_caveat(judgement, class, "%s had no effect (%s%s on %s): %s.", quantity_of(count, "fault").text,
                 count > 1 ? "such as " : "", fault->name, fault->targets, fault->reason);
    if (timeline_fault_counts(fault) && document_number(fault->evidence, "programs_unchanged", 0) > 0)
      same_program = fault;
  }
  /* A server may read the variable of --old itself, which only its version can confirm. */
  if (same_program && !has_two_versions)
    entry_say(
        add_caveat(
            judgement, "unconfirmed builds",
            "With --old, %s ran the same executable with the same arguments, so no other build may have run.",
            same_program->targets),
        "If the server reads the variable itself, let the key `version` print the build.");
}
