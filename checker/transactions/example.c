/* A cut keeps some steps, and removes the elements of the other appends from every list, or their reads from
 * a register. An order for the whole history would also explain the cut, so a cut without one proves the
 * whole history invalid. */
#include "checker/transactions/example.h"

#include <string.h>

#include "base/containers/ddmin.h"

/* ---- Cutting ---- */

static bool is_kept(const struct lists *lists, const bool *keep, uint32_t step) {
  return keep[step] && (lists_source(lists, step) == NONE || keep[lists_source(lists, step)]);
}

/* Keeps the writes that the kept reads of registers show. */
static bool *keep_sources(const struct lists *lists, bool *keep) {
  for (uint32_t i = 0; i < lists->step_count; i++)
    if (keep[i] && lists_source(lists, i) != NONE)
      keep[lists_source(lists, i)] = true;
  return keep;
}

/* Returns the list that a read shows in the cut. */
static struct text cut_list(struct lists *lists, uint32_t read, const bool *keep, struct history *cut) {
  struct bytes list = {0};
  bytes_append_u8(&list, '[');
  for (struct list_elements element = lists_elements(lists, read); lists_next_element(lists, &element);) {
    const uint32_t append = lists_find_append(lists, lists->steps[read].key, element.number);
    if (append != NONE && !keep[append])
      continue;
    bytes_append(&list, ",", list.size > 1);
    bytes_append(&list, element.json.data, element.json.size);
  }
  bytes_append_u8(&list, ']');
  const struct text text = history_text(cut, (const char *)list.data, list.size);
  bytes_free(&list);
  return text;
}

static struct text encode(const struct transaction *transaction, bool has_results, struct history *cut) {
  struct bytes json = {0};
  transaction_encode(transaction, has_results, &json);
  const struct text text = history_text(cut, (const char *)json.data, json.size);
  bytes_free(&json);
  return text;
}

static void cut_transaction(struct lists *lists, uint32_t number, const bool *keep, struct history *cut,
                            size_t position) {
  const bool is_ok = lists->history->operations[number].outcome == OUTCOME_OK;
  struct transaction transaction = {0};
  transaction_read(&lists->history->operations[number], &transaction, NULL);
  transaction.count = 0;
  for (uint32_t first = lists->first_step[number], i = first; i < lists->first_step[number + 1]; i++) {
    if (!is_kept(lists, keep, i))
      continue;
    struct transaction_step step = transaction.steps[i - first];
    if (is_ok && !step.is_write && !lists->are_registers)
      step.value = cut_list(lists, i, keep, cut);
    transaction.steps[transaction.count++] = step;
  }
  history_change_arguments(cut, position)->value = encode(&transaction, false, cut);
  if (is_ok)
    history_change_answer(cut, position)->value = encode(&transaction, true, cut);
  free(transaction.steps);
}

/* `keep` has a flag for each step. */
static struct history *make_cut(struct lists *lists, const bool *keep) {
  bool *has_steps = xcalloc(lists->history->count + 1, sizeof *has_steps);
  for (uint32_t i = 0; i < lists->step_count; i++)
    has_steps[lists->steps[i].transaction] |= is_kept(lists, keep, i);
  struct history *cut = history_subset(lists->history, has_steps, NULL);
  for (uint32_t number = 0, position = 0; number < lists->history->count; number++)
    if (has_steps[number])
      cut_transaction(lists, number, keep, cut, position++);
  free(has_steps);
  return cut;
}

/* ---- The first cut ---- */

/* One instance of a violation lies in the steps that have both flags. */
struct instance {
  bool *transactions, *keys;
};

static void involve_step(const struct lists *lists, uint32_t step, struct instance *instance) {
  if (step == NONE)
    return;
  instance->transactions[lists->steps[step].transaction] = true;
  instance->keys[lists->steps[step].key] = true;
}

