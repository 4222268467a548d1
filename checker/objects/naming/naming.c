#include "checker/objects/naming/naming.h"

#include <stdlib.h>

#include "checker/objects/explain/culprit.h"
#include "checker/objects/explain/subset.h"

/* Maximum number of values to try if the reason is not about a single one. */
#define VALUES_MAX 8u
/* Maximum number of failed writes to try as the cause of a violation without a name. */
#define FAILURES_MAX 16u

struct diagnosis naming_diagnose(const struct naming *naming, struct observation *observations,
                                 uint32_t value_count, const uint32_t *extended) {
  const struct object_calls *part = naming->part;
  struct provenance *provenances = xmalloc(part->count * sizeof *provenances);
  for (uint32_t i = 0; i < part->count; i++) {
    if (part->calls[i].outcome == OUTCOME_FAIL)
      observation_fail(&observations[i]);
    provenances[i] =
        (struct provenance){.operation = reason_operation(naming->reason, i), .is_shown = naming->shown[i]};
    if (observations[i].written != NOT_ANY)
      provenances[i].extended = observations[i].invoke;
    else if (extended)
      provenances[i].extended = extended[i];
  }
  const struct diagnosis diagnosis =
      read_diagnose(&(struct read_case){.history = naming->reason->history,
                                        .cell = {observations, part->count, value_count, 0},
                                        .provenances = provenances,
                                        .reader = naming->blamed,
                                        .is_initial_known = naming->initial == INITIAL_KNOWN});
  free(provenances);
  return diagnosis;
}

struct diagnosis naming_try_values(const struct naming *naming,
                                   struct diagnosis (*diagnose)(const void *context, uint32_t atom),
                                   const void *context) {
  if (naming->reason->subject.value != ATOM_NULL)
    return diagnose(context, naming->reason->subject.value);
  struct diagnosis best = {0};
  for (uint32_t i = 0, tried = 0;
       i < naming->part->count && tried < VALUES_MAX && best.anomaly == ANOMALY_NONE; i++)
    if (naming->shown[i] && naming->part->calls[i].input.atom != ATOM_NULL) {
      diagnosis_prefer(&best, diagnose(context, naming->part->calls[i].input.atom));
      tried++;
    }
  return best;
}

static struct diagnosis diagnose(const struct naming *naming) {
  switch (naming->reason->model->contents) {
  case CONTENTS_NONE:
  case CONTENTS_STATE:
    return naming->reason->model->entry->kind == OBJECT_DIRECTORY ? diagnose_entry(naming)
                                                                  : (struct diagnosis){0};
  case CONTENTS_LIST:
    return naming->reason->model->entry->kind == OBJECT_SET ? diagnose_set(naming) : diagnose_items(naming);
  case CONTENTS_PROCESS:
  case CONTENTS_FLAG:
    return diagnose_lock(naming);
  default:
    return diagnose_value(naming);
  }
}

/* Returns true if the name stays although an initial value would explain the result. Among unique values, it
 * is no coincidence that the result matches a write. */
static bool outweighs_initial(const struct naming *naming, enum anomaly anomaly) {
  if (anomaly == ANOMALY_DIRTY_READ || anomaly == ANOMALY_DUPLICATE_WRITE ||
      anomaly == ANOMALY_DUPLICATE_DELIVERY)
    return !calls_repeat_values(naming->reason->model, naming->part);
  return anomaly == ANOMALY_UNWRITTEN_VALUE || anomaly == ANOMALY_UNEXPECTED_ITEM;
}

/* Searches the calls until the blamed one completes. The failed call `revived`, unless it is NO_CALL, gets an
 * unknown outcome. */
static enum order_end search_past(const struct naming *naming, uint32_t revived, int64_t deadline_ns) {
  const struct object_model *model = naming->reason->model;
  struct object_calls past = calls_before(naming->part, naming->part->calls[naming->blamed].complete + 1);
  uint32_t count = 0, stuck;
  if (revived != NO_CALL) {
    past.calls[revived].outcome = OUTCOME_INFO;
    past.calls[revived].effect = model->entry->functions[past.calls[revived].function].effect;
  }
  for (uint32_t i = 0; i < past.count; i++)
    if (!call_is_void(&past.calls[i]))
      past.calls[count++] = past.calls[i];
  past.count = count;
  const enum order_end end = subset_search(model, &past, deadline_ns, &stuck);
  free(past.calls);
  return end;
}

