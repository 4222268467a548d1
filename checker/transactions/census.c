#include "checker/transactions/census.h"

#include <string.h>

#define WW (1u << EDGE_WW)
#define WR (1u << EDGE_WR)
#define RW (1u << EDGE_RW)
#define UNSEEN (1u << EDGE_UNSEEN)

struct counting {
  const struct dependencies *whole;
  struct dependencies rest; /* Shares all but the edges with `whole` */
  struct consistency level;
  struct cycle_census census;
  struct hash_table counted; /* Of uint64_t: a hash of the kind and the transactions of each cycle */
  bool *is_taken;
  int64_t deadline_ns;
};

/* ---- Counting ---- */

static struct cycle_kind *find_kind(struct cycle_census *census, struct cycle_names names) {
  for (uint32_t i = 0; i < census->count; i++)
    if (strcmp(census->kinds[i].names.anomaly, names.anomaly) == 0 &&
        strcmp(census->kinds[i].names.phenomenon, names.phenomenon) == 0)
      return &census->kinds[i];
  ARRAY_MAKE_ROOM(census->kinds, census->count, census->capacity);
  census->kinds[census->count] = (struct cycle_kind){.names = names};
  return &census->kinds[census->count++];
}

static void count_cycle(void *context, struct cycle *cycle) {
  struct counting *counting = context;
  cycle_shorten(&counting->whole->lists, cycle);
  const struct cycle_names names = cycle_names(&counting->whole->lists, cycle, ORDER_FREE);
  if (strcmp(names.phenomenon, "G2-item") == 0 &&
      consistency_isolation(counting->level) != ISOLATION_SERIALIZABLE)
    return;
  struct cycle_kind *kind = find_kind(&counting->census, names);
  uint64_t hash = (uint64_t)(kind - counting->census.kinds);
  for (uint32_t i = 0; i < cycle->count; i++)
    hash += hash_word(hash_word(cycle->edges[i].from));
  const size_t known = counting->counted.count;
  hash_table_add(&counting->counted, sizeof hash, hash);
  kind->count += counting->counted.count > known;
  if (kind->example.edges && kind->example.count <= cycle->count)
    return;
  const size_t size = cycle->count * sizeof *cycle->edges;
  kind->example = (struct cycle){memcpy(xrealloc(kind->example.edges, size), cycle->edges, size),
                                 cycle->count, cycle->count};
}

/* Two transactions can show several kinds with one dependency, so this removes nothing. */
static void count_pairs(struct counting *counting) {
  const struct view view =
      view_of(counting->whole, consistency_of_transactions(ISOLATION_SERIALIZABLE, ORDER_FREE));
  for (uint32_t i = 0; i < counting->whole->edge_count; i++) {
    const struct edge *missed = &counting->whole->edges[i];
    if (missed->kind != EDGE_RW || time_running_ns() >= counting->deadline_ns)
      continue;
    for (uint32_t slot = view_first_slot(&view, missed->from); slot < view_last_slot(&view, missed->from);
         slot++) {
      struct edge pair[] = {*missed, *view_edge(&view, slot)};
      if (pair[1].from == missed->to && pair[1].kind <= EDGE_RW)
        count_cycle(counting, &(struct cycle){pair, 2, 2});
    }
  }
}

/* ---- Removing cycles ---- */

/* Counts and removes the cycles of one query. Returns false if the view had none at all, or the time is up.
 */
static bool take(struct counting *counting, const struct view *view, struct cycle_query query) {
  if (time_running_ns() >= counting->deadline_ns)
    return false;
  struct sorting sorting = view_sort(view);
  const bool is_cyclic = sorting.cyclic_count > 0;
  query.is_taken = counting->is_taken;
  query.deadline_ns = counting->deadline_ns;
  query.found = count_cycle;
  query.context = counting;
  view_find_cycles(view, &sorting, &query);
  sorting_free(&sorting);
  for (uint32_t i = 0; i < counting->rest.edge_count; i++)
    if (counting->is_taken[i])
      counting->rest.edges[i].kind = EDGE_REMOVED;
  return is_cyclic;
}

/* Short cycles come first, because a long one may merely pass through several of them. */
static void take_all(struct counting *counting, const struct view *view, unsigned first) {
  struct cycle_query query = {.first = first, .others = view->kinds, .most_depth = 2};
  while (take(counting, view, query) && query.most_depth <= view->vertex_count)
    query.most_depth += query.most_depth / 2;
}

/* Takes the cycles with one EDGE_RW. The other edges have no cycle by now, so their order bounds each search.
 */
