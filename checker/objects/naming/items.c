/* items.c: the conditions for the anomalies of queues and stacks. */
#include <stdlib.h>

#include "checker/objects/explain/subset.h"
#include "checker/objects/models/takers.h"
#include "checker/objects/naming/naming.h"

static bool finds_empty(const struct call *call) {
  return call->function != PUT_IN && call->outcome != OUTCOME_INFO && !call_is_void(call) && !delivers(call);
}

/* The calls on one item up to an event. */
struct item_tally {
  uint32_t puts, deliveries;
  uint32_t failed; /* The last put that failed, or NO_CALL */
};

static struct item_tally count_item(const struct object_calls *part, uint32_t item, uint32_t event) {
  struct item_tally tally = {.failed = NO_CALL};
  for (uint32_t i = 0; i < part->count && part->calls[i].invoke < event; i++) {
    const struct call *call = &part->calls[i];
    const bool puts = call->function == PUT_IN && call->input.atom == item;
    tally.puts += puts && call->outcome != OUTCOME_FAIL;
    tally.failed = puts && call->outcome == OUTCOME_FAIL ? i : tally.failed;
    tally.deliveries += delivers(call) && call->output.atom == item && call->complete <= event;
  }
  return tally;
}

/* ---- Too many items ---- */

/* Returns true if a delivery of the item can have come from undeclared initial contents. */
static bool may_be_initial(const struct naming *naming, uint32_t item) {
  const struct object_calls *part = naming->part;
  if (naming->initial == INITIAL_KNOWN || !calls_repeat_values(naming->reason->model, part))
    return false;
  uint32_t first = 0;
  while (!delivers(&part->calls[first]) || part->calls[first].output.atom != item)
    first++;
  for (uint32_t i = 0; i < first; i++)
    if (finds_empty(&part->calls[i]) && part->calls[i].complete < part->calls[first].invoke)
      return false;
  return true;
}

static struct diagnosis diagnose_surplus(const struct naming *naming, uint32_t item) {
  const struct item_tally tally =
      count_item(naming->part, item, naming->part->calls[naming->blamed].complete);
  struct diagnosis diagnosis = {.is_contradicted = tally.deliveries > tally.puts};
  if (!diagnosis.is_contradicted)
    return diagnosis;
  if (tally.failed != NO_CALL)
    diagnosis_remark(&diagnosis, tally.puts == 0 ? REMARK_FAILED : REMARK_SUSPECT,
                     reason_operation(naming->reason, tally.failed));
  if (tally.puts == 0)
    diagnosis.anomaly = ANOMALY_UNEXPECTED_ITEM;
  else if (tally.failed == NO_CALL && !may_be_initial(naming, item))
    diagnosis.anomaly = ANOMALY_DUPLICATE_DELIVERY;
  return diagnosis;
}

/* ---- Too few items ---- */

/* Returns true if more items were acknowledged before the event, and never delivered, than the calls of
 * unknown outcome can have taken. */
static bool lacks_items(const struct object_calls *part, uint32_t event) {
  uint32_t *deliveries = xcalloc(part->atoms->count, sizeof *deliveries);
  uint64_t unknown = 0, missing = 0;
  for (const struct call *call = part->calls; call < part->calls + part->count; call++)
    if (delivers(call))
      deliveries[call->output.atom]++;
    else if (call->function != PUT_IN && call->outcome == OUTCOME_INFO)
      unknown += call->function == TAKE_OUT ? 1 : part->count;
  for (const struct call *call = part->calls; call < part->calls + part->count; call++)
    if (call->function == PUT_IN && call->outcome == OUTCOME_OK && call->complete < event) {
      missing += deliveries[call->input.atom] == 0;
      deliveries[call->input.atom] -= deliveries[call->input.atom] > 0;
    }
  free(deliveries);
  return missing > unknown;
}

/* Returns true if a call from `first` on found nothing although an earlier item was delivered after it. */
static bool has_false_empty(const struct object_calls *part, uint32_t first) {
  uint32_t *inserted = xcalloc(part->atoms->count, sizeof *inserted); /* The last completion of its puts */
  uint32_t *oldest =
      xmalloc((part->count + (size_t)1) * sizeof *oldest); /* Of the deliveries from each call on */
  for (const struct call *call = part->calls; call < part->calls + part->count; call++)
    if (call->function == PUT_IN && call->complete > inserted[call->input.atom])
      inserted[call->input.atom] = call->complete;
  bool found = false;
  oldest[part->count] = NO_EVENT;
  for (uint32_t i = part->count; i-- > first && !found;) {
    const struct call *call = &part->calls[i];
    const uint32_t age = delivers(call) ? inserted[call->output.atom] : NO_EVENT;
    oldest[i] = age < oldest[i + 1] ? age : oldest[i + 1];
    found = finds_empty(call) &&
            oldest[COUNT_WHILE(j, part->count, part->calls[j].invoke < call->complete)] < call->invoke;
  }
  free(inserted);
  free(oldest);
  return found;
}

