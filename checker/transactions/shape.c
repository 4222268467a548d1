#include "checker/transactions/shape.h"

#include <string.h>

#include "checker/anomaly/anomaly.h"

#define SHORTCUT_MAX 256u /* The most edges that real time or a session replaces at once */

bool edges_are_joinable(const struct lists *lists, const struct edge *first, const struct edge *second) {
  if (first->kind > EDGE_RW || second->kind > EDGE_RW)
    return first->kind == second->kind;
  return !lists->are_registers && lists->steps[first->step].key == lists->steps[second->step].key &&
         first->kind != EDGE_WR &&
         (second->kind == EDGE_WW || (first->kind == EDGE_WW && second->kind == EDGE_WR));
}

/* What a cycle's names depend on. */
struct shape {
  uint32_t counts[EDGE_UNSEEN]; /* By kind */
  uint32_t length;
  bool has_adjacent_rw, has_one_key;
  bool follows_read; /* Real time or a session leads on from a read */
};

static struct shape shape_of(const struct lists *lists, const struct cycle *cycle) {
  struct shape shape = {.length = cycle->count, .has_one_key = true};
  uint32_t key = NONE;
  for (uint32_t i = 0; i < cycle->count; i++) {
    const struct edge *edge = &cycle->edges[i];
    /* With dirty reads, a read counts only because it shows the order of two writes. */
    shape.counts[edge->kind == EDGE_WR && lists->allows_dirty_reads ? EDGE_WW : edge->kind]++;
    shape.has_adjacent_rw |= edge->kind == EDGE_RW && cycle->edges[(i + 1) % cycle->count].kind == EDGE_RW;
    shape.follows_read |= edge->kind == EDGE_WR && cycle->edges[(i + 1) % cycle->count].kind > EDGE_RW;
    if (edge->kind > EDGE_RW)
      continue;
    shape.has_one_key &= key == NONE || key == lists->steps[edge->step].key;
    key = lists->steps[edge->step].key;
  }
  return shape;
}

static const char *phenomenon_of(const struct shape *shape, enum transaction_order needed) {
#define VARIANTS(name)                                                                                       \
  { name, name "-process", name "-realtime" }
  static const char *const names[][TRANSACTION_ORDERS] = {
      VARIANTS("G0"), VARIANTS("G1c"), VARIANTS("G-single"), VARIANTS("G-nonadjacent"), VARIANTS("G2-item")};
#undef VARIANTS
  size_t row = shape->counts[EDGE_WR] > 0;
  if (shape->counts[EDGE_RW] > 0)
    row = shape->counts[EDGE_RW] == 1 ? 2 : 3 + (size_t)shape->has_adjacent_rw;
  if (needed != ORDER_FREE)
    return names[row][needed];
  return names[row][shape->counts[EDGE_TIME] > 0 ? ORDER_OF_TIME : shape->counts[EDGE_SESSION] > 0];
}

static const char *anomaly_of(const struct shape *shape) {
  const uint32_t *counts = shape->counts;
  const bool is_ordered = counts[EDGE_TIME] + counts[EDGE_SESSION] > 0;
  if (shape->has_adjacent_rw)
    return "write skew";
  if (counts[EDGE_RW] > 1)
    return counts[EDGE_RW] == 2 && counts[EDGE_WR] >= (is_ordered ? 2u : 1u) ? "long fork"
                                                                             : "anti-dependency cycle";
  if (counts[EDGE_RW] == 0 && counts[EDGE_WR] == 0)
    return is_ordered ? anomaly_name(ANOMALY_REORDERED_WRITES) : "dirty write";
  if (counts[EDGE_RW] == 0)
    return is_ordered && shape->length == 2 ? anomaly_name(ANOMALY_FUTURE_READ) : "circular information flow";
  if (shape->follows_read && shape->has_one_key)
    return anomaly_name(ANOMALY_NON_MONOTONIC_READ);
  if (is_ordered)
    return anomaly_name(counts[EDGE_SESSION] > 0 && shape->length == 2 ? ANOMALY_OWN_WRITE_UNSEEN
                                                                       : ANOMALY_STALE_READ);
  if (shape->length == 2 && counts[EDGE_WR] == 1)
    return shape->has_one_key ? "non-repeatable read" : "fractured read";
  return shape->length == 2 && shape->has_one_key ? anomaly_name(ANOMALY_LOST_UPDATE) : "read skew";
}

