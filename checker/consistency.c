/* consistency.c: check_history(), which checks a history at the level that it specifies. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "checker/anomaly/anomaly.h"
#include "checker/fs/counterexample/counterexample.h"
#include "checker/transactions/transactions.h"
#include "checker/weaker.h"
#include "histories/transaction.h"

static int check_unchanged(const struct history *history, const struct check_options *options,
                           struct check_result *result, struct error *error) {
  return check_and_claim(history, options, result, NULL, error);
}

static int check_file_system(const struct history *history, const struct check_options *options,
                             struct check_result *result, struct error *error) {
  if (consistency_check_model(history->conventions.consistency, "fs", error) != 0)
    return ERR_BAD_INPUT;
  bool *observes = xmalloc(history->count + 1);
  for (size_t i = 0; i < history->count; i++)
    observes[i] = history->operations[i].outcome == OUTCOME_FAIL ||
                  !operation_is_mutation(history->operations[i].arguments->kind);
  const int status = rewrite_and_check(history, observes, check_unchanged, options, result, error);
  free(result->hints); /* A stale read need not agree with the commit index that it reports. */
  result->hints = NULL;
  free(observes);
  return status;
}

/* Histories of calls apply the level themselves, because only their model knows the reads. */
static int check_at_level(const struct history *history, const struct check_options *options,
                          struct check_result *result, struct error *error) {
  const bool is_rewritten =
      consistency_is_weak(history->conventions.consistency) && text_equal(history->model, text_of("fs"));
  *result = (struct check_result){0};
  return (is_rewritten ? check_file_system : check_unchanged)(history, options, result, error);
}

/* Returns true if the history is valid with a smaller bound, which leaves far fewer operations concurrent. */
static bool holds_with_smaller_bound(const struct history *history, struct check_options options,
                                     struct check_result *result) {
  const int64_t bound_ns = history->conventions.consistency.bound_ns;
  const int64_t smaller_ns[] = {1, bound_ns / 100 + 1};
  struct error error;
  options.minimise = options.surveys = false;
  options.time_budget_ns = options.time_budget_ns / 4 + 1;
  for (size_t i = 0; i < ARRAY_SIZE(smaller_ns); i++) {
    const struct history stricter =
        history_at_level(history, (struct consistency){CONSISTENCY_STALE, smaller_ns[i]});
    if (check_at_level(&stricter, &options, result, &error) == 0 && result->verdict == VERDICT_VALID)
      return true;
    check_result_free(result);
  }
  return false;
}

static int check_stale(const struct history *history, struct check_options options,
                       struct check_result *result, struct error *error) {
  const struct consistency consistency = history->conventions.consistency;
  const int64_t start_ns = time_monotonic_ns(), span_ns = history_span_ns(history);
  if (history_check_timed(history, error) != 0)
    return ERR_BAD_INPUT;
  const bool holds = !options.program && holds_with_smaller_bound(history, options, result);
  const int64_t used_ns = time_monotonic_ns() - start_ns;
  options.time_budget_ns = used_ns < options.time_budget_ns ? options.time_budget_ns - used_ns : 1;
  const int status = holds ? 0 : check_at_level(history, &options, result, error);
  result->seconds = (holds ? 0 : result->seconds) + (double)used_ns / (double)NS_PER_S;
  if (status == 0 && history->clock.unit_ns > 1)
    warnings_add(
        &result->warnings,
        "the times have fractions, so their unit was taken to be %s; if that is wrong, write them as integer nanoseconds",
        consistency_bound(history->clock.unit_ns).text);
  if (status == 0 && result->verdict == VERDICT_VALID && span_ns > 0 && span_ns <= consistency.bound_ns)
    warnings_add(
        &result->warnings,
        "the history spans only %s, so no read can violate %s by its age; integer times are taken as nanoseconds",
        consistency_bound(span_ns).text, consistency_name(consistency).text);
  return status;
}

/* Returns true if the violation may be due to the order that the reader gave to a drain's set. */
static bool blames_made_up_order(const struct history *history, const struct check_result *result) {
  if (history->unordered_line == 0 || result->verdict != VERDICT_INVALID || !result->model ||
      model_named(text_of(result->model)) != MODEL_QUEUE ||
      (result->anomaly && strcmp(result->anomaly, anomaly_name(ANOMALY_OUT_OF_ORDER)) != 0))
    return false;
  const struct history *blamed = result->counterexample ?: history;
  for (size_t i = 0; i < blamed->count; i++)
    if (function_named(blamed->operations[i].arguments->function) == FUNCTION_DRAIN &&
        blamed->operations[i].outcome == OUTCOME_OK)
      return true;
  return false;
}

int check_history(const struct history *history, const struct check_options *options,
                  struct check_result *result, struct error *error) {
  const struct check_options given = check_options_with_defaults(options);
  const int64_t deadline_ns = time_monotonic_ns() + given.time_budget_ns;
  if (!given.program && !given.object_model && history_has_lists(history))
    return check_transactions(history, &given, result, error);
  *result = (struct check_result){0};
  if (history->lacks_invocations && (given.program || given.object_model || history->model.data))
    return error_set(error, ERR_BAD_INPUT,
                     "the history has no invocations, which only the model list-append allows; record them");
  const int status = history->conventions.consistency.level == CONSISTENCY_STALE
                         ? check_stale(history, given, result, error)
                         : check_at_level(history, &given, result, error);
  if (status == 0 && blames_made_up_order(history, result)) {
    check_result_free(result);
    return error_set(error, ERR_BAD_INPUT,
                     "line %" PRIu32 ": a drain returned a set, so a violation of the order of its "
                     "items proves nothing; record them as a vector, [1 2], or pass --model unordered-queue",
                     history->unordered_line);
  }
  result->consistency = history->conventions.consistency;
  if (status == 0 && result->verdict == VERDICT_INVALID && given.weaker_budget_ns > 0 && !given.program) {
    const int64_t end_ns = time_monotonic_ns() + given.weaker_budget_ns;
    weaker_find(history, check_at_level, &given, end_ns < deadline_ns ? end_ns : deadline_ns, result);
  }
  return status;
}
