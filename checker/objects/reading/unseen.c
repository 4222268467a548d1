#include "checker/objects/reading/unseen.h"

#include <inttypes.h>
#include <stdlib.h>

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

/* Items may remain in a queue that nobody tried to drain. One that redelivers may always seem empty. */
static void add_undelivered(const struct history *history, const struct objects *objects,
                            struct warnings *warnings) {
  const struct model_entry *model = objects->model->entry;
  const bool was_drained = has_drain(history);
  if (!was_drained && !model->redelivers && !(objects->has_failures && has_failed_last_read(history)))
    return;
  uint32_t *delivered_in = xcalloc(objects->atoms.count, sizeof *delivered_in); /* The last part, plus 1 */
  uint32_t acknowledged = 0, undelivered = 0, first = NO_OPERATION;
  for (uint32_t number = 1; number <= objects->part_count; number++) {
    const struct object_calls *part = &objects->parts[number - 1];
    const struct call *begin = part->calls + part->given, *end = part->calls + part->count;
    for (const struct call *call = begin; call < end; call++)
      if (model->functions[call->function].removes && call->outcome == OUTCOME_OK)
        delivered_in[call->output.atom] = number;
    for (const struct call *call = begin; call < end; call++) {
      if (model->functions[call->function].removes || call->outcome != OUTCOME_OK)
        continue;
      acknowledged++;
      undelivered += delivered_in[call->input.atom] != number;
      if (delivered_in[call->input.atom] != number && call->operation < first)
        first = call->operation;
    }
  }
  free(delivered_in);
  const char *advice = "if the last reads found nothing, record them with the error \"empty\"";
  if (was_drained)
    advice = "only a last drain that lists its items, and dequeues with known outcomes, can prove that";
  else if (model->redelivers)
    advice = "end the test with a drain, or mark its last dequeues as final";
  if (undelivered > 0)
    warnings_add(warnings, WARNING_UNDELIVERED_ITEMS,
                 "index %" PRIu64 ": this item was never delivered (%" PRIu32 " of the %" PRIu32
                 " acknowledged ones), so it may be lost; %s",
                 history->operations[first].invoke_index, undelivered, acknowledged, advice);
}

/* ---- Sets and counters ---- */

/* A load that reads all the time leaves its last few writes unread, which is not worth a warning. */
static void add_unread(const struct history *history, const struct objects *objects,
                       struct warnings *warnings) {
  const bool is_counter = objects->model->entry->kind == OBJECT_COUNTER;
  uint32_t acknowledged = 0, unread = 0, first = NO_OPERATION;
  bool has_read = false;
  for (const struct object_calls *part = objects->parts; part < objects->parts + objects->part_count;
       part++) {
    uint32_t read_until = 0; /* The end of the last read */
    for (const struct call *call = part->calls + part->given; call < part->calls + part->count; call++)
      if (call->outcome == OUTCOME_OK && call->complete >= read_until &&
          (objects_function(objects, call) == FUNCTION_READ || (is_counter && call->effect == EFFECT_ANY)))
        read_until = call->complete + 1;
    has_read |= read_until > 0;
    for (const struct call *call = part->calls + part->given; call < part->calls + part->count; call++) {
      if (call->outcome != OUTCOME_OK || call->effect == EFFECT_NONE)
        continue;
      acknowledged++;
      unread += call->invoke >= read_until;
      if (call->invoke >= read_until && call->operation < first)
        first = call->operation;
    }
  }
  if (has_read && unread > 0 && (2 * (uint64_t)unread > acknowledged || has_failed_last_read(history)))
    warnings_add(warnings, WARNING_UNREAD_WRITES,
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
  else if ((kind == OBJECT_SET || kind == OBJECT_COUNTER) && level != CONSISTENCY_EVENTUAL &&
           !warnings_have(warnings, WARNING_NOTHING_OBSERVED))
    add_unread(history, objects, warnings);
}
