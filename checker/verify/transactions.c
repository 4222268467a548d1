#include "checker/verify/transactions.h"

#include <inttypes.h>
#include <stdlib.h>

#include "histories/canonical.h"
#include "histories/jscan.h"
#include "histories/transaction.h"

struct verified_element {
  struct text json;
  uint64_t commit; /* The number of the commit that appended it, from 1 */
};

struct verified_list {
  struct verified_element *elements;
  size_t count, capacity;
  size_t foreseen;  /* Dirty reads have shown this many elements, which may be more than `count` */
  uint64_t changer; /* The latest commit that changes the key in any of its steps */
};

/* A value of one key. Only the levels below snapshot isolation need it. */
struct verified_write {
  const struct operation *writer;
  size_t length;    /* Of the list after this write, or 0 before its commit */
  uint64_t read_in; /* The number of the latest read that showed it */
};

struct verified_lists {
  const struct history *history;
  enum isolation isolation;
  struct history *keys;   /* Numbers the canonical texts of the keys */
  struct history *values; /* Numbers the pairs of a key and a value */
  struct verified_write *writes;
  size_t write_capacity;
  bool are_registers;
  struct text initial;
  uint64_t reads;
  struct verified_list *lists;
  size_t list_capacity;
  uint64_t commits;
  uint64_t *snapshots; /* For each transaction: 1 + the number of commits before it began, or 0 */
  struct transaction transaction;
  struct bytes canonical;
};

static bool needs_writes(const struct verified_lists *lists) {
  return lists->isolation == ISOLATION_READ_UNCOMMITTED ||
         (lists->are_registers && lists->isolation == ISOLATION_READ_COMMITTED);
}

static struct verified_write *write_of(struct verified_lists *lists, struct text key, struct text value) {
  assert(needs_writes(lists));
  bytes_clear(&lists->canonical);
  canonical_append(key, &lists->canonical);
  bytes_append_u8(&lists->canonical, ',');
  canonical_append(value, &lists->canonical);
  const uint32_t number =
      history_text(lists->values, (const char *)lists->canonical.data, lists->canonical.size).number;
  ARRAY_REACH(lists->writes, number, lists->write_capacity);
  return &lists->writes[number];
}

static int add_writes(struct verified_lists *lists, const struct operation *operation, struct error *error) {
  for (size_t i = 0; i < lists->transaction.count && needs_writes(lists); i++) {
    const struct transaction_step *step = &lists->transaction.steps[i];
    if (!step->is_write)
      continue;
    struct verified_write *write = write_of(lists, step->key, step->value);
    if (write->writer)
      return error_set(error, ERR_BAD_INPUT,
                       "index %" PRIu64 ": key %s gets %s again; give each write a new value",
                       operation->invoke_index, excerpt_of(step->key).text, excerpt_of(step->value).text);
    write->writer = operation;
  }
  return 0;
}

int verified_lists_new(const struct history *history, enum isolation isolation, struct text initial,
                       struct verified_lists **lists, struct error *error) {
  const enum model_id model = history_transaction_model(history);
  *lists = xmalloc(sizeof **lists);
  **lists = (struct verified_lists){.history = history,
                                    .isolation = isolation,
                                    .keys = history_new(),
                                    .values = history_new(),
                                    .are_registers = model == MODEL_RW_REGISTER,
                                    .initial = initial.data ? initial : text_of("null"),
                                    .snapshots = xcalloc(history->count + 1, sizeof(uint64_t))};
  for (size_t i = 0; i < history->count; i++)
    if (transaction_read_as(&history->operations[i], model, &(*lists)->transaction, error) != 0 ||
        add_writes(*lists, &history->operations[i], error) != 0)
      return ERR_BAD_INPUT;
  return 0;
}

void verified_lists_free(struct verified_lists *lists) {
  if (!lists)
    return;
  for (size_t i = 0; i < lists->list_capacity; i++)
    free(lists->lists[i].elements);
  free(lists->lists);
  free(lists->snapshots);
  free(lists->writes);
  history_free(lists->values);
  free(lists->transaction.steps);
  history_free(lists->keys);
  bytes_free(&lists->canonical);
  free(lists);
}

static struct verified_list *list_of(struct verified_lists *lists, struct text key) {
  bytes_clear(&lists->canonical);
  canonical_append(key, &lists->canonical);
  const uint32_t number =
      history_text(lists->keys, (const char *)lists->canonical.data, lists->canonical.size).number;
  ARRAY_REACH(lists->lists, number, lists->list_capacity);
  return &lists->lists[number];
}

/* Returns the number of elements of `read`, or SIZE_MAX unless the list begins with them. */
static size_t match_prefix(const struct verified_list *list, struct text read) {
  struct jscan json = jscan_make(read.data, read.size);
  struct text element;
  size_t count = 0;
  if (read.data && jscan_begin_array(&json))
    for (; jscan_next_element(&json) && jscan_skip(&json, &element); count++)
      if (count == list->count || !canonical_equal(element, list->elements[count].json))
        return SIZE_MAX;
  return count;
}

/* The appends of the committing transaction are already in the list, with the latest commit. */
static bool has_own_append(const struct verified_lists *lists, const struct verified_list *list) {
  return list->count > 0 && list->elements[list->count - 1].commit == lists->commits;
}

