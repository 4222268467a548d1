/* words.c: explains a violation of transactions. T1 is the first of the counterexample. */
#include <inttypes.h>
#include <string.h>

#include "checker/anomaly/anomaly.h"
#include "checker/transactions/example.h"

/* The most edges that an explanation spells out. */
#define EDGES_SHOWN 12u

static uint32_t label_of(const struct lists *lists, uint32_t step) {
  return step == NONE ? 0 : lists->steps[step].transaction + 1;
}

/* Takes the text. `blamed` is the transaction whose result is impossible. */
static void conclude(const struct lists *lists, struct bytes *text, uint32_t blamed,
                     struct check_result *result) {
  bytes_append_format(text, "\nOnly the steps %sthat the violation needs are shown.",
                      lists->are_registers ? "" : "and list elements ");
  result->explanation = (char *)text->data;
  result->roles = xmalloc(lists->history->count * sizeof *result->roles);
  for (size_t i = 0; i < lists->history->count; i++)
    result->roles[i] = REASON_SHOWED;
  for (uint32_t i = 0; i < lists->step_count; i++)
    if (lists->steps[i].is_append)
      result->roles[lists->steps[i].transaction] = REASON_CHANGED;
  result->roles[blamed] = REASON_CONTRADICTED;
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
      [FLAW_ROLLBACK] = {ANOMALY_LOST_APPEND, NULL, "incompatible-order"},
      [FLAW_UNCOMMITTED_READ] = {ANOMALY_DIRTY_READ, NULL, "incompatible-order"},
      [FLAW_LOST_APPEND] = {ANOMALY_LOST_APPEND, NULL, "G0-realtime"},
  };
  result->anomaly = names[kind].own ?: anomaly_name(names[kind].usual);
  result->phenomenon = names[kind].phenomenon;
}

static void explain_flaw(const struct lists *lists, enum flaw_kind kind, struct bytes *text) {
  const struct flaw *flaw = lists_flaw(lists, kind);
  assert(flaw->count > 0);
  const struct excerpt element = flaw->append == NONE ? excerpt_of(flaw->element)
                                                      : lists_step_words(lists, flaw->append).element,
                       other = flaw->other_append == NONE
                                   ? element
                                   : lists_step_words(lists, flaw->other_append).element;
  const uint32_t writer = label_of(lists, flaw->append), other_writer = label_of(lists, flaw->other_append);
  bytes_append_format(text, "T%u read key %s and ", label_of(lists, flaw->read),
                      lists_step_words(lists, flaw->read).key.text);
  switch (kind) {
  case FLAW_ABORTED_READ:
    bytes_append_format(text, "saw %s, but T%u, which appended it, failed", element.text, writer);
    break;
  case FLAW_GARBAGE:
    bytes_append_format(text, "saw %s, which no transaction appended to that key", element.text);
    break;
  case FLAW_DUPLICATE:
    bytes_append_format(text, "saw %s twice, but only T%u appended it, and only once", element.text, writer);
    break;
  case FLAW_OWN_APPEND_UNSEEN:
    bytes_append_format(text, "did not see %s, which it had appended itself", element.text);
    break;
  case FLAW_FUTURE_READ:
    bytes_append_format(text, "saw %s, which it appended itself only afterwards", element.text);
    break;
  case FLAW_REORDERED:
    bytes_append_format(text, "saw no %s before %s, but T%u appended them in that order", element.text,
                        other.text, writer);
    break;
  case FLAW_INTERMEDIATE_READ:
    bytes_append_format(text, "saw a list that ends with %s, which is not the last append of T%u to that key",
                        element.text, writer);
    break;
  case FLAW_INTERLEAVED:
    bytes_append_format(
        text,
        "saw %s, which T%u appended, directly after %s, which is not the last append of T%u to that key",
        other.text, other_writer, element.text, writer);
    break;
  case FLAW_DIVERGENCE:
    bytes_append_format(text, "saw %s where T%u saw %s, but a list can only grow at its end", element.text,
                        label_of(lists, flaw->other_read), other.text);
    break;
  case FLAW_ROLLBACK:
  case FLAW_UNCOMMITTED_READ:
    bytes_append_format(
        text, "saw %s but not %s, which T%u had seen before; T%u appended it %s, and no later read shows it",
        element.text, other.text, label_of(lists, flaw->other_read), other_writer,
        kind == FLAW_ROLLBACK ? "and was acknowledged" : "with an unknown outcome");
    break;
  default:
    bytes_append_format(
        text,
        "saw %s, which T%u appended, but not %s, which T%u had appended before T%u began; no read shows it",
        other.text, other_writer, element.text, writer, other_writer);
  }
}

