#include "checker/transactions/transactions.h"

#include <inttypes.h>
#include <string.h>

#include "checker/anomaly/survey.h"
#include "checker/transactions/census.h"
#include "checker/transactions/example.h"

#define REDUCTION_TIME_NS (2 * NS_PER_S)
/* Fitted to the resident memory of checks with 1 to 500 steps per transaction. */
#define BYTES_PER_TRANSACTION 64u
#define BYTES_PER_BRACKET 48u

struct transactions_check {
  struct dependencies graph;
  const struct check_options *options;
  struct check_result *result;
  enum guarantee of_graph[TRANSACTION_LEVELS]; /* Disregards the flaws */
  bool is_tried[TRANSACTION_LEVELS];
  int64_t deadline_ns;
};

static bool implies(struct consistency strong, struct consistency weak) {
  return consistency_isolation(strong) >= consistency_isolation(weak) &&
         consistency_order(strong) >= consistency_order(weak);
}

/* Returns the first kind of flaw that refutes the result's level, from `kind` on, or FLAW_KINDS. */
static enum flaw_kind next_flaw(const struct transactions_check *check, enum flaw_kind kind) {
  while (kind < FLAW_KINDS &&
         (check->graph.lists.flaws[kind].count == 0 ||
          (kind == FLAW_LOST_APPEND && consistency_order(check->result->consistency) != ORDER_OF_TIME)))
    kind++;
  return kind;
}

/* ---- Deciding ---- */

/* A transaction is one step of the certificate, unless another one commits between its snapshot and its
 * commit. */
static void store_order(const struct transactions_check *check, const struct sorting *sorting,
                        unsigned split) {
  struct check_result *result = check->result;
  const size_t count = check->graph.lists.history->count;
  result->linearization = xmalloc((count + 1) * sizeof *result->linearization);
  if (split)
    result->steps = xmalloc((2 * count + 1) * sizeof *result->steps);
  for (uint32_t i = 0; i < sorting->count; i++) {
    const uint32_t vertex = sorting->order[i], transaction = vertex >> split;
    if (transaction >= count)
      continue;
    if ((vertex & split) == split)
      result->linearization[result->linearization_count++] = transaction;
    if (split && (vertex % 2 == 1 || sorting->order[i + 1] != vertex + 1))
      result->steps[result->step_count++] = transaction;
  }
}

static void decide_level(struct transactions_check *check, struct consistency level, int64_t budget_ns) {
  if (check->of_graph[consistency_rank(level)] != GUARANTEE_UNDECIDED ||
      check->is_tried[consistency_rank(level)] ||
      !history_records_order(check->graph.lists.history, consistency_order(level)))
    return;
  check->is_tried[consistency_rank(level)] = true;
  struct sorting sorting;
  const enum guarantee found = dependencies_decide(&check->graph, level, budget_ns, &sorting);
  if (found == GUARANTEE_HOLDS && implies(level, check->result->consistency) &&
      !check->result->linearization && next_flaw(check, 0) == FLAW_KINDS)
    store_order(check, &sorting, consistency_isolation(level) == ISOLATION_SNAPSHOT);
  sorting_free(&sorting);
  for (int rank = 0; rank < TRANSACTION_LEVELS; rank++)
    if ((found == GUARANTEE_HOLDS && implies(level, consistency_at_rank(rank))) ||
        (found == GUARANTEE_FAILS && implies(consistency_at_rank(rank), level))) {
      assert(check->of_graph[rank] == GUARANTEE_UNDECIDED || check->of_graph[rank] == found);
      check->of_graph[rank] = found;
    }
}

/* Serializability never needs a search, and usually settles the levels that might. */
static void decide_levels(struct transactions_check *check) {
  static const enum transaction_order orders[] = {ORDER_OF_TIME, ORDER_FREE, ORDER_OF_SESSIONS};
  const struct consistency wanted = check->result->consistency;
  decide_level(check, consistency_of_transactions(ISOLATION_SERIALIZABLE, ORDER_OF_TIME), 0);
  decide_level(check, consistency_of_transactions(ISOLATION_SERIALIZABLE, consistency_order(wanted)), 0);
  decide_level(check, wanted, check->deadline_ns - time_monotonic_ns());
  if (!check->options->minimise && check->options->weaker_budget_ns == 0)
    return;
  const int64_t share_ns = (check->options->weaker_budget_ns ?: WEAKER_BUDGET_NS) / TRANSACTION_ORDERS;
  for (int i = 0; i < TRANSACTION_LEVELS; i++) {
    static const enum isolation isolations[] = {ISOLATION_SERIALIZABLE, ISOLATION_SNAPSHOT,
                                                ISOLATION_READ_COMMITTED};
    decide_level(
        check,
        consistency_of_transactions(isolations[i / TRANSACTION_ORDERS], orders[i % TRANSACTION_ORDERS]),
        share_ns);
  }
}

