/* lists.c: counts the findings of transactions. A list counts as the set of its elements.
 *
 * A transaction of unknown outcome has committed once a read shows one of its appends. From then on, the
 * final read must show all of them, whatever the isolation level. */
#include <stdlib.h>

#include "harness/run/losses/ledger.h"
#include "histories/jscan.h"
#include "histories/transaction.h"

/* The reads that show a transaction of unknown outcome. */
struct observation {
  uint32_t first_end;  /* The earliest completion, or 0 if there is no such read */
  uint32_t last_start; /* The invocation of the one that was processed last */
};

/* Returns true if some append has an unknown outcome. */
static bool take_appends(struct losses *losses, struct transaction *transaction) {
  bool has_unknown = false;
  for (uint32_t position = 0; position < losses->history->count; position++) {
    const struct operation *operation = &losses->history->operations[position];
    if (transaction_parse(operation_input(operation), false, transaction))
      continue;
    for (size_t i = 0; i < transaction->count; i++) {
      if (!transaction->steps[i].is_write)
        continue;
      struct object *list = ledger_object(losses, transaction->steps[i].key);
      struct item *item = ledger_item(losses, list, transaction->steps[i].value);
      ledger_write(item, operation);
      if (operation->outcome == OUTCOME_INFO) {
        item->unknown_writer = position + 1;
        list->has_unknown_writer = has_unknown = true;
      }
    }
  }
  return has_unknown;
}

static void note_observations(struct losses *losses, const struct operation *read,
                              const struct transaction_step *step, struct observation *observations) {
  struct object *list = ledger_find(losses, step->key);
  struct jscan elements = jscan_make(step->value.data, step->value.size);
  if (!list || !list->has_unknown_writer || !jscan_begin_array(&elements))
    return;
  for (struct text element; jscan_next_element(&elements) && jscan_skip(&elements, &element);) {
    const uint32_t writer = ledger_item(losses, list, element)->unknown_writer;
    if (writer == 0)
      continue;
    struct observation *observation = &observations[writer - 1];
    observation->last_start = start_of(read);
    if (observation->first_end == 0 || end_of(read) < observation->first_end)
      observation->first_end = end_of(read);
  }
}

static void take_final_read(struct losses *losses, const struct operation *read,
                            const struct transaction_step *step, const struct observation *observations) {
  struct object *list = ledger_object(losses, step->key);
  losses_take_set_read(losses, list, read, step->value);
  for (struct item *item = ledger_item_at(losses, list->first_item); item;
       item = ledger_item_at(losses, item->next)) {
    if (item->unknown_writer == 0 || item->seen_at == start_of(read) || item->lost)
      continue;
    assert(item->unknown_writer <= losses->history->count);
    const struct observation *observation = &observations[item->unknown_writer - 1];
    item->lost = observation->first_end != 0 &&
                 (observation->first_end < start_of(read) || observation->last_start == start_of(read));
    losses->lost_unacknowledged += item->lost;
  }
}

void losses_take_transactions(struct losses *losses) {
  const struct history *history = losses->history;
  struct transaction transaction = {0};
  struct observation *observations = xcalloc(history->count + 1, sizeof *observations);
  const bool has_unknown = take_appends(losses, &transaction);
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    if (at->outcome != OUTCOME_OK || (!has_unknown && !is_final(losses, at)) ||
        transaction_parse(operation_output(at), true, &transaction))
      continue;
    for (size_t i = 0; i < transaction.count; i++)
      if (!transaction.steps[i].is_write && transaction.steps[i].value.data)
        note_observations(losses, at, &transaction.steps[i], observations);
    for (size_t i = 0; i < transaction.count && is_final(losses, at); i++)
      if (!transaction.steps[i].is_write)
        take_final_read(losses, at, &transaction.steps[i], observations);
  }
  free(observations);
  free(transaction.steps);
}