static void take_singles(struct counting *counting, const struct view *view) {
  struct view others = *view;
  others.kinds &= ~RW;
  struct sorting sorting = view_sort(&others);
  uint32_t *rank = xcalloc(view->vertex_count, sizeof *rank);
  for (uint32_t i = 0; i < sorting.count; i++)
    rank[sorting.order[i]] = i;
  sorting_free(&sorting);
  take(counting, view,
       (struct cycle_query){.first = RW, .others = others.kinds, .most_depth = NONE, .rank = rank});
  free(rank);
}

/* Takes the lost updates and non-repeatable reads, however many appends lie between their two transactions.
 */
static void take_within_keys(struct counting *counting) {
  static const unsigned others[] = {WW | UNSEEN, WW | WR, RW | UNSEEN};
  const struct view view =
      view_of(&counting->rest, consistency_of_transactions(ISOLATION_SERIALIZABLE, ORDER_FREE));
  for (size_t i = 0; i < ARRAY_SIZE(others); i++)
    take(counting, &view,
         (struct cycle_query){.first = RW, .others = others[i], .keeps_key = true, .most_depth = NONE});
}

/* A lost append is counted as a flaw. The graph puts it after all reads, which closes cycles that mean
 * nothing more. */
static void remove_lost_appends(struct dependencies *graph) {
  for (struct edge *edge = graph->edges; graph->is_lost && edge < graph->edges + graph->edge_count; edge++)
    if (((WW | RW | UNSEEN) >> edge->kind & 1) && edge->to < graph->lists.history->count &&
        graph->is_lost[lists_version(&graph->lists, edge->to, graph->lists.steps[edge->step].key)])
      edge->kind = EDGE_REMOVED;
}

/* Real time implies the order of each process only if its transactions do not overlap. */
static bool applies(const struct counting *counting, enum isolation isolation, enum transaction_order order) {
  const struct history *history = counting->whole->lists.history;
  const enum transaction_order wanted = consistency_order(counting->level);
  return isolation <= consistency_isolation(counting->level) && order <= wanted &&
         history_records_order(history, order) &&
         !(order == ORDER_OF_SESSIONS && wanted == ORDER_OF_TIME && history->clock.has_overlaps);
}

/* Takes the cycles with at most one EDGE_RW. */
static void take_simple(struct counting *counting, enum transaction_order order) {
  const struct view committed = view_of(&counting->rest,
                                        consistency_of_transactions(ISOLATION_READ_COMMITTED, order)),
                    serial =
                        view_of(&counting->rest, consistency_of_transactions(ISOLATION_SERIALIZABLE, order));
  struct view writes = committed;
  writes.kinds &= ~WR;
  if (!applies(counting, ISOLATION_READ_UNCOMMITTED, order))
    return;
  take_all(counting, &writes, WW);
  take_all(counting, &committed, WR);
  if (applies(counting, ISOLATION_SNAPSHOT, order))
    take_singles(counting, &serial);
}

static void take_rest(struct counting *counting, enum transaction_order order) {
  for (enum isolation isolation = ISOLATION_SNAPSHOT; applies(counting, isolation, order); isolation++) {
    const struct view view = view_of(&counting->rest, consistency_of_transactions(isolation, order));
    take_all(counting, &view, RW);
  }
}

struct cycle_census cycle_census_take(const struct dependencies *graph, struct consistency level,
                                      int64_t deadline_ns) {
  struct counting counting = {.whole = graph,
                              .rest = *graph,
                              .level = level,
                              .deadline_ns = deadline_ns,
                              .is_taken = xcalloc(graph->edge_count + (size_t)1, sizeof(bool))};
  counting.rest.edges = xmalloc((graph->edge_count + (size_t)1) * sizeof *graph->edges);
  for (uint32_t i = 0; i < graph->edge_count; i++)
    counting.rest.edges[i] = graph->edges[i];
  if (consistency_isolation(level) >= ISOLATION_SNAPSHOT) {
    count_pairs(&counting);
    take_within_keys(&counting);
  }
  if (consistency_order(level) == ORDER_OF_TIME)
    remove_lost_appends(&counting.rest);
  take_simple(&counting, ORDER_FREE);
  take_rest(&counting, ORDER_FREE);
  take_simple(&counting, ORDER_OF_SESSIONS);
  take_simple(&counting, ORDER_OF_TIME); /* A stale read also lies on long cycles through sessions. */
  take_rest(&counting, ORDER_OF_SESSIONS);
  take_rest(&counting, ORDER_OF_TIME);
  counting.census.is_complete = time_running_ns() < deadline_ns;
  hash_table_free(&counting.counted, sizeof(uint64_t));
  free(counting.is_taken);
  free(counting.rest.edges);
  return counting.census;
}

void cycle_census_free(struct cycle_census *census) {
  for (uint32_t i = 0; i < census->count; i++)
    free(census->kinds[i].example.edges);
  free(census->kinds);
}