/* Adds the latest failed write that would explain the blamed result and everything before it. */
static void remark_failure(const struct naming *naming, struct diagnosis *diagnosis) {
  const struct function *functions = naming->reason->model->entry->functions;
  const struct call *calls = naming->part->calls;
  const int64_t deadline_ns = time_running_ns() + NS_PER_S;
  for (uint32_t i = naming->part->count, tried = 0;
       functions && i-- > 0 && tried < FAILURES_MAX && time_running_ns() < deadline_ns;) {
    if (!call_is_void(&calls[i]) || functions[calls[i].function].effect == EFFECT_NONE ||
        calls[i].invoke > calls[naming->blamed].complete)
      continue;
    if (tried++ == 0 && search_past(naming, NO_CALL, deadline_ns) != ORDER_NONE)
      return;
    if (search_past(naming, i, deadline_ns) == ORDER_FOUND) {
      diagnosis_remark(diagnosis, REMARK_SUSPECT, reason_operation(naming->reason, i));
      return;
    }
  }
}

/* Returns true if the calls of the reason have no linearization with one more operation and, unless its
 * outcome is unknown, give the same short reason. */
static bool holds_with(const struct reason *reason, uint32_t operation) {
  bool *keep = xcalloc(reason->part->count, sizeof *keep);
  subset_mark_named(reason, keep);
  keep[subset_find_call(reason->part, operation)] = true;
  for (uint32_t i = 0; i < reason->part->count; i++)
    keep[i] &= !call_is_void(&reason->part->calls[i]);
  struct object_calls calls = subset_make(reason->part, keep);
  uint32_t stuck;
  const bool holds =
      subset_search(reason->model, &calls, time_running_ns() + NS_PER_S, &stuck) == ORDER_NONE &&
      (reason->kind != REASON_SHORT || reason->history->operations[operation].outcome == OUTCOME_INFO ||
       subset_gives_reason(reason, &calls));
  free(calls.calls);
  free(keep);
  return holds;
}

static void add_remarks(struct reason *reason, const struct diagnosis *diagnosis) {
  for (const struct remark *remark = diagnosis->remarks;
       remark < diagnosis->remarks + diagnosis->remark_count; remark++) {
    const uint32_t operation = (uint32_t)(remark->operation - reason->history->operations);
    const uint32_t call = subset_find_call(reason->part, operation), count = reason->count;
    const bool holds = call_is_void(&reason->part->calls[call]) || holds_with(reason, operation);
    if (!holds && reason->part->calls[call].outcome != OUTCOME_FAIL)
      continue;
    if (!remark_is_in_reason(remark))
      reason_append(reason, "\n");
    else
      reason_append(reason,
                    remark->kind == REMARK_FAILED && reason->text.size == reason->claim_size ? ": " : "; ");
    reason_name(reason, call);
    if (reason->count > count)
      reason->operations[count].hides_error = !holds;
    reason_append(reason, " %s", remark_words(remark));
  }
  reason_sort(reason);
}

enum anomaly naming_apply(struct objects *objects, const struct object_calls *part,
                          enum initial_state initial, struct reason *reason) {
  const struct object_calls merged = objects_with_failures(objects, reason->history, part),
                            all = calls_with_events(reason->model, &merged);
  bool *shown = xcalloc(all.count, sizeof *shown);
  reason->part = &all;
  subset_mark_named(reason, shown);
  const struct naming naming = {reason, &all, shown, subset_find_blamed(reason, &all), initial};
  struct diagnosis diagnosis = diagnose(&naming);
  if (diagnosis.anomaly == ANOMALY_NONE)
    remark_failure(&naming, &diagnosis);
  if (initial == INITIAL_EXPLAINS && !outweighs_initial(&naming, diagnosis.anomaly))
    diagnosis.anomaly = ANOMALY_NONE;
  add_remarks(reason, &diagnosis);
  reason->part = NULL;
  free(shown);
  free(all.calls);
  free(merged.calls);
  return diagnosis.anomaly;
}