/* Returns false if the list already has, or a dirty read has shown, another element at this index. */
static bool put_element(struct verified_list *list, size_t index, struct text json) {
  if (index < list->foreseen)
    return canonical_equal(json, list->elements[index].json);
  assert(index == list->foreseen);
  ARRAY_MAKE_ROOM(list->elements, list->foreseen, list->capacity);
  list->elements[list->foreseen++] = (struct verified_element){json, 0};
  return true;
}

static bool can_read_dirty_list(struct verified_lists *lists, struct verified_list *list,
                                const struct transaction_step *read) {
  struct jscan json = jscan_make(read->value.data, read->value.size);
  struct text element;
  size_t count = 0;
  lists->reads++;
  if (read->value.data && jscan_begin_array(&json))
    while (jscan_next_element(&json) && jscan_skip(&json, &element)) {
      struct verified_write *write = write_of(lists, read->key, element);
      if (!write->writer || write->read_in == lists->reads ||
          (write->writer->outcome == OUTCOME_OK && !put_element(list, count++, element)))
        return false;
      write->read_in = lists->reads;
    }
  return has_own_append(lists, list) ? count == list->count
                                     : count <= list->count || list->changer != lists->commits;
}

static bool can_read_register(struct verified_lists *lists, const struct verified_list *list,
                              uint64_t snapshot, const struct transaction_step *read) {
  const struct text value = read->value.data ? read->value : text_of("null");
  if (has_own_append(lists, list))
    return canonical_equal(value, list->elements[list->count - 1].json);
  if (lists->isolation >= ISOLATION_SNAPSHOT) {
    const size_t count = COUNT_WHILE(i, list->count, list->elements[i].commit < snapshot);
    return canonical_equal(value, count > 0 ? list->elements[count - 1].json : lists->initial);
  }
  const struct verified_write *write = write_of(lists, read->key, value);
  const size_t length = write->length;
  if (!write->writer)
    return canonical_equal(value, lists->initial);
  if (lists->isolation == ISOLATION_READ_UNCOMMITTED)
    return length > 0 || write->writer->outcome != OUTCOME_OK || list->changer != lists->commits;
  return length > 0 &&
         (length == list->count || list->elements[length - 1].commit != list->elements[length].commit);
}

static bool can_read(struct verified_lists *lists, struct verified_list *list, uint64_t snapshot,
                     const struct transaction_step *read) {
  if (lists->are_registers)
    return can_read_register(lists, list, snapshot, read);
  if (lists->isolation == ISOLATION_READ_UNCOMMITTED)
    return can_read_dirty_list(lists, list, read);
  const size_t count = match_prefix(list, read->value);
  if (count == SIZE_MAX)
    return false;
  if (has_own_append(lists, list))
    return count == list->count;
  if (lists->isolation == ISOLATION_READ_COMMITTED)
    return count == 0 || count == list->count ||
           list->elements[count - 1].commit != list->elements[count].commit;
  return count == COUNT_WHILE(i, list->count, list->elements[i].commit < snapshot);
}

static bool execute_step(struct verified_lists *lists, size_t position, const struct transaction_step *step,
                         struct bytes *found) {
  struct verified_list *list = list_of(lists, step->key);
  const uint64_t snapshot = lists->snapshots[position],
                 latest = list->count > 0 ? list->elements[list->count - 1].commit : 0;
  if (!step->is_write) {
    if (lists->history->operations[position].outcome != OUTCOME_OK || can_read(lists, list, snapshot, step))
      return true;
    bytes_append_format(found,
                        lists->are_registers
                            ? "it cannot read that from key %s after write number %zu"
                            : "it cannot read that from key %s, whose list has the length %zu",
                        excerpt_of(step->key).text, list->count);
    return false;
  }
  if (latest >= snapshot && latest != lists->commits) {
    bytes_append_format(found, "another transaction %s to key %s after its snapshot",
                        lists->are_registers ? "wrote" : "appended", excerpt_of(step->key).text);
    return false;
  }
  if (!put_element(list, list->count, step->value)) {
    bytes_append_format(found, "an earlier read of key %s shows another element in this place",
                        excerpt_of(step->key).text);
    return false;
  }
  list->elements[list->count++].commit = lists->commits;
  if (needs_writes(lists))
    write_of(lists, step->key, step->value)->length = list->count;
  return true;
}

bool verified_lists_execute(struct verified_lists *lists, size_t position, bool commits,
                            struct bytes *found) {
  if (!commits && (lists->isolation != ISOLATION_SNAPSHOT || lists->snapshots[position] != 0)) {
    bytes_append_format(
        found,
        "it has a +, which only snapshot isolation allows, and only once; pass the same --consistency as to assay check");
    return false;
  }
  if (lists->snapshots[position] == 0)
    lists->snapshots[position] = lists->commits + 1;
  const bool is_dirty = lists->isolation == ISOLATION_READ_UNCOMMITTED;
  if (!commits || (is_dirty && lists->history->operations[position].outcome != OUTCOME_OK))
    return true;
  lists->commits++;
  transaction_read(&lists->history->operations[position], &lists->transaction, NULL);
  for (size_t i = 0; i < lists->transaction.count && is_dirty; i++)
    if (lists->transaction.steps[i].is_write)
      list_of(lists, lists->transaction.steps[i].key)->changer = lists->commits;
  for (size_t i = 0; i < lists->transaction.count; i++)
    if (!execute_step(lists, position, &lists->transaction.steps[i], found))
      return false;
  return true;
}
