#include "checker/fs/counterexample/counterexample.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "checker/common/components.h"
#include "checker/common/names.h"

#define NEAREST_MAX 32 /* maximum number of rejected operations to try, latest first */
#define TIME_MAX_NS NS_PER_S

/* Returns true for a mutation that the system rejected as not executed. Unsupported operations are excluded,
 * because they cannot have taken effect. */
static bool is_refusal(const struct operation *operation) {
  return operation_is_mutation(operation->arguments->kind) && operation->outcome == OUTCOME_FAIL &&
         !answer_is_observation(operation->answer->code) && operation->answer->code != ANSWER_UNSUPPORTED;
}

/* Returns the operation with this invocation index, or NULL. */
static const struct operation *find_operation(const struct history *history, uint64_t index) {
  for (size_t i = 0; i < history->count; i++)
    if (history->operations[i].invoke_index == index)
      return &history->operations[i];
  return NULL;
}

/* The latest rejected operations on related paths that were invoked before the contradicted operation
 * completed. */
struct refusals {
  const struct operation *latest[NEAREST_MAX];
  size_t count;
};

static void find_refusals(const struct history *history, const struct operation *contradicted,
                          struct refusals *refusals) {
  refusals->count = 0;
  for (size_t i = history->count; i-- > 0 && refusals->count < NEAREST_MAX;) {
    const struct operation *operation = &history->operations[i];
    if (is_refusal(operation) && operation->invoke_event < contradicted->complete_event &&
        arguments_related(operation->arguments, contradicted->arguments))
      refusals->latest[refusals->count++] = operation;
  }
}

/* Returns true for the contradicted operation and for operations related to a rejected one. Rejected
 * operations belong to no component, so they may connect several components. */
static bool is_concerned(const struct operation *operation, const struct operation *contradicted,
                         const struct refusals *refusals) {
  bool concerned = operation == contradicted;
  for (size_t i = 0; i < refusals->count && !concerned; i++)
    concerned = arguments_related(operation->arguments, refusals->latest[i]->arguments);
  return concerned;
}

/* Returns the rejected operations and all related components as a history that ends when the contradicted
 * operation completes. */
static struct history *take_past(const struct history *history, const struct operation *contradicted,
                                 const struct refusals *refusals) {
  bool *keep = xcalloc(history->count, sizeof *keep), *open = xcalloc(history->count, sizeof *open);
  struct components components;
  components_find(history, &components);
  for (uint32_t i = 0; i < components.count; i++) {
    const uint32_t *first = &components.positions[components.first[i]],
                   *end = &components.positions[components.first[i + 1]], *at = first;
    while (at < end && !is_concerned(&history->operations[*at], contradicted, refusals))
      at++;
    for (const uint32_t *kept = at < end ? first : end; kept < end; kept++) {
      keep[*kept] = history->operations[*kept].invoke_event < contradicted->complete_event;
      open[*kept] = history->operations[*kept].complete_event > contradicted->complete_event;
      /* Drop an operation that fails after the cut, because leaving it open would allow it to take effect. */
      keep[*kept] &= !open[*kept] || history->operations[*kept].outcome != OUTCOME_FAIL;
    }
  }
  components_free(&components);
  for (size_t i = 0; i < refusals->count; i++)
    keep[refusals->latest[i] - history->operations] = true;
  struct history *past = history_subset(history, keep, open);
  free(keep);
  free(open);
  return past;
}

enum verdict verdict_of_excerpt(const struct history *excerpt) {
  const struct check_options options = {.time_budget_ns = TIME_MAX_NS};
  struct check_result result;
  struct error error;
  const enum verdict verdict =
      check_history(excerpt, &options, &result, &error) == 0 ? result.verdict : VERDICT_UNKNOWN;
  check_result_free(&result);
  return verdict;
}

/* Returns the verdict on `past` when the operations marked in `unknown` are given an unknown outcome. `all`
 * must be true for every operation. */
static enum verdict verdict_with(const struct history *past, const bool *all, const bool *unknown) {
  struct history *tried = history_subset(past, all, unknown);
  const enum verdict verdict = verdict_of_excerpt(tried);
  history_free(tried);
  return verdict;
}

/* Returns the latest rejected operation that would explain the contradicted result if it had taken effect, or
 * NULL. */
static const struct operation *find_refusal(const struct history *history,
                                            const struct operation *contradicted) {
  const int64_t end_ns = time_running_ns() + TIME_MAX_NS;
  struct refusals refusals;
  find_refusals(history, contradicted, &refusals);
  if (refusals.count == 0)
    return NULL;
  struct history *past = take_past(history, contradicted, &refusals);
  const size_t count = past->count;
  bool *all = xmalloc(count + 1), *unknown = xcalloc(count + 1, sizeof *unknown);
  const struct operation *found = NULL;
  memset(all, true, count + 1);
  /* If `past` were already valid, every rejected operation would appear to explain it. */
  const bool is_invalid = verdict_with(past, all, unknown) == VERDICT_INVALID;
  for (size_t i = count; is_invalid && i-- > 0 && !found && time_running_ns() < end_ns;) {
    unknown[i] = is_refusal(&past->operations[i]);
    if (unknown[i] && verdict_with(past, all, unknown) == VERDICT_VALID)
      found = find_operation(history, past->operations[i].invoke_index);
    unknown[i] = false;
  }
  free(all);
  free(unknown);
  history_free(past);
  return found;
}

const struct operation *refusal_add_note(const struct history *history, uint64_t contradicted,
                                         struct check_result *result) {
  const struct operation *operation = find_operation(history, contradicted);
  const struct operation *refusal = operation ? find_refusal(history, operation) : NULL;
  if (!refusal)
    return NULL;
  char name[400], answer[100];
  struct bytes text = {0};
  arguments_print(refusal->arguments, name, sizeof name);
  answer_print(refusal->arguments->kind, refusal->answer, answer, sizeof answer);
  bytes_append_format(&text,
                      "%s\n"
                      "%s (index %" PRIu64
                      ") returned %s: if it took effect anyway, that explains the result",
                      result->explanation, name, refusal->invoke_index, answer);
  bytes_append_u8(&text, 0);
  free(result->explanation);
  result->explanation = (char *)text.data;
  return refusal;
}
