#include "histories/test/random_history.h"

#include <criterion/criterion.h>
#include <unistd.h>

#define PROCESSES 5

static struct text random_text(struct random *random, struct history *history, size_t most) {
  static const char *const pieces[] = {
      "a",    "b",      "/",    ".",    " ",        "\"",           "\\",
      "\n",   "\t",     "\x01", "\x7f", "\xC3\xA4", "\xE2\x82\xAC", "\xF0\x9F\x90\x99",
      "name", "\\u0041"};
  struct bytes text = {0};
  const size_t count = random_below(random, most + 1);
  for (size_t i = 0; i < count; i++) {
    const char *piece = pieces[random_below(random, ARRAY_SIZE(pieces))];
    bytes_append(&text, piece, strlen(piece));
  }
  if (random_chance(random, 0.02))
    bytes_append(&text, "\0", 1);
  struct text copy = history_text(history, text.data ? (char *)text.data : "", text.size);
  bytes_free(&text);
  return copy;
}

static uint64_t random_number(struct random *random) {
  return random_next(random) >> random_below(random, 64);
}

/* Returns a random number, or 0 if `asked` is 0. It has no branch, because a static analyser would otherwise
 * have too many paths through the callers. */
static uint64_t number_if(unsigned asked, struct random *random) {
  return (uint64_t)(asked != 0) * random_number(random);
}

static void random_arguments(struct random *random, struct history *history, enum operation_kind kind,
                             struct arguments *arguments);

static void random_items(struct random *random, struct history *history, struct arguments *arguments) {
  arguments->item_count = random_below(random, 4);
  arguments->items = history_allocate(history, arguments->item_count * sizeof *arguments->items);
  for (size_t i = 0; i < arguments->item_count; i++) {
    enum operation_kind kind = OPERATION_BATCH;
    while (!operation_is_batchable(kind))
      kind = (enum operation_kind)random_below(random, OPERATION_KINDS);
    random_arguments(random, history, kind, &arguments->items[i]);
  }
}

/* Generates all required arguments and some optional ones. */
static void random_arguments(struct random *random, struct history *history, enum operation_kind kind,
                             struct arguments *arguments) {
  const struct operation_description *known = operation_describe(kind);
  const unsigned has = known->required | (known->optional & (unsigned)random_next(random));
  *arguments = (struct arguments){.kind = kind,
                                  .parents = has & HAS_PARENTS,
                                  .exist_ok = has & HAS_EXIST_OK,
                                  .overwrite = has & HAS_OVERWRITE,
                                  .recursive = has & HAS_RECURSIVE,
                                  .has_if_version = has & HAS_IF_VERSION,
                                  .if_version = number_if(has & HAS_IF_VERSION, random),
                                  .length = number_if(has & HAS_LENGTH, random),
                                  .block = number_if(has & HAS_BLOCK, random),
                                  .worker = number_if(has & HAS_WORKER, random)};
  if (has & (HAS_PATH | HAS_SOURCE))
    arguments->path = random_text(random, history, 12);
  if (has & HAS_DESTINATION)
    arguments->destination = random_text(random, history, 12);
  if (has & HAS_VALUE)
    arguments->value = random_text(random, history, 5);
  if (has & HAS_OPERATIONS)
    random_items(random, history, arguments);
}

static void random_entries(struct random *random, struct history *history, struct answer *answer) {
  answer->entry_count = random_below(random, 4);
  answer->entries = history_allocate(history, answer->entry_count * sizeof *answer->entries);
  for (size_t i = 0; i < answer->entry_count; i++) {
    struct list_entry *entry = &answer->entries[i];
    *entry = (struct list_entry){.name = random_text(random, history, 3),
                                 .has_kind = random_chance(random, 0.8),
                                 .has_creator = random_chance(random, 0.8)};
    if (entry->has_kind && random_chance(random, 0.5))
      entry->kind = INODE_FILE;
    if (entry->has_creator)
      entry->creator = random_number(random);
  }
}

static void random_blocks(struct random *random, struct history *history, struct answer *answer) {
  answer->block_entry_count = random_below(random, 4);
  answer->blocks = history_allocate(history, answer->block_entry_count * sizeof *answer->blocks);
  for (size_t i = 0; i < answer->block_entry_count; i++) {
    const bool committed = random_chance(random, 0.5);
    answer->blocks[i] = (struct block_entry){.block = random_number(random),
                                             .committed = committed,
                                             .length = committed ? random_number(random) : 0};
  }
}