/* The violation is a flaw, or one without a cycle. */
static void find_instance(const struct dependencies *graph, struct violation violation,
                          struct instance *instance) {
  if (violation.flaw < FLAW_KINDS) {
    const struct flaw *flaw = &graph->lists.flaws[violation.flaw];
    assert(flaw->count > 0);
    involve_step(&graph->lists, flaw->read, instance);
    involve_step(&graph->lists, flaw->append, instance);
    involve_step(&graph->lists, flaw->other_read, instance);
    involve_step(&graph->lists, flaw->other_append, instance);
    return;
  }
  const struct view view = view_of(graph, violation.level);
  struct sorting sorting = view_sort(&view);
  /* This search has ended before, so it needs no budget. */
  writers_separate(&view, &sorting, (struct search_budget){INT64_MAX, UINT64_MAX}, instance->transactions);
  memset(instance->keys, true, graph->lists.key_count);
  sorting_free(&sorting);
}

/* Keeps the instance, and the reads that show that its transactions committed and where its appends are. */
static bool *keep_with_witnesses(const struct lists *lists, struct instance *instance) {
  bool *keep = xcalloc(lists->step_count + (size_t)1, sizeof *keep);
  for (uint32_t number = 0; number < lists->history->count; number++) {
    const uint32_t witness = lists->seen_by[number];
    if (instance->transactions[number] && lists->history->operations[number].outcome == OUTCOME_INFO &&
        witness != NONE)
      keep[witness] = instance->keys[lists->steps[witness].key] = true;
  }
  for (uint32_t i = 0; i < lists->step_count; i++) {
    const struct list_step *step = &lists->steps[i];
    if (!instance->transactions[step->transaction] || !instance->keys[step->key])
      continue;
    keep[i] = true;
    if (step->is_append && step->position != NONE)
      keep[lists->keys[step->key].longest] = true;
  }
  return keep_sources(lists, keep);
}

/* ---- Reducing ---- */

struct reduction {
  struct lists lists; /* Of the cut that is being reduced */
  struct violation violation;
  bool drops_transactions; /* Otherwise it drops single steps */
  bool *keep, *candidate;
  uint32_t *items; /* The first kept step of each item, and then the number of steps */
  struct search_budget budget;
};

static bool has_violation(const struct history *history, struct violation violation,
                          struct search_budget budget) {
  struct dependencies graph;
  bool has_it = dependencies_make(history, consistency_isolation(violation.level), &graph, NULL) == 0;
  if (has_it && violation.flaw < FLAW_KINDS) {
    has_it = lists_flaw(&graph.lists, violation.flaw)->count > 0;
  } else if (has_it) {
    struct sorting sorting;
    has_it = dependencies_decide(&graph, violation.level, budget, &sorting) == GUARANTEE_FAILS;
    sorting_free(&sorting);
  }
  dependencies_free(&graph);
  return has_it;
}

static uint32_t list_items(void *context) {
  struct reduction *reduction = context;
  const struct list_step *steps = reduction->lists.steps;
  uint32_t count = 0;
  for (uint32_t i = 0; i < reduction->lists.step_count; i++)
    if (reduction->keep[i] && (!reduction->drops_transactions || count == 0 ||
                               steps[reduction->items[count - 1]].transaction != steps[i].transaction))
      reduction->items[count++] = i;
  reduction->items[count] = reduction->lists.step_count;
  return count;
}

static bool drop_items(void *context, uint32_t first, uint32_t end) {
  struct reduction *reduction = context;
  if (time_running_ns() > reduction->budget.deadline_ns)
    return false;
  memcpy(reduction->candidate, reduction->keep, reduction->lists.step_count);
  memset(reduction->candidate + reduction->items[first], false,
         reduction->items[end] - reduction->items[first]);
  struct history *cut = make_cut(&reduction->lists, reduction->candidate);
  const bool is_enough = has_violation(cut, reduction->violation, reduction->budget);
  history_free(cut);
  if (is_enough)
    memcpy(reduction->keep, reduction->candidate, reduction->lists.step_count);
  return is_enough;
}

/* Frees `cut` and returns a smaller one. */
static struct history *reduce(struct history *cut, struct violation violation, bool drops_transactions,
                              struct search_budget budget) {
  struct reduction reduction = {
      .violation = violation, .drops_transactions = drops_transactions, .budget = budget};
  lists_read(cut, consistency_isolation(violation.level), &reduction.lists, NULL);
  const size_t count = reduction.lists.step_count + (size_t)1;
  reduction.keep = memset(xmalloc(count), true, count);
  reduction.candidate = xmalloc(count);
  reduction.items = xmalloc(count * sizeof *reduction.items);
  ddmin(&(struct ddmin_ops){list_items, drop_items}, &reduction);
  struct history *smaller = make_cut(&reduction.lists, reduction.keep);
  free(reduction.keep);
  free(reduction.candidate);
  free(reduction.items);
  lists_free(&reduction.lists);
  history_free(cut);
  return smaller;
}

