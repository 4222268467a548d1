#include "checker/transactions/lists.h"

#include <inttypes.h>
#include <string.h>

#include "checker/anomaly/nodes.h"
#include "checker/common/records.h"
#include "histories/canonical.h"
#include "histories/jscan.h"

/* An integer of at most this many digits is its own number. Other values are numbered from SMALL_END. */
#define SMALL_DIGITS 9
#define SMALL_END 1000000000u
#define NULL_NUMBER NONE
/* Fewer reads than this may all have gone to one side of a partition. */
#define CONFIRMING_READS 5u

/* ---- Keys and elements ---- */

/* Returns the end of the digits at `at`, of which it takes at most SMALL_DIGITS. */
static inline const char *take_digits(const char *at, const char *end, uint32_t *number) {
  end = end - at > SMALL_DIGITS ? at + SMALL_DIGITS : end;
  for (*number = 0; at < end && *at >= '0' && *at <= '9'; at++)
    *number = *number * 10 + (uint32_t)(*at - '0');
  return at;
}

static inline bool is_small(struct text json, uint32_t *number) {
  return take_digits(json.data, json.data + json.size, number) == json.data + json.size;
}

static uint32_t number_of(struct lists *lists, struct text json) {
  uint32_t number;
  if (is_small(json, &number))
    return number;
  bytes_clear(&lists->canonical);
  canonical_append(json, &lists->canonical);
  json = text_of_bytes(&lists->canonical);
  return is_small(json, &number) ? number
                                 : SMALL_END + history_text(lists->names, json.data, json.size).number;
}

struct list_elements lists_elements(const struct lists *lists, uint32_t read) {
  const struct list_step *step = &lists->steps[read];
  assert(!step->is_append);
  const struct text result =
      step->value > 0 ? operation_output(&lists->history->operations[step->transaction]) : text_of("[]");
  return (struct list_elements){.at = result.data + step->value + 1, .end = result.data + result.size};
}

bool lists_next_element(struct lists *lists, struct list_elements *elements) {
  const char *at = elements->at;
  while (*at == ',' || *at == ' ' || *at == '\t' || *at == '\r')
    at++;
  if (*at == ']')
    return false;
  elements->at = take_digits(at, elements->end, &elements->number);
  elements->json = text_make(at, (size_t)(elements->at - at));
  if (*elements->at == ',' || *elements->at == ']')
    return true;
  struct jscan json = jscan_make(at, (size_t)(elements->end - at));
  jscan_skip(&json, &elements->json);
  elements->at = json.at;
  elements->number = number_of(lists, elements->json);
  return true;
}

uint32_t lists_find_append(const struct lists *lists, uint32_t key, uint32_t element) {
  const uint32_t *appends = lists->appends_of_key.items + lists->appends_of_key.first[key];
  const uint32_t count = groups_count(&lists->appends_of_key, key),
                 at = COUNT_WHILE(i, count, lists->steps[appends[i]].value < element);
  return at < count && lists->steps[appends[at]].value == element ? appends[at] : NONE;
}

uint32_t lists_version(const struct lists *lists, uint32_t transaction, uint32_t key) {
  uint32_t found = NONE;
  for (uint32_t i = lists->first_step[transaction];
       i < lists->first_step[transaction + 1] && (found == NONE || lists->are_registers); i++)
    if (lists->steps[i].is_append && lists->steps[i].key == key)
      found = i;
  return found;
}

uint32_t lists_find_read(const struct lists *lists, uint32_t transaction, uint32_t write) {
  assert(write != NONE);
  for (uint32_t i = lists->first_step[transaction]; i < lists->first_step[transaction + 1]; i++)
    if (lists_source(lists, i) == write)
      return i;
  return NONE;
}

struct step_words lists_step_words(const struct lists *lists, uint32_t step) {
  const uint32_t number = lists->steps[step].transaction;
  struct transaction transaction = {0};
  transaction_read(&lists->history->operations[number], &transaction, NULL);
  const struct transaction_step *own = &transaction.steps[step - lists->first_step[number]];
  const struct step_words words = {excerpt_of(own->key), excerpt_of(own->value)};
  free(transaction.steps);
  return words;
}

/* ---- Reading the steps ---- */