/* ---- The strongest levels ---- */

static void append_levels(struct bytes *text, const char *singular, const char *plural, unsigned ranks) {
  if (ranks != 0)
    bytes_append_format(text, "%s%s", text->size > 0 ? " " : "",
                        __builtin_popcount(ranks) == 1 ? singular : plural);
  for (int rank = TRANSACTION_LEVELS - 1; rank >= 0; rank--)
    if (ranks >> rank & 1)
      bytes_append_format(text, " %s%s", consistency_name(consistency_at_rank(rank)).text,
                          (ranks & ((1u << rank) - 1)) ? "," : ".");
}

static void find_strongest(struct check_result *result) {
  for (int rank = 0; rank < TRANSACTION_LEVELS; rank++) {
    bool is_strongest = result->levels[rank] == GUARANTEE_HOLDS;
    for (int other = rank + 1; other < TRANSACTION_LEVELS; other++)
      is_strongest &= result->levels[other] != GUARANTEE_HOLDS ||
                      !implies(consistency_at_rank(other), consistency_at_rank(rank));
    result->strongest_levels |= (unsigned)is_strongest << rank;
  }
}

static void describe_levels(const struct lists *lists, struct check_result *result) {
  const struct history *history = lists->history;
  unsigned undecided = 0;
  for (int rank = 0; rank < TRANSACTION_LEVELS; rank++)
    if (result->levels[rank] == GUARANTEE_UNDECIDED &&
        history_records_order(history, consistency_order(consistency_at_rank(rank))))
      undecided |= 1u << rank;
  if (result->verdict == VERDICT_VALID && consistency_rank(result->consistency) == TRANSACTION_LEVELS - 1)
    return;
  result->weaker.has_loss = lists->flaws[FLAW_LOST_APPEND].count + lists->flaws[FLAW_ROLLBACK].count > 0;
  if (result->weaker.has_loss && result->strongest_levels != 0) {
    check_result_set_findings(
        result, "An acknowledged append is missing from all later reads, so no other level is named.");
    return;
  }
  struct bytes findings = {0};
  if (result->strongest_levels == 0)
    bytes_append_format(&findings, "No level holds, not even read-committed.");
  append_levels(&findings, "The strongest level that holds is", "The strongest levels that hold are",
                result->strongest_levels);
  append_levels(&findings, "Undecided:", "Undecided:", undecided);
  if (result->verdict == VERDICT_VALID &&
      result->strongest_levels != 1u << consistency_rank(result->consistency))
    bytes_append_format(&findings, " That describes this history, not what the system guarantees.");
  check_result_set_findings(result, (const char *)findings.data);
  bytes_free(&findings);
}

/* ---- Examples ---- */

static void add_example(struct transactions_check *check, struct violation violation) {
  const struct check_options *options = check->options;
  struct check_result *result = check->result, other = {.consistency = result->consistency};
  struct check_result *example = result->counterexample ? &other : result;
  if (example != result && !options->surveys)
    return;
  const int64_t deadline_ns =
      options->minimise ? time_monotonic_ns() + (options->minimise_time_ns ?: REDUCTION_TIME_NS) : 0;
  example_make(&check->graph, violation, deadline_ns, example);
  if (example == result && violation.flaw == FLAW_KINDS &&
      check->graph.lists.flaws[FLAW_LOST_APPEND].count > 0)
    example_mention_losses(&check->graph.lists, result);
  if (options->surveys)
    survey_add(&result->survey, example,
               violation.flaw < FLAW_KINDS ? check->graph.lists.flaws[violation.flaw].count : 0);
  check_result_free(&other);
}

static void count_cycles(struct transactions_check *check) {
  struct survey *survey = &check->result->survey;
  struct cycle_census census =
      cycle_census_take(&check->graph, check->result->consistency, check->deadline_ns);
  for (uint32_t i = 0; i < census.count; i++) {
    struct check_result example = {.consistency = check->result->consistency};
    example_of_cycle(&check->graph, &census.kinds[i].example, &example);
    survey_add(survey, &example, census.kinds[i].count);
    check_result_free(&example);
  }
  for (uint32_t i = 0; i < survey->count;
       i++) /* The census may have preferred another cycle to an example. */
    survey->kinds[i].count = survey->kinds[i].count ?: 1;
  survey->undecided = !census.is_complete;
  cycle_census_free(&census);
}