static bool *keep_instance(const struct dependencies *graph, struct violation violation) {
  if (violation.flaw == FLAW_ROLLBACK || violation.flaw == FLAW_UNCOMMITTED_READ) {
    /* The name is about exactly these steps. */
    const struct flaw *flaw = &graph->lists.flaws[violation.flaw];
    bool *keep = xcalloc(graph->lists.step_count, sizeof *keep);
    assert(flaw->count > 0);
    keep[flaw->read] = keep[flaw->append] = keep[flaw->other_read] = keep[flaw->other_append] = true;
    return keep;
  }
  struct instance instance = {xcalloc(graph->lists.history->count, sizeof(bool)),
                              xcalloc(graph->lists.key_count, sizeof(bool))};
  find_instance(graph, violation, &instance);
  bool *keep = keep_with_witnesses(&graph->lists, &instance);
  free(instance.transactions);
  free(instance.keys);
  return keep;
}

static struct history *cut_instance(struct dependencies *graph, struct violation violation,
                                    struct search_budget budget) {
  bool *keep = keep_instance(graph, violation);
  struct history *cut = make_cut(&graph->lists, keep);
  free(keep);
  return reduce(reduce(cut, violation, true, budget), violation, false, budget);
}

/* ---- Cycles. Their steps are known, and dropping more could leave another kind of violation. ---- */

static bool has_kept_step(const struct lists *lists, const bool *keep, uint32_t transaction) {
  return memchr(keep + lists->first_step[transaction], true,
                lists->first_step[transaction + 1] - lists->first_step[transaction]) != NULL;
}

/* Returns a read that shows the append, if possible one that is kept or whose transaction is. */
static uint32_t find_witness(const struct lists *lists, const bool *keep, uint32_t append) {
  const struct list_step *shown = &lists->steps[append];
  const struct groups *groups = &lists->steps_of_key;
  uint32_t best = NONE;
  for (uint32_t i = groups->first[shown->key]; i < groups->first[shown->key + 1]; i++) {
    const uint32_t read = groups->items[i];
    if (lists->steps[read].is_append ||
        (lists->are_registers ? lists_source(lists, read) != append
                              : lists->steps[read].position <= shown->position))
      continue;
    if (keep[read])
      return read;
    if (best == NONE || has_kept_step(lists, keep, lists->steps[read].transaction))
      best = read;
  }
  return best;
}

/* Keeps a read that shows that a transaction of unknown outcome has committed. */
static void keep_commit(const struct lists *lists, uint32_t transaction, bool *keep) {
  const uint32_t first = lists->first_step[transaction], end = lists->first_step[transaction + 1];
  uint32_t best = NONE;
  for (uint32_t i = first; i < end; i++) {
    const uint32_t read = keep[i] && lists->steps[i].is_append ? find_witness(lists, keep, i) : NONE;
    if (read != NONE && (best == NONE || keep[read]))
      best = read;
  }
  for (uint32_t i = first; best == NONE && i < end; i++)
    keep[i] |=
        lists->steps[i].is_append && lists->steps[i].key == lists->steps[lists->seen_by[transaction]].key;
  keep[best == NONE ? lists->seen_by[transaction] : best] = true;
}

/* Keeps the steps that an EDGE_WW, EDGE_WR or EDGE_RW is about. */
static void keep_edge(const struct lists *lists, const struct edge *edge, bool *keep) {
  const uint32_t key = lists->steps[edge->step].key, source = lists_source(lists, edge->step);
  const uint32_t append = lists_version(lists, edge->kind == EDGE_RW ? edge->to : edge->from, key);
  assert(append != NONE);
  keep[edge->step] = keep[edge->kind == EDGE_WR && source != NONE ? source : append] = true;
  if (edge->kind == EDGE_RW && source != NONE)
    keep[lists_find_read(lists, edge->to, source)] = true;
  if (edge->kind == EDGE_WR && lists->allows_dirty_reads)
    keep[lists_version(lists, edge->to, key)] = true;
}

