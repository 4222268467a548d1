/* queue.c: explains violations of queues, unordered queues and stacks: an item that was returned without
 * being inserted, returned twice or returned out of order, or an empty result while an item must have been
 * present. */
#include <stdlib.h>
#include <string.h>

#include "checker/objects/collections/collections.h"
#include "checker/objects/collections/narrow.h"
#include "checker/objects/collections/trees.h"
#include "checker/objects/explain/explain.h"

#define NO_INDEX UINT32_MAX
/* A duplicate delivery is reported only for an item that was inserted at most this many times. */
#define TIMES_MAX 3u
/* Maximum length of a chain of overlapping items that shows that the collection was never empty. */
#define CHAIN_MAX 4u

/* The indices of the calls on one item, in invocation order. */
struct queue_item {
  uint32_t *puts, *takes;
  uint32_t put_count, take_count;
};

/* An inserted item: its put, the put's completion, and the first invocation of a call that can have removed
 * it. */
struct waiting_item {
  uint32_t put, complete, taken;
};

struct queue_context {
  struct region memory;
  struct reason *reason;
  struct queue_item *items;     /* Indexed by atom */
  struct waiting_item *waiting; /* Sorted by the completion of the put */
  uint32_t *last_taken;         /* For each prefix of `waiting`: the item that was taken last */
  uint32_t waiting_count;
  /* For a stack: a tournament of the first `laid` items of `waiting`. An item's position is the index of its
   * put, counted from the last call. The winner is the item with the latest `taken`. */
  struct tournament on_top;
  uint32_t laid;
  uint32_t *lost, lost_count;   /* Puts of the items that were never returned, in completion order */
  uint32_t *blind, blind_count; /* Takes of unknown outcome, in invocation order */
  uint32_t drained; /* Invocation event of the first drain that does not report its items, or NO_EVENT */
};

enum queue_violation {
  OUT_OF_ORDER,
  NOT_EMPTY,
  NEVER_EMPTY,
  TWICE,
  LATER,
  NEVER,
  TOO_MANY_LOST,
  NO_VIOLATION
};

struct queue_finding {
  enum queue_violation violation;
  uint32_t take; /* The call whose result is wrong */
  uint32_t put;  /* The put of the item that should have been returned instead */
};

static const struct call *call_of(const struct queue_context *context, uint32_t call) {
  return &context->reason->part->calls[call];
}

static bool is_put(const struct queue_context *context, uint32_t call) {
  return call_of(context, call)->function == context->reason->model->filling;
}

static const struct queue_item *item_put_by(const struct queue_context *context, uint32_t put) {
  return &context->items[call_of(context, put)->input.atom];
}

/* ---- Listing puts and takes ---- */

static uint32_t *list_of(struct queue_context *context, uint32_t at, uint32_t **count) {
  const struct call *call = call_of(context, at);
  const bool put = is_put(context, at);
  struct queue_item *item = &context->items[put ? call->input.atom : call->output.atom];
  if (put ? call->outcome == OUTCOME_FAIL : call->outcome != OUTCOME_OK || call->output.atom == ATOM_NULL)
    return NULL;
  *count = put ? &item->put_count : &item->take_count;
  return put ? item->puts : item->takes;
}

static void list_items(struct queue_context *context) {
  const struct object_calls *part = context->reason->part;
  const uint32_t atoms = part->atoms->count;
  uint32_t *next, *count;
  context->items = region_take(&context->memory, atoms * sizeof *context->items);
  next = region_take(&context->memory, part->count * sizeof *next);
  for (uint32_t i = 0; i < atoms; i++)
    context->items[i].puts = context->items[i].takes = next;
  for (uint32_t i = 0; i < part->count; i++)
    if (list_of(context, i, &count))
      ++*count;
  for (uint32_t i = 0; i < atoms; i++) {
    struct queue_item *item = &context->items[i];
    item->puts = next;
    item->takes = next + item->put_count;
    next = item->takes + item->take_count;
    item->put_count = item->take_count = 0;
  }
  context->blind = region_take(&context->memory, part->count * sizeof *context->blind);
  context->drained = NO_EVENT;
  for (uint32_t i = 0; i < part->count; i++) {
    uint32_t *list = list_of(context, i, &count);
    if (list)
      list[(*count)++] = i;
    else if (!is_put(context, i) && part->calls[i].outcome == OUTCOME_INFO)
      context->blind[context->blind_count++] = i;
  }
  for (uint32_t i = context->blind_count; i-- > 0;)
    if (call_of(context, context->blind[i])->function != TAKE_OUT)
      context->drained = call_of(context, context->blind[i])->invoke;
}

