#include "checker/fs/check_file_system.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "checker/anomaly/survey.h"
#include "checker/common/components.h"
#include "checker/common/events.h"
#include "checker/common/intern.h"
#include "checker/common/rewrite.h"
#include "checker/fs/commit_order.h"
#include "checker/fs/counterexample/counterexample.h"
#include "checker/fs/pool.h"
#include "checker/fs/replay/replay.h"

/* -- Input validation ------------------------------------------------------------------------------------ */

static int validate_batch(const struct operation *operation, struct error *error) {
  const struct arguments *args = operation->arguments;
  for (size_t i = 0; i < args->item_count; i++) {
    enum operation_kind kind = args->items[i].kind;
    if (!operation_is_mutation(kind) || kind == OPERATION_BATCH || kind == OPERATION_ADD_BLOCK) {
      return error_set(error, ERR_BAD_INPUT,
                       "index %" PRIu64 ": a batch cannot contain %s; remove it from the history",
                       operation->invoke_index, operation_name(kind));
    }
  }
  return 0;
}

/* Returns true if the operation is a mutation that has an op id and that the checker does not ignore. */
static bool has_op_id(const struct operation *operation) {
  return operation->op_id != 0 && operation_is_mutation(operation->arguments->kind) &&
         operation_matters(operation);
}

static int validate_op_ids(const struct history *history, struct error *error) {
  struct key_table ids = {0};
  int status = 0;
  for (size_t i = 0; i < history->count && status == 0; i++) {
    const struct operation *operation = &history->operations[i];
    if (!has_op_id(operation))
      continue;
    uint32_t *first = key_table_place(&ids, operation->op_id);
    if (*first != NONE) {
      status = error_set(error, ERR_BAD_INPUT,
                         "index %" PRIu64 " and index %" PRIu64 " have the same op id %" PRIu64
                         "; every mutation needs a unique one",
                         history->operations[*first].invoke_index, operation->invoke_index, operation->op_id);
    }
    *first = (uint32_t)i;
  }
  key_table_free(&ids);
  return status;
}

/* Returns true if the op id is higher than the previous one of the same client (the upper 32 bits). If this
 * holds for all ids, they are unique. */
static bool counts_up(struct key_table *clients, uint64_t op_id) {
  uint32_t *latest = key_table_place(clients, op_id >> 32);
  const uint32_t number = (uint32_t)op_id;
  const bool higher = (*latest == NONE || number > *latest) && number != NONE;
  *latest = number;
  return higher;
}

static int validate(const struct history *history, struct error *error) {
  struct key_table clients = {0};
  bool ascending = true;
  int status = 0;
  for (size_t i = 0; i < history->count && status == 0; i++) {
    const struct operation *operation = &history->operations[i];
    if (!operation_is_mutation(operation->arguments->kind) || !operation_matters(operation))
      continue;
    status = validate_batch(operation, error);
    if (status == 0 && operation->arguments->kind == OPERATION_ADD_BLOCK && operation->op_id == 0) {
      status = error_set(error, ERR_BAD_INPUT,
                         "index %" PRIu64 ": an add-block needs an op id, which identifies its block",
                         operation->invoke_index);
    }
    ascending = ascending && (operation->op_id == 0 || counts_up(&clients, operation->op_id));
  }
  key_table_free(&clients);
  return status != 0 || ascending ? status : validate_op_ids(history, error);
}

struct check {
  const struct history *history;
  const struct check_options *options; /* with default budgets filled in */
  struct check_result *result;
  struct claim claim;
  struct components components;
  bool classifies; /* a violation gets its name and remarks */
  bool is_of_part; /* for a survey, which needs no linearization */
  int64_t start_ns, deadline_ns;
};

/* ---- The result ---- */

static void explain_unknown(struct check *check, const struct pool_verdict *found, uint32_t components) {
  struct bytes text = {0};
  bytes_append_format(&text,
                      "the budget ran out before the search finished: %u of %u parts are "
                      "undecided; the first %u of %u events are valid",
                      found->undecided, components, found->proved_events, check->history->event_count);
  bytes_append_u8(&text, 0);
  check->result->explanation = (char *)text.data;
}

/* Makes the counterexample self-contained. If its explanation is then not confirmed on the whole history, or
 * it has more than COUNTEREXAMPLE_LARGE operations, tries the solver for a better one. If the explanation is
 * still not confirmed, falls back to minimise_by_weakening(). */
static void improve_counterexample(struct check *check, const struct failure *failure) {
  make_self_contained(failure, check->result, &check->claim);
  const int64_t time_ns =
      check->options->minimise_time_ns > 0 ? check->options->minimise_time_ns : CORE_TIME_NS;
  if (check->claim.kind != CLAIM_WINDOW &&
      (!check->claim.is_confirmed || check->result->counterexample->count > COUNTEREXAMPLE_LARGE)) {
    try_solver_core(failure, time_running_ns() + time_ns, check->result, &check->claim);
    if (check->claim.kind == CLAIM_WINDOW)
      make_self_contained(failure, check->result, &check->claim);
  }
  if (!check->claim.is_confirmed)
    minimise_by_weakening(failure, check->options, check->result, &check->claim);
}

