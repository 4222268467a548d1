/* cycles.c: sorts a view of the graph topologically, or finds short cycles in it. */
#include <string.h>

#include "checker/transactions/shape.h"

/* ---- Tarjan's algorithm (1972), along the predecessors and without recursion ---- */

struct frame {
  uint32_t vertex, slot, number;
};

/* Until a vertex has its component, `component` holds its lowlink. Components are numbered down from NONE, so
 * they are greater than any lowlink. */
struct tarjan {
  const struct view *view;
  struct sorting sorting;
  struct frame *frames;
  uint32_t *stack;
  uint32_t depth, frame_capacity, height, stack_capacity, visited;
};

static void enter(struct tarjan *tarjan, uint32_t vertex) {
  ARRAY_MAKE_ROOM(tarjan->frames, tarjan->depth, tarjan->frame_capacity);
  ARRAY_MAKE_ROOM(tarjan->stack, tarjan->height, tarjan->stack_capacity);
  tarjan->sorting.component[vertex] = ++tarjan->visited;
  tarjan->frames[tarjan->depth++] =
      (struct frame){vertex, view_first_slot(tarjan->view, vertex), tarjan->visited};
  tarjan->stack[tarjan->height++] = vertex;
}

static void close_component(struct tarjan *tarjan, uint32_t root) {
  struct sorting *sorting = &tarjan->sorting;
  const bool is_cyclic = tarjan->stack[tarjan->height - 1] != root;
  const uint32_t number = is_cyclic ? NONE - ++sorting->cyclic_count : NONE;
  for (uint32_t vertex = NONE; vertex != root;) {
    vertex = tarjan->stack[--tarjan->height];
    sorting->component[vertex] = number;
    sorting->order[sorting->count++] = vertex;
  }
}

static void sort_from(struct tarjan *tarjan, uint32_t root) {
  uint32_t *low = tarjan->sorting.component;
  for (enter(tarjan, root); tarjan->depth > 0;) {
    struct frame *frame = &tarjan->frames[tarjan->depth - 1];
    const uint32_t vertex = frame->vertex, last = view_last_slot(tarjan->view, vertex);
    uint32_t before = NONE;
    for (; frame->slot <= last; frame->slot++) { /* A slot that leads to a new vertex is visited again. */
      before = view_predecessor(tarjan->view, vertex, frame->slot);
      if (before != NONE && low[before] == 0)
        break;
      if (before != NONE && low[before] < low[vertex])
        low[vertex] = low[before];
    }
    if (frame->slot <= last) {
      enter(tarjan, before);
      continue;
    }
    if (low[vertex] == frame->number)
      close_component(tarjan, vertex);
    tarjan->depth--;
  }
}

struct sorting view_sort(const struct view *view) {
  const struct lists *lists = &view->graph->lists;
  struct tarjan tarjan = {
      .view = view,
      .sorting = {.order = xmalloc((view->vertex_count + (size_t)1) * sizeof(uint32_t)),
                  .component = xcalloc(view->vertex_count + (size_t)1, sizeof(uint32_t))}};
  for (uint32_t i = 0; i < lists->history->count; i++) {
    const uint32_t transaction = view->graph->likely_order[i],
                   commit = view->split ? 2 * transaction + 1 : transaction;
    if (tarjan.sorting.component[commit] == 0 && lists_has_committed(lists, transaction))
      sort_from(&tarjan, commit);
  }
  assert(tarjan.height == 0);
  free(tarjan.frames);
  free(tarjan.stack);
  return tarjan.sorting;
}

void sorting_free(struct sorting *sorting) {
  free(sorting->order);
  free(sorting->component);
  *sorting = (struct sorting){0};
}

static bool forbids_lost_update(const struct dependencies *graph, struct consistency level) {
  return graph->lost_update != NONE && consistency_isolation(level) >= ISOLATION_SNAPSHOT;
}

enum guarantee dependencies_decide(const struct dependencies *graph, struct consistency level,
                                   struct search_budget budget, struct sorting *sorting) {
  assert(graph->lists.allows_dirty_reads == (consistency_isolation(level) == ISOLATION_READ_UNCOMMITTED));
  *sorting = (struct sorting){0};
  if (forbids_lost_update(graph, level))
    return GUARANTEE_FAILS;
  const struct view view = view_of(graph, level);
  *sorting = view_sort(&view);
  if (sorting->cyclic_count > 0)
    return GUARANTEE_FAILS;
  const bool may_overlap =
      view.split || (graph->lists.are_registers && consistency_isolation(level) == ISOLATION_SERIALIZABLE);
  return may_overlap ? writers_separate(&view, sorting, budget, NULL) : GUARANTEE_HOLDS;
}

