/* history.c: a history in memory: its arena, and the functions that build it event by event. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/pages.h"
#include "histories/arena.h"
#include "histories/jscan.h"

/* The chunk size doubles from the minimum to the maximum as the history grows. */
#define CHUNK_MIN_SIZE ((size_t)1 << 12)
#define CHUNK_MAX_SIZE ((size_t)2 << 20)

struct arena_chunk {
  struct arena_chunk *next;
  size_t size; /* Includes this header */
  _Alignas(16) char data[];
};

struct history *history_new(void) {
  struct history *history = xcalloc(1, sizeof *history);
  history->arena = xcalloc(1, sizeof *history->arena);
  history->arena->last_time_ns = INT64_MIN;
  history->model = text_of("fs");
  return history;
}

void history_free(struct history *history) {
  if (!history)
    return;
  for (struct arena_chunk *chunk = history->arena->chunks, *next; chunk; chunk = next) {
    next = chunk->next;
    pages_free(chunk, chunk->size);
  }
  numbered_texts_free(&history->arena->texts);
  hash_table_free(&history->arena->process_names, sizeof(struct named_process));
  share_free(&history->arena->shared);
  pages_free(history->operations, history->arena->operation_capacity * sizeof *history->operations);
  free(history->arena);
  warnings_free(&history->warnings);
  free(history->nemesis);
  free(history);
}

/* Allocates a chunk with space for `size` bytes. */
static struct arena_chunk *new_chunk(struct history_arena *arena, size_t size) {
  size = pages_round(sizeof(struct arena_chunk) + size);
  struct arena_chunk *chunk = pages_take(size);
  chunk->next = arena->chunks;
  chunk->size = size;
  arena->chunks = chunk;
  return chunk;
}

/* Allocates from the front of the free space. A large request that does not fit gets its own chunk. */
static void *take(struct history_arena *arena, struct arena_space *space, size_t size) {
  if ((size_t)(space->end - space->at) < size) {
    if (size > CHUNK_MIN_SIZE / 4)
      return new_chunk(arena, size)->data;
    if (space->size == 0)
      space->size = CHUNK_MIN_SIZE;
    else if (space->size < CHUNK_MAX_SIZE)
      space->size *= 2;
    struct arena_chunk *chunk = new_chunk(arena, space->size - sizeof *chunk);
    space->at = chunk->data;
    space->end = (char *)chunk + chunk->size;
  }
  void *taken = space->at;
  space->at += size;
  return taken;
}

void *history_allocate(struct history *history, size_t size) {
  return take(history->arena, &history->arena->things, (size + 15) & ~(size_t)15);
}

struct text history_copy_text(struct history *history, const char *data, size_t size) {
  if (!data)
    return (struct text){0};
  char *copy = take(history->arena, &history->arena->words, size + 1);
  if (size > 0)
    memcpy(copy, data, size);
  copy[size] = '\0';
  return text_make(copy, size);
}

static void reserve_operations(struct history *history, size_t capacity) {
  struct history_arena *arena = history->arena;
  const size_t size = sizeof *history->operations;
  history->operations = pages_resize(history->operations, arena->operation_capacity * size, capacity * size);
  arena->operation_capacity = capacity;
}

/* The result of an operation that has no completion. */
static const struct answer no_answer = {.code = ANSWER_OTHER};

struct operation *history_add_operation(struct history *history, const struct arguments *arguments,
                                        int64_t process, uint64_t op_id) {
  struct history_arena *arena = history->arena;
  assert(history->event_count < NO_EVENT - 1);
  if (history->count == arena->operation_capacity)
    reserve_operations(history, history->count ? history->count * 2 : 64);
  struct operation *operation = &history->operations[history->count++];
  *operation = (struct operation){
      .answer = &no_answer,
      .outcome = OUTCOME_INFO,
      .node = -1,
      .process = process,
      .op_id = arguments->kind == OPERATION_CALL ? 0 : op_id,
      .invoke_event = history->event_count++,
      .complete_event = NO_EVENT,
  };
  history_keep_arguments(history, operation, arguments);
  return operation;
}