static void add_step(struct lists *lists, struct key_table *keys, uint32_t transaction,
                     const struct transaction_step *step) {
  uint32_t *key = key_table_place(keys, number_of(lists, step->key));
  if (*key == NONE)
    *key = lists->key_count++;
  uint32_t value = 0;
  if (step->is_write || lists->are_registers)
    value = step->value.data ? number_of(lists, step->value) : NULL_NUMBER;
  else if (step->value.data)
    value = (uint32_t)(step->value.data - operation_output(&lists->history->operations[transaction]).data);
  lists->steps[lists->step_count++] =
      (struct list_step){transaction, *key & INT32_MAX, step->is_write, value, NONE};
}

static int read_steps(struct lists *lists, struct error *error) {
  const struct history *history = lists->history;
  struct transaction transaction = {0};
  struct key_table keys = {0};
  size_t capacity = 0;
  int status = 0;
  key_table_announce(&keys, 0, history->count, (uint32_t)history->count);
  for (uint32_t number = 0; number < history->count && status == 0; number++) {
    status = transaction_read_as(&history->operations[number],
                                 lists->are_registers ? MODEL_RW_REGISTER : MODEL_LIST_APPEND, &transaction,
                                 error);
    if (status == 0 && lists->step_count + transaction.count >= (size_t)1 << STEP_BITS)
      status = error_set(error, ERR_BAD_INPUT, "a history can have at most %u steps; split it",
                         (1u << STEP_BITS) - 1);
    for (size_t i = 0; i < transaction.count && status == 0; i++) {
      ARRAY_MAKE_ROOM(lists->steps, lists->step_count, capacity);
      add_step(lists, &keys, number, &transaction.steps[i]);
    }
    lists->first_step[number + 1] = lists->step_count;
  }
  key_table_free(&keys);
  free(transaction.steps);
  return status;
}

// NOLINTBEGIN(clang-analyzer-core.NullDereference): `steps` is null only if there are none
static void group_steps(struct lists *lists) {
  const struct list_step *steps = lists->steps;
  for (groups_begin(&lists->steps_of_key, lists->key_count); groups_next_pass(&lists->steps_of_key);)
    for (uint32_t i = 0; i < lists->step_count; i++)
      if (steps[i].is_append || lists->history->operations[steps[i].transaction].outcome == OUTCOME_OK)
        groups_add(&lists->steps_of_key, steps[i].key, i);
  for (groups_begin(&lists->appends_of_key, lists->key_count); groups_next_pass(&lists->appends_of_key);)
    for (uint32_t i = 0; i < lists->step_count; i++)
      if (steps[i].is_append)
        groups_add(&lists->appends_of_key, steps[i].key, i);
}
// NOLINTEND(clang-analyzer-core.NullDereference)

static int sort_appends(struct lists *lists, uint32_t key, struct error *error) {
  uint32_t *appends = lists->appends_of_key.items + lists->appends_of_key.first[key];
  const uint32_t count = groups_count(&lists->appends_of_key, key);
  numbers_sort(appends, count, &lists->steps->value, sizeof *lists->steps);
  for (uint32_t i = 1; i < count; i++) {
    const struct list_step *one = &lists->steps[appends[i - 1]], *other = &lists->steps[appends[i]];
    if (one->value != other->value)
      continue;
    const struct step_words words = lists_step_words(lists, appends[i]);
    return error_set(
        error, ERR_BAD_INPUT,
        lists->are_registers
            ? "index %" PRIu64 ": the value %s is written to key %s again, as in index %" PRIu64
              "; a value must be unique within its key, so give each write a new one, even a retry"
            : "index %" PRIu64 ": the element %s is appended to key %s again, as in index %" PRIu64
              "; an element must be unique within its key, so give each append a new one, even a retry",
        lists->history->operations[other->transaction].invoke_index, words.element.text, words.key.text,
        lists->history->operations[one->transaction].invoke_index);
  }
  const uint32_t reset = lists_find_append(lists, key, lists->initial);
  if (reset == NONE)
    return 0;
  const struct step_words words = lists_step_words(lists, reset);
  return error_set(
      error, ERR_BAD_INPUT,
      "index %" PRIu64
      ": the initial value %s is written to key %s; a value must be unique within its key, so write another one, or omit the initial value",
      lists->history->operations[lists->steps[reset].transaction].invoke_index, words.element.text,
      words.key.text);
}

/* ---- The order of a list ---- */

void lists_add_flaw(struct lists *lists, enum flaw_kind kind, struct flaw flaw) {
  if (lists->flaws[kind].count == 0)
    lists->flaws[kind] = flaw;
  lists->flaws[kind].count++;
}

