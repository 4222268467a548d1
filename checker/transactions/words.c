/* words.c: names a violation of transactions, and explains it. [1] is the first of the counterexample. */
#include <inttypes.h>
#include <string.h>

#include "checker/anomaly/anomaly.h"
#include "checker/transactions/example.h"

/* The most edges that an explanation spells out. */
#define EDGES_SHOWN 12u

static uint32_t label_of(const struct lists *lists, uint32_t step) {
  return step == NONE ? 0 : lists->steps[step].transaction + 1;
}

/* Returns the first or the last append of a transaction to a key, or NONE. */
static uint32_t find_append(const struct lists *lists, uint32_t transaction, uint32_t key, bool is_last) {
  uint32_t found = NONE;
  for (uint32_t i = lists->first_step[transaction]; i < lists->first_step[transaction + 1]; i++)
    if (lists->steps[i].is_append && lists->steps[i].key == key && (is_last || found == NONE))
      found = i;
  return found;
}

/* ---- Flaws ---- */

static void name_flaw(enum flaw_kind kind, struct check_result *result) {
  static const struct {
    enum anomaly usual;
    const char *own, *phenomenon;
  } names[FLAW_KINDS] = {
      [FLAW_ABORTED_READ] = {ANOMALY_DIRTY_READ, NULL, "G1a"},
      [FLAW_GARBAGE] = {ANOMALY_UNWRITTEN_VALUE, NULL, "garbage-read"},
      [FLAW_DUPLICATE] = {ANOMALY_DUPLICATE_WRITE, NULL, "duplicate-elements"},
      [FLAW_OWN_APPEND_UNSEEN] = {ANOMALY_NONE, "own append unseen", "internal"},
      [FLAW_FUTURE_READ] = {ANOMALY_FUTURE_READ, NULL, "future-read"},
      [FLAW_REORDERED] = {ANOMALY_NONE, "appends out of order", NULL},
      [FLAW_INTERMEDIATE_READ] = {ANOMALY_NONE, "intermediate read", "G1b"},
      [FLAW_INTERLEAVED] = {ANOMALY_NONE, "dirty write", "G0"},
      [FLAW_DIVERGENCE] = {ANOMALY_NONE, "diverging lists", "incompatible-order"},
      [FLAW_LOST_APPEND] = {ANOMALY_NONE, "lost append", "G0-realtime"},
  };
  result->anomaly = names[kind].own ?: anomaly_name(names[kind].usual);
  result->phenomenon = names[kind].phenomenon;
}

static void explain_flaw(const struct lists *lists, enum flaw_kind kind, struct bytes *text) {
  const struct flaw *flaw = &lists->flaws[kind];
  assert(flaw->count > 0);
  const struct excerpt element = flaw->append == NONE ? excerpt_of(flaw->element)
                                                      : lists_step_words(lists, flaw->append).element,
                       other = flaw->other_append == NONE
                                   ? element
                                   : lists_step_words(lists, flaw->other_append).element;
  const uint32_t writer = label_of(lists, flaw->append), other_writer = label_of(lists, flaw->other_append);
  bytes_append_format(text, "[%u] read key %s ", label_of(lists, flaw->read),
                      lists_step_words(lists, flaw->read).key.text);
  switch (kind) {
  case FLAW_ABORTED_READ:
    bytes_append_format(text, "with %s, but [%u], which appended it, failed", element.text, writer);
    break;
  case FLAW_GARBAGE:
    bytes_append_format(text, "with %s, which no transaction appended to that key", element.text);
    break;
  case FLAW_DUPLICATE:
    bytes_append_format(text, "with %s twice, but only [%u] appended it, and only once", element.text,
                        writer);
    break;
  case FLAW_OWN_APPEND_UNSEEN:
    bytes_append_format(text, "without %s, which it had appended itself", element.text);
    break;
  case FLAW_FUTURE_READ:
    bytes_append_format(text, "with %s, which it appended itself only afterwards", element.text);
    break;
  case FLAW_REORDERED:
    bytes_append_format(text, "with no %s before %s, but [%u] appended them in that order", element.text,
                        other.text, writer);
    break;
  case FLAW_INTERMEDIATE_READ:
    bytes_append_format(text, "up to %s, which is not the last append of [%u] to that key", element.text,
                        writer);
    break;
  case FLAW_INTERLEAVED:
    bytes_append_format(text,
                        "with %s of [%u] directly after %s, which is not the last append of [%u] to that key",
                        other.text, other_writer, element.text, writer);
    break;
  case FLAW_DIVERGENCE:
    bytes_append_format(text, "with %s where [%u] read %s, but a list can only grow at its end", element.text,
                        label_of(lists, flaw->other_read), other.text);
    break;
  default:
    bytes_append_format(
        text, "with %s of [%u] but without %s, which [%u] had appended before [%u] began; no read shows it",
        other.text, other_writer, element.text, writer, other_writer);
  }
}