/* Returns the first invocation of a call that can have removed the item. A blind take counts only if the item
 * was returned less often than it was inserted. */
static uint32_t first_taken(const struct queue_context *context, const struct queue_item *item) {
  uint32_t first = item->take_count > 0 ? item->takes[0] : NO_INDEX;
  if (item->take_count < item->put_count && context->blind_count > 0 && context->blind[0] < first)
    first = context->blind[0];
  return first == NO_INDEX ? NO_EVENT : call_of(context, first)->invoke;
}

static int compare_waiting(const void *a, const void *b) {
  const struct waiting_item *x = a, *y = b;
  return COMPARE(x->complete, y->complete);
}

static void list_waiting(struct queue_context *context) {
  const struct object_calls *part = context->reason->part;
  context->waiting = region_take(&context->memory, part->count * sizeof *context->waiting);
  context->lost = region_take(&context->memory, part->count * sizeof *context->lost);
  context->on_top = tournament_make(&context->memory, part->count);
  context->last_taken = region_take(&context->memory, part->count * sizeof *context->last_taken);
  for (uint32_t atom = 0; atom < part->atoms->count; atom++) {
    const struct queue_item *item = &context->items[atom];
    struct waiting_item waiting = {NO_INDEX, NO_EVENT, first_taken(context, item)};
    for (uint32_t i = 0; i < item->put_count; i++)
      if (call_of(context, item->puts[i])->complete < waiting.complete) {
        waiting.put = item->puts[i];
        waiting.complete = call_of(context, item->puts[i])->complete;
      }
    if (waiting.put != NO_INDEX)
      context->waiting[context->waiting_count++] = waiting;
  }
  qsort(context->waiting, context->waiting_count, sizeof *context->waiting, compare_waiting);
  for (uint32_t i = 0; i < context->waiting_count; i++) {
    const uint32_t before = i > 0 ? context->last_taken[i - 1] : i;
    context->last_taken[i] = context->waiting[i].taken > context->waiting[before].taken ? i : before;
    if (item_put_by(context, context->waiting[i].put)->take_count == 0)
      context->lost[context->lost_count++] = context->waiting[i].put;
  }
}

/* Returns the number of items whose put completed before the event. */
static uint32_t waiting_before(const struct queue_context *context, uint32_t event) {
  return COUNT_WHILE(i, context->waiting_count, context->waiting[i].complete < event);
}

/* ---- Finding a violation ---- */

/* Returns the item that was taken last among those inserted before the event, or NULL. */
static const struct waiting_item *longest_waiting(const struct queue_context *context, uint32_t event) {
  const uint32_t count = waiting_before(context, event);
  return count > 0 ? &context->waiting[context->last_taken[count - 1]] : NULL;
}

/* Returns a put that completed before `begin` and whose item cannot have been removed before `end`, or
 * NO_INDEX. */
static uint32_t find_waiting(const struct queue_context *context, uint32_t begin, uint32_t end) {
  const struct waiting_item *last = longest_waiting(context, begin);
  return last && last->taken > end ? last->put : NO_INDEX;
}

/* Returns the put of an item that was on top of the item that `take` popped, or NO_INDEX. Must be called for
 * the takes in invocation order. */
static uint32_t find_on_top(struct queue_context *context, uint32_t take) {
  const struct call *call = call_of(context, take);
  const struct queue_item *item = &context->items[call->output.atom];
  const uint32_t count = context->reason->part->count;
  uint32_t since = 0; /* The event by which all possible pushes of the item had completed */
  for (uint32_t i = 0; i < item->put_count && call_of(context, item->puts[i])->invoke < call->complete; i++)
    if (call_of(context, item->puts[i])->complete > since)
      since = call_of(context, item->puts[i])->complete;
  for (; context->laid < context->waiting_count && context->waiting[context->laid].complete < call->invoke;
       context->laid++)
    tournament_enter(&context->on_top, count - 1 - context->waiting[context->laid].put,
                     ~context->waiting[context->laid].taken);
  const uint32_t winner = tournament_winner_before(
      &context->on_top, count - COUNT_WHILE(i, count, call_of(context, i)->invoke <= since));
  return winner != NONE && first_taken(context, item_put_by(context, count - 1 - winner)) > call->complete
             ? count - 1 - winner
             : NO_INDEX;
}

