#include "checker/transactions/graph.h"

#include <string.h>

#include "checker/common/records.h"

void dependencies_link(struct dependencies *graph, uint32_t from, uint32_t to, enum edge_kind kind,
                       uint32_t step) {
  if (from == to || from == NONE || to == NONE)
    return;
  ARRAY_MAKE_ROOM(graph->edges, graph->edge_count, graph->edge_capacity);
  graph->edges[graph->edge_count++] = (struct edge){from, to, step & ((1u << STEP_BITS) - 1), kind & 7};
}

void dependencies_index(struct dependencies *graph) {
  groups_free(&graph->incoming);
  for (groups_begin(&graph->incoming, graph->node_count); groups_next_pass(&graph->incoming);)
    for (uint32_t i = 0; i < graph->edge_count; i++)
      groups_add(&graph->incoming, graph->edges[i].to, i);
}

void dependencies_begin_chain(struct dependencies *graph, uint32_t write) {
  const uint32_t at = graph->member_count;
  ARRAY_MAKE_ROOM(graph->chains, graph->chain_count, graph->chain_capacity);
  graph->chains[graph->chain_count++] = (struct write_chain){graph->lists.steps[write].key, at, at, at};
  dependencies_extend_chain(graph, write);
}

void dependencies_extend_chain(struct dependencies *graph, uint32_t step) {
  struct write_chain *chain = &graph->chains[graph->chain_count - 1];
  assert(!graph->lists.steps[step].is_append || chain->readers == chain->end);
  ARRAY_MAKE_ROOM(graph->members, graph->member_count, graph->member_capacity);
  graph->members[graph->member_count++] = graph->lists.steps[step].transaction;
  chain->readers += graph->lists.steps[step].is_append;
  chain->end++;
}

/* ---- The dependencies within one list ---- */

/* The steps of one committed transaction on the key, in their order. */
struct visit {
  uint32_t transaction;
  const uint32_t *begin, *end;
};

struct key_order {
  struct dependencies *graph;
  struct lists *lists;
  const struct list_key *key;
  const uint32_t *begin, *end; /* The steps on the key */
  uint32_t *appends;           /* By position */
  bool *is_final;              /* By position: true for the last append of its transaction to the key */
  uint32_t length;
  uint32_t first_unseen; /* Index in the graph's `unseen` */
  uint32_t updater;      /* A transaction that read the whole list and then appended unseen, or NONE */
  uint32_t end_node;     /* The node before the other unseen appends, or NONE */
  bool has_flaw;
};

/* Advances a zeroed visit to the first transaction, and any other to the next. */
static bool next_visit(const struct key_order *order, struct visit *visit) {
  const struct list_step *steps = order->lists->steps;
  for (visit->end = visit->end ?: order->begin; visit->end < order->end;) {
    visit->begin = visit->end;
    visit->transaction = steps[*visit->begin].transaction;
    while (visit->end < order->end && steps[*visit->end].transaction == visit->transaction)
      visit->end++;
    if (lists_has_committed(order->lists, visit->transaction))
      return true;
  }
  return false;
}

/* Returns the visit's first append at or after `from`, or NONE. */
static uint32_t next_append(const struct key_order *order, const struct visit *visit, const uint32_t *from) {
  while (from < visit->end && !order->lists->steps[*from].is_append)
    from++;
  return from < visit->end ? *from : NONE;
}

/* Returns NONE for a position outside the list. */
static uint32_t writer_at(const struct key_order *order, uint32_t position) {
  return position < order->length ? order->lists->steps[order->appends[position]].transaction : NONE;
}

static void add_flaw(struct key_order *order, enum flaw_kind kind, uint32_t read, uint32_t append,
                     uint32_t other_append) {
  order->has_flaw = true;
  lists_add_flaw(order->lists, kind, (struct flaw){0, read, append, NONE, other_append, {0}});
}

static void place_seen_appends(struct key_order *order) {
  order->length = 0;
  for (const uint32_t *step = order->begin; step < order->end; step++) {
    const struct list_step *append = &order->lists->steps[*step];
    if (!append->is_append || append->position == NONE)
      continue;
    assert(append->position < order->end - order->begin);
    order->appends[append->position] = *step;
    order->is_final[append->position] = true;
    order->length++;
  }
}

/* Checks that two consecutive appends of a transaction are adjacent. If the list ends with the first, the
 * second follows it even though no read shows it. */