static bool is_weakest_failure(const struct transactions_check *check, struct consistency level) {
  for (int rank = 0; rank < consistency_rank(level); rank++)
    if (check->of_graph[rank] == GUARANTEE_FAILS && implies(level, consistency_at_rank(rank)))
      return false;
  return check->of_graph[consistency_rank(level)] == GUARANTEE_FAILS;
}

/* The census finds the other violations of a level. */
static bool needs_example(const struct transactions_check *check, struct consistency level) {
  if (!check->result->counterexample || !check->options->surveys)
    return !check->result->counterexample;
  const struct view view = view_of(&check->graph, level);
  struct sorting sorting = view_sort(&view);
  const bool has_cycle = sorting.cyclic_count > 0;
  sorting_free(&sorting);
  return !has_cycle;
}

/* A violation of a weaker level says more, and one that needs no clock is easier to trust. */
static void add_examples(struct transactions_check *check) {
  for (enum flaw_kind kind = next_flaw(check, 0); kind < FLAW_KINDS; kind = next_flaw(check, kind + 1))
    add_example(check, (struct violation){.flaw = kind});
  for (unsigned i = 0; i < TRANSACTION_LEVELS; i++) {
    const struct consistency level = consistency_of_transactions(i % ISOLATIONS, i / ISOLATIONS);
    if (implies(check->result->consistency, level) && is_weakest_failure(check, level) &&
        needs_example(check, level))
      add_example(check, (struct violation){FLAW_KINDS, level});
  }
  assert(check->result->counterexample);
  if (check->options->surveys)
    count_cycles(check);
}

/* ---- The check ---- */

/* A transaction and each of its steps begin with a bracket, which is much faster to count than to parse. */
static uint64_t estimate_bytes(const struct history *history) {
  uint64_t brackets = 0;
  for (size_t i = 0; i < history->count; i++) {
    const struct text input = operation_input(&history->operations[i]);
    for (size_t at = 0; at < input.size; at++)
      brackets += input.data[at] == '[';
  }
  return history->count * BYTES_PER_TRANSACTION + brackets * BYTES_PER_BRACKET;
}

static bool is_shown(const struct lists *lists, const struct list_step *append) {
  const uint32_t longest = lists->keys[append->key].longest;
  return longest != NONE && append->position < lists->steps[longest].position;
}

/* A level that ignores real time can order an append after all reads, and so cannot refute its loss. */
static void warn_of_unseen_appends(const struct lists *lists, struct warnings *warnings) {
  const struct operation *operations = lists->history->operations;
  /* For each key: the last invocation of a read, or of an append that was read */
  uint32_t *observed_at = xcalloc(lists->key_count + 1, sizeof *observed_at);
  uint32_t count = 0, first = NONE;
  for (const struct list_step *step = lists->steps; step < lists->steps + lists->step_count; step++)
    if (step->is_append ? is_shown(lists, step) : operations[step->transaction].outcome == OUTCOME_OK)
      observed_at[step->key] = operations[step->transaction].invoke_event;
  for (uint32_t i = 0; i < lists->step_count; i++) {
    const struct list_step *step = &lists->steps[i];
    if (!step->is_append || is_shown(lists, step) || !lists_has_committed(lists, step->transaction))
      continue;
    const struct operation *writer = &operations[step->transaction];
    const uint32_t committed_at =
        writer->outcome == OUTCOME_OK
            ? writer->complete_event
            : operations[lists->steps[lists->seen_by[step->transaction]].transaction].invoke_event;
    if (committed_at <= observed_at[step->key] && count++ == 0)
      first = i;
  }
  free(observed_at);
  if (count == 0)
    return;
  const struct step_words words = lists_step_words(lists, first);
  warnings_add(warnings,
               "index %" PRIu64
               ": the append of %s to key %s committed, but later reads never show it, so it may be lost "
               "(%" PRIu32 " in all); this level allows that",
               operations[lists->steps[first].transaction].invoke_index, words.element.text, words.key.text,
               count);
}

/* Returns true if a key's first element was read by another transaction than its own. */
static bool reads_another_transaction(const struct lists *lists) {
  uint32_t *first_writers = xcalloc(lists->key_count + 1, sizeof *first_writers);
  const struct list_step *const end = lists->steps + lists->step_count;
  bool is_found = false;
  for (const struct list_step *step = lists->steps; step < end; step++)
    if (step->is_append && step->position == 0)
      first_writers[step->key] = step->transaction;
  for (const struct list_step *step = lists->steps; step < end && !is_found; step++)
    is_found = !step->is_append && step->value != 0 && step->position > 0 &&
               step->transaction != first_writers[step->key];
  free(first_writers);
  return is_found;
}

