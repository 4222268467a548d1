/* extent.c: decides how much the items that a final read lacks prove. */
#include "harness/check/focus.h"
#include "harness/check/losses/losses.h"
#include "harness/check/losses/part.h"
#include "harness/common/document.h"

#define LIKELY_DELAY_NS (5 * NS_PER_S)
#define POSSIBLE_DELAY_NS (30 * NS_PER_S)

static int64_t count_lost_before(const struct history *history, int64_t until_ns, int64_t read_ns) {
  struct part part = part_whole(history, read_ns);
  part.acknowledged_until_ns = until_ns;
  return part_count(&part).lost;
}

static bool is_removal(const struct operation *operation) {
  const struct arguments *args = operation->arguments;
  const struct text name =
      args->kind == OPERATION_CALL ? args->function : text_of(operation_name(args->kind));
  return has_word(" delete remove unlink rmdir rename ", name);
}

void losses_note_delay(json_t *losses, const struct history *history, const struct timeline *timeline,
                       const struct check_result *check) {
  const int64_t read_ns = timeline->final_read.began_ns, span_ns = read_ns - timeline->load_began_ns;
  const struct operation *blamed = check_result_blamed(check);
  if (document_integer(losses, "lost", 0) == 0 || json_object_get(losses, "lost_unacknowledged") || !blamed ||
      anomaly_is_loss(check->anomaly) ||
      (check->weaker.writes != GUARANTEE_HOLDS && check->strongest_levels == 0))
    return;
  const struct timeline_fault *fault = timeline_last_fault(timeline, read_ns);
  const int64_t old_ns =
      read_ns - (span_ns / 4 * 3 < POSSIBLE_DELAY_NS ? span_ns / 4 * 3 : POSSIBLE_DELAY_NS);
  int64_t recent_ns = read_ns - (span_ns / 2 < LIKELY_DELAY_NS ? span_ns / 2 : LIKELY_DELAY_NS);
  if (fault && timeline_fault_was_on(fault, recent_ns, read_ns))
    recent_ns = fault->healed_ns ?: read_ns;
  if (!check->weaker.has_loss && blamed->invoke_time_ns < recent_ns &&
      count_lost_before(history, recent_ns, read_ns) == 0)
    json_object_set_new(losses, "may_be_delayed", json_true());
  else if (focus_is_plain_read(timeline, check) && blamed->invoke_time_ns < old_ns &&
           count_lost_before(history, old_ns, read_ns) == 0)
    json_object_set_new(losses, "reads_lagged", json_true());
}

bool losses_are_only_at_laggards(const json_t *losses) {
  return document_integer(losses, "lost", 0) == document_integer(losses, "lost_at_some_nodes", 0) &&
         !json_object_get(losses, "gap_at");
}

bool losses_are_certain(const json_t *losses) {
  if (json_object_get(losses, "gap_at"))
    return true;
  return !losses_are_only_at_laggards(losses) && !json_object_get(losses, "may_be_delayed") &&
         !json_object_get(losses, "reads_lagged");
}

const char *losses_title(const json_t *losses, bool has_two_writers) {
  if (document_integer(losses, "lost", 0) == 0)
    return NULL;
  if (has_two_writers || losses_are_certain(losses))
    return LOST_DATA;
  return json_object_get(losses, "may_be_delayed") ? NULL : LOST_OR_DELAYED_DATA;
}

static void withdraw(enum guarantee *level, bool fails) {
  *level = fails || *level == GUARANTEE_FAILS ? GUARANTEE_FAILS : GUARANTEE_UNDECIDED;
}

static bool has_removal(const struct history *counterexample) {
  for (size_t i = 0; counterexample && i < counterexample->count; i++)
    if (is_removal(&counterexample->operations[i]))
      return true;
  return false;
}

/* A write that is missed and soon overwritten looks lost in the history, even if it was only late. The final
 * read includes data that is never overwritten, so a complete one knows better. If the writes alone are not
 * linearizable, a later one has built on the loss. */
static void withdraw_loss(const json_t *losses, struct check_result *check) {
  const bool is_all_back = document_integer(losses, "acknowledged", 0) > 0 &&
                           document_integer(losses, "lost", 0) + document_integer(losses, "unread", 1) == 0;
  const bool claims_loss = check->weaker.has_loss || anomaly_is_loss(check->anomaly);
  if (!is_all_back || !claims_loss || check->weaker.writes != GUARANTEE_HOLDS)
    return;
  /* Only some workloads remove such data, so it need not show a lost removal. */
  if (has_removal(check->counterexample))
    return;
  check->anomaly = anomaly_without_loss(check->anomaly);
  check->weaker.has_loss = false;
  check_result_set_findings(check,
                            "Acknowledged data was missing for a while, but the final read lacks nothing.");
}

void losses_correct_levels(const json_t *losses, struct check_result *check) {
  struct weaker *weaker = &check->weaker;
  withdraw_loss(losses, check);
  const bool fails = losses_are_certain(losses) || check->verdict == VERDICT_VALID;
  if (!losses_title(losses, false) || consistency_is_invariant(check->consistency))
    return;
  if (weaker->findings && (weaker->writes != GUARANTEE_FAILS || weaker->sequential == GUARANTEE_HOLDS))
    check_result_set_findings(
        check, fails ? "The run's final read lacks acknowledged data. " NO_LEVEL_FOR_LOSS
                     : "The run's final read lacks acknowledged data, so no weaker guarantee is confirmed.");
  weaker->has_loss = true;
  weaker->stale_ns = 0;
  withdraw(&weaker->writes, fails);
  withdraw(&weaker->stale, fails);
  withdraw(&weaker->ordered_sequential, fails);
  withdraw(&weaker->sequential, fails);
  withdraw(&weaker->eventual, fails);
  check->strongest_levels = 0;
  for (size_t rank = 0; rank < ARRAY_SIZE(check->levels); rank++)
    withdraw(&check->levels[rank], fails);
}

const char *losses_anomaly(const struct check_result *check) {
  return check->weaker.has_loss && anomaly_is_staleness(check->anomaly) ? NULL : check->anomaly;
}