const struct flaw *lists_flaw(const struct lists *lists, enum flaw_kind kind) {
  const bool diverges = kind >= FLAW_ROLLBACK && kind <= FLAW_UNCOMMITTED_READ;
  for (enum flaw_kind other = FLAW_ROLLBACK;
       diverges && lists->flaws[kind].count == 0 && other <= FLAW_UNCOMMITTED_READ; other++)
    kind = other;
  return &lists->flaws[kind];
}

/* The longest list that the reads of one key have shown so far. */
struct longest_list {
  uint32_t *elements, *appends; /* An element that was never appended has NONE as its append */
  uint32_t count, capacity;
  struct flaw
      divergence;    /* The first; its `count` is the number of reads that differ from the longest list */
  bool has_returned; /* That read or a later one shows an element that it had replaced */
};

void lists_break_key(struct lists *lists, enum flaw_kind kind, struct flaw flaw) {
  lists->keys[lists->steps[flaw.read].key].is_broken = true;
  lists_add_flaw(lists, kind, flaw);
}

/* Returns the append of an element that a read shows, or NONE. */
static uint32_t observe(struct lists *lists, uint32_t read, const struct list_elements *element) {
  const uint32_t append = lists_find_append(lists, lists->steps[read].key, element->number);
  if (append == NONE) {
    lists_break_key(lists, FLAW_GARBAGE, (struct flaw){0, read, NONE, NONE, NONE, element->json});
    return NONE;
  }
  if (lists->allows_dirty_reads)
    return append;
  const uint32_t writer = lists->steps[append].transaction;
  if (lists->seen_by[writer] == NONE)
    lists->seen_by[writer] = read;
  if (lists->history->operations[writer].outcome == OUTCOME_FAIL)
    lists_break_key(lists, FLAW_ABORTED_READ, (struct flaw){0, read, append, NONE, NONE, {0}});
  return append;
}

/* Like lists_next_element(), but skips the dirty elements if they are allowed. */
static inline bool next_relevant(struct lists *lists, uint32_t read, struct list_elements *element) {
  while (lists_next_element(lists, element)) {
    const uint32_t append =
        lists->allows_dirty_reads ? lists_find_append(lists, lists->steps[read].key, element->number) : NONE;
    if (append == NONE || lists_has_committed(lists, lists->steps[append].transaction))
      return true;
    if (lists->shown_by[append] == read + 1)
      lists_break_key(lists, FLAW_DUPLICATE, (struct flaw){0, read, append, NONE, NONE, {0}});
    lists->shown_by[append] = read + 1;
  }
  return false;
}

static void extend(struct lists *lists, struct longest_list *longest, uint32_t read,
                   const struct list_elements *element) {
  const uint32_t append = observe(lists, read, element);
  if (append != NONE && lists->steps[append].position != NONE)
    lists_break_key(lists, FLAW_DUPLICATE, (struct flaw){0, read, append, NONE, NONE, {0}});
  else if (append != NONE)
    lists->steps[append].position = longest->count;
  if (longest->count == longest->capacity) {
    ARRAY_MAKE_ROOM(longest->elements, longest->count, longest->capacity);
    longest->appends = xrealloc(longest->appends, longest->capacity * sizeof *longest->appends);
  }
  longest->elements[longest->count] = element->number;
  longest->appends[longest->count++] = append;
  lists->keys[lists->steps[read].key].longest = read;
}

/* Notes that a read shows the append. */
static void note_return(const struct lists *lists, struct longest_list *longest, uint32_t append) {
  longest->has_returned |=
      longest->divergence.count > 0 && append != NONE && lists->steps[append].position != NONE &&
      lists->steps[append].position >= lists->steps[longest->divergence.other_append].position;
}

/* Handles the rest of a read whose current element differs from the one that the longest list has there. */
static void diverge(struct lists *lists, struct longest_list *longest, uint32_t read,
                    struct list_elements *element, uint32_t expected) {
  const uint32_t append = observe(lists, read, element);
  if (append != NONE && expected != NONE && longest->divergence.count++ == 0)
    longest->divergence =
        (struct flaw){1, read, append, lists->keys[lists->steps[read].key].longest, expected, {0}};
  note_return(lists, longest, append);
  while (next_relevant(lists, read, element))
    note_return(lists, longest, observe(lists, read, element));
}

