/* chosen.c: counts the situations of clients that choose their calls: each function, and each declared error.
 */
#include <stdlib.h>
#include <string.h>

#include "harness/judge/situations/internal.h"
#include "histories/canonical.h"
#include "histories/declaration.h"

/* A function without a success is a gap after this many tries that had no result at all. */
#define TRIES_MIN 20
/* A correct service may refuse most calls of a function with the model's errors, so that needs many more
 * tries. */
#define REFUSALS_MIN 500

struct function_counts {
  const char *name;
  int64_t ok, refused;
  int64_t errors; /* Only those at a node whose previous call had a result, so that an outage adds just one */
};

struct function_list {
  struct function_counts *items;
  size_t count, capacity;
};

static struct function_counts *counts_of(struct function_list *list, const char *name) {
  /* A history has one copy of each text. */
  for (size_t i = 0; i < list->count; i++)
    if (list->items[i].name == name)
      return &list->items[i];
  ARRAY_MAKE_ROOM(list->items, list->count, list->capacity);
  list->items[list->count] = (struct function_counts){name};
  return &list->items[list->count++];
}

void count_chosen_calls(struct census *census) {
  const struct history *history = census->evidence->history;
  struct function_list list = {0};
  /* A search may also have runs of built-in workloads. */
  if (!model_is_chosen(history->model.data))
    return;
  bool had_result[CLUSTER_NODES_MAX + 1] = {false};
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    struct function_counts *counts = counts_of(&list, at->arguments->function.data);
    const int32_t node = at->node > 0 && at->node <= CLUSTER_NODES_MAX ? at->node : 0;
    const bool has_result = operation_observes_state(at);
    counts->ok += at->outcome == OUTCOME_OK;
    counts->refused += has_result && at->outcome != OUTCOME_OK;
    counts->errors += !has_result && had_result[node];
    had_result[node] = has_result;
  }
  for (const struct function_counts *at = list.items; at < list.items + list.count; at++) {
    const bool is_essential =
        at->refused >= REFUSALS_MIN || (at->errors >= TRIES_MIN && at->errors > at->refused);
    census_add(census, (struct situation_row){at->ok, 1, is_essential, at->name},
               "no %s succeeded; %s had an error that the model checks, and at least %s another",
               shown(at->name), COUNT_TEXT(at->refused), COUNT_TEXT(at->errors));
  }
  free(list.items);
}

void count_declared_errors(struct census *census) {
  const struct history *history = census->evidence->history;
  const struct text object = history_header_member(history, DECLARATION_MEMBER);
  struct declaration declaration = {0};
  if (object.data)
    declaration_parse(object, &declaration);
  for (size_t i = 0; i < declaration.errors.count; i++) {
    const struct text error = text_of(declaration.errors.items[i]);
    int64_t count = 0;
    for (const struct operation *at = history->operations; at < history->operations + history->count; at++)
      count += at->answer->code == ANSWER_DECLARED && canonical_equal(operation_output(at), error);
    const struct excerpt name = excerpt_of(*error.data == '"' ? without_quotes(error) : error);
    census_add(census, (struct situation_row){count, 1, .part = name.text},
               "no call failed with the error %s", name.text);
  }
  declaration_free(&declaration);
}

/* A key may have nothing that its client can read, such as no created id. If most keys do, the client has
 * lost track of them. */
void count_read_keys(struct census *census) {
  const struct occurrences keys = census->evidence->traffic->read_keys;
  const struct timeline_final_read *read = &census->evidence->timeline->final_read;
  /* The situation final-read explains a read that did not end. */
  if (!model_is_chosen(census->evidence->history->model.data) || read->items == 0 || read->unread > 0)
    return;
  census_add(
      census, (struct situation_row){keys.count, (keys.chances + 1) / 2, true},
      "the client chose a final read for only %s of %s, so a loss would not show; answer \"final\" from \"written\"",
      COUNT_TEXT(keys.count), quantity_of(keys.chances, "written key").text);
}