static void join_appends(struct key_order *order, uint32_t first, uint32_t second) {
  struct list_step *steps = order->lists->steps;
  const uint32_t position = steps[first].position;
  if (position != NONE)
    order->is_final[position] = false;
  if (steps[second].position < position) {
    add_flaw(order, FLAW_REORDERED, order->key->longest, first, second);
  } else if (position != NONE && position + 1 == order->length) {
    steps[second].position = order->length++;
    order->appends[position + 1] = second;
    order->is_final[position + 1] = true;
  } else if (position != NONE && writer_at(order, position + 1) != steps[first].transaction) {
    add_flaw(order, FLAW_INTERLEAVED, order->key->longest, first, order->appends[position + 1]);
  }
}

static void check_appends(struct key_order *order, const struct visit *visit) {
  struct dependencies *graph = order->graph;
  uint32_t previous = NONE;
  for (const uint32_t *step = visit->begin; step < visit->end; step++) {
    if (!order->lists->steps[*step].is_append)
      continue;
    if (previous != NONE) {
      join_appends(order, previous, *step);
    } else if (order->lists->steps[*step].position == NONE) {
      ARRAY_MAKE_ROOM(graph->unseen, graph->unseen_count, graph->unseen_capacity);
      graph->unseen[graph->unseen_count++] = *step;
    }
    previous = *step;
  }
}

/* Checks that a read shows its transaction's earlier appends and no later one, and that the rest of it ends
 * where a transaction ended. Returns the writer of that rest, or NONE. */
static uint32_t check_read(struct key_order *order, uint32_t read, uint32_t earlier, uint32_t later) {
  const struct list_step *steps = order->lists->steps;
  uint32_t length = steps[read].position;
  if (earlier != NONE && steps[earlier].position >= length)
    add_flaw(order, FLAW_OWN_APPEND_UNSEEN, read, earlier, NONE);
  if (later != NONE && steps[later].position < length)
    add_flaw(order, FLAW_FUTURE_READ, read, later, NONE);
  while (writer_at(order, length - 1) == steps[read].transaction)
    length--;
  if (length > 0 && !order->is_final[length - 1] && !order->lists->allows_dirty_reads)
    add_flaw(order, FLAW_INTERMEDIATE_READ, read, order->appends[length - 1], NONE);
  return writer_at(order, length - 1);
}

/* Adds the edges from a read of the whole list to the appends that no read shows. A reader that has such an
 * append itself would reach itself through the end node, so the first of them is the `updater` and stays out
 * of it. A second one forms a cycle with the first, which is enough. */
static void precede_unseen(struct key_order *order, uint32_t read, bool appends) {
  struct dependencies *graph = order->graph;
  const struct list_step *steps = order->lists->steps;
  const uint32_t reader = steps[read].transaction;
  dependencies_link(graph, reader, order->updater, EDGE_RW, read);
  if (order->first_unseen == graph->unseen_count || (appends && reader != order->updater))
    return;
  if (order->end_node == NONE) {
    order->end_node = graph->node_count++;
    for (uint32_t i = order->first_unseen; i < graph->unseen_count; i++)
      if (steps[graph->unseen[i]].transaction != order->updater)
        dependencies_link(graph, order->end_node, steps[graph->unseen[i]].transaction, EDGE_UNSEEN,
                          graph->unseen[i]);
  }
  dependencies_link(graph, reader, order->end_node, EDGE_RW, read);
}

static bool appends_unseen(const struct key_order *order, const struct visit *visit) {
  const uint32_t append = next_append(order, visit, visit->begin);
  return append != NONE && order->lists->steps[append].position == NONE;
}

static uint32_t find_updater(const struct key_order *order) {
  for (struct visit visit = {0};
       order->first_unseen < order->graph->unseen_count && next_visit(order, &visit);) {
    const bool appends = appends_unseen(order, &visit);
    for (const uint32_t *step = visit.begin; appends && step < visit.end; step++)
      if (!order->lists->steps[*step].is_append && order->lists->steps[*step].position == order->length)
        return visit.transaction;
  }
  return NONE;
}

/* Notes the first transaction that appended to a list after another one had changed what it read. */
static void note_lost_update(struct key_order *order, uint32_t read, uint32_t append) {
  struct dependencies *graph = order->graph;
  const struct list_step *steps = order->lists->steps;
  const uint32_t reader = steps[read].transaction, missed = writer_at(order, steps[read].position);
  if (graph->lost_update != NONE || append == NONE || missed == NONE || missed == reader)
    return;
  graph->lost_update = graph->edge_count;
  dependencies_link(graph, reader, missed, EDGE_RW, read);
  dependencies_link(graph, missed, reader, EDGE_WW, append);
}