static const struct operation *operation_of(const struct lists *lists, uint32_t step) {
  return &lists->history->operations[lists->steps[step].transaction];
}

/* Returns true if the second list has replaced the first, rather than existing beside it. */
static bool is_rolled_back(const struct lists *lists, const struct longest_list *longest) {
  const struct operation *before = operation_of(lists, longest->divergence.other_read),
                         *after = operation_of(lists, longest->divergence.read);
  if (longest->has_returned || lists->keys[lists->steps[longest->divergence.read].key].is_broken ||
      !history_records_order(lists->history, ORDER_OF_TIME) || before->complete_event > after->invoke_event)
    return false;
  return (after->node >= 0 && after->node == before->node) || longest->divergence.count >= CONFIRMING_READS ||
         nodes_crashed_between(lists->history, before->invoke_time_ns, after->complete_time_ns);
}

static void add_divergence(struct lists *lists, const struct longest_list *longest) {
  struct flaw flaw = longest->divergence;
  enum flaw_kind kind = is_rolled_back(lists, longest) ? FLAW_UNCOMMITTED_READ : FLAW_DIVERGENCE;
  flaw.count = 0;
  for (uint32_t at = lists->steps[flaw.other_append].position;
       kind == FLAW_UNCOMMITTED_READ && at < longest->count; at++)
    if (operation_of(lists, longest->appends[at])->outcome == OUTCOME_OK) {
      flaw.other_append = longest->appends[at];
      kind = FLAW_ROLLBACK;
    }
  lists_break_key(lists, kind, flaw);
}

static void compare_read(struct lists *lists, struct longest_list *longest, uint32_t read) {
  if (lists->are_registers) {
    if (lists->steps[read].value != lists->initial)
      lists->steps[read].position =
          observe(lists, read, &(struct list_elements){.number = lists->steps[read].value});
    return;
  }
  struct list_elements element = lists_elements(lists, read);
  uint32_t length = 0;
  for (; next_relevant(lists, read, &element); length++)
    if (length == longest->count) {
      extend(lists, longest, read, &element);
    } else if (longest->elements[length] != element.number) {
      diverge(lists, longest, read, &element, longest->appends[length]);
      break;
    }
  if (length > 0)
    note_return(lists, longest, longest->appends[length - 1]);
  lists->steps[read].position = length;
}

int lists_read(const struct history *history, enum isolation isolation, struct lists *lists,
               struct error *error) {
  const size_t size = (history->count + 1) * sizeof(uint32_t);
  *lists = (struct lists){.history = history,
                          .are_registers = history_transaction_model(history) == MODEL_RW_REGISTER,
                          .allows_dirty_reads = isolation == ISOLATION_READ_UNCOMMITTED,
                          .first_step = xcalloc(1, size),
                          .seen_by = memset(xmalloc(size), 0xFF, size),
                          .names = history_new()};
  int status = read_steps(lists, error);
  if (status != 0)
    return status;
  const struct text initial = history_initial(history);
  lists->initial = spells_null(initial) ? NULL_NUMBER : number_of(lists, initial);
  lists->shown_by =
      xcalloc(lists->allows_dirty_reads ? lists->step_count + (size_t)1 : 1, sizeof *lists->shown_by);
  group_steps(lists);
  lists->keys = xmalloc((lists->key_count + (size_t)1) * sizeof *lists->keys);
  struct longest_list longest = {0};
  const struct groups *groups = &lists->steps_of_key;
  for (uint32_t key = 0; key < lists->key_count && status == 0; key++) {
    status = sort_appends(lists, key, error);
    lists->keys[key] = (struct list_key){.longest = NONE};
    longest.count = longest.divergence.count = 0;
    longest.has_returned = false;
    for (uint32_t i = groups->first[key]; i < groups->first[key + 1]; i++)
      if (!lists->steps[groups->items[i]].is_append)
        compare_read(lists, &longest, groups->items[i]);
    if (longest.divergence.count > 0)
      add_divergence(lists, &longest);
  }
  free(longest.elements);
  free(longest.appends);
  return status;
}

void lists_free(struct lists *lists) {
  free(lists->steps);
  free(lists->first_step);
  free(lists->seen_by);
  free(lists->shown_by);
  free(lists->keys);
  groups_free(&lists->steps_of_key);
  groups_free(&lists->appends_of_key);
  history_free(lists->names);
  bytes_free(&lists->canonical);
}