void history_end_operation(struct history *history, struct operation *operation, enum outcome outcome,
                           const struct answer *answer) {
  assert(operation->complete_event == NO_EVENT && history->event_count < NO_EVENT - 1);
  history_keep_answer(history, operation, answer);
  operation->outcome = outcome;
  operation->complete_event = history->event_count++;
}

struct nemesis_event *history_next_nemesis(struct history *history) {
  struct history_arena *arena = history->arena;
  ARRAY_MAKE_ROOM(history->nemesis, history->nemesis_count, arena->nemesis_capacity);
  struct nemesis_event *event = &history->nemesis[history->nemesis_count];
  memset(event, 0, sizeof *event);
  return event;
}

static struct text number_text(struct history *history, struct text text) {
  return history_text(history, text.data, text.size);
}

static void copy_arguments(struct history *history, struct arguments *to, const struct arguments *from) {
  *to = *from;
  to->path = number_text(history, from->path);
  to->destination = number_text(history, from->destination);
  to->value = number_text(history, from->value);
  if (from->item_count == 0)
    return;
  to->items = history_allocate(history, from->item_count * sizeof *to->items);
  for (size_t i = 0; i < from->item_count; i++)
    copy_arguments(history, &to->items[i], &from->items[i]);
}

static void copy_answer(struct history *history, struct answer *to, const struct answer *from) {
  *to = *from;
  to->value = number_text(history, from->value);
  if (from->entry_count > 0) {
    to->entries = history_allocate(history, from->entry_count * sizeof *to->entries);
    for (size_t i = 0; i < from->entry_count; i++) {
      to->entries[i] = from->entries[i];
      to->entries[i].name = number_text(history, from->entries[i].name);
    }
  }
  if (from->block_entry_count > 0) {
    to->blocks = history_allocate(history, from->block_entry_count * sizeof *to->blocks);
    memcpy(to->blocks, from->blocks, from->block_entry_count * sizeof *to->blocks);
  }
  if (from->item_count > 0) {
    to->items = history_allocate(history, from->item_count * sizeof *to->items);
    for (size_t i = 0; i < from->item_count; i++)
      copy_answer(history, &to->items[i], &from->items[i]);
  }
}

int64_t history_time_in_order(struct history *history, int64_t time_ns, bool completion) {
  struct history_arena *arena = history->arena;
  int64_t earliest = arena->last_time_ns;
  if (arena->last_was_completion && !completion && earliest < INT64_MAX)
    earliest++;
  arena->last_time_ns = time_ns > earliest ? time_ns : earliest;
  arena->last_was_completion = completion;
  return arena->last_time_ns;
}

size_t history_invoke(struct history *history, int64_t process, uint64_t op_id,
                      const struct arguments *arguments, int64_t time_ns) {
  assert((unsigned)arguments->kind <= OPERATION_CALL);
  struct arguments copy;
  copy_arguments(history, &copy, arguments);
  struct operation *operation = history_add_operation(history, &copy, process, op_id);
  operation->invoke_time_ns = history_time_in_order(history, time_ns, false);
  operation->invoke_index = history->arena->next_index++;
  return history->count - 1;
}

void history_complete(struct history *history, size_t position, enum outcome outcome,
                      const struct answer *answer, int64_t time_ns) {
  assert(position < history->count);
  assert(outcome != OUTCOME_OK || answer->code == ANSWER_OK);
  assert(outcome != OUTCOME_FAIL || (answer->code != ANSWER_OK && !answer_is_indefinite(answer->code)));
  assert(outcome != OUTCOME_INFO || answer_is_indefinite(answer->code));
  struct operation *operation = &history->operations[position];
  struct answer copy;
  copy_answer(history, &copy, answer);
  history_end_operation(history, operation, outcome, &copy);
  operation->complete_time_ns = history_time_in_order(history, time_ns, true);
  operation->complete_index = history->arena->next_index++;
}

void history_set_hints(struct history *history, struct operation *operation, struct hints hints) {
  operation->hints = NULL;
  hints.partial = history_copy_text(history, hints.partial.data, hints.partial.size);
  if (hints.commit != 0 || hints.term != 0 || hints.partial.data)
    operation->hints = memcpy(history_allocate(history, sizeof hints), &hints, sizeof hints);
}