static void link_reads(struct key_order *order, const struct visit *visit) {
  const bool appends = appends_unseen(order, visit);
  uint32_t earlier = NONE, later = next_append(order, visit, visit->begin);
  for (const uint32_t *step = visit->begin; step < visit->end; step++) {
    const struct list_step *read = &order->lists->steps[*step];
    if (read->is_append) {
      earlier = *step;
      later = next_append(order, visit, step + 1);
      continue;
    }
    const uint32_t writer = check_read(order, *step, earlier, later);
    if (!order->lists->allows_dirty_reads || earlier != NONE)
      dependencies_link(order->graph, writer, visit->transaction, EDGE_WR, *step);
    note_lost_update(order, *step, later);
    if (read->position < order->length)
      dependencies_link(order->graph, visit->transaction, writer_at(order, read->position), EDGE_RW, *step);
    else
      precede_unseen(order, *step, appends);
  }
}

/* Finds the acknowledged appends that no read shows, although one shows an append that began later. */
static void find_losses(struct key_order *order, uint32_t seen_length) {
  const struct history *history = order->lists->history;
  uint32_t latest = 0;
  for (uint32_t position = 0; position < seen_length; position++)
    if (order->appends[position] > latest)
      latest = order->appends[position];
  for (uint32_t i = order->first_unseen; i < order->graph->unseen_count && seen_length > 0; i++) {
    const uint32_t append = order->graph->unseen[i];
    const struct operation *lost = &history->operations[order->lists->steps[append].transaction];
    if (lost->outcome == OUTCOME_OK && history_records_order(history, ORDER_OF_TIME) &&
        lost->complete_event < history->operations[order->lists->steps[latest].transaction].invoke_event) {
      if (!order->graph->is_lost)
        order->graph->is_lost = xcalloc(order->lists->step_count, sizeof(bool));
      order->graph->is_lost[append] = true;
      lists_add_flaw(order->lists, FLAW_LOST_APPEND,
                     (struct flaw){0, order->key->longest, append, NONE, latest, {0}});
    }
  }
}

static void link_key(struct key_order *order) {
  struct dependencies *graph = order->graph;
  const uint32_t first_edge = graph->edge_count;
  order->first_unseen = graph->unseen_count;
  order->end_node = NONE;
  order->has_flaw = false;
  place_seen_appends(order);
  const uint32_t seen_length = order->length;
  for (struct visit visit = {0}; next_visit(order, &visit);)
    check_appends(order, &visit);
  for (uint32_t position = 1; position < order->length; position++)
    dependencies_link(graph, writer_at(order, position - 1), writer_at(order, position), EDGE_WW,
                      order->appends[position]);
  for (uint32_t i = order->first_unseen; i < graph->unseen_count; i++)
    dependencies_link(graph, writer_at(order, order->length - 1),
                      order->lists->steps[graph->unseen[i]].transaction, EDGE_WW, graph->unseen[i]);
  order->updater = find_updater(order);
  for (struct visit visit = {0}; next_visit(order, &visit);)
    link_reads(order, &visit);
  if (order->has_flaw) {
    graph->edge_count = first_edge;
    graph->lost_update = graph->lost_update < first_edge ? graph->lost_update : NONE;
    graph->unseen_count = order->first_unseen;
  }
  find_losses(order, seen_length);
}

static void link_keys(struct dependencies *graph) {
  const struct groups *groups = &graph->lists.steps_of_key;
  size_t most = 1;
  for (uint32_t key = 0; key < graph->lists.key_count; key++)
    if (groups_count(groups, key) > most)
      most = groups_count(groups, key);
  struct key_order order = {.graph = graph,
                            .lists = &graph->lists,
                            .appends = xcalloc(most, sizeof(uint32_t)),
                            .is_final = xcalloc(most, sizeof(bool))};
  for (uint32_t key = 0; key < graph->lists.key_count; key++) {
    order.key = &graph->lists.keys[key];
    order.begin = groups->items + groups->first[key];
    order.end = groups->items + groups->first[key + 1];
    if (!order.key->is_broken)
      link_key(&order);
  }
  for (uint32_t i = 0; i < graph->unseen_count; i++)
    dependencies_begin_chain(graph, graph->unseen[i]);
  free(order.appends);
  free(order.is_final);
}

/* ---- Sessions and real time. A transaction of unknown outcome never completes, so none follows it. ---- */