struct cycle_names cycle_names(const struct lists *lists, const struct cycle *cycle,
                               enum transaction_order needed) {
  const struct shape shape = shape_of(lists, cycle);
  if (shape.length == 2 && shape.counts[EDGE_RW] == 2 && shape.has_one_key)
    return (struct cycle_names){anomaly_name(ANOMALY_LOST_UPDATE), "G-single", true};
  return (struct cycle_names){anomaly_of(&shape), phenomenon_of(&shape, needed), false};
}

struct write_pair edge_writes(const struct lists *lists, const struct edge *edge) {
  assert(lists->are_registers);
  if (edge->kind != EDGE_WW && edge->kind != EDGE_RW)
    return (struct write_pair){NONE, NONE};
  const uint32_t key = lists->steps[edge->step].key;
  return (struct write_pair){edge->kind == EDGE_WW ? lists_version(lists, edge->from, key)
                                                   : lists_source(lists, edge->step),
                             lists_version(lists, edge->to, key)};
}

/* ---- Shortening ---- */

static bool precedes(const struct lists *lists, enum edge_kind kind, uint32_t from, uint32_t to) {
  const struct operation *first = &lists->history->operations[from],
                         *second = &lists->history->operations[to];
  return first->outcome == OUTCOME_OK && (kind == EDGE_TIME ? first->complete_event < second->invoke_event
                                                            : from < to && first->process == second->process);
}

/* Returns the position of an edge that cannot be merged into the one before it, if possible an EDGE_RW. */
static uint32_t find_start(const struct lists *lists, const struct cycle *cycle) {
  uint32_t start = 0;
  for (uint32_t i = 0; i < cycle->count; i++) {
    const struct edge *edge = &cycle->edges[i];
    if (edge->kind == EDGE_RW)
      return i;
    if (edge->kind < EDGE_RW && !edges_are_joinable(lists, &cycle->edges[(i ?: cycle->count) - 1], edge))
      start = i;
  }
  return start;
}

void cycle_shorten(const struct lists *lists, struct cycle *cycle) {
  const struct shape shape = shape_of(lists, cycle);
  const enum edge_kind order = shape.counts[EDGE_TIME] > 0 ? EDGE_TIME : EDGE_SESSION;
  const uint32_t count = cycle->count, start = find_start(lists, cycle);
  struct edge *old = xcalloc(count + (size_t)1, sizeof *old);
  for (uint32_t i = 0; i < count; i++)
    old[i] = cycle->edges[(start + i) % count];
  cycle->edges[0] = old[count] = old[0];
  cycle->count = 1;
  for (uint32_t i = 1; i < count; i++) {
    struct edge edge = old[i], *last = &cycle->edges[cycle->count - 1];
    for (uint32_t end = count - i > SHORTCUT_MAX ? i + SHORTCUT_MAX : count - 1;
         shape.counts[order] > 0 && end > i; end--)
      if (precedes(lists, order, edge.from, old[end].to)) {
        edge = (struct edge){edge.from, old[end].to, 0, order & 7};
        i = end;
      }
    /* Snapshot isolation allows two adjacent EDGE_RW. */
    const bool separates = last->kind == EDGE_RW && old[i + 1].kind == EDGE_RW && !shape.has_adjacent_rw;
    if (separates || last->from == edge.to || !edges_are_joinable(lists, last, &edge))
      cycle->edges[cycle->count++] = edge;
    else if (last->kind == EDGE_RW)
      last->to = edge.to;
    else
      *last = (struct edge){last->from, edge.to, edge.step, edge.kind};
  }
  assert(cycle->count >= 2);
  free(old);
}
