/* chosen.c: counts the situations of clients that choose their calls: each function, and each declared error.
 */
#include <stdlib.h>
#include <string.h>

#include "harness/judge/situations/internal.h"
#include "harness/judge/verdict/strength.h"
#include "histories/canonical.h"
#include "histories/declaration.h"

/* A function that was sent this often without one success was not tested, or is broken. */
#define TRIES_MIN 20

struct function_counts {
  const char *name;
  int64_t ok;
  int64_t tries; /* Those that a working system has answered, or could have */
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
  const int64_t start_ns = strength_start_ns(history, census->evidence->timeline);
  struct function_list list = {0};
  /* A search may also have runs of built-in workloads. */
  if (!model_is_chosen(history->model.data))
    return;
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    struct function_counts *counts = counts_of(&list, at->arguments->function.data);
    counts->ok += at->outcome == OUTCOME_OK;
    counts->tries += at->invoke_time_ns >= start_ns || operation_observes_state(at);
  }
  for (const struct function_counts *at = list.items; at < list.items + list.count; at++)
    census_add(census, (struct situation_row){at->ok, 1, at->tries >= TRIES_MIN, at->name},
               "no %s succeeded in %s", shown(at->name), quantity_of(at->tries, "attempt").text);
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