/* ---- A short cycle: breadth first from many vertices. The verdict does not depend on it. ---- */

/* The search may examine this many slots, and two more for each edge. */
#define BASE_BUDGET 10000000
/* A cycle with this many more vertices than the best one may still have fewer transactions. */
#define DEPTH_SLACK 8u

struct reached {
  uint32_t vertex, slot; /* The slot of `successor` that leads to the vertex */
  uint32_t successor;    /* Index in the queue */
  uint32_t depth;
};

struct cycle_search {
  const struct view *view;
  const uint32_t *component;
  bool wants_single;               /* Accept only cycles that begin with their only EDGE_RW */
  const struct cycle_query *query; /* May be NULL */
  uint32_t first_slot;             /* With a query: the slot of the root that the cycle must use */
  uint32_t *reached_in, searches;  /* For each vertex: the number of the last search that reached it */
  struct reached *queue;
  uint32_t count, capacity, most_depth;
  int64_t budget;
  struct cycle best, current;
  uint32_t best_weight;
};

static bool fits_query(const struct cycle_search *search, const struct reached *from, uint32_t slot) {
  const struct view *view = search->view;
  const struct cycle_query *query = search->query;
  if (from->depth == 0)
    return slot == search->first_slot;
  if (slot == view_last_slot(view, from->vertex))
    return true;
  const struct edge *edge = view_edge(view, slot), *first = view_edge(view, search->first_slot);
  if (!(query->others >> edge->kind & 1) || (query->rank && query->rank[edge->from] < query->rank[first->to]))
    return false;
  return query->keeps_key
             ? view->graph->lists.steps[edge->step].key == view->graph->lists.steps[first->step].key
             : !query->is_taken[edge - view->graph->edges];
}

static bool may_follow(const struct cycle_search *search, const struct reached *from, uint32_t slot) {
  if (search->query)
    return fits_query(search, from, slot);
  const bool is_rw =
      slot < view_last_slot(search->view, from->vertex) && view_edge(search->view, slot)->kind == EDGE_RW;
  return !search->wants_single || is_rw == (from->depth == 0);
}

/* Returns true if it reaches the root again, which is then the last entry of the queue. */
static bool search_from(struct cycle_search *search, uint32_t root) {
  const struct view *view = search->view;
  search->count = 0;
  search->searches++;
  ARRAY_MAKE_ROOM(search->queue, search->count, search->capacity);
  search->queue[search->count++] = (struct reached){.vertex = root};
  for (uint32_t head = 0; head < search->count && search->queue[head].depth < search->most_depth; head++) {
    const struct reached from = search->queue[head];
    for (uint32_t slot = view_first_slot(view, from.vertex); slot <= view_last_slot(view, from.vertex);
         slot++) {
      const uint32_t vertex = view_predecessor(view, from.vertex, slot);
      search->budget--;
      if (vertex == NONE || search->component[vertex] != search->component[root] ||
          search->reached_in[vertex] == search->searches || !may_follow(search, &from, slot))
        continue;
      search->reached_in[vertex] = search->searches;
      ARRAY_MAKE_ROOM(search->queue, search->count, search->capacity);
      search->queue[search->count++] = (struct reached){vertex, slot, head, from.depth + 1};
      if (vertex == root)
        return true;
    }
  }
  return false;
}

/* Follows the queue back from its last entry, and leaves out the nodes that are not transactions. */
static void trace(const struct cycle_search *search, struct cycle *cycle) {
  const size_t transactions = search->view->graph->lists.history->count;
  uint32_t first_target = NONE;
  cycle->count = 0;
  for (const struct reached *at = &search->queue[search->count - 1]; at->depth > 0;
       at = &search->queue[at->successor]) {
    if (at->slot == view_last_slot(search->view, search->queue[at->successor].vertex))
      continue;
    const struct edge *edge = view_edge(search->view, at->slot);
    if (edge->from < transactions) {
      ARRAY_MAKE_ROOM(cycle->edges, cycle->count, cycle->capacity);
      cycle->edges[cycle->count++] = *edge;
    } else if (cycle->count > 0) {
      cycle->edges[cycle->count - 1].to = edge->to;
    } else {
      first_target = edge->to;
    }
  }
  assert(cycle->count >= 2);
  if (first_target != NONE)
    cycle->edges[cycle->count - 1].to = first_target;
}

