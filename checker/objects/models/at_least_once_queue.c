/* at_least_once_queue.c: a message broker with consumer acknowledgements.
 *
 * Items are delivered in any order and any number of times. A dequeue may find nothing at any time, because a
 * broker hides an item while a delivery of it is unacknowledged. Two rules remain:
 *
 * - A dequeue returns only an item whose enqueue began before the dequeue returned.
 * - An item that was acknowledged before a drain began is delivered somewhere in the history. Each dequeue of
 *   unknown outcome may have consumed one item, and a drain that does not list its items any number.
 *
 * Neither rule needs a search. */
#include <stdlib.h>

#include "checker/objects/explain/explain.h"
#include "checker/objects/models/takers.h"

/* The violations found. Calls are indices in the part, or NO_CALL. */
struct deliveries {
  uint32_t unexpected;   /* The first call to return an item that had not been enqueued */
  uint32_t late_enqueue; /* The first enqueue of the item that `unexpected` returned; it began too late */
  /* The call that ends the last drain. Set only if more items are missing than the dequeues of unknown
   * outcome can have consumed. */
  uint32_t drain;
  uint32_t unknown_count; /* Number of dequeues of unknown outcome */
  /* Indexed by call: marks the enqueues of up to unknown_count + 1 items that were never delivered. The
   * caller frees it. */
  bool *lost;
};

static bool is_unknown_dequeue(const struct call *call) {
  return call->function == TAKE_OUT && call->outcome == OUTCOME_INFO;
}

static void find_unexpected(const struct object_calls *part, struct deliveries *found) {
  struct key_table first_enqueues = {0};
  for (uint32_t i = part->count; i-- > 0;)
    if (part->calls[i].function == PUT_IN && part->calls[i].outcome != OUTCOME_FAIL)
      *key_table_place(&first_enqueues, part->calls[i].input.atom) = i;
  for (uint32_t i = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    if (!delivers(call))
      continue;
    const uint32_t enqueue = *key_table_place(&first_enqueues, call->output.atom);
    if (enqueue != NONE && part->calls[enqueue].invoke < call->complete)
      continue;
    if (found->unexpected == NO_CALL || call->complete < part->calls[found->unexpected].complete) {
      found->unexpected = i;
      found->late_enqueue = enqueue;
    }
  }
  key_table_free(&first_enqueues);
}

static void find_lost(const struct object_calls *part, struct deliveries *found) {
  struct key_table accounted = {0};
  uint32_t drain = NO_CALL, lost_count = 0;
  bool has_unlisted_drain = false;
  for (uint32_t i = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    found->unknown_count += is_unknown_dequeue(call);
    if (delivers(call))
      *key_table_place(&accounted, call->output.atom) = i;
    else if (call->function == DRAIN && call->outcome == OUTCOME_INFO)
      has_unlisted_drain = true;
    else if (call->function == DRAIN)
      drain = i;
  }
  for (uint32_t i = 0; drain != NO_CALL && !has_unlisted_drain && i < drain; i++) {
    const struct call *call = &part->calls[i];
    const bool acknowledged =
        i < part->given || (call->outcome == OUTCOME_OK && call->complete < part->calls[drain].invoke);
    if (call->function != PUT_IN || !acknowledged)
      continue;
    uint32_t *place = key_table_place(&accounted, call->input.atom);
    if (*place != NONE)
      continue;
    *place = i;
    found->lost[i] = true;
    if (++lost_count > found->unknown_count) {
      found->drain = drain;
      break;
    }
  }
  key_table_free(&accounted);
}

static struct deliveries find_violations(const struct object_calls *part) {
  struct deliveries found = {
      .unexpected = NO_CALL, .drain = NO_CALL, .lost = xcalloc(part->count + (size_t)1, sizeof *found.lost)};
  find_unexpected(part, &found);
  find_lost(part, &found);
  return found;
}

/* ---- Verdict ---- */

