/* cases.c: explains a counterexample on registers that has a different cycle for each order of its writes.
 *
 * The main case is an order that the next weaker isolation allows, so that its cycle names what only the
 * violated one forbids. Each order of two writes that a cycle takes for granted is then reversed in a case of
 * its own. No verdict depends on this. */
#include "checker/common/records.h"
#include "checker/transactions/example.h"

#define CASES_MAX 8u
/* A write gets edges to this many later ones, which keeps an unreduced counterexample linear. */
#define LATER_WRITES 8u

struct case_split {
  struct dependencies *graph;
  struct consistency level;
  uint32_t certain_edges;
  uint32_t *versions,
      version_count;     /* The last writes of committed transactions: by key, and then as in the main case */
  struct groups readers; /* Of each write */
  struct write_pair assumed[CASES_MAX];
  uint32_t assumed_count, case_count;
  bool is_incomplete;
  struct bytes text;
};

static void order_versions(struct case_split *split, struct search_budget budget) {
  const struct lists *lists = &split->graph->lists;
  struct sorting sorting = {0};
  enum isolation weaker = consistency_isolation(split->level);
  do
    sorting_free(&sorting);
  while (dependencies_decide(split->graph,
                             consistency_of_transactions(--weaker, consistency_order(split->level)), budget,
                             &sorting) != GUARANTEE_HOLDS &&
         weaker > ISOLATION_READ_COMMITTED);
  uint32_t *place = xcalloc(lists->step_count, sizeof *place);
  for (uint32_t i = 0; i < sorting.count; i++) {
    const uint32_t node = sorting.order[i] >> (weaker == ISOLATION_SNAPSHOT);
    if (node < lists->history->count)
      for (uint32_t step = lists->first_step[node]; step < lists->first_step[node + 1]; step++)
        place[step] = i;
  }
  for (uint32_t key = 0, first = 0; key < lists->key_count; key++, first = split->version_count) {
    for (uint32_t i = lists->appends_of_key.first[key]; i < lists->appends_of_key.first[key + 1]; i++) {
      const uint32_t write = lists->appends_of_key.items[i], writer = lists->steps[write].transaction;
      if (!lists->keys[key].is_broken && lists_has_committed(lists, writer) &&
          lists_version(lists, writer, key) == write)
        split->versions[split->version_count++] = write;
    }
    numbers_sort(split->versions + first, split->version_count - first, place, sizeof *place);
  }
  free(place);
  sorting_free(&sorting);
}

static bool is_settled(const struct case_split *split, uint32_t earlier, uint32_t later) {
  const struct lists *lists = &split->graph->lists;
  for (uint32_t i = 0; i < split->assumed_count; i++)
    if (split->assumed[i].earlier == earlier && split->assumed[i].later == later)
      return true;
  return earlier == NONE || lists_find_read(lists, lists->steps[later].transaction, earlier) != NONE;
}

static void link_pair(struct case_split *split, struct write_pair pair) {
  const struct list_step *steps = split->graph->lists.steps;
  const uint32_t writer = steps[pair.later].transaction;
  dependencies_link(split->graph, steps[pair.earlier].transaction, writer, EDGE_WW, pair.later);
  for (uint32_t i = split->readers.first[pair.earlier]; i < split->readers.first[pair.earlier + 1]; i++)
    dependencies_link(split->graph, steps[split->readers.items[i]].transaction, writer, EDGE_RW,
                      split->readers.items[i]);
}

/* Returns a cycle, or an empty one, given the assumptions and the main case for writes that are at most
 * `reach` apart. */
static struct cycle find_case(struct case_split *split, uint32_t reach) {
  const struct list_step *steps = split->graph->lists.steps;
  const uint32_t *versions = split->versions;
  split->graph->edge_count = split->certain_edges;
  for (uint32_t i = 0; i < split->assumed_count; i++)
    link_pair(split, split->assumed[i]);
  for (uint32_t i = 0; i < split->version_count; i++)
    for (uint32_t j = i + 1;
         j <= i + reach && j < split->version_count && steps[versions[i]].key == steps[versions[j]].key; j++)
      if (!is_settled(split, versions[j], versions[i]))
        link_pair(split, (struct write_pair){versions[i], versions[j]});
  dependencies_index(split->graph);
  return dependencies_find_cycle(split->graph, split->level);
}

static struct cycle find_simplest_case(struct case_split *split) {
  const struct cycle cycle = find_case(split, 0);
  return cycle.count > 0 ? cycle : find_case(split, LATER_WRITES);
}

/* Describes the cases in which an edge of the cycle does not hold. The recursion ends at CASES_MAX. */
static void add_other_cases(struct case_split *split, const struct cycle *cycle, unsigned depth) {
  const uint32_t inherited = split->assumed_count;
  split->is_incomplete |= cycle->count == 0;
  for (uint32_t i = 0; i < cycle->count && !split->is_incomplete; i++) {
    const struct write_pair pair = edge_writes(&split->graph->lists, &cycle->edges[i]);
    if (is_settled(split, pair.earlier, pair.later))
      continue;
    split->is_incomplete = split->case_count++ == CASES_MAX;
    if (split->is_incomplete)
      break;
    assert(split->assumed_count < CASES_MAX);
    struct write_pair *assumed = &split->assumed[split->assumed_count++];
    *assumed = (struct write_pair){pair.later, pair.earlier};
    const struct cycle other = find_simplest_case(split);
    if (other.count > 0)
      example_describe_case(&split->graph->lists, *assumed, &other, depth, &split->text);
    add_other_cases(split, &other, depth + 1);
    free(other.edges);
    *assumed = pair;
  }
  split->assumed_count = inherited;
}

void example_describe_cases(struct dependencies *graph, struct consistency level, struct search_budget budget,
                            struct check_result *result) {
  const struct lists *lists = &graph->lists;
  assert(lists->are_registers && consistency_isolation(level) >= ISOLATION_SNAPSHOT);
  struct case_split split = {.graph = graph,
                             .level = level,
                             .certain_edges = graph->edge_count,
                             .versions = xcalloc(lists->step_count, sizeof(uint32_t))};
  for (groups_begin(&split.readers, lists->step_count); groups_next_pass(&split.readers);)
    for (uint32_t i = 0; i < lists->step_count; i++)
      if (lists_has_foreign_source(lists, i))
        groups_add(&split.readers, lists->steps[i].position, i);
  order_versions(&split, budget);
  const struct cycle cycle = find_simplest_case(&split);
  add_other_cases(&split, &cycle, 0);
  if (split.is_incomplete)
    bytes_append_format(&split.text, "\nEvery other order of the writes has a cycle too.");
  example_describe_cycle(
      graph, &cycle,
      (struct cycle_remarks){.cases = (const char *)split.text.data, .order = consistency_order(level)},
      result);
  free(cycle.edges);
  free(split.versions);
  groups_free(&split.readers);
  bytes_free(&split.text);
}
