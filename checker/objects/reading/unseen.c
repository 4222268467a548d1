#include "checker/objects/reading/unseen.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

/* Returns true if a read got no result, and it is the last read or follows all acknowledged writes. */
static bool has_failed_last_read(const struct history *history) {
  bool is_last = true, is_after_writes = true;
  for (size_t i = history->count; i-- > 0 && (is_last || is_after_writes);) {
    const struct operation *operation = &history->operations[i];
    const bool is_read = function_answers(operation->arguments->function);
    if (is_read && !operation->may_be_result && !operation_observes_state(operation))
      return true;
    is_last &= !is_read;
    is_after_writes &= is_read || operation->outcome != OUTCOME_OK;
  }
  return false;
}

/* ---- Queues ---- */

static bool has_drain(const struct history *history) {
  for (size_t i = 0; i < history->count; i++)
    if (text_equal(history->operations[i].arguments->function, function_forms[FUNCTION_DRAIN].name))
      return true;
  return false;
}

struct deliveries {
  uint32_t acknowledged, undelivered, first; /* `first` is the operation that enqueued an undelivered item. */
  uint32_t unexplained; /* Those of the undelivered that no dequeue of unknown outcome can have taken */
  uint32_t overdue;     /* Those of the unexplained after which a consumer came back without an item */
};

/* `delivered_in` has `number` for each item that this queue delivered. */
static void count_deliveries(const struct objects *objects, const struct object_calls *part, uint32_t number,
                             uint32_t *delivered_in, struct deliveries *deliveries) {
  const struct model_entry *model = objects->model->entry;
  const struct call *begin = part->calls + part->given, *end = part->calls + part->count;
  uint32_t unknown = 0, undelivered = 0, overdue = 0, last_miss = 0;
  for (const struct call *call = begin; call < end; call++) {
    if (!model->functions[call->function].removes)
      continue;
    const bool is_drain = objects->model->drain != 0 && call->function == objects->model->drain;
    if (call->outcome == OUTCOME_OK)
      delivered_in[call->output.atom] = number;
    unknown += call->outcome == OUTCOME_INFO && !is_drain;
    if (is_drain || call->outcome == OUTCOME_FAIL ||
        (call->outcome == OUTCOME_OK && call->output.atom == ATOM_NULL))
      last_miss = MAX(last_miss, call->invoke);
  }
  for (const struct call *call = begin; call < end; call++) {
    if (model->functions[call->function].removes || call->outcome != OUTCOME_OK)
      continue;
    deliveries->acknowledged++;
    if (delivered_in[call->input.atom] == number)
      continue;
    undelivered++;
    overdue += call->complete < last_miss;
    deliveries->first = MIN(deliveries->first, call->operation);
  }
  deliveries->undelivered += undelivered;
  deliveries->unexplained += undelivered - MIN(undelivered, unknown);
  deliveries->overdue += overdue - MIN(overdue, unknown);
}

/* Items may remain in a queue that no client tried to drain. One that redelivers may always seem empty. */
static void add_undelivered(const struct history *history, const struct objects *objects,
                            struct warnings *warnings) {
  const struct model_entry *model = objects->model->entry;
  const bool was_drained = has_drain(history),
             has_failed = objects->has_failures && has_failed_last_read(history);
  if (!was_drained && !model->redelivers && !has_failed)
    return;
  uint32_t *delivered_in = xcalloc(objects->atoms.count, sizeof *delivered_in); /* The last part, plus 1 */
  struct deliveries found = {.first = NO_OPERATION};
  for (uint32_t number = 1; number <= objects->part_count; number++)
    count_deliveries(objects, &objects->parts[number - 1], number, delivered_in, &found);
  free(delivered_in);
  if (has_failed) /* The model has no call for a failure that it cannot check. */
    found.overdue = found.unexplained;
  /* A short backlog at the end is normal, as long as the consumers still got items. */
  const bool is_gap = found.overdue > 0 ||
                      (found.unexplained >= MANY_TRIES && is_much_of(found.unexplained, found.acknowledged));
  const char *advice = "if the last reads found nothing, record them with the error \"empty\"";
  if (was_drained)
    advice = "only a last drain that lists its items, and dequeues with known outcomes, can prove that";
  else if (model->redelivers)
    advice = "end the test with a drain, or mark its last dequeues as final";
  if (found.undelivered > 0)
    warnings_add(warnings, warning_gap_if(is_gap, WARNING_UNDELIVERED_ITEMS),
                 "index %" PRIu64 ": this item was never delivered (%" PRIu32 " of the %" PRIu32
                 " acknowledged ones), so it may be lost; %s",
                 history->operations[found.first].invoke_index, found.undelivered, found.acknowledged,
                 advice);
}