/* An enqueue takes effect when it is invoked, and any other call when it returns. */
static uint32_t linearization_point(const struct call *call) {
  return call->function == PUT_IN ? call->invoke : call->complete;
}

static int compare_points(const void *a, const void *b, void *calls) {
  const uint32_t i = *(const uint32_t *)a, j = *(const uint32_t *)b;
  const struct call *all = calls;
  return COMPARE(linearization_point(&all[i]), linearization_point(&all[j])) ?: COMPARE(i, j);
}

static bool decide(struct object_calls *part, struct order_budget *budget, struct order *order) {
  (void)budget;
  const struct deliveries found = find_violations(part);
  free(found.lost);
  order->stuck = found.drain != NO_CALL ? found.drain : found.unexpected;
  if (order->stuck != NO_CALL)
    return true;
  order->calls = xmalloc((part->count + (size_t)1) * sizeof *order->calls);
  for (uint32_t i = part->given; i < part->count; i++)
    if (part->calls[i].function == PUT_IN || part->calls[i].outcome != OUTCOME_INFO)
      order->calls[order->count++] = i;
  qsort_r(order->calls, order->count, sizeof *order->calls, compare_points, part->calls);
  return true;
}

/* ---- Reasons ---- */

static void explain_lost(struct reason *reason, const struct deliveries *found) {
  const struct object_calls *part = reason->part;
  reason_name_contradicted(reason, found->drain);
  if (found->unknown_count == 0) {
    uint32_t enqueue = 0;
    while (!found->lost[enqueue])
      enqueue++;
    reason_append(reason, " emptied the queue, but ");
    reason_name_done(reason, enqueue, REASON_MADE, " had completed before it began");
    reason_append(reason, ", and that item was never delivered");
    return;
  }
  bool *unknown = xcalloc(part->count, sizeof *unknown);
  bool has_enqueues = false;
  for (uint32_t i = part->given; i < part->count; i++) {
    unknown[i] = is_unknown_dequeue(&part->calls[i]);
    has_enqueues |= found->lost[i];
  }
  reason_append(
      reason, " emptied the queue, but %u earlier items were never delivered, and only %u can have gone to ",
      found->unknown_count + 1, found->unknown_count);
  reason_name_all(reason, unknown, NULL, NULL);
  reason_append(reason, ", of unknown outcome%s", has_enqueues ? "; the items came from " : "");
  reason_name_all(reason, found->lost, NULL, NULL);
  free(unknown);
}

static void explain_unexpected(struct reason *reason, const struct deliveries *found) {
  const uint32_t item = reason->part->calls[found->unexpected].output.atom;
  reason->subject.value = item;
  reason_name_contradicted(reason, found->unexpected);
  reason_append(reason, " returned ");
  reason_value(reason, item);
  if (found->late_enqueue == NO_CALL) {
    reason_append(reason, ", but that item was never enqueued");
    return;
  }
  reason_append(reason, " before its first ");
  reason_name(reason, found->late_enqueue);
  reason_append(reason, " began");
}

/* A loss is reported first, because its counterexample omits the enqueues of the items that were drained. */
static bool explain(struct reason *reason) {
  const struct deliveries found = find_violations(reason->part);
  if (found.drain != NO_CALL)
    explain_lost(reason, &found);
  else if (found.unexpected != NO_CALL)
    explain_unexpected(reason, &found);
  free(found.lost);
  return found.drain != NO_CALL || found.unexpected != NO_CALL;
}

const struct object_model at_least_once_queue_model = {
    .entry = &model_table[MODEL_AT_LEAST_ONCE_QUEUE],
    .drain = DRAIN,
    /* A drain expands into DRAIN calls rather than dequeues, so that its end can be told from an empty
     * dequeue, which is not checked. */
    .drained = DRAIN,
    .contents = CONTENTS_LIST,
    .filling = PUT_IN,
    .decode = find_missing_item,
    .find_seen = find_taken,
    .decide = decide,
    .explain = explain,
};