struct text history_header_member(const struct history *history, const char *name) {
  struct text value = {0};
  struct jscan_string member;
  if (!history->header.data)
    return value;
  struct jscan header = jscan_make(history->header.data, history->header.size);
  jscan_begin_object(&header);
  while (jscan_next_member(&header, &member))
    jscan_skip(&header, jscan_string_is(&member, name) ? &value : NULL);
  return value;
}

struct text history_initial(const struct history *history) {
  return history_header_member(history, "initial");
}

const struct operation *history_first_final(const struct history *history) {
  for (size_t i = 0; i < history->count; i++)
    if (history->operations[i].is_final)
      return &history->operations[i];
  return NULL;
}

int64_t history_span_ns(const struct history *history) {
  int64_t span_ns = 0;
  if (history->count > 0 && __builtin_sub_overflow(history->operations[history->count - 1].invoke_time_ns,
                                                   history->operations[0].invoke_time_ns, &span_ns))
    return INT64_MAX;
  return span_ns;
}

struct arguments *history_change_arguments(struct history *history, size_t position) {
  struct operation *operation = &history->operations[position];
  const struct arguments arguments = operation_arguments(operation);
  struct arguments *own = history_own_arguments(history, &arguments);
  if (own->kind == OPERATION_CALL)
    operation->numbers.input = 0;
  operation->arguments = own;
  return own;
}

struct answer *history_change_answer(struct history *history, size_t position) {
  struct operation *operation = &history->operations[position];
  struct answer *own = history_allocate(history, sizeof *own);
  *own = operation_answer(operation);
  if (operation->arguments->kind == OPERATION_CALL)
    operation->numbers.output = 0;
  operation->answer = own;
  return own;
}

static void append_operations(struct history *history, struct history *more) {
  const size_t size = sizeof *history->operations, count = history->count;
  size_t capacity = history->arena->operation_capacity * size;
  history->operations = pages_join(history->operations, &capacity, count * size, more->operations,
                                   more->arena->operation_capacity * size, more->count * size);
  history->arena->operation_capacity = capacity / size;
  history->count += more->count;
  more->operations = NULL;
  more->arena->operation_capacity = 0;
  for (size_t i = count; i < history->count; i++) {
    struct operation *operation = &history->operations[i];
    operation->invoke_event += history->event_count;
    if (operation->complete_event != NO_EVENT)
      operation->complete_event += history->event_count;
  }
  history->event_count += more->event_count;
}

static void take_over_memory(struct history_arena *arena, struct history_arena *from) {
  struct arena_chunk **end = &from->chunks;
  while (*end)
    end = &(*end)->next;
  *end = arena->chunks;
  arena->chunks = from->chunks;
  from->chunks = NULL;
  from->things = from->words = (struct arena_space){0};
}

void history_append(struct history *history, struct history *more) {
  struct history_arena *arena = history->arena, *from = more->arena;
  append_operations(history, more);
  for (size_t i = 0; i < more->nemesis_count; i++) {
    *history_next_nemesis(history) = more->nemesis[i];
    history->nemesis_count++;
  }
  take_over_memory(arena, from);
  arena->has_other_nodes |= from->has_other_nodes;
  if (from->next_index > 0) { /* `more` had at least one event. */
    arena->last_was_completion = from->last_was_completion ||
                                 (arena->last_was_completion && arena->last_time_ns == from->last_time_ns);
    arena->last_time_ns = from->last_time_ns;
    arena->next_index = from->next_index;
  }
  more->count = more->nemesis_count = 0;
  more->event_count = 0;
}