static bool *keep_cycle(const struct lists *lists, const struct cycle *cycle) {
  bool *keep = xcalloc(lists->step_count + (size_t)1, sizeof *keep);
  const struct edge *const end = cycle->edges + cycle->count;
  for (const struct edge *edge = cycle->edges; edge < end; edge++)
    if (edge->kind <= EDGE_RW)
      keep_edge(lists, edge, keep);
  for (const struct edge *edge = cycle->edges; edge < end; edge++)
    if (edge->kind == EDGE_WW) {
      const uint32_t read = find_witness(lists, keep, edge->step);
      keep[read != NONE
               ? read
               : find_witness(lists, keep, lists_version(lists, edge->from, lists->steps[edge->step].key))] =
          true;
    }
  for (const struct edge *edge = cycle->edges; edge < end; edge++)
    if (lists->history->operations[edge->from].outcome == OUTCOME_INFO)
      keep_commit(lists, edge->from, keep);
  return keep_sources(lists, keep);
}

/* Returns the cycle with the numbers that its steps and transactions have in the cut. */
static struct cycle renumber(const struct lists *lists, const bool *keep, const struct lists *cut,
                             const struct cycle *cycle) {
  uint32_t *kept_before = xcalloc(lists->step_count + (size_t)1, sizeof *kept_before);
  for (uint32_t i = 0; i < lists->step_count; i++)
    kept_before[i + 1] = kept_before[i] + keep[i];
  const struct cycle copy = {xmalloc(cycle->count * sizeof *cycle->edges), cycle->count, cycle->count};
  for (uint32_t i = 0; i < cycle->count; i++) {
    const struct edge *edge = &cycle->edges[i];
    assert(has_kept_step(lists, keep, edge->from));
    copy.edges[i] = (struct edge){cut->steps[kept_before[lists->first_step[edge->from]]].transaction,
                                  cut->steps[kept_before[lists->first_step[edge->to]]].transaction,
                                  kept_before[edge->step] & ((1u << STEP_BITS) - 1), edge->kind};
  }
  free(kept_before);
  return copy;
}

/* ---- The example ---- */

/* Makes the cut the counterexample, and returns its graph. */
static struct dependencies adopt(struct history *cut, struct check_result *result) {
  struct dependencies graph;
  const struct text initial = history_initial(cut);
  cut->header = (struct text){0};
  cut->conventions.consistency = result->consistency;
  result->counterexample = cut;
  if (!spells_null(initial))
    history_rewrite_header(cut, initial);
  dependencies_make(cut, consistency_isolation(result->consistency), &graph, NULL);
  return graph;
}

void example_of_cycle(struct dependencies *graph, const struct cycle *cycle, struct check_result *result) {
  bool *keep = keep_cycle(&graph->lists, cycle);
  struct dependencies small = adopt(make_cut(&graph->lists, keep), result);
  const struct cycle own = renumber(&graph->lists, keep, &small.lists, cycle);
  example_describe_cycle(&small, &own, (struct cycle_remarks){0}, result);
  free(own.edges);
  free(keep);
  dependencies_free(&small);
}

void example_make(struct dependencies *graph, struct violation violation, struct search_budget budget,
                  struct check_result *result) {
  struct cycle cycle =
      violation.flaw == FLAW_KINDS ? dependencies_find_cycle(graph, violation.level) : (struct cycle){0};
  if (cycle.count > 0) {
    example_of_cycle(graph, &cycle, result);
    free(cycle.edges);
    return;
  }
  struct dependencies small = adopt(cut_instance(graph, violation, budget), result);
  if (violation.flaw < FLAW_KINDS) {
    example_describe_flaw(&small.lists, violation.flaw, result);
  } else if (small.lists.are_registers) {
    example_describe_cases(&small, violation.level,
                           (struct search_budget){time_running_ns() + WEAKER_BUDGET_NS, budget.bytes},
                           result);
  } else { /* Whatever violates snapshot isolation is not serializable. */
    cycle = dependencies_find_cycle(
        &small, consistency_of_transactions(ISOLATION_SERIALIZABLE, consistency_order(violation.level)));
    example_describe_cycle(&small, &cycle, (struct cycle_remarks){.is_overlap = true}, result);
  }
  free(cycle.edges);
  dependencies_free(&small);
}
