#include "checker/transactions/transactions.h"

#include <string.h>

#include "checker/anomaly/survey.h"
#include "checker/transactions/census.h"
#include "checker/transactions/example.h"
#include "checker/transactions/warnings.h"

#define REDUCTION_TIME_NS (2 * NS_PER_S)
/* A stronger level than the chosen one gets this fraction of the remaining time. */
#define STRONGER_SHARE 8
#define CLEAR_EXAMPLE_MAX 6u
/* Fitted to the resident memory of checks with 1 to 500 steps per transaction. */
#define BYTES_PER_TRANSACTION 64u
#define BYTES_PER_BRACKET 48u

struct transactions_check {
  struct dependencies graph;
  const struct check_options *options;
  struct check_result *result;
  enum guarantee of_graph[TRANSACTION_LEVELS]; /* Disregards the flaws */
  bool is_tried[TRANSACTION_LEVELS];
  bool is_refuted[TRANSACTION_LEVELS]; /* Directly, and not because a weaker level fails */
  int64_t deadline_ns;
  uint64_t spare_bytes; /* The part of the memory budget that the graph leaves */
};

static bool is_dirty(struct consistency level) {
  return consistency_isolation(level) == ISOLATION_READ_UNCOMMITTED;
}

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
      check->is_tried[consistency_rank(level)] || is_dirty(level) != check->graph.lists.allows_dirty_reads ||
      !history_records_order(check->graph.lists.history, consistency_order(level)))
    return;
  check->is_tried[consistency_rank(level)] = true;
  struct sorting sorting;
  const enum guarantee found = dependencies_decide(
      &check->graph, level, (struct search_budget){time_running_ns() + budget_ns, check->spare_bytes},
      &sorting);
  check->is_refuted[consistency_rank(level)] = found == GUARANTEE_FAILS;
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

/* Stronger levels come first, because they usually settle the chosen one with less search. Serializability
 * needs none on lists, and real time and sessions leave few orders of the writes to registers. */
static void decide_levels(struct transactions_check *check) {
  const struct consistency wanted = check->result->consistency;
  const enum isolation isolation = consistency_isolation(wanted);
  const struct consistency attempts[] = {consistency_of_transactions(ISOLATION_SERIALIZABLE, ORDER_OF_TIME),
                                         consistency_of_transactions(isolation, ORDER_OF_TIME),
                                         consistency_of_transactions(isolation, ORDER_OF_SESSIONS), wanted};
  if (!check->graph.lists.are_registers) {
    decide_level(check, consistency_of_transactions(ISOLATION_SERIALIZABLE, ORDER_OF_TIME), 0);
    decide_level(check, consistency_of_transactions(ISOLATION_SERIALIZABLE, consistency_order(wanted)), 0);
  }
  for (size_t i = isolation < ISOLATION_SNAPSHOT; i < ARRAY_SIZE(attempts); i++)
    if (implies(attempts[i], wanted) && check->of_graph[consistency_rank(wanted)] == GUARANTEE_UNDECIDED)
      decide_level(check, attempts[i],
                   (check->deadline_ns - time_running_ns()) /
                       (attempts[i].level == wanted.level ? 1 : STRONGER_SHARE));
}

static void decide_other_levels(struct transactions_check *check) {
  const int64_t share_ns = (check->options->weaker_budget_ns ?: WEAKER_BUDGET_NS) / TRANSACTION_ORDERS;
  for (unsigned i = TRANSACTION_LEVELS; i-- > 0;)
    decide_level(check, consistency_of_transactions(i % ISOLATIONS, i / ISOLATIONS), share_ns);
}

static bool fails_all(const struct transactions_check *check) {
  return next_flaw(check, 0) < FLAW_LOST_APPEND;
}

static void store_levels(const struct transactions_check *check, enum guarantee *levels) {
  for (int rank = 0; rank < TRANSACTION_LEVELS; rank++)
    if (!fails_all(check))
      levels[rank] = levels[rank] == GUARANTEE_UNDECIDED ? check->of_graph[rank] : levels[rank];
    else if (check->graph.lists.allows_dirty_reads || !is_dirty(consistency_at_rank(rank)))
      levels[rank] = GUARANTEE_FAILS;
}

