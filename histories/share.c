#include "histories/share.h"

#include <string.h>

#include "histories/arena.h"

struct shared_value {
  uint64_t key; /* Packs all fields of the arguments or result, so equal keys mean equal values */
  const void *kept;
};

/* Returns the value stored under this key, first storing a copy of `fresh` if there is none. */
static const void *share(struct history *history, uint64_t key, const void *fresh, size_t size) {
  struct shared_value *shared = hash_table_add(&history->arena->shared.values, sizeof *shared, key);
  if (!shared->kept)
    shared->kept = memcpy(history_allocate(history, size), fresh, size);
  return shared->kept;
}

/* The lowest bit of a key distinguishes results from arguments. */
#define KEY_OF_ANSWER 1u

static bool is_path_alone(const struct arguments *arguments) {
  return arguments->path.number != 0 && !arguments->destination.data && !arguments->value.data &&
         !arguments->has_if_version && arguments->length == 0 && arguments->block == 0 &&
         arguments->worker == 0 && arguments->item_count == 0;
}

static const struct arguments *keep_arguments(struct history *history, const struct arguments *arguments) {
  if (!is_path_alone(arguments))
    return memcpy(history_allocate(history, sizeof *arguments), arguments, sizeof *arguments);
  const unsigned flags = (unsigned)arguments->parents << 1 | (unsigned)arguments->exist_ok << 2 |
                         (unsigned)arguments->overwrite << 3 | (unsigned)arguments->recursive << 4;
  const uint64_t key = (uint64_t)arguments->path.number << 32 | (unsigned)arguments->kind << 8 | flags;
  return share(history, key, arguments, sizeof *arguments);
}

static const struct answer *keep_answer(struct history *history, const struct answer *answer) {
  const unsigned version = answer->seen & SEEN_VERSION, exists = answer->seen & SEEN_EXISTS;
  if (answer->seen != (version | exists) || answer->value.data || answer->version > UINT32_MAX)
    return memcpy(history_allocate(history, sizeof *answer), answer, sizeof *answer);
  const struct answer plain = {.code = answer->code,
                               .seen = answer->seen,
                               .version = version ? answer->version : 0,
                               .exists = exists && answer->exists};
  const unsigned flags = (version ? 2u : 0) | (exists ? 4u : 0) | (plain.exists ? 8u : 0);
  const uint64_t key = plain.version << 32 | (unsigned)plain.code << 8 | flags | KEY_OF_ANSWER;
  return share(history, key, &plain, sizeof plain);
}

/* ---- Calls ---- */

/* The `value` in the shared structs of calls that have one. It is unreadable, so that code which forgets
 * operation_input() or operation_output() stops instead of giving a wrong verdict. */
#define VALUE_ELSEWHERE                                                                                      \
  { .data = (const char *)1, .size = INT32_MAX }

struct arguments *history_own_arguments(struct history *history, const struct arguments *arguments) {
  struct call_arguments *own = history_allocate(history, sizeof *own);
  *own = (struct call_arguments){*arguments, &history->arena->texts.texts};
  return &own->arguments;
}

static const struct arguments *keep_call(struct history *history, const struct arguments *arguments) {
  const struct text function = arguments->function, key = arguments->key, value = arguments->value;
  assert(!function.data == !function.number && !key.data == !key.number && !value.data == !value.number);
  struct shared_value *shared =
      hash_table_add(&history->arena->shared.calls, sizeof *shared,
                     (uint64_t)function.number << 33 | (uint64_t)key.number << 1 | (value.data != NULL));
  if (!shared->kept) {
    struct arguments *own = history_own_arguments(history, arguments);
    if (value.data)
      own->value = (struct text)VALUE_ELSEWHERE;
    shared->kept = own;
  }
  return shared->kept;
}

static const struct answer *keep_call_answer(struct history *history, const struct answer *answer) {
  assert(!answer->value.data == !answer->value.number);
  const struct answer **kept = &history->arena->shared.call_answers[answer->code][answer->value.data != NULL];
  if (!*kept) {
    struct answer *own = history_allocate(history, sizeof *own);
    *own = (struct answer){.code = answer->code};
    if (answer->value.data)
      own->value = (struct text)VALUE_ELSEWHERE;
    *kept = own;
  }
  return *kept;
}

void history_keep_arguments(struct history *history, struct operation *operation,
                            const struct arguments *arguments) {
  if (arguments->kind != OPERATION_CALL) {
    operation->arguments = keep_arguments(history, arguments);
    return;
  }
  operation->arguments = keep_call(history, arguments);
  operation->numbers.input = arguments->value.number;
}

void history_keep_answer(struct history *history, struct operation *operation, const struct answer *answer) {
  if (operation->arguments->kind != OPERATION_CALL) {
    operation->answer = keep_answer(history, answer);
    return;
  }
  operation->answer = keep_call_answer(history, answer);
  operation->numbers.output = answer->value.number;
}

struct arguments operation_arguments(const struct operation *operation) {
  struct arguments arguments = *operation->arguments;
  arguments.value = operation_input(operation);
  return arguments;
}

struct answer operation_answer(const struct operation *operation) {
  struct answer answer = *operation->answer;
  answer.value = operation_output(operation);
  return answer;
}

void share_free(struct shares *shared) {
  hash_table_free(&shared->values, sizeof(struct shared_value));
  hash_table_free(&shared->calls, sizeof(struct shared_value));
}