static void random_answer(struct random *random, struct history *history, const struct arguments *args,
                          struct answer *answer) {
  *answer = (struct answer){.seen = operation_describe(args->kind)->answers & (unsigned)random_next(random)};
  const unsigned seen = answer->seen;
  answer->creator = number_if(seen & SEEN_CREATOR, random);
  answer->version = number_if(seen & SEEN_VERSION, random);
  answer->inode_kind = seen & SEEN_KIND && random_chance(random, 0.5) ? INODE_FILE : INODE_DIRECTORY;
  if (seen & SEEN_VALUE)
    answer->value = random_text(random, history, 4);
  answer->completed = seen & SEEN_COMPLETED && random_chance(random, 0.5);
  answer->length = number_if(seen & SEEN_LENGTH, random);
  answer->block_count = number_if(seen & SEEN_BLOCK_COUNT, random);
  answer->child_count = number_if(seen & SEEN_CHILD_COUNT, random);
  answer->exists = seen & SEEN_EXISTS && random_chance(random, 0.5);
  answer->block = number_if(seen & SEEN_BLOCK, random);
  if (seen & SEEN_ENTRIES)
    random_entries(random, history, answer);
  if (seen & SEEN_BLOCKS)
    random_blocks(random, history, answer);
  if (args->kind != OPERATION_BATCH)
    return;
  answer->seen |= SEEN_ANSWERS;
  answer->item_count = args->item_count;
  answer->items = history_allocate(history, answer->item_count * sizeof *answer->items);
  for (size_t i = 0; i < answer->item_count; i++)
    random_answer(random, history, &args->items[i], &answer->items[i]);
}

static void random_completion(struct random *random, struct history *history, size_t position,
                              int64_t time_ns, bool *ended) {
  struct answer answer = {0};
  const double draw = random_unit(random);
  *ended = draw < 0.1;
  if (*ended) {
    answer.code = (enum answer_code)random_between(random, ANSWER_TIMEOUT, ANSWER_OTHER);
    history_complete(history, position, OUTCOME_INFO, &answer, time_ns);
  } else if (draw < 0.4) {
    answer.code = (enum answer_code)random_between(random, ANSWER_INVALID, ANSWER_REFUSED);
    if (answer.code == ANSWER_VERSION_MISMATCH && random_chance(random, 0.8)) {
      answer.seen = SEEN_VERSION;
      answer.version = random_number(random);
    }
    if (history->operations[position].arguments->kind == OPERATION_BATCH && random_chance(random, 0.8)) {
      answer.seen |= SEEN_AT;
      answer.at = random_number(random);
    }
    history_complete(history, position, OUTCOME_FAIL, &answer, time_ns);
  } else {
    random_answer(random, history, history->operations[position].arguments, &answer);
    history_complete(history, position, OUTCOME_OK, &answer, time_ns);
  }
  struct operation *operation = &history->operations[position];
  if (random_chance(random, 0.5)) {
    operation->node = (int32_t)random_below(random, 5);
    const uint64_t term = random_number(random);
    history_set_hints(history, operation, (struct hints){random_number(random), term});
  }
}

struct history *random_history(uint64_t seed, size_t operations) {
  struct random random;
  random_seed(&random, seed);
  struct history *history = history_new();
  int64_t process[PROCESSES], time_ns = random_between(&random, -5, 1000), next_process = PROCESSES;
  size_t open[PROCESSES];
  bool is_open[PROCESSES] = {false};
  for (int i = 0; i < PROCESSES; i++)
    process[i] = i - 1;
  while (history->count < operations) {
    const size_t client = random_below(&random, PROCESSES);
    time_ns += (int64_t)random_below(&random, 3);
    if (is_open[client]) {
      bool ended;
      random_completion(&random, history, open[client], time_ns, &ended);
      is_open[client] = false;
      if (ended)
        process[client] = next_process++ * INT64_C(1000003);
      continue;
    }
    struct arguments arguments;
    const enum operation_kind kind = (enum operation_kind)random_below(&random, OPERATION_KINDS);
    random_arguments(&random, history, kind, &arguments);
    const uint64_t op_id = operation_is_mutation(kind) ? (history->count + 1) * UINT64_C(7919) : 0;
    open[client] = history_invoke(history, process[client], op_id, &arguments, time_ns);
    is_open[client] = true;
  }
  return history;
}

static void assert_text_equal(struct text a, struct text b, size_t i) {
  cr_assert(text_equal(a, b), "operation %zu: \"%.*s\" and \"%.*s\"", i, (int)a.size, a.data, (int)b.size,
            b.data);
  cr_assert(!b.data || b.data[b.size] == '\0');
}

static void assert_arguments_equal(const struct arguments *a, const struct arguments *b, size_t i) {
  assert_text_equal(a->path, b->path, i);
  assert_text_equal(a->destination, b->destination, i);
  assert_text_equal(a->value, b->value, i);
  cr_assert(a->kind == b->kind && a->parents == b->parents && a->exist_ok == b->exist_ok &&
                a->overwrite == b->overwrite && a->recursive == b->recursive &&
                a->has_if_version == b->has_if_version && a->if_version == b->if_version &&
                a->length == b->length && a->block == b->block && a->worker == b->worker &&
                a->item_count == b->item_count,
            "operation %zu", i);
  for (size_t item = 0; item < a->item_count; item++)
    assert_arguments_equal(&a->items[item], &b->items[item], i);
}