/* Returns true if no item moves after the call, and if a node that has moved items then finds the object
 * empty. */
static bool ends_empty(const struct naming *naming, uint32_t empty) {
  const struct call *calls = naming->part->calls;
  struct key_table movers = {0};
  bool is_confirmed = false, moves_later = false;
  for (uint32_t i = naming->part->given; i < naming->part->count; i++) {
    uint32_t *mover = key_table_place(&movers, (uint32_t)reason_operation(naming->reason, i)->node);
    if (finds_empty(&calls[i])) {
      is_confirmed |= *mover != NONE || naming->part->given > 0;
    } else if (calls[i].outcome == OUTCOME_OK) {
      *mover = 0;
      moves_later |= calls[i].invoke > calls[empty].complete;
      is_confirmed &= calls[i].complete > calls[empty].invoke;
    }
  }
  key_table_free(&movers);
  return is_confirmed && !moves_later;
}

/* An empty result alone may be false, so a loss needs a drain, a queue that skipped the item, or a history
 * that ends empty and has no false empty result. */
static bool has_lost_item(const struct naming *naming, bool was_skipped) {
  const struct object_calls *part = naming->part;
  uint32_t empty = part->count - 1;
  if (naming->reason->model->entry->redelivers) /* It may deliver an item after a drain. */
    return reason_is_drain(naming->reason, naming->blamed) &&
           lacks_items(part, part->calls[naming->blamed].invoke);
  while (empty > 0 && !finds_empty(&part->calls[empty]))
    empty--;
  if (!finds_empty(&part->calls[empty]) || !lacks_items(part, part->calls[empty].invoke))
    return false;
  if (reason_is_drain(naming->reason, empty) ||
      (was_skipped && naming->reason->model->entry->order == ITEMS_FIFO))
    return !has_false_empty(part, empty);
  return ends_empty(naming, empty) && !has_false_empty(part, 0);
}

/* ---- Order ---- */

/* A loss or a duplicate also disturbs the order. So each item must be unique, and the skipped one must be
 * delivered later, unless the history ends first. */
static bool is_out_of_order(const struct naming *naming, uint32_t item, uint32_t skipped) {
  const struct object_calls *part = naming->part;
  const struct item_tally early = count_item(part, item, NO_EVENT),
                          late = count_item(part, skipped, NO_EVENT);
  bool goes_on = false;
  for (uint32_t i = naming->blamed + 1; i < part->count; i++)
    goes_on |= part->calls[i].function != PUT_IN;
  return early.puts == 1 && early.deliveries == 1 && early.failed == NO_CALL && late.puts == 1 &&
         late.failed == NO_CALL && (late.deliveries == 1 || !goes_on) && !may_be_initial(naming, item);
}

/* Returns true if the blamed operation lists two items of the counterexample against the order of their
 * enqueues. */
static bool drains_out_of_order(const struct naming *naming) {
  const struct object_calls *part = naming->part;
  const struct call *calls = part->calls;
  struct key_table puts = {0};
  uint32_t latest = NONE, skipped = NONE;
  for (uint32_t i = 0; i < part->count && naming->reason->model->entry->order == ITEMS_FIFO; i++)
    if (naming->shown[i] && calls[i].function == PUT_IN)
      *key_table_place(&puts, calls[i].input.atom) = i;
  for (uint32_t i = naming->blamed, end = subset_operation_end(part, i); i < end && skipped == NONE; i++) {
    const uint32_t put = key_table_find(&puts, calls[i].output.atom);
    if (put != NONE && (latest == NONE || put > latest))
      latest = put;
    else if (put != NONE && calls[put].complete < calls[latest].invoke)
      skipped = put;
  }
  key_table_free(&puts);
  return skipped != NONE && is_out_of_order(naming, calls[latest].input.atom, calls[skipped].input.atom);
}

struct diagnosis diagnose_items(const struct naming *naming) {
  const struct reason *reason = naming->reason;
  const uint32_t item = reason->kind == REASON_SHORT ? reason->subject.value
                                                     : naming->part->calls[naming->blamed].output.atom,
                 skipped = reason->subject.skipped;
  struct diagnosis diagnosis = diagnose_surplus(naming, item);
  if (diagnosis.is_contradicted)
    return diagnosis;
  const struct item_tally waiting = count_item(naming->part, skipped, NO_EVENT);
  const bool is_overtaken = item != ATOM_NULL && skipped != ATOM_NULL;
  if ((skipped == ATOM_NULL || waiting.deliveries < waiting.puts) && has_lost_item(naming, is_overtaken))
    diagnosis.anomaly = ANOMALY_LOST_ITEM;
  else if (is_overtaken ? is_out_of_order(naming, item, skipped) : drains_out_of_order(naming))
    diagnosis.anomaly = ANOMALY_OUT_OF_ORDER;
  return diagnosis;
}
