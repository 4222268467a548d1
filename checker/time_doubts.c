#include "checker/time_doubts.h"

#include <inttypes.h>
#include <sys/param.h>

#include "checker/common/example.h"

struct time_doubts {
  const struct history *history;
  history_checker *check;
  struct check_options options;
  int64_t deadline_ns;
  struct check_result *result;
  struct error *error;
};

static int refuse(struct time_doubts *doubts, const char *refusal) {
  check_result_free(doubts->result);
  return error_set(doubts->error, ERR_BAD_INPUT, "%s", refusal);
}

/* With `takes_evidence`, the result gets the certificate or the counterexample of the other reading. */
static int confirm(struct time_doubts *doubts, const struct history *reading, const char *refusal,
                   bool takes_evidence) {
  struct check_result *result = doubts->result, other = {0};
  struct error ignored;
  const int64_t left_ns = doubts->deadline_ns - time_running_ns();
  struct check_options options = doubts->options;
  options.minimise &= takes_evidence;
  options.surveys &= takes_evidence;
  options.time_budget_ns = left_ns > 0 ? left_ns : 1;
  if (result->verdict == VERDICT_UNKNOWN)
    return 0;
  if (doubts->check(reading, &options, &other, &ignored) != 0)
    return refuse(doubts, refusal);
  const bool agrees = other.verdict == result->verdict;
  if (other.verdict == VERDICT_UNKNOWN)
    warnings_add(&other.warnings, WARNING_DOUBTFUL_ORDER, "a second reading stayed undecided: %s", refusal);
  if (other.verdict == VERDICT_UNKNOWN || (agrees && takes_evidence)) {
    other.consistency = result->consistency;
    other.seconds += result->seconds;
    check_result_free(result);
    *result = other;
    return 0;
  }
  check_result_free(&other);
  return agrees ? 0 : refuse(doubts, refusal);
}

/* A coarser unit makes every read staler. */
static int confirm_unit(struct time_doubts *doubts) {
  const struct history_clock *clock = &doubts->history->clock;
  const bool is_valid = doubts->result->verdict == VERDICT_VALID;
  const enum time_unit unit = is_valid ? clock->coarsest : clock->finest;
  if (doubts->result->consistency.level != CONSISTENCY_STALE || unit == clock->unit)
    return 0;
  const struct history reading = history_in_unit(doubts->history, unit);
  struct error refusal;
  error_set(
      &refusal, ERR_BAD_INPUT,
      "the verdict depends on the unit of the times, which may be from %s to %s; pass --time-unit with s, ms, us or ns",
      time_unit_name(clock->finest), time_unit_name(clock->coarsest));
  return confirm(doubts, &reading, refusal.message, is_valid);
}

/* Of the levels with sessions, only ordered-sequential also depends on the order between processes. */
static int confirm_without_real_time(struct time_doubts *doubts, const char *refusal) {
  if (doubts->result->verdict != VERDICT_INVALID ||
      doubts->result->consistency.level != CONSISTENCY_ORDERED_SEQUENTIAL)
    return 0;
  const struct history reading =
      history_at_level(doubts->history, (struct consistency){.level = CONSISTENCY_SEQUENTIAL});
  return confirm(doubts, &reading, refusal, true);
}

static int confirm_order(struct time_doubts *doubts) {
  const struct other_times *other = doubts->history->other_times;
  if (!other || (other->only_widens && doubts->result->verdict != VERDICT_INVALID))
    return 0;
  struct history *reading = history_by_other_times(doubts->history, other);
  int status = 0;
  if (!consistency_needs_processes(doubts->result->consistency) ||
      (reading->sessionless_line == 0 && reading->clock.tied_line == 0))
    status = confirm(doubts, reading, other->refusal, false);
  else
    status = confirm_without_real_time(doubts, other->refusal);
  history_free(reading);
  return status;
}

/* Only a violation counts here: an order that stays undecided leaves the pass that the records allow. */
static bool violates(const struct time_doubts *doubts, struct consistency level) {
  const struct history recorded = history_at_level(doubts->history, level);
  struct history *reading = history_by_other_times(&recorded, recorded.process_order);
  struct check_options options = doubts->options;
  struct check_result other = {0};
  struct error ignored;
  options.minimise = options.surveys = false;
  /* The search without real time can be far harder than the first one, and a correct history pays for it. */
  const int64_t allowed_ns = NS_PER_S + (int64_t)(4 * doubts->result->seconds * (double)NS_PER_S);
  options.time_budget_ns = MAX(MIN(doubts->deadline_ns - time_running_ns(), allowed_ns), 1);
  const bool is_invalid =
      doubts->check(reading, &options, &other, &ignored) == 0 && other.verdict == VERDICT_INVALID;
  check_result_free(&other);
  history_free(reading);
  return is_invalid;
}

