/* chosen.c: counts the situations of clients that choose their calls: each function, and each declared error.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "harness/check/lenient_model.h"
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

struct error_count {
  struct text error;
  bool is_declared;
  int64_t count;
};

struct error_list {
  struct error_count *items;
  size_t count, capacity;
};

struct error_slot {
  uint64_t address; /* Of the text, of which a history has one copy */
  size_t position;  /* From 1 */
};

static struct error_list count_errors(const struct history *history) {
  struct error_list list = {0};
  struct hash_table slots = {0};
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    if (at->outcome != OUTCOME_FAIL)
      continue;
    const struct text error = operation_output(at).data ? operation_output(at) : text_of("null");
    struct error_slot *slot = hash_table_add(&slots, sizeof *slot, (uint64_t)(uintptr_t)error.data);
    if (slot->position == 0) {
      ARRAY_MAKE_ROOM(list.items, list.count, list.capacity);
      list.items[list.count++] = (struct error_count){error, at->answer->code == ANSWER_DECLARED};
      slot->position = list.count;
    }
    assert(list.items && slot->position <= list.count);
    list.items[slot->position - 1].count++;
  }
  hash_table_free(&slots, sizeof(struct error_slot));
  return list;
}

struct letters {
  char text[256];
};

/* Returns the letters and digits of an error, in lower case. */
static struct letters letters_of(struct text error) {
  struct letters letters = {0};
  for (size_t i = 0, size = 0; i < error.size && size + 1 < sizeof letters.text; i++)
    if (isalnum((unsigned char)error.data[i]))
      letters.text[size++] = (char)tolower((unsigned char)error.data[i]);
  return letters;
}

/* A client that answers "Not Found" for the model's "not-found" has all those results ignored, even the wrong
 * ones. If the declared error never occurs, an error that has its words is probably the same too. Numbers are
 * left out, because any address has some. */
static const struct error_count *find_misspelling(const struct error_list *list, struct text declared,
                                                  bool has_occurred) {
  const struct letters wanted = letters_of(declared);
  const bool may_be_part = !has_occurred && isalpha((unsigned char)wanted.text[0]);
  for (const struct error_count *at = list->items; *wanted.text && at < list->items + list->count; at++) {
    const struct letters found = letters_of(at->error);
    if (!at->is_declared &&
        (may_be_part ? strstr(found.text, wanted.text) != NULL : strcmp(found.text, wanted.text) == 0))
      return at;
  }
  return NULL;
}

static void add_error(struct census *census, const struct error_list *list, struct text declared) {
  assert(declared.data);
  const struct excerpt name = excerpt_of(*declared.data == '"' ? without_quotes(declared) : declared);
  int64_t count = 0;
  for (const struct error_count *at = list->items; at < list->items + list->count; at++)
    count += canonical_equal(at->error, declared) ? at->count : 0;
  /* A description's refusals are not checked anyway. */
  const bool is_of_model = model_is_program(census->evidence->history->model) &&
                           census->settings->consistency.level != CONSISTENCY_RULES;
  const struct error_count *other = is_of_model ? find_misspelling(list, declared, count > 0) : NULL;
  if (other)
    census_add(census, (struct situation_row){count, count + other->count, true, name.text},
               "%s failed with %s, which is not checked, because the model declares %s; use one spelling",
               quantity_of(other->count, "call").text, excerpt_of(other->error).text,
               excerpt_of(declared).text);
  else
    census_add(census, (struct situation_row){count, 1, .part = name.text},
               "no call failed with the error %s", name.text);
}

void count_declared_errors(struct census *census) {
  const struct text object = history_header_member(census->evidence->history, DECLARATION_MEMBER);
  if (!object.data)
    return;
  struct declaration declaration = {0};
  struct error_list list = count_errors(census->evidence->history);
  declaration_parse(object, &declaration);
  for (size_t i = 0; i < declaration.errors.count; i++)
    add_error(census, &list, text_of(declaration.errors.items[i]));
  free(list.items);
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

void count_strict_model(struct census *census) {
  if (model_is_program(census->evidence->history->model) &&
      census->settings->consistency.level != CONSISTENCY_RULES)
    census_add(census, (struct situation_row){!census->evidence->has_lenient_model, 1, true},
               LENIENT_MODEL_ADVICE);
}