static void explain_register_flaw(const struct lists *lists, enum flaw_kind kind, struct bytes *text) {
  const struct flaw *flaw = &lists->flaws[kind];
  assert(flaw->count > 0);
  const struct step_words read = lists_step_words(lists, flaw->read);
  bytes_append_format(text, "T%u read key %s and saw %s, ", label_of(lists, flaw->read), read.key.text,
                      read.element.text);
  if (kind == FLAW_ABORTED_READ)
    bytes_append_format(text, "but T%u, which wrote it, failed", label_of(lists, flaw->append));
  else if (kind == FLAW_OWN_APPEND_UNSEEN)
    bytes_append_format(text, "although it had just written %s itself",
                        lists_step_words(lists, flaw->append).element.text);
  else if (kind == FLAW_FUTURE_READ)
    bytes_append_format(text, "which it wrote itself only afterwards");
  else if (kind == FLAW_INTERMEDIATE_READ)
    bytes_append_format(text, "which is not the last write of T%u to that key",
                        label_of(lists, flaw->append));
  else
    bytes_append_format(text, "which no transaction wrote to that key%s",
                        spells_null(history_initial(lists->history))
                            ? "; if all keys start with it, pass it as --initial"
                            : "");
}

void example_describe_flaw(const struct lists *lists, enum flaw_kind kind, struct check_result *result) {
  struct bytes text = {0};
  name_flaw(kind, result);
  if (lists->are_registers && kind == FLAW_OWN_APPEND_UNSEEN)
    result->anomaly = "own write unseen";
  (lists->are_registers ? explain_register_flaw : explain_flaw)(lists, kind, &text);
  conclude(lists, &text, lists->steps[lists_flaw(lists, kind)->read].transaction, result);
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
  const struct step_words first = lists_step_words(lists, lists_version(lists, edge->from, later->key));
  bytes_append_format(text, "T%u appended %s to key %s after T%u appended %s: T%u saw %s", edge->to + 1,
                      lists_step_words(lists, edge->step).element.text, first.key.text, edge->from + 1,
                      first.element.text, label_of(lists, lists->keys[later->key].longest),
                      later->position == NONE ? "only the earlier one" : "them in that order");
}

static void explain_register_edge(const struct lists *lists, const struct edge *edge, struct bytes *text) {
  const struct step_words step = lists_step_words(lists, edge->step);
  const struct write_pair writes = edge_writes(lists, edge);
  if (edge->kind == EDGE_WW) {
    bytes_append_format(text, "T%u wrote %s to key %s after T%u wrote %s", edge->to + 1, step.element.text,
                        step.key.text, edge->from + 1, lists_step_words(lists, writes.earlier).element.text);
    return;
  }
  bytes_append_format(text, "T%u read key %s and saw %s, ", label_of(lists, edge->step), step.key.text,
                      step.element.text);
  if (edge->kind == EDGE_WR)
    bytes_append_format(text, "which T%u wrote", edge->from + 1);
  else if (writes.earlier != NONE && lists_find_read(lists, edge->to, writes.earlier) != NONE)
    bytes_append_format(text, "which T%u read and replaced with %s", edge->to + 1,
                        lists_step_words(lists, writes.later).element.text);
  else
    bytes_append_format(text, "not the newer %s that T%u wrote",
                        lists_step_words(lists, writes.later).element.text, edge->to + 1);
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
  if (lists->are_registers && edge->kind <= EDGE_RW) {
    explain_register_edge(lists, edge, &text);
  } else if (edge->kind == EDGE_WW) {
    explain_order_of_appends(lists, edge, &text);
  } else if (edge->kind == EDGE_SESSION) {
    bytes_append_format(&text, "one process ran T%u and then T%u", from, to);
  } else if (edge->kind == EDGE_TIME) {
    bytes_append_format(&text, "T%u completed before T%u began", from, to);
  } else {
    const bool is_seen = edge->kind == EDGE_WR;
    const struct step_words append = lists_step_words(
        lists, lists_version(lists, is_seen ? edge->from : edge->to, lists->steps[edge->step].key));
    bytes_append_format(&text, "T%u read key %s and %s %s, which T%u appended", label_of(lists, edge->step),
                        append.key.text, is_seen ? "saw" : "did not see", append.element.text,
                        is_seen ? from : to);
  }
  if (edge->kind == EDGE_WR && lists->allows_dirty_reads)
    bytes_append_format(&text, ", and T%u changed that key too", to);
  return (struct dependency){edge->from, edge->to, kinds[edge->kind], (char *)text.data};
}