void example_mention_losses(const struct lists *lists, struct check_result *result) {
  const struct flaw *flaw = &lists->flaws[FLAW_LOST_APPEND];
  assert(flaw->count > 0);
  const struct step_words words = lists_step_words(lists, flaw->append);
  const uint64_t index = lists->history->operations[lists->steps[flaw->append].transaction].invoke_index;
  struct bytes text = {0};
  bytes_append_format(&text,
                      "%s\nIndex %" PRIu64
                      " appended %s to key %s and succeeded. No read shows that, although one "
                      "shows a later append, so it seems to be lost",
                      result->explanation, index, words.element.text, words.key.text);
  if (flaw->count > 1)
    bytes_append_format(&text, ", like %u more", flaw->count - 1);
  bytes_append_format(&text, ".");
  free(result->explanation);
  result->explanation = (char *)text.data;
}

/* ---- Cycles ---- */

static void explain_order_of_appends(const struct lists *lists, const struct edge *edge, struct bytes *text) {
  const struct list_step *later = &lists->steps[edge->step];
  const struct step_words first = lists_step_words(lists, find_append(lists, edge->from, later->key, true));
  bytes_append_format(text, "[%u] read key %s with %s of [%u] %s %s of [%u]",
                      label_of(lists, lists->keys[later->key].longest), first.key.text, first.element.text,
                      edge->from + 1, later->position == NONE ? "but without" : "before",
                      lists_step_words(lists, edge->step).element.text, edge->to + 1);
}

static struct dependency describe_edge(const struct lists *lists, const struct edge *edge) {
  static const char *const kinds[] = {[EDGE_WW] = "ww",
                                      [EDGE_WR] = "wr",
                                      [EDGE_RW] = "rw",
                                      [EDGE_SESSION] = "process",
                                      [EDGE_TIME] = "realtime"};
  const uint32_t from = edge->from + 1, to = edge->to + 1;
  struct bytes text = {0};
  assert(edge->kind < ARRAY_SIZE(kinds));
  if (edge->kind == EDGE_WW) {
    explain_order_of_appends(lists, edge, &text);
  } else if (edge->kind == EDGE_SESSION) {
    bytes_append_format(&text, "one process ran [%u] and then [%u]", from, to);
  } else if (edge->kind == EDGE_TIME) {
    bytes_append_format(&text, "[%u] completed before [%u] began", from, to);
  } else {
    const bool is_seen = edge->kind == EDGE_WR;
    const struct step_words append = lists_step_words(
        lists, find_append(lists, is_seen ? edge->from : edge->to, lists->steps[edge->step].key, is_seen));
    bytes_append_format(&text, "[%u] read key %s %s %s of [%u]", label_of(lists, edge->step), append.key.text,
                        is_seen ? "with" : "without", append.element.text, is_seen ? from : to);
  }
  return (struct dependency){edge->from, edge->to, kinds[edge->kind], (char *)text.data};
}

/* What a cycle's names depend on. */
struct shape {
  uint32_t counts[EDGE_UNSEEN]; /* By kind */
  uint32_t length;
  bool has_adjacent_rw, has_one_key;
};

static struct shape shape_of(const struct lists *lists, const struct cycle *cycle) {
  struct shape shape = {.length = cycle->count, .has_one_key = true};
  uint32_t key = NONE;
  for (uint32_t i = 0; i < cycle->count; i++) {
    const struct edge *edge = &cycle->edges[i];
    shape.counts[edge->kind]++;
    shape.has_adjacent_rw |= edge->kind == EDGE_RW && cycle->edges[(i + 1) % cycle->count].kind == EDGE_RW;
    if (edge->kind > EDGE_RW)
      continue;
    shape.has_one_key &= key == NONE || key == lists->steps[edge->step].key;
    key = lists->steps[edge->step].key;
  }
  return shape;
}

static const char *phenomenon_of(const struct shape *shape) {
#define VARIANTS(name)                                                                                       \
  { name, name "-process", name "-realtime" }
  static const char *const names[][TRANSACTION_ORDERS] = {
      VARIANTS("G0"), VARIANTS("G1c"), VARIANTS("G-single"), VARIANTS("G-nonadjacent"), VARIANTS("G2-item")};
#undef VARIANTS
  size_t row = shape->counts[EDGE_WR] > 0;
  if (shape->counts[EDGE_RW] > 0)
    row = shape->counts[EDGE_RW] == 1 ? 2 : 3 + (size_t)shape->has_adjacent_rw;
  return names[row][shape->counts[EDGE_TIME] > 0 ? ORDER_OF_TIME : shape->counts[EDGE_SESSION] > 0];
}

static const char *anomaly_of(const struct shape *shape) {
  const uint32_t *counts = shape->counts;
  const bool is_ordered = counts[EDGE_TIME] + counts[EDGE_SESSION] > 0;
  if (counts[EDGE_RW] > 1)
    return shape->has_adjacent_rw ? "write skew" : "long fork";
  if (counts[EDGE_RW] == 0 && counts[EDGE_WR] == 0)
    return is_ordered ? anomaly_name(ANOMALY_REORDERED_WRITES) : "dirty write";
  if (counts[EDGE_RW] == 0)
    return is_ordered && shape->length == 2 ? anomaly_name(ANOMALY_FUTURE_READ) : "circular information flow";
  if (is_ordered && counts[EDGE_WR] > 0 && shape->has_one_key)
    return anomaly_name(ANOMALY_NON_MONOTONIC_READ);
  if (is_ordered)
    return anomaly_name(counts[EDGE_SESSION] > 0 && shape->length == 2 ? ANOMALY_OWN_WRITE_UNSEEN
                                                                       : ANOMALY_STALE_READ);
  if (shape->length == 2 && counts[EDGE_WR] == 1)
    return shape->has_one_key ? "non-repeatable read" : "fractured read";
  return shape->length == 2 && shape->has_one_key ? anomaly_name(ANOMALY_LOST_UPDATE) : "read skew";
}