static void assert_answers_equal(const struct answer *a, const struct answer *b, size_t i) {
  assert_text_equal(a->value, b->value, i);
  cr_assert(a->code == b->code && a->seen == b->seen && a->creator == b->creator &&
                a->version == b->version && a->inode_kind == b->inode_kind && a->completed == b->completed &&
                a->length == b->length && a->block_count == b->block_count &&
                a->child_count == b->child_count && a->exists == b->exists && a->block == b->block &&
                a->at == b->at && a->entry_count == b->entry_count &&
                a->block_entry_count == b->block_entry_count && a->item_count == b->item_count,
            "operation %zu", i);
  for (size_t entry = 0; entry < a->entry_count; entry++) {
    const struct list_entry *left = &a->entries[entry], *right = &b->entries[entry];
    assert_text_equal(left->name, right->name, i);
    cr_assert(left->has_kind == right->has_kind && left->kind == right->kind &&
                  left->has_creator == right->has_creator && left->creator == right->creator,
              "operation %zu, entry %zu", i, entry);
  }
  for (size_t block = 0; block < a->block_entry_count; block++)
    cr_assert(a->blocks[block].block == b->blocks[block].block &&
                  a->blocks[block].length == b->blocks[block].length &&
                  a->blocks[block].committed == b->blocks[block].committed,
              "operation %zu, block %zu", i, block);
  for (size_t item = 0; item < a->item_count; item++)
    assert_answers_equal(&a->items[item], &b->items[item], i);
}

void assert_histories_equal(const struct history *a, const struct history *b) {
  cr_assert_eq(a->count, b->count);
  cr_assert_eq(a->event_count, b->event_count);
  cr_assert(text_equal(a->model, b->model));
  cr_assert_eq(a->nemesis_count, b->nemesis_count);
  for (size_t i = 0; i < a->count; i++) {
    const struct operation *left = &a->operations[i], *right = &b->operations[i];
    const struct arguments arguments[] = {operation_arguments(left), operation_arguments(right)};
    const struct answer answers[] = {operation_answer(left), operation_answer(right)};
    assert_arguments_equal(&arguments[0], &arguments[1], i);
    assert_answers_equal(&answers[0], &answers[1], i);
    cr_assert(
        left->outcome == right->outcome && left->process == right->process &&
            (left->arguments->kind == OPERATION_CALL || left->op_id == right->op_id) &&
            left->invoke_time_ns == right->invoke_time_ns &&
            left->complete_time_ns == right->complete_time_ns && left->invoke_event == right->invoke_event &&
            left->complete_event == right->complete_event && left->invoke_index == right->invoke_index &&
            left->complete_index == right->complete_index &&
            operation_commit(left) == operation_commit(right) &&
            operation_term(left) == operation_term(right) && left->node == right->node,
        "operation %zu", i);
  }
  for (size_t i = 0; i < a->nemesis_count; i++) {
    const struct nemesis_event *left = &a->nemesis[i], *right = &b->nemesis[i];
    cr_assert(left->time_ns == right->time_ns && left->index == right->index && left->start == right->start &&
                  text_equal(left->f, right->f) && text_equal(left->text, right->text),
              "nemesis event %zu", i);
  }
}

const char *temporary_path(const char *name) {
  static char path[300];
  const char *directory = getenv("TMPDIR");
  snprintf(path, sizeof path, "%s/assay-histories-%ld-%s", directory ? directory : "/tmp", (long)getpid(),
           name);
  return path;
}

static void assert_numbers_of_arguments_equal(const struct arguments *a, const struct arguments *b) {
  cr_assert(a->path.number == b->path.number && a->destination.number == b->destination.number &&
            a->value.number == b->value.number);
  for (size_t i = 0; i < a->item_count; i++)
    assert_numbers_of_arguments_equal(&a->items[i], &b->items[i]);
}

void assert_numbers_equal(const struct history *a, const struct history *b) {
  cr_assert_eq(a->text_count, b->text_count);
  for (size_t i = 0; i < a->count; i++) {
    const struct answer *x = a->operations[i].answer, *y = b->operations[i].answer;
    assert_numbers_of_arguments_equal(a->operations[i].arguments, b->operations[i].arguments);
    cr_assert_eq(operation_input(&a->operations[i]).number, operation_input(&b->operations[i]).number);
    cr_assert_eq(operation_output(&a->operations[i]).number, operation_output(&b->operations[i]).number);
    for (size_t entry = 0; entry < x->entry_count; entry++)
      cr_assert_eq(x->entries[entry].name.number, y->entries[entry].name.number);
  }
  for (size_t i = 0; i < a->nemesis_count; i++)
    cr_assert_eq(a->nemesis[i].f.number, b->nemesis[i].f.number);
}
