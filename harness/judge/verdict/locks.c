/* locks.c: judges the locks that clients held across a crash without using them (workloads/cold_lock.h),
 * and notes tokens that were not checked. */
#include "harness/judge/verdict/internal.h"
#include "histories/canonical.h"

static bool has_restart_after(const struct timeline *timeline, int64_t time_ns) {
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    if (timeline_fault_counts(fault) && timeline_fault_restarts(fault) && fault->installed_ns > time_ns)
      return true;
  }
  return false;
}

/* A lock that is gone is no violation, because an unknown outcome or a lease may have ended its session. But
 * the run has then not shown that locks survive. */
bool judge_cold_locks(const struct run_evidence *evidence, struct judgement *judgement) {
  const struct timeline *timeline = evidence->timeline;
  const json_t *lock, *gone = NULL;
  bool has_decided = false, has_survived = false;
  size_t i;
  json_array_foreach(timeline->cold_locks, i, lock) {
    if (!has_restart_after(timeline, document_integer(lock, "acquired_ns", INT64_MAX)))
      continue;
    has_decided |= !document_is(lock, "state", "untried");
    has_survived |= document_is(lock, "state", "held");
    if (document_is(lock, "state", "gone"))
      gone = lock;
  }
  if (gone)
    entry_say(
        add_caveat(
            judgement, "unchecked locks",
            "The lock %s was free after a restart of nodes, although the client that held it still ran.",
            shown(document_string(gone, "key", "?"))),
        "The system has forgotten the lock, unless that ends with a session or a lease; its client must then exit.");
  else if (timeline->cold_locks && !has_decided && has_restart_after(timeline, 0))
    add_caveat(judgement, "unchecked locks",
               "No lock was both acquired before a restart of nodes and tried after it.");
  else if (has_decided && !has_survived)
    add_caveat(
        judgement, "lapsed locks",
        "No lock outlived a restart of nodes, which is allowed because the clients that held them exited.");
  return false;
}

/* Returns true if the results of the acquires may be meant as tokens, but were not taken for them. */
static bool has_unchecked_tokens(const struct check_result *check, struct text result) {
  for (size_t i = 0; i < check->warnings.count; i++)
    if (check->warnings.codes[i] == WARNING_UNCHECKED_RESULTS)
      return true;
  return *result.data == '{' || *result.data == '[';
}

bool judge_tokens(const struct run_evidence *evidence, struct judgement *judgement) {
  const struct history *history = evidence->history;
  if (!evidence->check || evidence->check->verdict != VERDICT_VALID ||
      model_traits(history->model)->kind != OBJECT_LOCK)
    return false;
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    const struct text result = operation_output(at);
    if (at->outcome != OUTCOME_OK || spells_null(result) ||
        !text_equal(at->arguments->function, text_of("acquire")))
      continue;
    if (has_unchecked_tokens(evidence->check, result))
      entry_say(add_caveat(judgement, "unchecked tokens",
                           "acquire returned %s, which was not taken for a fencing token.",
                           excerpt_of(result).text),
                "Answer with the token alone, which must differ for each grant, or with no value.");
    break;
  }
  return false;
}
