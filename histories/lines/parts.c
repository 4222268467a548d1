/* parts.c: reads one large file with several threads.
 *
 *   part 0   invoke A   invoke B   ok A   invoke C  |  this thread
 *   part 1   ok B   invoke A   ok C   ok A   …      |  another thread, which lacks the invocations of B and C
 *
 * Each part is parsed as a separate history, and the parts are then joined in order. Joining resolves the
 * operations that span parts, renumbers texts and events, and checks the rules that involve distant lines. */
#include "histories/lines/parts.h"

#include <pthread.h>
#include <stdlib.h>

#include "histories/arena.h"

/* There are more parts than threads, so that joining overlaps with reading and the wait for the last part is
 * short. */
#define PARTS_PER_THREAD 2

struct history_part {
  struct line_source source;
  struct parser parser;
  struct error error;
  int result;
  bool is_read;
};

/* All parts except the first, which the joining thread reads itself. */
struct history_parts {
  struct history_part *parts;
  size_t count;
  size_t taken; /* Number of parts that threads have started, in order */
  pthread_mutex_t lock;
  pthread_cond_t was_read;
};

static void read_part(struct history_part *part) {
  struct parser *parser = &part->parser;
  parser_open(parser, part->source.name, "fs", &part->error);
  parser->line_number = part->source.number;
  parser->is_later_part = parser->processes.is_later_part = true;
  parser->history->arena->texts.mark = NUMBER_OF_PART;
  do
    part->result = parser_next(parser, &part->source);
  while (part->result > 0);
}

/* Reads the next part, or returns false if none is left. Called with the lock held; releases it while
 * reading. */
static bool read_next(struct history_parts *parts) {
  if (parts->taken == parts->count)
    return false;
  struct history_part *part = &parts->parts[parts->taken++];
  pthread_mutex_unlock(&parts->lock);
  read_part(part);
  pthread_mutex_lock(&parts->lock);
  part->is_read = true;
  pthread_cond_broadcast(&parts->was_read);
  return true;
}

static void *read_parts(void *context) {
  struct history_parts *parts = context;
  pthread_mutex_lock(&parts->lock);
  while (read_next(parts))
    ;
  pthread_mutex_unlock(&parts->lock);
  return NULL;
}

/* Waits until a part is read. Meanwhile reads the parts that no thread has started. */
static void await(struct history_parts *parts, size_t number) {
  pthread_mutex_lock(&parts->lock);
  while (!parts->parts[number].is_read)
    if (!read_next(parts))
      pthread_cond_wait(&parts->was_read, &parts->lock);
  pthread_mutex_unlock(&parts->lock);
}

/* ---- Joining parts ---- */

/* Returns true if the part's first lines may follow the last line so far. Deferred completions are checked
 * when they are parsed again. */
static bool follows(const struct history *whole, const struct history *part) {
  const struct history_arena *before = whole->arena;
  const struct operation *operation = part->operations;
  const struct nemesis_event *event = part->nemesis;
  if (part->count > 0 &&
      (operation->invoke_index < before->next_index || operation->invoke_time_ns < before->last_time_ns ||
       (operation->invoke_time_ns == before->last_time_ns && before->last_was_completion)))
    return false;
  return part->nemesis_count == 0 ||
         (event->index >= before->next_index && event->time_ns >= before->last_time_ns);
}

/* Returns true if every process whose first line in the part is an invocation was idle before the part. */
static bool were_idle(struct process_table *whole, const struct process_table *part) {
  for (size_t i = 0; i < hash_table_places(&part->states); i++) {
    const struct process_state *state = hash_table_at(&part->states, sizeof *state, i);
    if (state && state->was_idle && process_find(whole, state->process)->phase != PROCESS_IDLE)
      return false;
  }
  return true;
}

static void take_over_processes(struct process_table *whole, const struct process_table *part,
                                size_t operations_before) {
  for (size_t i = 0; i < hash_table_places(&part->states); i++) {
    const struct process_state *state = hash_table_at(&part->states, sizeof *state, i);
    if (!state)
      continue;
    struct process_state *known = process_find(whole, state->process);
    known->phase = state->phase;
    known->kind = state->kind;
    known->op_id = state->op_id;
    known->operation = state->operation + operations_before;
  }
}

/* Interns the part's texts in the whole history and parses its deferred completions, both in file order.
 * `numbers` receives the new number of each text. */
static bool join_texts(struct parser *whole, const struct parser *part, uint32_t *numbers) {
  struct history *history = whole->history;
  const struct text *texts = part->history->arena->texts.texts;
  const struct leftover *leftovers = (const struct leftover *)(const void *)part->leftovers.data;
  const size_t leftover_count = part->leftovers.size / sizeof *leftovers;
  const uint32_t events_before = history->event_count;
  uint32_t number = 1;
  for (size_t i = 0; i < leftover_count; i++) {
    for (; number <= leftovers[i].text_count; number++)
      numbers[number] = history_text(history, texts[number].data, texts[number].size).number;
    history->event_count = events_before + leftovers[i].event;
    const struct line_text line = {.data = leftovers[i].line.data, .size = leftovers[i].line.size};
    if (!parser_take(whole, &line))
      return false;
  }
  for (; number <= part->history->text_count; number++)
    numbers[number] = history_text(history, texts[number].data, texts[number].size).number;
  history->event_count = events_before;
  return true;
}

