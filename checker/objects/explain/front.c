/* front.c: explains a violation of a FIFO queue with repeated values.
 *
 * Which enqueue a dequeue belongs to then depends on all earlier calls, so a proof is nearly as long as the
 * history. Instead, this takes one order of everything before the first impossible result, and leaves out the
 * pairs of that order. The result and the items that remain at the front of the queue are the example. */
#include <inttypes.h>
#include <stdlib.h>

#include "checker/objects/collections/collections.h"
#include "checker/objects/collections/moments.h"
#include "checker/objects/explain/culprit.h"
#include "checker/objects/explain/subset.h"
#include "checker/objects/reduce.h"

#define ITEMS_SHOWN 8u

struct removal {
  uint32_t take, put; /* `put` is NO_CALL if the queue was empty */
};

struct front {
  struct reason *reason;
  int64_t deadline_ns;
  uint32_t culprit;          /* The first call of its operation */
  uint32_t count;            /* Number of calls that began before it completed */
  struct order order;        /* A linearization of the moment before that */
  uint32_t *puts, put_count; /* The puts of the order */
  uint32_t head; /* Index in `puts` of the item that the order leaves at the front for the culprit */
  struct removal *removals;
  uint32_t removal_count;
  bool *keep, *is_pinned; /* Indexed by call */
  uint32_t *partners;     /* Indexed by call: the other call of its removal, or the call itself */
  uint32_t *list;
};

static bool is_culprit(const struct front *front, uint32_t call) {
  const struct call *calls = front->reason->part->calls;
  return calls[call].operation == calls[front->culprit].operation;
}

/* Returns true if a drain of unknown outcome must remove the put's item before the take can have its result.
 */
static bool is_in_way(const struct front *front, uint32_t put, uint32_t take) {
  const struct call *calls = front->reason->part->calls;
  return calls[take].complete < calls[front->culprit].complete &&
         calls[take].output.atom != calls[put].input.atom;
}

/* Executes the order, in which the culprit may remove any item. Returns false for a drain that completed
 * without a list. */
static bool replay(struct front *front) {
  const struct object_calls *part = front->reason->part;
  uint32_t removed = 0, drain = NO_CALL;
  for (uint32_t i = 0; i < front->count; i++)
    front->partners[i] = i;
  front->head = NONE;
  for (uint32_t i = 0; i < part->given + front->order.count; i++) {
    const uint32_t call = i < part->given ? i : front->order.calls[i - part->given];
    const uint32_t function = part->calls[call].function;
    if (function == DRAIN && part->calls[call].complete != NO_EVENT)
      return false;
    while (function == TAKE_OUT && drain != NO_CALL && removed < front->put_count &&
           is_in_way(front, front->puts[removed], call))
      front->removals[front->removal_count++] = (struct removal){drain, front->puts[removed++]};
    if (function == DRAIN) {
      drain = earlier_of(drain, call);
    } else if (function == PUT_IN) {
      front->puts[front->put_count++] = call;
    } else if (removed == front->put_count) {
      front->removals[front->removal_count++] = (struct removal){call, NO_CALL};
    } else if (is_culprit(front, call)) {
      front->head = earlier_of(front->head, removed++);
    } else {
      const uint32_t put = front->partners[call] = front->puts[removed++];
      front->partners[put] = call;
      front->removals[front->removal_count++] = (struct removal){call, put};
    }
  }
  front->head = earlier_of(front->head, removed);
  return true;
}

/* Keeps the culprit, the puts that the order does not remove, and its removals from `first` on. The setup
 * calls cannot be left out, so the takes of their items stay too. */
static void keep_remainder(struct front *front, uint32_t first) {
  const struct object_calls *part = front->reason->part;
  for (uint32_t i = 0; i < front->count; i++)
    front->keep[i] = part->calls[i].function == PUT_IN;
  for (uint32_t i = 0; i < front->removal_count; i++) {
    const struct removal removal = front->removals[i];
    const uint32_t complete = part->calls[removal.take].complete;
    /* The order has ignored the result of a take that was still pending. */
    const bool is_ignored = complete != NO_EVENT && complete > part->calls[front->culprit].complete;
    front->keep[removal.take] = (i >= first && !is_ignored) || removal.put < part->given;
    if (removal.put != NO_CALL)
      front->keep[removal.put] = front->keep[removal.take] || front->is_pinned[removal.put];
  }
  front->keep[front->culprit] = true;
}

/* Pins the item at the front, and a put for each item of the culprit, which would otherwise seem never to
 * have been enqueued. Returns the first removal of a pinned put, or the number of removals. */