static void add_warnings(const struct lists *lists, struct check_result *result) {
  const struct history *history = lists->history;
  if (history->lacks_invocations && history->conventions.consistency.level == CONSISTENCY_UNSPECIFIED)
    warnings_add(&result->warnings,
                 "the history has no invocations, so real time cannot be checked; the level is %s",
                 consistency_name(result->consistency).text);
  if (history->lacks_invocations && history->sessionless_line != 0 &&
      history->conventions.consistency.level == CONSISTENCY_UNSPECIFIED)
    warnings_add(&result->warnings,
                 "the history has no processes, so sessions cannot be checked; if another member names them, "
                 "pass --member NAME=process");
  bool has_append = false;
  for (uint32_t i = 0; i < lists->step_count && !has_append; i++)
    has_append = lists->steps[i].is_append && lists_has_committed(lists, lists->steps[i].transaction);
  if (result->verdict != VERDICT_VALID || history->count == 0)
    return;
  if (!history->lacks_invocations)
    warn_of_unseen_appends(lists, &result->warnings);
  if (!has_append)
    warnings_add(&result->warnings, "no append committed, so the verdict says little");
  else if (!reads_another_transaction(lists))
    warnings_add(
        &result->warnings,
        "no read shows any append of another transaction, so the verdict says little; read each key after its appends");
}

static void conclude(struct transactions_check *check) {
  static const enum verdict verdicts[] = {[GUARANTEE_UNDECIDED] = VERDICT_UNKNOWN,
                                          [GUARANTEE_HOLDS] = VERDICT_VALID,
                                          [GUARANTEE_FAILS] = VERDICT_INVALID};
  struct check_result *result = check->result;
  const bool fails_all = next_flaw(check, 0) < FLAW_LOST_APPEND;
  if (!fails_all || check->options->surveys)
    decide_levels(check);
  for (int rank = 0; rank < TRANSACTION_LEVELS; rank++)
    result->levels[rank] = fails_all ? GUARANTEE_FAILS : check->of_graph[rank];
  /* Real time implies the order of each process only if its transactions do not overlap. */
  for (int rank = 0; rank < TRANSACTION_LEVELS && check->graph.lists.history->clock.has_overlaps; rank++)
    if (result->levels[rank] == GUARANTEE_HOLDS &&
        consistency_order(consistency_at_rank(rank)) == ORDER_OF_SESSIONS)
      result->levels[rank] = GUARANTEE_UNDECIDED;
  result->verdict = verdicts[result->levels[consistency_rank(result->consistency)]];
  result->key_count = check->graph.lists.key_count;
  assert((result->verdict == VERDICT_VALID) == (result->linearization != NULL));
  if (result->verdict == VERDICT_UNKNOWN)
    result->explanation =
        xstrdup("the budget ran out while ordering the appends that no read shows; read each key "
                "after its last append, or raise --time-budget");
  find_strongest(result);
  if (check->options->weaker_budget_ns > 0)
    describe_levels(&check->graph.lists, result);
  add_warnings(&check->graph.lists, result);
}

int check_transactions(const struct history *history, const struct check_options *options,
                       struct check_result *result, struct error *error) {
  const int64_t start_ns = time_monotonic_ns();
  *result = (struct check_result){.method = "direct",
                                  .model = model_table[MODEL_LIST_APPEND].name,
                                  .peak_bytes = estimate_bytes(history)};
  if (options->initial || !spells_null(history_initial(history)))
    return error_set(error, ERR_BAD_INPUT,
                     "the lists of transactions start empty; instead of an initial value, begin the "
                     "history with a transaction that appends it");
  if (history_isolation(history, &result->consistency, error) != 0)
    return ERR_BAD_INPUT;
  if (result->peak_bytes > options->memory_budget) {
    result->verdict = VERDICT_UNKNOWN;
    result->explanation = xstrdup("the dependencies do not fit in the memory budget; raise --memory-budget");
    return 0;
  }
  struct transactions_check check = {
      .options = options, .result = result, .deadline_ns = start_ns + options->time_budget_ns};
  const int status = dependencies_make(history, &check.graph, error);
  if (status == 0)
    conclude(&check);
  result->seconds = time_seconds_since(start_ns);
  if (status == 0 && result->verdict == VERDICT_INVALID) {
    add_examples(&check);
    result->minimise_seconds = time_seconds_since(start_ns) - result->seconds;
  }
  dependencies_free(&check.graph);
  return status;
}
