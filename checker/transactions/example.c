/* A cut keeps some steps, and removes the elements of the other appends from every list. An order for the
 * whole history would also explain the cut, so a cut without one proves the whole history invalid. */
#include "checker/transactions/example.h"

#include <string.h>

#include "base/containers/ddmin.h"

/* ---- Cutting ---- */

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
    if (!keep[i])
      continue;
    struct transaction_step step = transaction.steps[i - first];
    if (is_ok && !step.is_append)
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
    has_steps[lists->steps[i].transaction] |= keep[i];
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

/* Returns the number of instances. */
static uint32_t find_instance(const struct dependencies *graph, struct violation violation,
                              struct instance *instance) {
  if (violation.flaw < FLAW_KINDS) {
    const struct flaw *flaw = &graph->lists.flaws[violation.flaw];
    assert(flaw->count > 0);
    involve_step(&graph->lists, flaw->read, instance);
    involve_step(&graph->lists, flaw->append, instance);
    involve_step(&graph->lists, flaw->other_read, instance);
    involve_step(&graph->lists, flaw->other_append, instance);
    return flaw->count;
  }
  const struct view view = view_of(graph, violation.level);
  struct sorting sorting = view_sort(&view);
  const uint32_t count = sorting.cyclic_count;
  if (count > 0) {
    const struct cycle cycle = view_find_cycle(&view, &sorting);
    for (const struct edge *edge = cycle.edges; edge < cycle.edges + cycle.count; edge++) {
      instance->transactions[edge->from] = true;
      involve_step(&graph->lists, edge->kind <= EDGE_RW ? edge->step : NONE, instance);
    }
    free(cycle.edges);
  } else { /* This search has ended before, so it needs no deadline. */
    snapshots_separate(&view, &sorting, INT64_MAX, instance->transactions);
    memset(instance->keys, true, graph->lists.key_count);
  }
  sorting_free(&sorting);
  return count > 0 ? count : 1;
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
  return keep;
}

/* ---- Reducing ---- */

struct reduction {
  struct lists lists; /* Of the cut that is being reduced */
  struct violation violation;
  bool drops_transactions; /* Otherwise it drops single steps */
  bool *keep, *candidate;
  uint32_t *items; /* The first kept step of each item, and then the number of steps */
  int64_t deadline_ns;
};

static bool has_violation(const struct history *history, struct violation violation, int64_t deadline_ns) {
  struct dependencies graph;
  bool has_it = dependencies_make(history, &graph, NULL) == 0;
  if (has_it && violation.flaw < FLAW_KINDS) {
    has_it = graph.lists.flaws[violation.flaw].count > 0;
  } else if (has_it) {
    struct sorting sorting;
    has_it = dependencies_decide(&graph, violation.level, deadline_ns - time_monotonic_ns(), &sorting) ==
             GUARANTEE_FAILS;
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
  if (time_monotonic_ns() > reduction->deadline_ns)
    return false;
  memcpy(reduction->candidate, reduction->keep, reduction->lists.step_count);
  memset(reduction->candidate + reduction->items[first], false,
         reduction->items[end] - reduction->items[first]);
  struct history *cut = make_cut(&reduction->lists, reduction->candidate);
  const bool is_enough = has_violation(cut, reduction->violation, reduction->deadline_ns);
  history_free(cut);
  if (is_enough)
    memcpy(reduction->keep, reduction->candidate, reduction->lists.step_count);
  return is_enough;
}

/* Frees `cut` and returns a smaller one. */
static struct history *reduce(struct history *cut, struct violation violation, bool drops_transactions,
                              int64_t deadline_ns) {
  struct reduction reduction = {
      .violation = violation, .drops_transactions = drops_transactions, .deadline_ns = deadline_ns};
  lists_read(cut, &reduction.lists, NULL);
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

uint32_t example_make(struct dependencies *graph, struct violation violation, int64_t deadline_ns,
                      struct check_result *result) {
  struct instance instance = {xcalloc(graph->lists.history->count, sizeof(bool)),
                              xcalloc(graph->lists.key_count, sizeof(bool))};
  const uint32_t count = find_instance(graph, violation, &instance);
  bool *keep = keep_with_witnesses(&graph->lists, &instance);
  struct history *cut = make_cut(&graph->lists, keep);
  free(instance.transactions);
  free(instance.keys);
  free(keep);
  cut = reduce(reduce(cut, violation, true, deadline_ns), violation, false, deadline_ns);
  cut->model = text_of(model_table[MODEL_LIST_APPEND].name);
  cut->header = (struct text){0};
  cut->conventions.consistency = result->consistency;
  result->counterexample = cut;
  struct dependencies small;
  dependencies_make(cut, &small, NULL);
  example_describe(&small, violation, result);
  dependencies_free(&small);
  return count;
}