static void conclude(struct check *check, const struct components *components,
                     const struct pool_verdict *found) {
  struct check_result *result = check->result;
  static const char *const passes[] = {
      [PASS_TIMELY] = "timely", [PASS_LOCAL] = "local", [PASS_EXACT] = "exact"};
  result->method = found->method;
  result->pass = strcmp(found->method, "search") == 0 ? passes[found->pass] : NULL;
  result->counters.components = components->count;
  result->peak_bytes = found->peak_bytes;
  result->seconds = time_seconds_since(check->start_ns);
  if (found->failed != NONE) {
    result->verdict = VERDICT_INVALID;
    const uint32_t first = components->first[found->failed];
    const uint32_t count = components->first[found->failed + 1] - first;
    const struct failure failure = {check->history, components->positions + first, count, found->failed_event,
                                    &found->found};
    minimise(&failure, check->options, result, &check->claim);
    if (check->options->minimise)
      improve_counterexample(check, &failure);
    result->roles = roles_of(result->counterexample, check->claim.contradicted);
    result->minimise_seconds = time_seconds_since(check->start_ns) - result->seconds;
  } else if (found->undecided > 0) {
    result->verdict = VERDICT_UNKNOWN;
    result->proved_events = found->proved_events;
    explain_unknown(check, found, components->count);
  } else {
    result->verdict = VERDICT_VALID;
    result->linearization = found->order;
    result->linearization_count = found->order_count;
  }
}

/* Records a valid verdict for an order that was found without a search. Returns false if `order` is NULL. */
static bool accept_order(struct check *check, const char *method, uint32_t *order, size_t order_count,
                         uint64_t peak_bytes) {
  if (order == NULL)
    return false;
  struct check_result *result = check->result;
  result->verdict = VERDICT_VALID;
  result->method = method;
  result->linearization = order;
  result->linearization_count = order_count;
  result->peak_bytes = peak_bytes;
  result->seconds = time_seconds_since(check->start_ns);
  return true;
}

/* Tries to derive a linearization from the commit indices. Returns true on success. */
static bool decide_by_commit_order(struct check *check) {
  if (check->options->ignore_hints)
    return false;
  struct commit_order found;
  order_by_commit_index(check->history, check->start_ns + (check->deadline_ns - check->start_ns) / 2,
                        check->options->memory_budget, &found);
  check->result->hints = found.objection;
  return accept_order(check, "witness", found.order, found.order_count, found.peak_bytes);
}

/* Tries to find a linearization by replay. Returns true on success. */
static bool decide_by_replay(struct check *check) {
  struct replay_result found;
  uint32_t *events = history_events(check->history);
  replay_history(check->history, events, check->history->event_count, check->deadline_ns,
                 check->options->memory_budget, &found);
  free(events);
  if (!accept_order(check, "replay", found.order, found.order_count, found.peak_bytes))
    return false;
  check->result->counters.states = found.replayed;
  return true;
}

/* Returns the component that is not linearizable, or NONE. */
static uint32_t decide_components(struct check *check, const struct components *components) {
  const struct component_pool_options options = {
      .threads = check->options->threads > 0 ? check->options->threads : 1,
      .deadline_ns = check->deadline_ns,
      .memory_limit = check->options->memory_budget,
      .omits_order = check->is_of_part};
  struct pool_verdict found;
  pool_decide(check->history, components, &options, &check->result->counters, &found);
  conclude(check, components, &found);
  search_result_free(&found.found);
  if (found.failed != NONE && check->classifies)
    classify_counterexample(check->history, &check->claim, check->result);
  return found.failed;
}

static void decide_part(void *context, uint32_t part, int64_t deadline_ns, struct check_result *result) {
  const struct check *whole = context;
  const struct components *all = &whole->components;
  struct check check = {.history = whole->history,
                        .options = whole->options,
                        .result = result,
                        .deadline_ns = deadline_ns,
                        .classifies = true,
                        .is_of_part = true};
  uint32_t first[] = {0, all->first[part + 1] - all->first[part]};
  decide_components(&check, &(struct components){1, first, all->positions + all->first[part]});
  free(check.claim.path);
}

static void decide_by_components(struct check *check) {
  components_find(check->history, &check->components);
  const uint32_t failed = decide_components(check, &check->components);
  /* Report wrong commit indices only for a valid history; otherwise the violation explains the mismatch. */
  if (check->result->verdict != VERDICT_VALID) {
    free(check->result->hints);
    check->result->hints = NULL;
  }
  if (failed != NONE && check->options->surveys)
    survey_make(&(struct survey_parts){check->components.count, failed, check, decide_part},
                check->deadline_ns, check->result);
  components_free(&check->components);
}

int check_and_claim(const struct history *history, const struct check_options *options,
                    struct check_result *result, struct claim *claim, struct error *error) {
  assert(history_family(history) == FILE_SYSTEM_FAMILY);
  if (claim)
    *claim = (struct claim){0};
  *result = (struct check_result){0};
  const struct check_options given = check_options_with_defaults(options);
  if (given.initial) {
    return error_set(error, ERR_BAD_INPUT,
                     "a file system always starts empty: an initial value applies only to registers, sets, "
                     "queues and similar models");
  }
  result->model = "fs";
  int status = validate(history, error);
  if (status != 0)
    return status;
  const int64_t start_ns = time_running_ns();
  struct check check = {.history = history,
                        .options = &given,
                        .result = result,
                        .classifies = given.minimise && !claim,
                        .start_ns = start_ns,
                        .deadline_ns = start_ns + given.time_budget_ns};
  const bool usual = given.engine == ENGINE_AUTO;
  if (!usual || (!decide_by_commit_order(&check) && !decide_by_replay(&check)))
    decide_by_components(&check);
  if (claim)
    *claim = check.claim;
  else
    free(check.claim.path);
  return 0;
}

static int check_unchanged(const struct history *history, const struct check_options *options,
                           struct check_result *result, struct error *error) {
  return check_and_claim(history, options, result, NULL, error);
}

int check_file_system(const struct history *history, const struct check_options *options,
                      struct check_result *result, struct error *error) {
  if (!consistency_is_weak(history->conventions.consistency))
    return check_unchanged(history, options, result, error);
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
