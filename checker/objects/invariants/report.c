/* report.c: says what a level without an order checked, found and left unchecked. */
#include <inttypes.h>

#include "checker/objects/invariants/invariants.h"

static const char *plural(uint32_t count) {
  return count == 1 ? "" : "s";
}

static void append_if_any(struct bytes *text, uint32_t count, const char *words) {
  if (count > 0)
    bytes_append_format(text, ", %" PRIu32 " %s", count, words);
}

/* Rounds up to three digits. */
static struct consistency_text delay_text(int64_t delay_ns) {
  int64_t step_ns = 1;
  while (delay_ns / step_ns >= 1000)
    step_ns *= 10;
  return delay_ns > STALE_BOUND_MAX_NS ? (struct consistency_text){"over a day"}
                                       : consistency_bound((delay_ns + step_ns - 1) / step_ns * step_ns);
}

static void describe_set(const struct invariant_check *check, bool is_valid, struct bytes *text) {
  const struct read_counts *counts = &check->counts;
  bytes_append_format(text, "Of %" PRIu32 " element%s: %" PRIu32 " lost, %" PRIu32 " stale", counts->elements,
                      plural(counts->elements), counts->lost, counts->stale);
  if (counts->longest_delay_ns > 0)
    bytes_append_format(text, " (longest delay %s)", delay_text(counts->longest_delay_ns).text);
  else if (counts->stale > 0 && history_is_timed(check->history) && clock_is_doubtful(&check->history->clock))
    bytes_append_format(text, " (the delay needs --time-unit)");
  append_if_any(text, counts->diverged, "missing from only some final reads");
  append_if_any(text, counts->duplicated, "duplicated");
  append_if_any(text, counts->unexpected, "unexpected");
  append_if_any(text, counts->unconfirmed, "not confirmed by the last reads");
  bytes_append_format(text, ".");
  if (is_valid && counts->final_reads == 0)
    bytes_append_format(text, " No read was final, so convergence was not checked.");
  else if (is_valid)
    bytes_append_format(text, " Convergence was checked on %" PRIu32 " final read%s.", counts->final_reads,
                        plural(counts->final_reads));
}

static void describe_counter(const struct invariant_check *check, struct bytes *text) {
  const struct read_counts *counts = &check->counts;
  if (invariants_level(check) == CONSISTENCY_BOUNDS)
    bytes_append_format(text,
                        "Of %" PRIu32 " read%s: %" PRIu32
                        " outside the sums of the acknowledged and the attempted adds.",
                        counts->reads, plural(counts->reads), counts->wrong_reads);
  else
    bytes_append_format(
        text, "Of %" PRIu32 " read%s, %" PRIu32 " of them final: %" PRIu32 " wrong. The others may lag.",
        counts->reads, plural(counts->reads), counts->final_reads, counts->wrong_reads);
}

static void describe_bank(const struct invariant_check *check, struct bytes *text) {
  const struct read_counts *counts = &check->counts;
  bytes_append_format(text,
                      "Of %" PRIu32 " read%s: %" PRIu32
                      " bad. Each was checked only for unknown accounts, null%s balances and the total",
                      counts->reads, plural(counts->reads), counts->wrong_reads,
                      invariants_level(check) == CONSISTENCY_BALANCES ? " or negative" : "");
  if (check->objects->part_count == 1)
    bytes_append_format(text, " %s", total_text(check->bank_total).text);
  bytes_append_format(text, "%s. The effects of transfers were not checked.",
                      check->infers_total ? ", which is the sum of the first read (--initial sets it)" : "");
}

static const char *why_vacuous(const struct invariant_check *check) {
  const enum object_kind kind = check->objects->model->entry->kind;
  if (kind == OBJECT_IDS)
    return "nothing to check: fewer than two ids were generated";
  if (check->counts.reads == 0)
    return "nothing to check: no read succeeded";
  if (kind == OBJECT_BANK)
    return "nothing to check: no read has any account";
  if (check->counts.final_reads == 0 && final_reads_were_intended(&check->finals))
    return "convergence was not checked: no final read succeeded";
  if (kind == OBJECT_SET)
    return "nothing to check: the last reads have no element, and none was due";
  return "convergence was not checked: no read follows the last add; --consistency bounds checks the other reads";
}

static void add_warnings(const struct invariant_check *check, struct warnings *warnings) {
  const uint32_t failed = check->finals.failed, unread = check->counts.unread_keys;
  warnings_add_all(warnings, &check->warnings, NULL);
  if (failed > 0)
    warnings_add(warnings, WARNING_FAILED_FINAL_READS,
                 "%" PRIu32 " final read%s did not succeed, so a node may not have converged", failed,
                 plural(failed));
  if (check->keys_without_final > 0)
    warnings_add(
        warnings, WARNING_UNCONFIRMED_CONVERGENCE,
        "%" PRIu32
        " set%s had no final read, so convergence was not checked; wait after the last add, and then read at every node",
        check->keys_without_final, plural(check->keys_without_final));
  else if (check->omits_reader && failed == 0)
    warnings_add(
        warnings, WARNING_UNCONFIRMED_CONVERGENCE,
        "a node or process that read earlier has no final read, so it may not have converged; wait after the last add, and then read at every node");
  if (unread > 0)
    warnings_add(
        warnings, warning_gap_if(is_much_of(unread, check->objects->part_count), WARNING_UNREAD_WRITES),
        "%" PRIu32 " key%s had writes but no read that this level can check", unread, plural(unread));
  for (enum known_function function = 0; function < FUNCTION_OTHER; function++) {
    const enum returns meaning = check->objects->meaning.results[function].meaning;
    if (meaning == RETURNS_CHANGED || meaning == RETURNS_PREVIOUS ||
        (meaning == RETURNS_WRITTEN && check->objects->model->entry->returns_numbers))
      warnings_add(warnings, WARNING_UNCHECKED_RESULTS, "this level does not check the results of %s",
                   function_forms[function].name.data);
  }
}

void invariants_report(const struct invariant_check *check, struct check_result *result) {
  const enum object_kind kind = check->objects->model->entry->kind;
  struct bytes text = {0};
  result->consistency = check->history->conventions.consistency;
  result->counts = check->counts;
  if (result->verdict == VERDICT_VACUOUS || result->verdict == VERDICT_UNKNOWN) {
    result->explanation =
        xstrdup(result->verdict == VERDICT_VACUOUS
                    ? why_vacuous(check)
                    : "the final reads are within their bounds, but the adds of unknown outcome "
                      "have too many different sums; use smaller amounts");
    return;
  }
  if (kind == OBJECT_SET)
    describe_set(check, result->verdict == VERDICT_VALID, &text);
  else if (kind == OBJECT_COUNTER)
    describe_counter(check, &text);
  else if (kind == OBJECT_IDS)
    bytes_append_format(&text, "Of %" PRIu32 " ids: %" PRIu32 " repeated. Their order was not checked.",
                        check->counts.reads, check->counts.wrong_reads);
  else
    describe_bank(check, &text);
  check_result_set_findings(result, (const char *)text.data);
  bytes_free(&text);
  if (result->verdict == VERDICT_VALID)
    add_warnings(check, &result->warnings);
}
