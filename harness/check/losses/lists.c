/* lists.c: counts the findings of transactions. A list counts as the set of its elements.
 *
 * A transaction of unknown outcome has committed once a read shows one of its appends. From then on, the
 * final read must show all of them, unless the level allows dirty reads. A register that it wrote must not be
 * empty. */
#include <stdlib.h>

#include "harness/check/losses/ledger.h"
#include "histories/jscan.h"
#include "histories/transaction.h"

/* The reads that show a transaction of unknown outcome. */
struct observation {
  uint32_t first_end;  /* The earliest completion, or 0 if there is no such read */
  uint32_t last_start; /* The invocation of the one that was processed last */
};

static bool has_registers(const struct losses *losses) {
  return model_named(losses->history->model) == MODEL_RW_REGISTER;
}

static bool allows_dirty_reads(const struct losses *losses) {
  const struct consistency level = losses->history->conventions.consistency;
  return consistency_is_of_transactions(level) && consistency_isolation(level) == ISOLATION_READ_UNCOMMITTED;
}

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
      if (transaction->steps[i].replaces)
        losses_write_register(losses, list, transaction->steps[i].value, operation);
      else
        ledger_write(item, operation);
      if (operation->outcome == OUTCOME_INFO) {
        item->unknown_writer = position + 1;
        list->has_unknown_writer = has_unknown = true;
      }
    }
  }
  return has_unknown;
}

/* Finds the values of registers that a transaction has overwritten, or a session at a level that keeps their
 * order. */
static void follow_registers(struct losses *losses, struct transaction *transaction) {
  const struct history *history = losses->history;
  const bool has_sessions =
      consistency_needs_processes(history->conventions.consistency) && !allows_dirty_reads(losses);
  struct hash_table sessions = {0};
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    if (!is_settled(losses, at) || transaction_read(at, transaction, NULL) != 0)
      continue;
    for (size_t i = 0; i < transaction->count; i++)
      losses_follow(losses, &sessions, has_sessions ? at->process : at - history->operations,
                    ledger_object(losses, transaction->steps[i].key), transaction->steps[i].value,
                    transaction->steps[i].is_write);
  }
  hash_table_free(&sessions, sizeof(struct slot));
}

static void note_observation(const struct item *item, const struct operation *read,
                             struct observation *observations) {
  if (item->unknown_writer == 0)
    return;
  struct observation *observation = &observations[item->unknown_writer - 1];
  observation->last_start = start_of(read);
  if (observation->first_end == 0 || end_of(read) < observation->first_end)
    observation->first_end = end_of(read);
}

static void note_observations(struct losses *losses, const struct operation *read,
                              const struct transaction_step *step, struct observation *observations) {
  struct object *list = ledger_find(losses, step->key);
  struct jscan elements = jscan_make(step->value.data, step->value.size);
  if (!list || !list->has_unknown_writer || allows_dirty_reads(losses))
    return;
  if (has_registers(losses))
    note_observation(ledger_item(losses, list, step->value), read, observations);
  else if (jscan_begin_array(&elements))
    for (struct text element; jscan_next_element(&elements) && jscan_skip(&elements, &element);)
      note_observation(ledger_item(losses, list, element), read, observations);
}

/* Returns true if the item's transaction has an unknown outcome, but this read or an earlier one shows it. */
static bool is_observed(const struct losses *losses, const struct item *item, const struct operation *read,
                        const struct observation *observations) {
  if (item->unknown_writer == 0)
    return false;
  assert(item->unknown_writer <= losses->history->count);
  const struct observation *observation = &observations[item->unknown_writer - 1];
  return observation->first_end != 0 &&
         (observation->first_end < start_of(read) || observation->last_start == start_of(read));
}

static void take_final_list(struct losses *losses, const struct operation *read,
                            const struct transaction_step *step, const struct observation *observations) {
  struct object *list = ledger_object(losses, step->key);
  losses_take_set_read(losses, list, read, step->value);
  for (struct item *item = ledger_item_at(losses, list->first_item); item;
       item = ledger_item_at(losses, item->next))
    if (item->seen_at != start_of(read) && !item->lost && is_observed(losses, item, read, observations)) {
      item->lost = true;
      losses->lost_unacknowledged++;
    }
}

static void take_final_register(struct losses *losses, const struct operation *read,
                                const struct transaction_step *step, const struct observation *observations) {
  struct object *key = ledger_object(losses, step->key);
  for (const struct item *item = ledger_item_at(losses, key->first_item); item;
       item = ledger_item_at(losses, item->next))
    if (key->written == 0 && is_null(step->value) && is_observed(losses, item, read, observations)) {
      key->written = 1; /* Only the initial value is certainly older. */
      losses->lost_unacknowledged++;
    }
  losses_read_register(losses, key, ledger_item(losses, key, step->value));
}

void losses_take_transactions(struct losses *losses) {
  const struct history *history = losses->history;
  struct transaction transaction = {0};
  struct observation *observations = xcalloc(history->count + 1, sizeof *observations);
  const bool has_unknown = take_appends(losses, &transaction);
  if (has_registers(losses))
    follow_registers(losses, &transaction);
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    if (at->outcome != OUTCOME_OK || (!has_unknown && !is_final(losses, at)) ||
        transaction_parse(operation_output(at), true, &transaction))
      continue;
    for (size_t i = 0; i < transaction.count; i++)
      if (!transaction.steps[i].is_write && transaction.steps[i].value.data)
        note_observations(losses, at, &transaction.steps[i], observations);
    for (size_t i = 0; i < transaction.count && is_final(losses, at); i++)
      if (!transaction.steps[i].is_write)
        (has_registers(losses) ? take_final_register : take_final_list)(losses, at, &transaction.steps[i],
                                                                        observations);
  }
  free(observations);
  free(transaction.steps);
}
