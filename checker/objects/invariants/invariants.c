#include "checker/objects/invariants/invariants.h"

#include <inttypes.h>
#include <stdlib.h>

#include "checker/common/example.h"

void invariants_warn(struct invariant_check *check, enum warning_code code, const struct call *call,
                     const char *text) {
  for (size_t i = 0; i < check->warnings.count; i++)
    if (strstr(check->warnings.all[i], text))
      return;
  warnings_add(&check->warnings, code, "index %" PRIu64 ": %s",
               check->history->operations[call->operation].invoke_index, text);
}

void invariants_refuse(struct invariant_check *check, const struct call *call, const char *fault) {
  if (check->malformed.code == 0)
    error_set(&check->malformed, ERR_BAD_INPUT, "index %" PRIu64 ": %s",
              check->history->operations[call->operation].invoke_index, fault);
}

struct part_verdict invariants_check_part(struct invariant_check *check, const struct object_calls *part,
                                          struct reason *reason) {
  const enum object_kind kind = check->objects->model->entry->kind;
  assert(kind == OBJECT_SET || kind == OBJECT_COUNTER || kind == OBJECT_BANK || kind == OBJECT_IDS);
  if (kind == OBJECT_IDS)
    return check_unique_ids(check, part, reason);
  if (kind == OBJECT_BANK)
    return check_bank_reads(check, part, reason);
  const bool is_eventual = invariants_level(check) == CONSISTENCY_EVENTUAL;
  if (is_eventual)
    final_reads_find(&check->finals, check->history, check->objects, part);
  check->counts.final_reads += check->finals.count;
  const struct part_verdict found =
      (kind == OBJECT_SET ? check_set_elements : check_counter_reads)(check, part, reason);
  if (reason && is_eventual && !check->finals.are_marked &&
      (found.anomaly == ANOMALY_LOST_WRITE || found.anomaly == ANOMALY_DIVERGENCE))
    reason_append(
        reason,
        "\nNo read is marked as final. If the test did not wait before its last reads, this may be a delay.");
  return found;
}

static bool has_write(const struct object_calls *part) {
  for (const struct call *call = part->calls + part->given; call < part->calls + part->count; call++)
    if (call->effect != EFFECT_NONE && call->outcome == OUTCOME_OK)
      return true;
  return false;
}

int invariants_decide(struct invariant_check *check, struct decision *decision, struct error *error) {
  /* The verdict of the history is the one of the highest rank among its objects. */
  static const int ranks[] = {
      [VERDICT_VACUOUS] = 0, [VERDICT_VALID] = 1, [VERDICT_UNKNOWN] = 2, [VERDICT_INVALID] = 3};
  const struct objects *objects = check->objects;
  int worst = 0;
  *decision = (struct decision){.verdict = VERDICT_VACUOUS, .method = "direct"};
  if (invariants_level(check) == CONSISTENCY_EVENTUAL)
    check->finals = final_reads_make(check->history);
  for (const struct object_calls *part = objects->parts; part < objects->parts + objects->part_count;
       part++) {
    const struct part_verdict found = invariants_check_part(check, part, NULL);
    const int rank = ranks[found.verdict] + (found.anomaly == ANOMALY_LOST_WRITE);
    check->counts.unread_keys +=
        found.verdict == VERDICT_VACUOUS && objects->model->entry->kind != OBJECT_IDS && has_write(part);
    if (invariants_level(check) == CONSISTENCY_EVENTUAL && found.verdict == VERDICT_VALID) {
      check->keys_without_final += check->finals.count == 0;
      if (!check->omits_reader && check->finals.count > 0 && !check->history->conventions.is_of_run)
        check->omits_reader = final_reads_omit_reader(&check->finals, check->history, part);
    }
    if (rank > worst) {
      worst = rank;
      decision->verdict = found.verdict;
      decision->failed = found.verdict == VERDICT_INVALID ? part : NULL;
    }
  }
  /* A key that was read only at the end shows one state, so it is enough that some key shows two. */
  if (check->first_balances && !check->has_changed_balances)
    invariants_warn(
        check, warning_gap_if(!history_is_example(check->history), WARNING_NOTHING_OBSERVED),
        check->first_balances,
        "no read has other balances than this one, so no transfer was observed and the verdict says little");
  return check->malformed.code == 0 ? 0 : error_set(error, ERR_BAD_INPUT, "%s", check->malformed.message);
}

void invariant_check_free(struct invariant_check *check) {
  final_reads_free(&check->finals);
  warnings_free(&check->warnings);
  free(check->elements);
}
