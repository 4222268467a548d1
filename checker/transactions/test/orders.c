/* orders.c: decides a level by its definition, by trying every order of snapshots and commits. */
#include <stdlib.h>
#include <string.h>

#include "checker/transactions/test/database.h"
#include "histories/transaction.h"

#define TRANSACTIONS_MAX 12
#define KEYS_MAX 8
#define STEPS_MAX 6

/* A list is a string with one byte for each element. */
struct small_list {
  char elements[40];
};

struct small_transaction {
  unsigned step_count, writes, predecessors; /* The last two are bit sets of keys and of transactions */
  struct {
    bool is_write;
    unsigned key;
    struct small_list value;
  } steps[STEPS_MAX];
};

struct state {
  struct small_list lists[KEYS_MAX];
  uint64_t versions[KEYS_MAX]; /* Bit set of the lengths that were committed */
  unsigned running, committed, locked;
};

struct puzzle {
  struct small_transaction transactions[TRANSACTIONS_MAX];
  unsigned count, required, forbidden;
  enum isolation isolation;
  bool has_registers;
  struct small_list dirty[KEYS_MAX];
};

static void append(struct small_list *list, char element) {
  const size_t length = strlen(list->elements);
  assert(length + 1 < sizeof list->elements);
  list->elements[length] = element;
}

/* Returns true if a read can return `value` when the key has the first `length` elements of `list`. */
static bool shows(const struct puzzle *puzzle, const char *list, size_t length, const char *value) {
  if (puzzle->has_registers)
    return *value == (length > 0 ? list[length - 1] : 0);
  return strlen(value) == length && strncmp(list, value, length) == 0;
}

/* `lengths` is a bit set. */
static bool shows_any(const struct puzzle *puzzle, const char *list, uint64_t lengths, const char *value) {
  for (size_t length = 0; length <= strlen(list); length++)
    if ((lengths >> length & 1) && shows(puzzle, list, length, value))
      return true;
  return false;
}

/* Removes the first occurrence of each element that a fail or an info wrote. */
static struct small_list without_dirty(const struct puzzle *puzzle, unsigned key, const char *value) {
  struct small_list clean = {0};
  for (const char *at = value; *at; at++)
    if (!strchr(puzzle->dirty[key].elements, *at) || strchr(value, *at) != at)
      append(&clean, *at);
  return clean;
}

/* Under read uncommitted, the reads of keys that the transaction does not write are compared with the final
 * state. */
static bool can_read(const struct puzzle *puzzle, unsigned number, const struct state *snapshot,
                     bool is_final) {
  const struct small_transaction *transaction = &puzzle->transactions[number];
  const bool is_dirty = puzzle->isolation == ISOLATION_READ_UNCOMMITTED;
  struct state own = *snapshot;
  unsigned written = 0;
  for (unsigned i = 0; i < transaction->step_count; i++) {
    const unsigned key = transaction->steps[i].key;
    const char *value = transaction->steps[i].value.elements, *list = own.lists[key].elements;
    if (is_final != (is_dirty && !(transaction->writes >> key & 1)))
      continue;
    uint64_t lengths = UINT64_C(1) << strlen(list);
    if (puzzle->isolation <= ISOLATION_READ_COMMITTED && !(written >> key & 1))
      lengths = is_dirty ? UINT64_MAX : own.versions[key] | 1;
    if (transaction->steps[i].is_write) {
      append(&own.lists[key], *value);
      written |= 1u << key;
    } else if (!shows_any(puzzle, list, lengths,
                          is_dirty ? without_dirty(puzzle, key, value).elements : value)) {
      return false;
    }
  }
  return true;
}

static bool fits_final_state(const struct puzzle *puzzle, const struct state *state) {
  for (unsigned number = 0; number < puzzle->count; number++)
    if (!can_read(puzzle, number, state, true))
      return false;
  return true;
}