/* Finds a chain of items that kept the collection non-empty throughout the call: each was inserted before the
 * take of the previous one began. Stores their puts and returns their number, or 0. */
static uint32_t find_chain(const struct queue_context *context, const struct call *call,
                           uint32_t puts[CHAIN_MAX]) {
  for (uint32_t count = 0, since = call->invoke; count < CHAIN_MAX;) {
    const struct waiting_item *next = longest_waiting(context, since);
    if (!next || next->taken <= since)
      break;
    puts[count++] = next->put;
    if (next->taken > call->complete)
      return count;
    const struct queue_item *item = item_put_by(context, next->put);
    if (item->put_count != 1 || item->take_count != 1 ||
        call_of(context, item->takes[0])->operation == call->operation)
      break;
    since = next->taken;
  }
  return 0;
}

/* Returns the number of blind takes that began before the call completed. */
static uint32_t blind_before(const struct queue_context *context, const struct call *call) {
  return COUNT_WHILE(i, context->blind_count, call_of(context, context->blind[i])->invoke < call->complete);
}

/* Returns true if more items were inserted before `begin` and never returned than the blind takes can have
 * removed. */
static bool are_too_many_lost(const struct queue_context *context, uint32_t begin, const struct call *call) {
  const uint32_t blind = blind_before(context, call);
  return context->drained > call->complete && blind < context->lost_count &&
         call_of(context, context->lost[blind])->complete < begin;
}

/* Returns the number of puts of the item that began before the event. */
static uint32_t begun_before(const struct queue_context *context, const struct queue_item *item,
                             uint32_t event) {
  uint32_t count = 0;
  while (count < item->put_count && call_of(context, item->puts[count])->invoke < event)
    count++;
  return count;
}

static bool is_taken_too_often(const struct queue_context *context, const struct call *call) {
  const struct queue_item *item = &context->items[call->output.atom];
  const uint32_t put_in = begun_before(context, item, call->complete);
  uint32_t taken = 0;
  for (uint32_t i = 0; i < item->take_count && put_in <= TIMES_MAX; i++)
    taken += call_of(context, item->takes[i])->complete <= call->complete;
  return taken > put_in;
}

static struct queue_finding examine_empty(const struct queue_context *context, uint32_t take) {
  const struct call *call = call_of(context, take);
  uint32_t puts[CHAIN_MAX];
  const uint32_t count = find_chain(context, call, puts);
  if (count > 0)
    return (struct queue_finding){count == 1 ? NOT_EMPTY : NEVER_EMPTY, take, puts[0]};
  return (struct queue_finding){are_too_many_lost(context, call->invoke, call) ? TOO_MANY_LOST : NO_VIOLATION,
                                take, NO_INDEX};
}

static struct queue_finding examine_take(struct queue_context *context, uint32_t take) {
  const struct call *call = call_of(context, take);
  const struct queue_item *item = &context->items[call->output.atom];
  const bool is_fifo = context->reason->model->entry->order == ITEMS_FIFO;
  if (call->outcome == OUTCOME_FAIL || call->output.atom == ATOM_NULL)
    return examine_empty(context, take);
  if (item->put_count == 0)
    return (struct queue_finding){NEVER, take, NO_INDEX};
  const uint32_t begin = call_of(context, item->puts[0])->invoke;
  if (begin > call->complete)
    return (struct queue_finding){LATER, take, NO_INDEX};
  if (is_taken_too_often(context, call))
    return (struct queue_finding){TWICE, take, NO_INDEX};
  uint32_t put = NO_INDEX;
  if (is_fifo)
    put = find_waiting(context, begin, call->complete);
  else if (context->reason->model->entry->order == ITEMS_LIFO)
    put = find_on_top(context, take);
  if (put != NO_INDEX)
    return (struct queue_finding){OUT_OF_ORDER, take, put};
  const bool are_too_many = is_fifo && are_too_many_lost(context, begin, call);
  return (struct queue_finding){are_too_many ? TOO_MANY_LOST : NO_VIOLATION, take, NO_INDEX};
}

/* Returns true if the finding is that a drain returned an item that was never inserted. A drain in a
 * counterexample usually does, because a counterexample omits the enqueues that its reason does not need. */
static bool may_mislead(const struct queue_context *context, const struct queue_finding *finding) {
  return finding->violation == NEVER && reason_is_drain(context->reason, finding->take);
}