/* Returns the number of transactions that the cycle needs. */
static uint32_t weigh(const struct dependencies *graph, const struct cycle *cycle) {
  uint32_t weight = 0;
  for (uint32_t i = 0; i < cycle->count; i++)
    weight += !edges_are_joinable(&graph->lists, &cycle->edges[i], &cycle->edges[(i + 1) % cycle->count]);
  return weight;
}

static void search_all(struct cycle_search *search) {
  const struct view *view = search->view;
  search->reached_in = xcalloc(view->vertex_count, sizeof *search->reached_in);
  search->budget = BASE_BUDGET + 2 * (int64_t)view->graph->edge_count;
  for (uint32_t root = view->split;
       root < view->vertex_count && search->best_weight > 2 && search->budget > 0; root += 1 + view->split) {
    if (search->component[root] == NONE || search->component[root] == 0 || !search_from(search, root))
      continue;
    trace(search, &search->current);
    const uint32_t weight = weigh(view->graph, &search->current);
    if (weight >= search->best_weight)
      continue;
    const struct cycle spare = search->best;
    search->best = search->current;
    search->current = spare;
    search->best_weight = weight;
    search->most_depth = search->queue[search->count - 1].depth + DEPTH_SLACK;
  }
  free(search->reached_in);
}

static struct cycle view_find_cycle(const struct view *view, const struct sorting *sorting) {
  assert(sorting->cyclic_count > 0);
  struct cycle_search search = {
      .view = view, .component = sorting->component, .most_depth = NONE, .best_weight = NONE};
  search.wants_single = view->split;
  search_all(&search);
  search.wants_single = false;
  if (search.best.count == 0)
    search_all(&search);
  assert(search.best.count > 0);
  free(search.queue);
  free(search.current.edges);
  return search.best;
}

struct cycle dependencies_find_cycle(const struct dependencies *graph, struct consistency level) {
  struct cycle cycle = {0};
  if (forbids_lost_update(graph, level)) {
    const size_t size = 2 * sizeof *cycle.edges;
    return (struct cycle){memcpy(xmalloc(size), graph->edges + graph->lost_update, size), 2, 2};
  }
  const struct view view = view_of(graph, level);
  struct sorting sorting = view_sort(&view);
  if (sorting.cyclic_count > 0) {
    cycle = view_find_cycle(&view, &sorting);
    cycle_shorten(&graph->lists, &cycle);
  }
  sorting_free(&sorting);
  return cycle;
}

static void take_cycle(struct cycle_search *search) {
  const struct view *view = search->view;
  const struct cycle_query *query = search->query;
  for (const struct reached *at = &search->queue[search->count - 1]; at->depth > 0;
       at = &search->queue[at->successor])
    if (at->slot != view_last_slot(view, search->queue[at->successor].vertex) &&
        (query->first >> view_edge(view, at->slot)->kind & 1))
      query->is_taken[view_edge(view, at->slot) - view->graph->edges] = true;
  trace(search, &search->current);
  query->found(query->context, &search->current);
}

void view_find_cycles(const struct view *view, const struct sorting *sorting,
                      const struct cycle_query *query) {
  assert(!query->rank || !view->split);
  struct cycle_search search = {.view = view,
                                .component = sorting->component,
                                .query = query,
                                .most_depth = query->most_depth,
                                .reached_in = xcalloc(view->vertex_count, sizeof(uint32_t))};
  for (uint32_t root = 0; root < view->vertex_count; root++) {
    if (sorting->component[root] == NONE || sorting->component[root] == 0)
      continue;
    for (search.first_slot = view_first_slot(view, root); search.first_slot < view_last_slot(view, root);
         search.first_slot++) {
      const struct edge *edge = view_edge(view, search.first_slot);
      if ((query->first >> edge->kind & 1) &&
          (query->keeps_key || !query->is_taken[edge - view->graph->edges]) &&
          time_running_ns() < query->deadline_ns && search_from(&search, root))
        take_cycle(&search);
    }
  }
  free(search.reached_in);
  free(search.queue);
  free(search.current.edges);
}