static void link_sessions(struct dependencies *graph) {
  const struct history *history = graph->lists.history;
  struct key_table latest = {0};
  for (uint32_t transaction = 0; transaction < history->count; transaction++) {
    if (!lists_has_committed(&graph->lists, transaction))
      continue;
    uint32_t *previous = key_table_place(&latest, (uint64_t)history->operations[transaction].process);
    dependencies_link(graph, *previous, transaction, EDGE_SESSION, 0);
    if (history->operations[transaction].outcome == OUTCOME_OK)
      *previous = transaction;
  }
  key_table_free(&latest);
}

/* Adds a chain of moments. Each follows a run of completions, and precedes the invocations after that run. */
static void link_times(struct dependencies *graph) {
  const struct history *history = graph->lists.history;
  uint32_t *events = history_events(history), moment = NONE;
  bool is_in_use = true;
  for (uint32_t i = 0; i < history->event_count; i++) {
    const uint32_t transaction = events[i] / 2;
    if (events[i] % 2 == 0 && lists_has_committed(&graph->lists, transaction)) {
      dependencies_link(graph, moment, transaction, EDGE_TIME, 0);
      is_in_use = true;
    } else if (history->operations[transaction].outcome == OUTCOME_OK) {
      if (is_in_use) {
        dependencies_link(graph, moment, graph->node_count, EDGE_TIME, 0);
        moment = graph->node_count++;
      }
      dependencies_link(graph, transaction, moment, EDGE_TIME, 0);
      is_in_use = false;
    }
  }
  free(events);
}

/* A file without invocations may list one process after another. They probably ran side by side, so this
 * spreads each over all `moments`. Returns false if their lines alternate. */
static bool spread_processes(const struct history *history, uint32_t *moments) {
  struct key_table firsts = {0};
  bool is_grouped = history->lacks_invocations && history_records_order(history, ORDER_OF_SESSIONS);
  for (uint32_t first = 0, end = 0; first < history->count && is_grouped; first = end) {
    uint32_t *known = key_table_place(&firsts, (uint64_t)history->operations[first].process);
    is_grouped = *known == NONE;
    *known = first;
    while (end < history->count && history->operations[end].process == history->operations[first].process)
      end++;
    for (uint32_t i = first; i < end; i++)
      moments[i] = (uint32_t)((i - first) * history->count / (end - first));
  }
  key_table_free(&firsts);
  return is_grouped;
}

/* Servers mostly commit in the order of the completions. An info comes last, so that a sorting puts it just
 * before its first reader. */
static uint32_t *guess_order(const struct history *history) {
  uint32_t *moments = xcalloc(history->count + 1, sizeof *moments);
  const bool is_spread = spread_processes(history, moments);
  for (uint32_t i = 0; i < history->count; i++)
    if (history->operations[i].outcome == OUTCOME_INFO)
      moments[i] = NONE;
    else if (!is_spread)
      moments[i] = history->operations[i].complete_event;
  uint32_t *order = numbers_by_key(moments, (uint32_t)history->count);
  free(moments);
  return order;
}

int dependencies_make(const struct history *history, enum isolation isolation, struct dependencies *graph,
                      struct error *error) {
  *graph = (struct dependencies){.node_count = (uint32_t)history->count, .lost_update = NONE};
  const int status = lists_read(history, isolation, &graph->lists, error);
  if (status != 0)
    return status;
  if (graph->lists.are_registers)
    dependencies_link_registers(graph);
  else
    link_keys(graph);
  graph->likely_order = guess_order(history);
  link_sessions(graph);
  if (history_records_order(history, ORDER_OF_TIME))
    link_times(graph);
  dependencies_index(graph);
  return 0;
}

void dependencies_free(struct dependencies *graph) {
  lists_free(&graph->lists);
  free(graph->edges);
  free(graph->unseen);
  free(graph->is_lost);
  free(graph->likely_order);
  free(graph->chains);
  free(graph->members);
  groups_free(&graph->incoming);
}

struct view view_of(const struct dependencies *graph, struct consistency level) {
  static const unsigned of_order[] = {
      [ORDER_OF_SESSIONS] = 1u << EDGE_SESSION, [ORDER_OF_TIME] = 1u << EDGE_TIME};
  struct view view = {.graph = graph,
                      .kinds = 1u << EDGE_WW | 1u << EDGE_WR | of_order[consistency_order(level)],
                      .split = consistency_isolation(level) == ISOLATION_SNAPSHOT};
  if (consistency_isolation(level) >= ISOLATION_SNAPSHOT)
    view.kinds |= 1u << EDGE_RW | 1u << EDGE_UNSEEN;
  view.vertex_count = graph->node_count << view.split;
  return view;
}