/* Returns true if finding `a` is preferable to `b`. Findings for which may_mislead() is true rank last, and
 * TOO_MANY_LOST next to last because it needs many calls. Otherwise the finding whose take completed first
 * wins. */
static bool is_better(const struct queue_context *context, const struct queue_finding *a,
                      const struct queue_finding *b) {
  int order = COMPARE(a->violation == NO_VIOLATION, b->violation == NO_VIOLATION);
  if (order == 0)
    order = COMPARE(may_mislead(context, a), may_mislead(context, b));
  if (order == 0)
    order = COMPARE(a->violation == TOO_MANY_LOST, b->violation == TOO_MANY_LOST);
  if (order == 0)
    order = COMPARE(call_of(context, a->take)->complete, call_of(context, b->take)->complete);
  return order < 0;
}

/* ---- The sentence ---- */

static const char *put_word(const struct queue_context *context) {
  return context->reason->model->entry->order == ITEMS_LIFO ? "pushed" : "enqueued";
}

/* Example: "dequeue (index 24) and dequeue (index 116) both returned 5, but it had been enqueued only once,
 * by …" */
static void describe_duplicate(const struct queue_context *context, uint32_t last) {
  const struct call *call = call_of(context, last);
  const struct queue_item *item = &context->items[call->output.atom];
  const uint32_t put_in = begun_before(context, item, call->complete);
  struct reason *reason = context->reason;
  uint32_t named = 0, operation = NO_OPERATION;
  for (uint32_t i = 0; i < item->take_count; i++) {
    const struct call *take = call_of(context, item->takes[i]);
    if (take->complete > call->complete || take->operation == operation)
      continue;
    operation = take->operation;
    reason_append(reason, named++ ? " and " : "");
    if (operation == call->operation)
      reason_name_contradicted(reason, item->takes[i]);
    else
      reason_name(reason, item->takes[i]);
  }
  if (named >= 2)
    reason_append(reason, named == 2 ? " both" : " all");
  reason_append(reason, " returned ");
  reason_value(reason, call->output.atom);
  reason_append(reason,
                named == 1 ? " more than once, but it had been %s only " : ", but it had been %s only ",
                put_word(context));
  if (put_in == 1 || put_in == 2)
    reason_append(reason, put_in == 1 ? "once, by " : "twice, by ");
  else
    reason_append(reason, "%u times, by ", put_in);
  for (uint32_t i = 0; i < put_in; i++) {
    reason_append(reason, i ? " and " : "");
    reason_name(reason, item->puts[i]);
  }
}

/* Appends a clause such as ", and no operation had taken "c" out". */
static void describe_still_present(const struct queue_context *context, uint32_t put) {
  reason_append(context->reason, ", and no operation had taken ");
  reason_value(context->reason, call_of(context, put)->input.atom);
  reason_append(context->reason, context->reason->model->entry->order == ITEMS_LIFO ? " off" : " out");
}

static void describe_not_empty(const struct queue_context *context, const struct queue_finding *finding) {
  struct reason *reason = context->reason;
  reason_name_contradicted(reason, finding->take);
  if (reason_is_drain(context->reason, finding->take)) {
    reason_append(reason, " lacks ");
    reason_value(reason, call_of(context, finding->put)->input.atom);
  } else {
    reason_append(reason, " returned nothing");
  }
  reason_append(reason, ", but ");
  reason_name_done(reason, finding->put, REASON_MADE, " had completed before it began");
  describe_still_present(context, finding->put);
}

static void describe_chain(const struct queue_context *context, uint32_t take) {
  struct reason *reason = context->reason;
  uint32_t puts[CHAIN_MAX] = {0};
  const uint32_t count = find_chain(context, call_of(context, take), puts);
  reason_name_contradicted(reason, take);
  reason_append(reason, " returned nothing%s, but there was always an item: ",
                reason_is_drain(context->reason, take) ? " more" : "");
  reason_name_done(reason, puts[0], REASON_MADE, " had completed before it began");
  for (uint32_t i = 1; i < count; i++) {
    reason_append(reason, ", ");
    reason_name(reason, puts[i]);
    reason_append(reason, " had completed before ");
    reason_name(reason, item_put_by(context, puts[i - 1])->takes[0]);
    reason_append(reason, " began, which returned ");
    reason_value(reason, call_of(context, puts[i - 1])->input.atom);
  }
  describe_still_present(context, puts[count - 1]);
}