/* ---- Other objects ---- */

/* Returns true if the result of the call depends on the whole state of its object, unlike that of "contains".
 */
static bool shows_state(const struct objects *objects, const struct call *call) {
  const enum object_kind kind = objects->model->entry->kind;
  if (kind == OBJECT_SET || kind == OBJECT_BANK)
    return call->outcome == OUTCOME_OK && objects_function(objects, call) == FUNCTION_READ;
  return call->outcome != OUTCOME_INFO && (call->effect == EFFECT_NONE || call->effect == EFFECT_ANY);
}

/* A load that reads all the time leaves its last few writes unread, which is not worth a warning. */
static void add_unread(const struct history *history, const struct objects *objects,
                       struct warnings *warnings) {
  uint32_t acknowledged = 0, unread = 0, first = NO_OPERATION, last_read_until = 0;
  for (const struct object_calls *part = objects->parts; part < objects->parts + objects->part_count;
       part++) {
    uint32_t read_until = 0; /* The end of the last read */
    for (const struct call *call = part->calls + part->given; call < part->calls + part->count; call++)
      if (shows_state(objects, call) && call->complete >= read_until)
        read_until = call->complete + 1;
    last_read_until = MAX(last_read_until, read_until);
    for (const struct call *call = part->calls + part->given; call < part->calls + part->count; call++) {
      if (call->outcome != OUTCOME_OK || call->effect == EFFECT_NONE)
        continue;
      acknowledged++;
      unread += call->invoke >= read_until;
      if (call->invoke >= read_until && call->operation < first)
        first = call->operation;
    }
  }
  if (last_read_until == 0 || unread == 0)
    return;
  /* Each of many keys has its own last few writes, so only those after all reads count as the history's end.
   */
  uint32_t at_end = 0;
  for (const struct call *call = objects->calls; call < objects->calls + objects->call_count; call++)
    at_end += call->operation != NO_OPERATION && call->outcome == OUTCOME_OK && call->effect != EFFECT_NONE &&
              call->invoke >= last_read_until;
  /* A set or a counter keeps every write, and its test ends with a read. One of registers ends at any time.
   */
  const enum object_kind kind = objects->model->entry->kind;
  const bool keeps_all = kind == OBJECT_SET || kind == OBJECT_COUNTER;
  const bool has_failed = keeps_all && has_failed_last_read(history),
             is_most = 2 * (uint64_t)unread > acknowledged;
  const bool is_long_end = at_end >= MANY_TRIES && is_much_of(at_end, acknowledged);
  const bool is_gap =
      has_failed ? is_much_of(unread, acknowledged) : is_long_end || (is_most && unread >= MANY_TRIES);
  if (is_gap || (keeps_all && is_most) || has_failed)
    warnings_add(warnings, warning_gap_if(is_gap, WARNING_UNREAD_WRITES),
                 "index %" PRIu64 ": no successful read follows this write (%" PRIu32 " of the %" PRIu32
                 " acknowledged ones), so its loss would not show; repeat the last read until it succeeds",
                 history->operations[first].invoke_index, unread, acknowledged);
}

void unseen_add_warnings(const struct history *history, const struct objects *objects,
                         struct warnings *warnings) {
  const enum object_kind kind = objects->model->entry->kind;
  const enum consistency_level level = history->conventions.consistency.level;
  if (kind == OBJECT_ITEMS)
    add_undelivered(history, objects, warnings);
  const bool is_read = kind == OBJECT_SET || kind == OBJECT_COUNTER || kind == OBJECT_BANK ||
                       ((kind == OBJECT_REGISTER || kind == OBJECT_KEY) && level != CONSISTENCY_WRITES);
  if (is_read && level != CONSISTENCY_EVENTUAL && !warnings_have(warnings, WARNING_NOTHING_OBSERVED))
    add_unread(history, objects, warnings);
}
