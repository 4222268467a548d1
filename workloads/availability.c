#include "workloads/availability.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "workloads/generator.h"

const char *availability_rule_name(enum availability_rule rule) {
  static const char *const names[AVAILABILITY_RULES] = {[AVAILABILITY_RESPONSE_TIME] = "answer-time",
                                                        [AVAILABILITY_ERRORS] = "errors",
                                                        [AVAILABILITY_TRANSFER] = "hand-over"};
  return names[rule];
}

/* -- Checking the bounds --------------------------------------------------------------------------------- */

bool availability_is_refusal(const struct operation *operation) {
  const enum answer_code code = operation->answer->code;
  if (operation->outcome != OUTCOME_FAIL || code == ANSWER_DECLARED)
    return false;
  return operation->arguments->kind == OPERATION_CALL
             ? !operation_observes_state(operation) &&
                   (operation->arguments->role != CALL_BY_NAME ||
                    !is_model_error(operation_output(operation))) &&
                   !text_equal(operation_output(operation), text_of("\"unsupported\""))
             : code == ANSWER_NOT_PRIMARY || code == ANSWER_OVERLOADED || code == ANSWER_REFUSED;
}

/* A lock's "lapse" is a synthetic operation (leases.h) that no client waits for, so it is always exempt. */
static bool is_exempt(const struct availability_periods *periods, const struct operation *operation) {
  const struct arguments *args = operation->arguments;
  return (args->kind == OPERATION_CALL && text_equal(args->function, text_of("lapse"))) ||
         (periods->exempt && periods->exempt(periods->context, operation));
}

static int64_t transfers_overlapped(const struct availability_periods *periods, int64_t from_ns,
                                    int64_t to_ns) {
  int64_t met = 0;
  for (size_t i = 0; i < periods->transfer_count; i++)
    met += periods->transfers[i].from_ns <= to_ns && from_ns <= periods->transfers[i].to_ns;
  return met;
}

/* Returns the time bound for an operation that overlaps this many transfers. Saturates, because a bound may
 * be INT64_MAX for "none". */
static int64_t allowed_ns(const struct availability_bounds *bounds, int64_t transfers) {
  int64_t allowed;
  if (__builtin_mul_overflow(bounds->transfer_ns, transfers, &allowed) ||
      __builtin_add_overflow(bounds->answer_ns, allowed, &allowed))
    return INT64_MAX;
  return allowed;
}

static void count_against(struct availability_tally *tally, const struct availability_tally *one) {
  if (tally->count == 0)
    *tally = *one;
  tally->count++;
}

static void judge_operation(const struct operation *operation, size_t position, int64_t period_end_ns,
                            const struct availability_periods *periods,
                            const struct availability_bounds *bounds, struct availability_result *result) {
  const bool ended = operation->complete_event != NO_EVENT && operation->complete_time_ns <= period_end_ns;
  const int64_t until_ns = ended ? operation->complete_time_ns : period_end_ns;
  const int64_t waited_ns = until_ns - operation->invoke_time_ns;
  const bool unknown = ended && operation->outcome == OUTCOME_INFO,
             refused = ended && availability_is_refusal(operation);
  result->judged++;
  result->unknown += unknown;
  result->refused += refused;
  if (waited_ns > result->slowest_ns)
    result->slowest_ns = waited_ns;
  if (waited_ns <= bounds->answer_ns && !unknown && !refused)
    return;
  const int64_t met = transfers_overlapped(periods, operation->invoke_time_ns, until_ns);
  const struct availability_tally one = {
      .first = position, .waited_ns = waited_ns, .allowed_ns = allowed_ns(bounds, met)};
  if (waited_ns > one.allowed_ns)
    count_against(&result->promises[AVAILABILITY_RESPONSE_TIME], &one);
  if (unknown || refused)
    count_against(&result->promises[met > 0 ? AVAILABILITY_TRANSFER : AVAILABILITY_ERRORS], &one);
}

bool availability_judge(const struct history *history, const struct availability_periods *periods,
                        const struct availability_bounds *bounds, struct availability_result *result) {
  assert(bounds->answer_ns >= 0 && bounds->transfer_ns >= 0);
  *result = (struct availability_result){0};
  size_t position = 0;
  for (size_t i = 0; i < periods->period_count; i++) {
    const struct availability_span period = periods->periods[i];
    assert(i == 0 || periods->periods[i - 1].to_ns <= period.from_ns);
    for (; position < history->count && history->operations[position].invoke_time_ns <= period.to_ns;
         position++) {
      const struct operation *operation = &history->operations[position];
      if (operation->invoke_time_ns >= period.from_ns && !is_exempt(periods, operation))
        judge_operation(operation, position, period.to_ns, periods, bounds, result);
    }
  }
  bool kept = true;
  for (enum availability_rule rule = 0; rule < AVAILABILITY_RULES; rule++) {
    struct availability_tally *tally = &result->promises[rule];
    tally->broken = tally->count > (rule == AVAILABILITY_ERRORS ? bounds->errors : 0);
    kept = kept && !tally->broken;
  }
  return kept;
}

/* -- Explaining a violation ------------------------------------------------------------------------------ */

void availability_explain(const struct history *history, const struct availability_bounds *bounds,
                          const struct availability_result *result, enum availability_rule rule,
                          int64_t origin_ns, char *out, size_t size) {
  const struct availability_tally *tally = &result->promises[rule];
  assert(tally->broken);
  const struct operation *first = &history->operations[tally->first];
  char what[128], printed[AVAILABILITY_TEXT_SIZE / 2];
  if (rule == AVAILABILITY_RESPONSE_TIME)
    snprintf(what, sizeof what, "took too long");
  else if (rule == AVAILABILITY_ERRORS)
    snprintf(what, sizeof what, "ended unknown or refused (%" PRIu64 " allowed)", bounds->errors);
  else
    snprintf(what, sizeof what, "ended unknown or refused during a planned leadership transfer");
  operation_print(first, printed, sizeof printed);
  snprintf(out, size,
           "in the fault-free period %" PRIu64 " of %" PRIu64
           " operations %s; the first, invoked at %.3f s by process %" PRId64
           ", waited %.1f ms (bound %.1f ms): %s",
           tally->count, result->judged, what, (double)(first->invoke_time_ns - origin_ns) / NS_PER_S,
           first->process, (double)tally->waited_ns / NS_PER_MS, (double)tally->allowed_ns / NS_PER_MS,
           printed);
}