static void name_first(const struct queue_context *context, const uint32_t *calls, uint32_t count) {
  bool *named = xcalloc(context->reason->part->count, sizeof *named);
  for (uint32_t i = 0; i < count; i++)
    named[calls[i]] = true;
  reason_name_all(context->reason, named, NULL, NULL);
  free(named);
}

static void describe_too_many_lost(const struct queue_context *context, uint32_t take) {
  const struct call *call = call_of(context, take);
  const uint32_t blind = blind_before(context, call);
  struct reason *reason = context->reason;
  reason_name_contradicted(reason, take);
  if (call->output.atom == ATOM_NULL) {
    reason_append(reason, " returned nothing, but %u values that were never returned were there before it",
                  blind + 1);
  } else {
    reason_append(reason, " returned ");
    reason_value(reason, call->output.atom);
    reason_append(reason, ", but %u values that were never returned were there before ", blind + 1);
    reason_name(reason, context->items[call->output.atom].puts[0]);
  }
  reason_append(reason, " began, and only %u can have been taken unseen: by ", blind);
  name_first(context, context->blind, blind);
  reason_append(reason, ", of unknown outcome");
  if (context->lost[blind] >= reason->part->given)
    reason_append(reason, "; they came from ");
  name_first(context, context->lost, blind + 1);
}

static void describe_out_of_order(const struct queue_context *context, const struct queue_finding *finding) {
  const struct call *take = call_of(context, finding->take);
  const struct queue_item *item = &context->items[take->output.atom];
  const bool is_stack = context->reason->model->entry->order == ITEMS_LIFO;
  struct reason *reason = context->reason;
  reason_append(reason, ", but ");
  reason_value(reason, call_of(context, finding->put)->input.atom);
  reason_append(reason, is_stack ? " was on top of it: " : " was in front of it: ");
  reason_name(reason, is_stack ? item->puts[0] : finding->put);
  reason_append(reason, " had completed before ");
  reason_name(reason, is_stack ? finding->put : item->puts[0]);
  reason_append(reason, " began");
  describe_still_present(context, finding->put);
}

static void describe_wrong_item(const struct queue_context *context, const struct queue_finding *finding) {
  const struct call *take = call_of(context, finding->take);
  const struct queue_item *item = &context->items[take->output.atom];
  struct reason *reason = context->reason;
  reason_name_contradicted(reason, finding->take);
  reason_append(reason, " returned ");
  reason_value(reason, take->output.atom);
  if (finding->violation == OUT_OF_ORDER) {
    describe_out_of_order(context, finding);
  } else if (finding->violation == NEVER) {
    reason_append(reason, ", but no operation ever %s it", put_word(context));
  } else {
    reason_append(reason, ", but ");
    reason_name(reason, item->puts[0]);
    reason_append(reason, ", the first to insert it, began only after that had completed");
  }
}

static void describe(const struct queue_context *context, const struct queue_finding *finding) {
  context->reason->subject = (struct reason_subject){
      .value = call_of(context, finding->take)->output.atom,
      .skipped = finding->put == NO_INDEX ? ATOM_NULL : call_of(context, finding->put)->input.atom};
  if (finding->violation == TWICE)
    describe_duplicate(context, finding->take);
  else if (finding->violation == NOT_EMPTY)
    describe_not_empty(context, finding);
  else if (finding->violation == NEVER_EMPTY)
    describe_chain(context, finding->take);
  else if (finding->violation == TOO_MANY_LOST)
    describe_too_many_lost(context, finding->take);
  else
    describe_wrong_item(context, finding);
}

bool explain_queue(struct reason *reason) {
  struct queue_context context = {.reason = reason};
  struct queue_finding first = {.violation = NO_VIOLATION};
  list_items(&context);
  list_waiting(&context);
  for (uint32_t i = 0; i < reason->part->count; i++) {
    const struct call *call = call_of(&context, i);
    if (call->outcome == OUTCOME_INFO || is_put(&context, i))
      continue;
    const struct queue_finding finding = examine_take(&context, i);
    if (is_better(&context, &finding, &first))
      first = finding;
  }
  const bool found = first.violation != NO_VIOLATION &&
                     !(may_mislead(&context, &first) && narrow_is_possible(reason->model, reason->part));
  if (found)
    describe(&context, &first);
  region_free(&context.memory);
  return found;
}
