#include "checker/verify/transactions.h"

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
};

struct verified_lists {
  const struct history *history;
  enum isolation isolation;
  struct history *keys; /* Numbers the canonical texts of the keys */
  struct verified_list *lists;
  size_t list_capacity;
  uint64_t commits;
  uint64_t *snapshots; /* For each transaction: 1 + the number of commits before it began, or 0 */
  struct transaction transaction;
  struct bytes canonical;
};

int verified_lists_new(const struct history *history, enum isolation isolation, struct verified_lists **lists,
                       struct error *error) {
  *lists = xmalloc(sizeof **lists);
  **lists = (struct verified_lists){.history = history,
                                    .isolation = isolation,
                                    .keys = history_new(),
                                    .snapshots = xcalloc(history->count + 1, sizeof(uint64_t))};
  for (size_t i = 0; i < history->count; i++)
    if (transaction_read(&history->operations[i], &(*lists)->transaction, error) != 0)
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
static bool can_read(const struct verified_lists *lists, const struct verified_list *list, uint64_t snapshot,
                     struct text read) {
  const size_t count = match_prefix(list, read);
  if (count == SIZE_MAX)
    return false;
  if (list->count > 0 && list->elements[list->count - 1].commit == lists->commits)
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
  if (!step->is_append) {
    if (lists->history->operations[position].outcome != OUTCOME_OK ||
        can_read(lists, list, snapshot, step->value))
      return true;
    bytes_append_format(found, "it cannot read that from key %s, whose list has the length %zu",
                        excerpt_of(step->key).text, list->count);
    return false;
  }
  if (latest >= snapshot && latest != lists->commits) {
    bytes_append_format(found, "another transaction appended to key %s after its snapshot",
                        excerpt_of(step->key).text);
    return false;
  }
  ARRAY_MAKE_ROOM(list->elements, list->count, list->capacity);
  list->elements[list->count++] = (struct verified_element){step->value, lists->commits};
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
  if (!commits)
    return true;
  lists->commits++;
  transaction_read(&lists->history->operations[position], &lists->transaction, NULL);
  for (size_t i = 0; i < lists->transaction.count; i++)
    if (!execute_step(lists, position, &lists->transaction.steps[i], found))
      return false;
  return true;
}