void example_describe_case(const struct lists *lists, struct write_pair assumed, const struct cycle *cycle,
                           unsigned depth, struct bytes *text) {
  const struct step_words earlier = lists_step_words(lists, assumed.earlier);
  bytes_append_format(text, "\n%*sIf %s %s was written to key %s before %s, the cycle is ", (int)(2 * depth),
                      "", depth > 0 ? "also" : "instead", earlier.element.text, earlier.key.text,
                      lists_step_words(lists, assumed.later).element.text);
  for (uint32_t i = 0; i < cycle->count && i < EDGES_SHOWN; i++)
    bytes_append_format(text, "T%u -> ", cycle->edges[i].from + 1);
  bytes_append_format(text, "%sT%u", cycle->count > EDGES_SHOWN ? "… -> " : "", cycle->edges[0].from + 1);
  for (uint32_t i = 0; i < cycle->count && cycle->count <= EDGES_SHOWN; i++) {
    const struct dependency edge = describe_edge(lists, &cycle->edges[i]);
    bytes_append_format(text, "%c %s", i == 0 ? ':' : ';', edge.reason);
    free(edge.reason);
  }
  bytes_append_format(text, ".");
}

/* Describes a cycle that snapshot isolation would allow if its transactions could overlap. */
static void describe_overlap(const struct dependencies *graph, struct bytes *text) {
  const struct lists *lists = &graph->lists;
  const uint32_t *unseen = graph->unseen;
  bytes_append_format(text, "\nSnapshot isolation allows that only for transactions that overlap, but");
  if (lists->are_registers) {
    bytes_append_format(text, " two writers of one key must not.");
    return;
  }
  for (uint32_t i = 1, shown_count = 0; i < graph->unseen_count && shown_count < EDGES_SHOWN; i++)
    if (lists->steps[unseen[i - 1]].key == lists->steps[unseen[i]].key)
      bytes_append_format(text, "%s T%u and T%u both appended to key %s", shown_count++ > 0 ? "," : "",
                          label_of(lists, unseen[i - 1]), label_of(lists, unseen[i]),
                          lists_step_words(lists, unseen[i]).key.text);
  bytes_append_format(text, ", and no order of these appends avoids a cycle.");
}

static void append_edges(const struct check_result *result, struct bytes *text) {
  const size_t shown_count = result->cycle_length < EDGES_SHOWN ? result->cycle_length : EDGES_SHOWN;
  bytes_append_format(text, "the dependencies form a cycle: ");
  for (size_t i = 0; i < shown_count; i++)
    bytes_append_format(text, "T%u -> ", result->cycle[i].from + 1);
  bytes_append_format(text, "%sT%u", shown_count < result->cycle_length ? "… -> " : "",
                      result->cycle[0].from + 1);
  for (const struct dependency *edge = result->cycle; edge < result->cycle + shown_count; edge++)
    bytes_append_format(text, "\nT%u precedes T%u because %s.", edge->from + 1, edge->to + 1, edge->reason);
  if (shown_count < result->cycle_length)
    bytes_append_format(text, "\nThe cycle has %zu more.", result->cycle_length - shown_count);
}

void example_describe_cycle(const struct dependencies *graph, const struct cycle *cycle,
                            struct cycle_remarks remarks, struct check_result *result) {
  assert(cycle->count >= 2);
  const struct cycle_names names =
      cycle_names(&graph->lists, cycle, remarks.cases ? remarks.order : ORDER_FREE);
  const struct edge *blamed = cycle->edges;
  struct bytes text = {0};
  uint32_t start = 0;
  for (uint32_t i = 0; i < cycle->count; i++) {
    const struct edge *edge = &cycle->edges[i];
    if (edge->from < cycle->edges[start].from)
      start = i;
    if ((COMPARE(edge->kind == EDGE_RW, blamed->kind == EDGE_RW) ?: COMPARE(edge->from, blamed->from)) > 0)
      blamed = edge;
  }
  result->cycle = xmalloc(cycle->count * sizeof *result->cycle);
  result->cycle_length = cycle->count;
  for (uint32_t i = 0; i < cycle->count; i++)
    result->cycle[i] = describe_edge(&graph->lists, &cycle->edges[(start + i) % cycle->count]);
  append_edges(result, &text);
  result->anomaly = names.anomaly;
  result->phenomenon = names.phenomenon;
  if (remarks.is_overlap || names.is_overlap)
    describe_overlap(graph, &text);
  if (remarks.is_overlap && !names.is_overlap) {
    result->anomaly = "write conflict";
    result->phenomenon = graph->lists.history->count == 2 ? "G-single" : "G-SI";
  }
  bytes_append_format(&text, "%s", remarks.cases ?: "");
  conclude(&graph->lists, &text, blamed->from, result);
}