/* Gives the kept events new dense positions; `renumber` maps old positions to new ones. */
static uint32_t *renumber_events(const struct history *history, const bool *keep, const bool *weaken,
                                 uint32_t *event_count) {
  uint32_t *renumber = xcalloc((size_t)history->event_count + 1, sizeof *renumber);
  for (size_t i = 0; i < history->count; i++) {
    if (!keep[i])
      continue;
    const struct operation *operation = &history->operations[i];
    renumber[operation->invoke_event] = 1;
    if (operation->complete_event != NO_EVENT && !(weaken && weaken[i]))
      renumber[operation->complete_event] = 1;
  }
  uint32_t next = 0;
  for (uint32_t event = 0; event < history->event_count; event++)
    renumber[event] = renumber[event] ? next++ : NO_EVENT;
  *event_count = next;
  return renumber;
}

static int64_t largest_process(const struct history *history) {
  int64_t largest = 0;
  for (size_t i = 0; i < history->count; i++)
    if (history->operations[i].process > largest)
      largest = history->operations[i].process;
  return largest;
}

static void copy_completion(struct history *history, struct operation *to, const struct operation *from,
                            uint32_t event) {
  const struct answer original = operation_answer(from);
  struct answer answer;
  copy_answer(history, &answer, &original);
  history_keep_answer(history, to, &answer);
  to->outcome = from->outcome;
  to->complete_event = event;
  to->complete_time_ns = from->complete_time_ns;
  to->complete_index = from->complete_index;
  to->node = from->node;
  if (from->hints)
    history_set_hints(history, to, *from->hints);
}

struct history *history_subset(const struct history *history, const bool *keep, const bool *weaken) {
  struct history *subset = history_new();
  uint32_t event_count, *renumber = renumber_events(history, keep, weaken, &event_count);
  int64_t new_process = weaken ? largest_process(history) : 0;
  for (size_t i = 0; i < history->count; i++) {
    if (!keep[i])
      continue;
    const struct operation *from = &history->operations[i];
    /* A process cannot continue after an open operation, so a weakened operation gets a new process. */
    const bool weakened = weaken && weaken[i];
    const struct arguments original = operation_arguments(from);
    struct arguments arguments;
    copy_arguments(subset, &arguments, &original);
    struct operation *to =
        history_add_operation(subset, &arguments, weakened ? ++new_process : from->process, from->op_id);
    const struct text name = history_process_name(history, to->process);
    if (name.data)
      history_name_process(subset, to->process, name);
    to->invoke_event = renumber[from->invoke_event];
    to->invoke_time_ns = from->invoke_time_ns;
    to->invoke_index = from->invoke_index;
    to->is_final = from->is_final;
    if (!weakened && from->complete_event != NO_EVENT)
      copy_completion(subset, to, from, renumber[from->complete_event]);
  }
  subset->event_count = event_count;
  free(renumber);
  subset->model = history_copy_text(subset, history->model.data, history->model.size);
  subset->keys = history->keys;
  subset->conventions = history->conventions;
  subset->conventions.empty =
      history_copy_text(subset, history->conventions.empty.data, history->conventions.empty.size);
  subset->header = history_copy_text(subset, history->header.data, history->header.size);
  subset->arena->next_index = history->arena->next_index;
  subset->clock = history->clock;
  subset->lacks_invocations = history->lacks_invocations;
  subset->arena->last_time_ns = history->arena->last_time_ns;
  subset->arena->last_was_completion = history->arena->last_was_completion;
  return subset;
}

struct history *history_copy(const struct history *history) {
  bool *keep = memset(xmalloc(history->count + 1), true, history->count);
  struct history *copy = history_subset(history, keep, NULL);
  free(keep);
  return copy;
}

uint32_t *history_events(const struct history *history) {
  uint32_t *events = xmalloc(((size_t)history->event_count + 1) * sizeof *events);
  for (uint32_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    events[operation->invoke_event] = 2 * i;
    if (operation->complete_event != NO_EVENT)
      events[operation->complete_event] = 2 * i + 1;
  }
  return events;
}

bool operation_observes_state(const struct operation *operation) {
  if (operation->outcome != OUTCOME_FAIL)
    return operation->outcome == OUTCOME_OK;
  if (operation->arguments->kind != OPERATION_CALL || operation->arguments->role != CALL_BY_NAME)
    return answer_is_observation(operation->answer->code);
  return any_model_checks_error(operation->arguments->function, operation_output(operation));
}