/* Renumbers a text unless that was already done, which happens because operations share data. */
static void renumber(struct text *text, const uint32_t *numbers) {
  if (text->number & NUMBER_OF_PART)
    text->number = numbers[text->number & ~NUMBER_OF_PART];
}

static void renumber_arguments(struct arguments *arguments, const uint32_t *numbers) {
  renumber(&arguments->path, numbers);
  renumber(&arguments->destination, numbers);
  renumber(&arguments->value, numbers);
  for (size_t i = 0; i < arguments->item_count; i++)
    renumber_arguments(&arguments->items[i], numbers);
}

/* The results of a batch's items contain no texts. */
static void renumber_answer(struct answer *answer, const uint32_t *numbers) {
  renumber(&answer->value, numbers);
  for (size_t i = 0; i < answer->entry_count; i++)
    renumber(&answer->entries[i].name, numbers);
}

static void renumber_texts(struct history *part, const uint32_t *numbers) {
  for (size_t i = 0; i < part->count; i++) {
    /* Casting away const is safe: the part owns both, and they are not published yet. */
    renumber_arguments((struct arguments *)part->operations[i].arguments, numbers);
    renumber_answer((struct answer *)part->operations[i].answer, numbers);
  }
  for (size_t i = 0; i < part->nemesis_count; i++)
    renumber(&part->nemesis[i].f, numbers);
}

/* Appends a part to the whole. Returns false if the file must be read sequentially. */
static bool join(struct parser *whole, struct parser *part) {
  struct history *history = whole->history;
  const size_t operations_before = history->count;
  if (!follows(history, part->history) || !were_idle(&whole->processes, &part->processes) ||
      !id_set_join(&whole->op_ids, &part->op_ids) ||
      history->event_count >= NO_EVENT - 1 - part->history->event_count)
    return false;
  uint32_t *numbers = xmalloc((part->history->text_count + (size_t)1) * sizeof *numbers);
  const bool joined = join_texts(whole, part, numbers);
  if (joined) {
    renumber_texts(part->history, numbers);
    history_append(history, part->history);
    take_over_processes(&whole->processes, &part->processes, operations_before);
    /* The part also counted the last line of the previous part. */
    whole->line_number += part->line_number - 1;
    whole->torn = part->torn;
  }
  free(numbers);
  return joined;
}

/* ---- All parts ---- */

/* Splits the rest of the file into `count` - PARTS_PER_THREAD parts at most, and returns their number. It is
 * lower for a short file or long lines. `source` keeps a double share, because its data need not be moved
 * when joining. */
static size_t cut(struct line_source *source, size_t count, struct history_part *parts) {
  const uint64_t size = packed_file_size(source->file);
  size_t made = 0;
  for (size_t i = PARTS_PER_THREAD; i < count; i++) {
    if (!lines_split(source, size / count * i, &parts[made].source))
      continue;
    source = &parts[made++].source;
  }
  return made;
}

/* Cancels the parts that no thread has started. */
static void drop_rest(struct history_parts *parts) {
  pthread_mutex_lock(&parts->lock);
  parts->count = parts->taken;
  pthread_mutex_unlock(&parts->lock);
}

/* Appends the parts in order to what the parser has read, unless `result` is an error. Returns `result` or
 * PARTS_UNSURE. */
static int join_all(struct parser *parser, struct history_parts *parts, int result) {
  if (result != 0)
    drop_rest(parts);
  for (size_t i = 0; i < parts->count; i++) {
    struct history_part *part = &parts->parts[i];
    await(parts, i);
    if (result == 0 && (part->result != 0 || !join(parser, &part->parser))) {
      result = PARTS_UNSURE;
      drop_rest(parts);
    }
    history_free(parser_close(&part->parser));
  }
  return result;
}

int parts_read(struct parser *parser, struct line_source *source, size_t threads) {
  const size_t count = threads * PARTS_PER_THREAD;
  struct history_parts parts = {.parts = xcalloc(count, sizeof *parts.parts),
                                .lock = PTHREAD_MUTEX_INITIALIZER,
                                .was_read = PTHREAD_COND_INITIALIZER};
  pthread_t *others = xcalloc(threads, sizeof *others);
  size_t started = 0;
  const size_t made = parts.count = cut(source, count, parts.parts);
  while (started + 1 < threads && started < made &&
         pthread_create(&others[started], NULL, read_parts, &parts) == 0)
    started++;
  int result;
  do
    result = parser_next(parser, source);
  while (result > 0);
  result = join_all(parser, &parts, result);
  for (size_t i = 0; i < started; i++)
    pthread_join(others[i], NULL);
  for (size_t i = 0; i < made; i++)
    lines_close(&parts.parts[i].source);
  free(others);
  free(parts.parts);
  return result;
}