static uint32_t pin_origins(struct front *front) {
  const struct object_calls *part = front->reason->part;
  uint32_t *wanted = xcalloc(part->atoms->count, sizeof *wanted), first = front->removal_count;
  for (uint32_t i = front->culprit, end = subset_operation_end(part, i); i < end; i++)
    wanted[part->calls[i].output.atom]++;
  keep_remainder(front, first);
  for (uint32_t i = 0; i < front->count; i++) {
    front->is_pinned[i] =
        front->keep[i] && part->calls[i].function == PUT_IN && wanted[part->calls[i].input.atom] > 0;
    wanted[part->calls[i].input.atom] -= front->is_pinned[i];
  }
  for (uint32_t i = front->removal_count; i-- > 0;) {
    const uint32_t put = front->removals[i].put;
    if (put != NO_CALL && wanted[part->calls[put].input.atom] > 0) {
      wanted[part->calls[put].input.atom]--;
      front->is_pinned[put] = front->is_pinned[front->removals[i].take] = true;
      first = i;
    }
  }
  if (first == front->removal_count && front->head < front->put_count)
    front->is_pinned[front->puts[front->head]] = true;
  front->is_pinned[front->culprit] = true;
  free(wanted);
  return first;
}

/* Returns true if the kept calls have no linearization, but have one without the culprit's result. */
static bool is_example(const struct front *front) {
  const struct reason *reason = front->reason;
  struct object_calls kept = subset_make(reason->part, front->keep);
  uint32_t stuck;
  bool holds = subset_search(reason->model, &kept, front->deadline_ns, &stuck) == ORDER_NONE;
  for (uint32_t i = 0; i < kept.count; i++)
    if (kept.calls[i].operation == reason->part->calls[front->culprit].operation)
      kept.calls[i] = call_without_result(kept.calls[i]);
  holds = holds && subset_search(reason->model, &kept, front->deadline_ns, &stuck) == ORDER_FOUND;
  free(kept.calls);
  return holds;
}

/* Lists the calls that may be left out. A take is left out together with its put. */
static uint32_t list_optional(void *context) {
  const struct front *front = context;
  const struct object_calls *part = front->reason->part;
  uint32_t count = 0;
  for (uint32_t i = front->count; i-- > part->given;)
    if (front->keep[i] && !front->is_pinned[i] &&
        (part->calls[i].function == PUT_IN || front->partners[i] == i))
      front->list[count++] = i;
  return count;
}

static void set_kept(const struct front *front, uint32_t first, uint32_t end, bool is_kept) {
  for (uint32_t i = first; i < end; i++)
    front->keep[front->list[i]] = front->keep[front->partners[front->list[i]]] = is_kept;
}

static bool leave_out(void *context, uint32_t first, uint32_t end) {
  const struct front *front = context;
  if (time_running_ns() >= front->deadline_ns)
    return false;
  set_kept(front, first, end, false);
  const bool holds = is_example(front);
  set_kept(front, first, end, !holds);
  return holds;
}

static void describe(const struct front *front) {
  struct reason *reason = front->reason;
  reason_describe(reason, front->culprit, front->keep);
  reason_append(reason, "\nThis is the first result that no order of the whole history explains. The "
                        "operations shown come from one order of the earlier ones, which leaves the queue [");
  for (uint32_t i = front->head; i < front->put_count && i < front->head + ITEMS_SHOWN; i++) {
    reason_append(reason, "%s", i > front->head ? "," : "");
    reason_value(reason, reason->part->calls[front->puts[i]].input.atom);
  }
  if (front->put_count > front->head + ITEMS_SHOWN)
    reason_append(reason, " and %" PRIu32 " more", front->put_count - front->head - ITEMS_SHOWN);
  reason_append(reason, "].");
}

static bool find_example(struct front *front) {
  if (!replay(front))
    return false;
  for (uint32_t first = pin_origins(front), step = 1;; first -= earlier_of(step, first), step *= 2) {
    keep_remainder(front, first);
    if (is_example(front))
      break;
    if (first == 0 || time_running_ns() >= front->deadline_ns)
      return false;
  }
  ddmin(&(struct ddmin_ops){list_optional, leave_out}, front);
  return true;
}

bool explain_by_front(struct reason *reason, uint32_t stuck, int64_t deadline_ns) {
  const struct object_calls *part = reason->part;
  if (reason->model->entry->order != ITEMS_FIFO)
    return false;
  struct front front = {.reason = reason, .deadline_ns = deadline_ns};
  const uint32_t culprit =
      find_first_unexplained(reason->model, part, stuck, true, deadline_ns, &front.order);
  if (!front.order.calls)
    return false;
  struct region memory = {0};
  front.culprit = subset_find_call(part, part->calls[culprit].operation);
  front.count = COUNT_WHILE(i, part->count, part->calls[i].invoke < part->calls[culprit].complete);
  front.puts = region_take(&memory, front.count * sizeof *front.puts);
  front.removals = region_take(&memory, front.count * sizeof *front.removals);
  front.list = region_take(&memory, front.count * sizeof *front.list);
  front.partners = region_take(&memory, front.count * sizeof *front.partners);
  front.keep = region_take(&memory, part->count);
  front.is_pinned = region_take(&memory, part->count);
  const bool found = find_example(&front);
  if (found) {
    reason_clear(reason);
    reason->kind = REASON_BY_FRONT;
    describe(&front);
  }
  region_free(&memory);
  free(front.order.calls);
  return found;
}
