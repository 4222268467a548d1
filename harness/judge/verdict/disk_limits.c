/* disk_limits.c: withdraws the violations that a limit of the simulated disks on this machine may explain
 * (docs/internals/fault-injection.md). */
#include "harness/judge/verdict/internal.h"

#define NEVER_NS INT64_MAX

struct disk_limit {
  const char *code;
  const char *cause;  /* Completes "Unknown, because". */
  const char *remedy; /* Ends where "--allow CODE" follows. */
  int64_t from_ns;    /* The time of the first fault at which the limit may have mattered, or NEVER_NS */
};

/* A power loss that does not count as effective may still have discarded a file of the node's start. */
static bool cuts_power(const struct timeline_fault *fault) {
  return timeline_fault_cuts_power(fault) || document_number(fault->evidence, "bytes_lost", 0) > 0 ||
         document_number(fault->evidence, "names_lost", 0) > 0;
}

/* Without the call, a node may lack reserved space on a full disk, or take several steps that a crash
 * separates. */
static bool uses_disk(const struct timeline_fault *fault) {
  return !fault->skipped && (fault->crash || strcmp(fault->family, "disk") == 0);
}

static int64_t first_fault_ns(const struct timeline *timeline,
                              bool (*matters)(const struct timeline_fault *fault)) {
  for (size_t i = 0; i < timeline->fault_count; i++)
    if (matters(&timeline->faults[i]))
      return timeline->faults[i].installed_ns;
  return NEVER_NS;
}

/* Returns the time by which the violation had occurred, or NEVER_NS if that is unknown. */
static int64_t violated_by_ns(const struct run_evidence *evidence, const struct entry *entry) {
  const struct history *counterexample = evidence->check ? evidence->check->counterexample : NULL;
  if (entry->check == CHECK_HISTORY && counterexample && counterexample->count > 0) {
    int64_t last_ns = 0;
    for (size_t i = 0; i < counterexample->count; i++) {
      const struct operation *operation = &counterexample->operations[i];
      const int64_t time_ns =
          operation->outcome == OUTCOME_INFO ? operation->invoke_time_ns : operation->complete_time_ns;
      last_ns = time_ns > last_ns ? time_ns : last_ns;
    }
    return last_ns;
  }
  for (size_t i = 0; entry->check == CHECK_CRASH && i < json_array_size(evidence->timeline->notices); i++) {
    const json_t *notice = json_array_get(evidence->timeline->notices, i);
    if (document_boolean(notice, "panic", false))
      return document_integer(notice, "time_ns", NEVER_NS);
  }
  return NEVER_NS;
}

static void withdraw_explained(const struct run_evidence *evidence, const struct disk_limit *limit,
                               struct judgement *judgement) {
  if (limit->from_ns == NEVER_NS || strict_allows(&evidence->settings->strict, limit->code))
    return;
  FOR_EACH_ENTRY (entry, judgement) {
    if (entry->status != IS_VIOLATED || violated_by_ns(evidence, entry) < limit->from_ns)
      continue;
    entry_withdraw(entry, limit->code, limit->cause);
    entry_say(entry, "%s, --allow %s makes this a violation.", limit->remedy, limit->code);
  }
}

static const char *lacking_call(const struct timeline *timeline) {
  for (size_t i = 0; i < json_array_size(timeline->notices); i++) {
    const char *call = document_string(json_array_get(timeline->notices, i), "lacking_call", NULL);
    if (call)
      return call;
  }
  return NULL;
}

bool judge_disk_limits(const struct run_evidence *evidence, struct judgement *judgement) {
  if (json_object_get(evidence->result, "disk_warning")) {
    const struct disk_limit limit = {"unseen-sync", "sync(2) and syncfs(2) made nothing durable here",
                                     "If your system relies on neither call",
                                     first_fault_ns(evidence->timeline, cuts_power)};
    withdraw_explained(evidence, &limit, judgement);
  }
  const char *call = lacking_call(evidence->timeline);
  if (call) {
    add_caveat(
        judgement, "unsupported call",
        "A node used %s, which the file system of the store does not support; use a --store on ext4 or XFS.",
        shown(call));
    const struct disk_limit limit = {"unsupported-call", "the store's file system refused a call of a node",
                                     "If your system must work without that call",
                                     first_fault_ns(evidence->timeline, uses_disk)};
    withdraw_explained(evidence, &limit, judgement);
  }
  return false;
}