static void commit(const struct puzzle *puzzle, unsigned number, struct state *state) {
  const struct small_transaction *transaction = &puzzle->transactions[number];
  for (unsigned i = 0; i < transaction->step_count; i++)
    if (transaction->steps[i].is_write)
      append(&state->lists[transaction->steps[i].key], *transaction->steps[i].value.elements);
  for (unsigned key = 0; key < KEYS_MAX; key++)
    state->versions[key] |= UINT64_C(1) << strlen(state->lists[key].elements);
  state->running &= ~(1u << number);
  state->locked &= ~transaction->writes;
  state->committed |= 1u << number;
}

static bool can_finish(const struct puzzle *puzzle, const struct state *state) {
  if ((puzzle->required & ~state->committed) == 0)
    return fits_final_state(puzzle, state);
  for (unsigned number = 0; number < puzzle->count; number++) {
    const struct small_transaction *transaction = &puzzle->transactions[number];
    const bool begins = !(state->running >> number & 1);
    if ((state->committed | puzzle->forbidden) >> number & 1)
      continue;
    if (begins && ((transaction->predecessors & ~state->committed) != 0 ||
                   (transaction->writes & state->locked) != 0 || !can_read(puzzle, number, state, false)))
      continue;
    struct state next = *state;
    next.running |= 1u << number;
    next.locked |= transaction->writes;
    if (!begins || puzzle->isolation != ISOLATION_SNAPSHOT || transaction->writes == 0)
      commit(puzzle, number, &next);
    if (can_finish(puzzle, &next))
      return true;
  }
  return false;
}

static void convert(const struct operation *operation, struct small_transaction *small) {
  struct transaction transaction = {0};
  if (transaction_read(operation, &transaction, NULL) != 0 || transaction.count > STEPS_MAX)
    abort();
  for (const struct transaction_step *step = transaction.steps; step < transaction.steps + transaction.count;
       step++) {
    const unsigned key = (unsigned)strtoul(step->key.data, NULL, 10), at = small->step_count;
    if (!step->is_write && operation->outcome != OUTCOME_OK)
      continue;
    assert(key < KEYS_MAX);
    small->steps[at].is_write = step->is_write;
    small->steps[at].key = key;
    small->writes |= (unsigned)step->is_write << key;
    small->step_count++;
    char *next = (char *)(step->value.data ?: "[]");
    for (next += *next == '['; *next != ']'; next += *next == ',')
      append(&small->steps[at].value, (char)strtoul(next, &next, 10));
  }
  free(transaction.steps);
}

bool some_order_explains(const struct history *history, struct consistency level) {
  struct puzzle puzzle = {.count = (unsigned)history->count,
                          .isolation = consistency_isolation(level),
                          .has_registers = model_named(history->model) == MODEL_RW_REGISTER};
  assert(history->count <= TRANSACTIONS_MAX);
  for (unsigned i = 0; i < puzzle.count; i++) {
    const struct operation *operation = &history->operations[i];
    convert(operation, &puzzle.transactions[i]);
    puzzle.required |= (unsigned)(operation->outcome == OUTCOME_OK) << i;
    puzzle.forbidden |= (unsigned)(operation->outcome == OUTCOME_FAIL) << i;
    if (puzzle.isolation == ISOLATION_READ_UNCOMMITTED && operation->outcome != OUTCOME_OK) {
      const struct small_transaction *dirty = &puzzle.transactions[i];
      puzzle.forbidden |= 1u << i;
      for (unsigned j = 0; j < dirty->step_count; j++)
        append(&puzzle.dirty[dirty->steps[j].key], *dirty->steps[j].value.elements);
    }
    for (unsigned j = 0; j < i; j++) {
      const struct operation *other = &history->operations[j];
      if (other->outcome == OUTCOME_OK && other->complete_event < operation->invoke_event &&
          (consistency_order(level) == ORDER_OF_TIME ||
           (consistency_order(level) == ORDER_OF_SESSIONS && other->process == operation->process)))
        puzzle.transactions[i].predecessors |= 1u << j;
    }
  }
  return can_finish(&puzzle, &(struct state){0});
}