/* Read uncommitted has a graph of its own. This decides the levels of the graph that the chosen level does
 * not use. */
static void decide_other_graph(const struct transactions_check *check) {
  const struct history *history = check->graph.lists.history;
  struct check_result *result = check->result;
  struct transactions_check other = {
      .options = check->options, .result = result, .spare_bytes = check->spare_bytes - result->peak_bytes};
  bool is_needed = false;
  for (int rank = 0; rank < TRANSACTION_LEVELS; rank++)
    is_needed |= result->levels[rank] == GUARANTEE_UNDECIDED &&
                 is_dirty(consistency_at_rank(rank)) != is_dirty(result->consistency) &&
                 history_records_order(history, consistency_order(consistency_at_rank(rank)));
  if (!is_needed || check->spare_bytes < result->peak_bytes)
    return;
  dependencies_make(history,
                    is_dirty(result->consistency) ? ISOLATION_READ_COMMITTED : ISOLATION_READ_UNCOMMITTED,
                    &other.graph, NULL);
  if (!fails_all(&other))
    decide_other_levels(&other);
  store_levels(&other, result->levels);
  dependencies_free(&other.graph);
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

/* Names read uncommitted only if that was chosen, because programs take an empty list for a violation of read
 * committed. */
static void find_strongest(struct check_result *result) {
  for (int rank = is_dirty(result->consistency) ? 0 : TRANSACTION_ORDERS; rank < TRANSACTION_LEVELS; rank++) {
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
  if (result->strongest_levels == 0 && result->levels[0] == GUARANTEE_HOLDS)
    bytes_append_format(&findings, "Only read-uncommitted holds, not even read-committed.");
  else if (result->strongest_levels == 0)
    bytes_append_format(&findings, "No level holds, not even read-%scommitted.",
                        is_dirty(result->consistency) ? "un" : "");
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

static struct search_budget reduction_budget(const struct transactions_check *check) {
  const struct check_options *options = check->options;
  return (struct search_budget){
      options->minimise ? time_running_ns() + (options->minimise_time_ns ?: REDUCTION_TIME_NS) : 0,
      check->spare_bytes};
}

static void add_example(struct transactions_check *check, struct violation violation) {
  const struct check_options *options = check->options;
  struct check_result *result = check->result, other = {.consistency = result->consistency};
  struct check_result *example = result->counterexample ? &other : result;
  if (example != result && !options->surveys)
    return;
  example_make(&check->graph, violation, reduction_budget(check), example);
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

/* Returns the size of the example for a level. */
static size_t try_example(struct transactions_check *check, struct consistency level) {
  struct check_result example = {.consistency = check->result->consistency};
  example_make(&check->graph, (struct violation){FLAW_KINDS, level}, reduction_budget(check), &example);
  const size_t count = example.counterexample->count;
  check_result_free(&example);
  return count;
}

/* Without real time or sessions, it can take many transactions to exclude all orders of the writes. Returns a
 * level with the chosen order if that has a smaller example, and otherwise `weakest`. */
static struct consistency clearest_level(struct transactions_check *check, struct consistency weakest) {
  const enum transaction_order order = consistency_order(check->result->consistency);
  if (!check->graph.lists.are_registers || !check->options->minimise || consistency_order(weakest) == order)
    return weakest;
  enum isolation isolation = consistency_isolation(weakest);
  while (isolation > 0 &&
         check->of_graph[consistency_rank(consistency_of_transactions(isolation - 1, order))] ==
             GUARANTEE_FAILS)
    isolation--;
  const struct consistency ordered = consistency_of_transactions(isolation, order);
  const size_t count = try_example(check, weakest);
  return count > CLEAR_EXAMPLE_MAX && check->is_refuted[consistency_rank(ordered)] &&
                 try_example(check, ordered) < count
             ? ordered
             : weakest;
}

/* A violation of a weaker level says more, and one that needs no clock is easier to trust. */
static void add_examples(struct transactions_check *check) {
  for (enum flaw_kind kind = next_flaw(check, 0); kind < FLAW_KINDS; kind = next_flaw(check, kind + 1))
    add_example(check, (struct violation){kind, check->result->consistency});
  for (unsigned i = 0; i < TRANSACTION_LEVELS; i++) {
    const struct consistency level = consistency_of_transactions(i % ISOLATIONS, i / ISOLATIONS);
    if (implies(check->result->consistency, level) && is_weakest_failure(check, level) &&
        needs_example(check, level))
      add_example(check, (struct violation){FLAW_KINDS, clearest_level(check, level)});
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

static void conclude(struct transactions_check *check) {
  static const enum verdict verdicts[] = {[GUARANTEE_UNDECIDED] = VERDICT_UNKNOWN,
                                          [GUARANTEE_HOLDS] = VERDICT_VALID,
                                          [GUARANTEE_FAILS] = VERDICT_INVALID};
  struct check_result *result = check->result;
  const bool wants_all = check->options->minimise || check->options->weaker_budget_ns > 0;
  if (!fails_all(check) || check->options->surveys) {
    decide_levels(check);
    if (wants_all)
      decide_other_levels(check);
  }
  store_levels(check, result->levels);
  if (wants_all)
    decide_other_graph(check);
  /* Real time implies the order of each process only if its transactions do not overlap. */
  for (int rank = 0; rank < TRANSACTION_LEVELS && check->graph.lists.history->clock.has_overlaps; rank++)
    if (result->levels[rank] == GUARANTEE_HOLDS &&
        consistency_order(consistency_at_rank(rank)) == ORDER_OF_SESSIONS)
      result->levels[rank] = GUARANTEE_UNDECIDED;
  result->verdict = verdicts[result->levels[consistency_rank(result->consistency)]];
  if (check->graph.lists.are_registers && consistency_isolation(result->consistency) >= ISOLATION_SNAPSHOT &&
      !fails_all(check))
    result->method = "search";
  result->key_count = check->graph.lists.key_count;
  assert((result->verdict == VERDICT_VALID) == (result->linearization != NULL));
  if (result->verdict == VERDICT_UNKNOWN)
    result->explanation = xstrdup(
        check->graph.lists.are_registers
            ? "the budget ran out while ordering the writes; try a level with sessions or real time, read each key before writing it, or raise --time-budget and --memory-budget"
            : "the budget ran out while ordering the appends that no read shows; read each key "
              "after its last append, or raise --time-budget");
  find_strongest(result);
  if (check->options->weaker_budget_ns > 0)
    describe_levels(&check->graph.lists, result);
  transactions_add_warnings(&check->graph.lists, result);
}

static int check_named(const struct history *history, const struct check_options *options,
                       struct check_result *result, struct error *error) {
  const int64_t start_ns = time_running_ns();
  *result = (struct check_result){
      .method = "direct", .model = history->model.data, .peak_bytes = estimate_bytes(history)};
  if (model_named(history->model) == MODEL_LIST_APPEND &&
      (options->initial || !spells_null(history_initial(history))))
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
  struct transactions_check check = {.options = options,
                                     .result = result,
                                     .deadline_ns = start_ns + options->time_budget_ns,
                                     .spare_bytes = options->memory_budget - result->peak_bytes};
  const int status =
      dependencies_make(history, consistency_isolation(result->consistency), &check.graph, error);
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

int check_transactions(const struct history *history, const struct check_options *options,
                       struct check_result *result, struct error *error) {
  struct history named = *history; /* Its cuts inherit the model and the initial value. */
  struct bytes header = {0};
  named.model = text_of(model_table[history_transaction_model(history)].name);
  if (options->initial) {
    bytes_append_format(&header, "{\"initial\":%s}", options->initial);
    named.header = text_of_bytes(&header);
  }
  const int status = check_named(&named, options, result, error);
  bytes_free(&header);
  return status;
}