/* With real time, only one process at each tick can keep its order (histories/time/sort.c). Without it, all
 * can, so the second check finds a process that misses its own write. */
static int confirm_process_order(struct time_doubts *doubts) {
  const struct history *history = doubts->history;
  const struct consistency level = history->conventions.consistency;
  if (!history->process_order || doubts->result->verdict != VERDICT_VALID ||
      consistency_is_weak(doubts->result->consistency))
    return 0;
  if (violates(doubts, level) || violates(doubts, (struct consistency){CONSISTENCY_SEQUENTIAL}))
    return refuse(doubts, history->process_order->refusal);
  return 0;
}

static int confirm_ties(struct time_doubts *doubts) {
  const uint32_t line = doubts->history->clock.tied_line;
  if (line == 0)
    return 0;
  struct error refusal;
  error_set(
      &refusal, ERR_BAD_INPUT,
      "line %" PRIu32
      ": several processes end one operation and begin the next at this time, and a violation may depend on their order; record finer times, or check the levels sequential and writes",
      line);
  return confirm_without_real_time(doubts, refusal.message);
}

/* Without invocations, the default level of transactions has sessions only if the file has processes. */
static int confirm_sessions(struct time_doubts *doubts) {
  const struct history *history = doubts->history;
  int status = 0;
  for (const struct member_candidate *candidate = history->candidates; candidate && status == 0;
       candidate = candidate->next) {
    if (candidate->kind != CANDIDATE_PROCESS || doubts->result->verdict != VERDICT_VALID ||
        history->conventions.consistency.level != CONSISTENCY_UNSPECIFIED)
      continue;
    struct history *reading = history_with_candidate(history, candidate);
    status = confirm(doubts, reading, candidate->refusal, false);
    history_free(reading);
  }
  return status;
}

static void add_warnings(const struct history *history, struct check_result *result) {
  const struct history_clock *clock = &history->clock;
  const int64_t bound_ns = result->consistency.bound_ns;
  if (result->consistency.level != CONSISTENCY_STALE)
    return;
  /* With a doubtful unit, a pass was confirmed in the coarsest one. The days of a spreadsheet are coarser
   * still, and end up here. */
  const double span_ns = clock_longest_ns(clock, (double)history_span_ns(history));
  const bool is_gap = !history_is_example(history) || clock_is_doubtful(clock);
  if (result->verdict == VERDICT_VALID && span_ns > 0 && span_ns <= (double)bound_ns)
    warnings_add(&result->warnings, warning_gap_if(is_gap, WARNING_UNTESTED_LEVEL),
                 "the history spans only %s, so no read can violate %s by its age; test for longer%s",
                 consistency_bound((int64_t)span_ns).text, consistency_name(result->consistency).text,
                 clock->source == UNIT_STATED ? "" : ", or name the unit of its times with --time-unit");
  else if (clock->source != UNIT_OF_FORMAT && !clock_is_doubtful(clock) && clock->tick_ns > bound_ns)
    warnings_add(
        &result->warnings, warning_gap_if(is_gap, WARNING_COARSE_TIMES),
        "all times are multiples of %s, so a read can seem staler or fresher by that much; record finer times",
        consistency_bound(clock->tick_ns).text);
}

int time_doubts_resolve(const struct history *history, history_checker *check,
                        const struct check_options *options, struct check_result *result,
                        struct error *error) {
  const int64_t left_ns = options->time_budget_ns - (int64_t)(result->seconds * (double)NS_PER_S);
  struct time_doubts doubts = {history, check, *options, time_running_ns() + left_ns, result, error};
  doubts.options.weaker_budget_ns = 0;
  int status = confirm_unit(&doubts) ?: confirm_order(&doubts) ?: confirm_process_order(&doubts);
  status = status ?: confirm_ties(&doubts) ?: confirm_sessions(&doubts);
  if (status == 0)
    add_warnings(history, result);
  return status;
}