/* Describes a cycle that snapshot isolation would allow if its transactions could overlap. */
static void describe_overlap(const struct dependencies *graph, const struct shape *shape, struct bytes *text,
                             struct check_result *result) {
  const struct lists *lists = &graph->lists;
  const uint32_t *unseen = graph->unseen;
  bytes_append_format(text, "; snapshot isolation allows that only for transactions that overlap, but");
  for (uint32_t i = 1, shown_count = 0; i < graph->unseen_count && shown_count < EDGES_SHOWN; i++)
    if (lists->steps[unseen[i - 1]].key == lists->steps[unseen[i]].key)
      bytes_append_format(text, "%s [%u] and [%u] both appended to key %s", shown_count++ > 0 ? "," : "",
                          label_of(lists, unseen[i - 1]), label_of(lists, unseen[i]),
                          lists_step_words(lists, unseen[i]).key.text);
  bytes_append_format(text, ", and no order of these appends avoids a cycle");
  const bool is_pair = lists->history->count == 2;
  result->anomaly =
      shape->length == 2 && shape->has_one_key ? anomaly_name(ANOMALY_LOST_UPDATE) : "write conflict";
  result->phenomenon = is_pair ? "G-single" : "G-SI";
}

/* Returns the transaction whose result is blamed. */
static uint32_t describe_cycle(const struct dependencies *graph, struct consistency level, struct bytes *text,
                               struct check_result *result) {
  struct view view = view_of(graph, level);
  struct sorting sorting = view_sort(&view);
  const bool is_overlap = sorting.cyclic_count == 0;
  if (is_overlap) { /* Whatever violates snapshot isolation is not serializable. */
    view = view_of(graph, consistency_of_transactions(ISOLATION_SERIALIZABLE, consistency_order(level)));
    sorting_free(&sorting);
    sorting = view_sort(&view);
  }
  const struct cycle cycle = view_find_cycle(&view, &sorting);
  const struct shape shape = shape_of(&graph->lists, &cycle);
  uint32_t start = 0, blamed = 0;
  for (uint32_t i = 0; i < cycle.count; i++) {
    const struct edge *edge = &cycle.edges[i];
    if (edge->from < cycle.edges[start].from)
      start = i;
    if (edge->from > blamed && (edge->kind == EDGE_RW || shape.counts[EDGE_RW] == 0))
      blamed = edge->from;
  }
  result->cycle = xmalloc(cycle.count * sizeof *result->cycle);
  bytes_append_format(text, "the dependencies form a cycle: ");
  while (result->cycle_length < cycle.count) {
    const struct dependency dependency =
        describe_edge(&graph->lists, &cycle.edges[(start + result->cycle_length) % cycle.count]);
    result->cycle[result->cycle_length++] = dependency;
    if (result->cycle_length <= EDGES_SHOWN)
      bytes_append_format(text, "%s[%u] precedes [%u] because %s", result->cycle_length > 1 ? "; " : "",
                          dependency.from + 1, dependency.to + 1, dependency.reason);
  }
  if (cycle.count > EDGES_SHOWN)
    bytes_append_format(text, "; and %u more", cycle.count - EDGES_SHOWN);
  result->anomaly = anomaly_of(&shape);
  result->phenomenon = phenomenon_of(&shape);
  if (is_overlap)
    describe_overlap(graph, &shape, text, result);
  free(cycle.edges);
  sorting_free(&sorting);
  return blamed;
}

void example_describe(const struct dependencies *graph, struct violation violation,
                      struct check_result *result) {
  const struct lists *lists = &graph->lists;
  struct bytes text = {0};
  uint32_t blamed;
  if (violation.flaw < FLAW_KINDS) {
    name_flaw(violation.flaw, result);
    explain_flaw(lists, violation.flaw, &text);
    blamed = lists->steps[lists->flaws[violation.flaw].read].transaction;
  } else {
    blamed = describe_cycle(graph, violation.level, &text, result);
  }
  bytes_append_format(&text, "\nOnly the steps and list elements that the violation needs are shown.");
  result->explanation = (char *)text.data;
  result->roles = xmalloc(lists->history->count * sizeof *result->roles);
  for (size_t i = 0; i < lists->history->count; i++)
    result->roles[i] = REASON_SHOWED;
  for (uint32_t i = 0; i < lists->step_count; i++)
    if (lists->steps[i].is_append)
      result->roles[lists->steps[i].transaction] = REASON_CHANGED;
  result->roles[blamed] = REASON_CONTRADICTED;
}
