/* window.c: explains a violation of a model whose state accumulates all earlier changes.
 *
 * No change can be left out of such a history, so a subset is either long or wrong for another reason.
 * Instead, this finds the culprit, the first result that no order explains, and takes one order of everything
 * before it. The counterexample is the end of that order, and starts in the state that the rest of it leaves.
 * It has no linearization, because that would complete one of the whole prefix. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "checker/objects/explain/culprit.h"
#include "checker/objects/explain/subset.h"

#define EARLIER_CHANGES_MAX 4u /* Changes before the culprit's invocation that a window may include */
#define ORIGIN_CHANGES_MAX 12u /* Replaces that limit for showing the write that the culprit read */
#define UNKNOWN_MAX 3u         /* Calls of unknown outcome that are shown although the order omits them */
#define WIDENED_MAX 16u        /* A window with this many calls does not grow a second time */
#define REJECTIONS_MAX 2u      /* Reasons of a user's model that are shown before the last one */
#define LOOK_BACK 2000u        /* Positions before its invocation at which the culprit is tried */

struct window {
  struct reason *reason;
  struct order_budget budget;
  uint32_t culprit;
  uint32_t origin;          /* The write that the culprit read, or NO_CALL */
  struct object_calls past; /* The calls at the moment when the culprit has completed */
  struct order order;       /* A linearization of the moment before */
  /* Positions in `order`: the first at which the culprit could stand, the last before that at which its
   * result is possible (or NONE), and the start of the window. */
  uint32_t earliest, possible, first;
  bool *keep;
  uint32_t *reads; /* The reads that may be dropped */
};

/* ---- Replaying the order ---- */

struct replayed {
  struct object_calls calls;
  struct object_state state;
  uint32_t position;
};

static struct replayed replay_begin(const struct window *window) {
  const struct reason *reason = window->reason;
  struct replayed replay = {.calls =
                                calls_before(reason->part, reason->part->calls[window->culprit].complete)};
  replay.state = state_make(reason->model, &replay.calls, &window->budget);
  return replay;
}

static void replay_until(struct replayed *replay, const struct window *window, uint32_t position) {
  for (; replay->position < position; replay->position++) {
    const bool fits = replay->state.model->apply(&replay->state,
                                                 &replay->calls.calls[window->order.calls[replay->position]]);
    assert(fits);
    bytes_clear(&replay->state.undo.bytes);
  }
}

static void replay_end(struct replayed *replay) {
  state_free(&replay->state, &replay->calls);
  free(replay->calls.calls);
}

/* ---- Choosing the window ---- */

static bool is_change(const struct window *window, uint32_t position) {
  return window->past.calls[window->order.calls[position]].effect != EFFECT_NONE;
}

static bool is_relevant_change(const struct window *window, uint32_t position) {
  const struct object_model *model = window->reason->model;
  const struct call *calls = window->past.calls;
  return is_change(window, position) &&
         (!model->overlap || model->overlap(&calls[window->order.calls[position]], &calls[window->culprit]));
}

static uint32_t changes_since(const struct window *window, uint32_t position) {
  uint32_t count = 0;
  for (; position < window->earliest; position++)
    count += is_relevant_change(window, position);
  return count;
}

static uint32_t previous_change(const struct window *window, uint32_t position) {
  while (position > 0 && !is_relevant_change(window, --position))
    continue;
  return position;
}

static void find_positions(struct window *window) {
  const struct call *culprit = &window->past.calls[window->culprit];
  for (uint32_t i = 0; i < window->order.count; i++)
    if (window->past.calls[window->order.calls[i]].complete < culprit->invoke)
      window->earliest = i + 1;
  struct replayed replay = replay_begin(window);
  window->possible = NONE;
  for (uint32_t i = window->earliest > LOOK_BACK ? window->earliest - LOOK_BACK : 0; i < window->earliest;
       i++) {
    replay_until(&replay, window, i);
    if (is_relevant_change(window, i) && state_allows(&replay.state, culprit))
      window->possible = i;
  }
  replay_end(&replay);
  /* Any number of other changes can lie between two relevant ones. */
  const uint32_t limit = window->reason->model->overlap ? 0 : EARLIER_CHANGES_MAX;
  if (changes_since(window, 0) <= limit)
    window->first = 0;
  else if (window->possible != NONE && changes_since(window, window->possible) <= limit)
    window->first = window->possible;
  else
    window->first = previous_change(window, window->earliest);
  for (uint32_t i = 0; i < window->first; i++)
    if (window->order.calls[i] == window->origin && changes_since(window, i) <= ORIGIN_CHANGES_MAX)
      window->first = i;
}

/* A header takes null for no initial value, so the window grows until it starts in another state. */
static void write_first_state(struct window *window) {
  struct reason *reason = window->reason;
  while (window->first > 0 && reason->model->write_state) {
    struct replayed replay = replay_begin(window);
    replay_until(&replay, window, window->first);
    reason->model->write_state(&replay.state, &reason->initial);
    replay_end(&replay);
    if (!spells_null(text_of_bytes(&reason->initial)))
      return;
    bytes_clear(&reason->initial);
    window->first = previous_change(window, window->first);
  }
}

/* ---- Dropping calls ---- */

static uint32_t list_reads(void *context) {
  const struct window *window = context;
  uint32_t count = 0;
  for (uint32_t i = 0; i < window->past.count; i++)
    if (window->keep[i] && i != window->culprit && i != window->origin &&
        window->past.calls[i].effect == EFFECT_NONE)
      window->reads[count++] = i;
  return count;
}

/* Searches the kept calls. The changes before the window become setup calls. */
static bool has_no_order(const struct window *window) {
  const struct object_calls *past = &window->past;
  struct object_calls trial = *past;
  uint32_t stuck;
  trial.calls =
      memcpy(xmalloc(past->count * sizeof *trial.calls), past->calls, past->given * sizeof *trial.calls);
  for (uint32_t i = 0; i < window->first; i++)
    if (is_change(window, i))
      trial.calls[trial.given++] = past->calls[window->order.calls[i]];
  trial.count = trial.given;
  for (uint32_t i = past->given; i < past->count; i++)
    if (window->keep[i])
      trial.calls[trial.count++] = past->calls[i];
  const enum order_end end = subset_search(window->reason->model, &trial, window->budget.deadline_ns, &stuck);
  free(trial.calls);
  return end == ORDER_NONE;
}

static bool drop_reads(void *context, uint32_t first, uint32_t end) {
  const struct window *window = context;
  if (time_running_ns() >= window->budget.deadline_ns)
    return false;
  for (uint32_t i = first; i < end; i++)
    window->keep[window->reads[i]] = false;
  const bool holds = has_no_order(window);
  for (uint32_t i = first; i < end; i++)
    window->keep[window->reads[i]] = !holds;
  return holds;
}

/* Drops the calls that no chain of overlapping calls connects to the culprit or its origin. They cannot
 * affect the others. */
static void drop_unrelated(const struct window *window) {
  const struct call *calls = window->past.calls;
  uint32_t *related = xmalloc(window->past.count * sizeof *related), count = 0;
  related[count++] = window->culprit;
  window->keep[window->culprit] = false;
  for (uint32_t next = 0; next < count; next++)
    for (uint32_t i = 0; i < window->past.count; i++)
      if (window->keep[i] &&
          (i == window->origin || window->reason->model->overlap(&calls[related[next]], &calls[i]))) {
        related[count++] = i;
        window->keep[i] = false;
      }
  memset(window->keep, false, window->past.count);
  while (count > 0)
    window->keep[related[--count]] = true;
  free(related);
}

/* Keeps the changes of the window, those that overlap the culprit, and the reads that the contradiction
 * needs. */
static void choose_calls(struct window *window) {
  const struct call *calls = window->reason->part->calls;
  const uint32_t begin = window->first > 0 ? calls[window->order.calls[window->first]].invoke : 0;
  for (uint32_t i = window->past.count, unknown = 0; i-- > window->past.given;)
    window->keep[i] =
        calls[i].effect != EFFECT_NONE && !(calls[i].is_optional && calls[i].complete < begin) &&
        (calls[i].complete != NO_EVENT || (calls[i].invoke >= begin && unknown++ < UNKNOWN_MAX));
  for (uint32_t i = 0; i < window->order.count; i++)
    window->keep[window->order.calls[i]] = i >= window->first;
  window->keep[window->culprit] = true;
  ddmin(&(struct ddmin_ops){list_reads, drop_reads}, window);
  if (window->reason->model->overlap)
    drop_unrelated(window);
}

/* Returns true if the call was in progress during a kept one that uses the same part of the state. */
static bool races_with_kept(const struct window *window, uint32_t call) {
  const struct reason *reason = window->reason;
  const struct operation *own = reason_operation(reason, call);
  for (uint32_t i = window->past.given; own && i < window->past.count; i++)
    if (window->keep[i] && reason_operation(reason, i)->invoke_event < own->complete_event &&
        reason->model->overlap(&window->past.calls[call], &window->past.calls[i]))
      return true;
  return false;
}

static uint32_t count_kept(const struct window *window) {
  uint32_t count = 0;
  for (uint32_t i = 0; i < window->past.count; i++)
    count += window->keep[i];
  return count;
}

/* The order of two concurrent changes is only one of several, so the window must not begin between them: the
 * first may be the faulty one. Returns false if the window does not. */
static bool widen(struct window *window) {
  for (uint32_t i = window->first > LOOK_BACK ? window->first - LOOK_BACK : 0; i < window->first; i++)
    if (is_change(window, i) && races_with_kept(window, window->order.calls[i])) {
      window->first = i;
      bytes_clear(&window->reason->initial);
      write_first_state(window);
      choose_calls(window);
      return true;
    }
  return false;
}

/* ---- The sentence ---- */

/* Applies a concurrent change, unless that makes the culprit outdated. Returns false if there is none. */
static bool apply_concurrent(const struct window *window, struct object_state *state, bool *is_left) {
  const struct call *calls = window->reason->part->calls;
  for (uint32_t i = 0; i < window->past.count; i++) {
    struct call call = calls[i];
    call.watched = false; /* The state was prepared for other calls. */
    const size_t mark = state->undo.bytes.size;
    if (is_left[i] && state->model->apply(state, &call) &&
        !state->model->is_outdated(state, &calls[window->culprit])) {
      is_left[i] = false;
      return true;
    }
    state_roll_back(state, mark);
  }
  return false;
}

/* Says what is wrong with the result in the latest state in which it is not yet outdated. */
static void append_conflict(const struct window *window) {
  struct reason *reason = window->reason;
  struct replayed replay = replay_begin(window);
  struct bytes words = {0};
  bool *is_left = memcpy(xmalloc(window->past.count), window->keep, window->past.count);
  for (uint32_t i = 0; i < window->earliest; i++)
    is_left[window->order.calls[i]] = false;
  replay_until(&replay, window, window->earliest);
  while (apply_concurrent(window, &replay.state, is_left))
    continue;
  reason->model->describe_conflict(&replay.state, &window->past.calls[window->culprit], &words);
  free(is_left);
  if (words.size > 0) {
    reason_append(reason, "\nIn one order of the other operations, ");
    bytes_append_shown(&reason->text, (const char *)words.data, words.size);
    reason_append(reason, ".");
  }
  bytes_free(&words);
  replay_end(&replay);
}

/* Returns the last position at which the culprit could stand. The order has it if another result needs its
 * effect. */
static uint32_t latest_position(const struct window *window) {
  uint32_t position = window->earliest;
  while (position < window->order.count && window->order.calls[position] != window->culprit)
    position++;
  return position;
}

static void append_rejection(struct reason *reason, const struct object_state *state,
                             const struct rejection *rejection) {
  struct bytes json = {0};
  reason->model->write_state(state, &json);
  bytes_append(&reason->text, rejection->why.data, rejection->why.size);
  reason_append(reason, "\n  in the state ");
  bytes_append_shown(&reason->text, (const char *)json.data, json.size);
  bytes_free(&json);
}

/* Asks a user's model about each state from the culprit's invocation to its completion. The latest rejection
 * has seen the most, so it gives the class. A concurrent change may alter the reason, so each different one
 * is shown. */
static void append_rejections(const struct window *window) {
  struct reason *reason = window->reason;
  const struct call *culprit = &window->past.calls[window->culprit];
  const uint32_t latest = latest_position(window);
  struct replayed replay = replay_begin(window);
  struct bytes previous = {0};
  for (uint32_t position = window->earliest, shown = 0; position <= latest; position++) {
    struct rejection rejection = {0};
    replay_until(&replay, window, position);
    if (!state_allows(&replay.state, culprit))
      reason->model->give_reason(&replay.state, culprit, &rejection);
    reason->class = rejection.class ?: reason->class;
    const bool is_new =
        rejection.why.size > 0 && !text_equal(text_of_bytes(&rejection.why), text_of_bytes(&previous));
    if (!is_new || (shown >= REJECTIONS_MAX && position < latest)) {
      bytes_free(&rejection.why);
      continue;
    }
    reason_append(reason, "\nThe model rejects it");
    if (position > window->earliest)
      reason_append(reason, " after the concurrent index %" PRIu64,
                    reason_operation(reason, window->order.calls[position - 1])->invoke_index);
    reason_append(reason, ": ");
    append_rejection(reason, &replay.state, &rejection);
    bytes_free(&previous);
    previous = rejection.why;
    shown++;
  }
  bytes_free(&previous);
  replay_end(&replay);
}

static void describe(const struct window *window) {
  struct reason *reason = window->reason;
  reason_describe(reason, window->culprit, window->keep);
  if (reason->model->describe_conflict)
    append_conflict(window);
  if (reason->model->give_reason)
    append_rejections(window);
  if (reason->model->trace)
    reason->model->trace(reason, window->culprit, &window->order, window->earliest);
  if (window->first == 0)
    return;
  reason_append(
      reason,
      "\nThis is the first result that no order of the whole history explains. The operations shown follow %" PRIu32
      " earlier ones",
      window->first);
  if (reason->initial.size > 0) {
    reason_append(reason, ", which can leave the state ");
    /* Only its author knows which part of a user's state matters. */
    if (reason->model->give_reason)
      bytes_append_shown(&reason->text, (const char *)reason->initial.data, reason->initial.size);
    else
      reason_text(reason, text_of_bytes(&reason->initial));
  }
  reason_append(reason, ".");
  if (window->possible < window->first)
    reason_append(reason,
                  " In that order, the result was last possible %" PRIu32
                  " operations earlier, before index %" PRIu64 ".",
                  window->earliest - window->possible,
                  reason_operation(reason, window->order.calls[window->possible])->invoke_index);
}

bool explain_by_window(struct reason *reason, int64_t deadline_ns) {
  const struct object_calls *part = reason->part;
  struct window window = {.reason = reason, .budget.memory_limit = UINT64_MAX};
  assert(reason->model->accumulates);
  window.culprit =
      find_first_unexplained(reason->model, part, reason->stuck, true, deadline_ns, &window.order);
  /* A search without lookahead explained all results before `stuck`. An earlier culprit means that a user's
   * model rejects a call of unknown outcome that it allows with a result. */
  if (!window.order.calls || (!reason->model->is_outdated &&
                              part->calls[window.culprit].complete < part->calls[reason->stuck].complete)) {
    free(window.order.calls);
    return false;
  }
  window.budget.deadline_ns = time_running_ns() + NS_PER_S;
  window.past = calls_before(part, part->calls[window.culprit].complete + 1);
  window.keep = xcalloc(part->count, sizeof *window.keep);
  window.reads = xmalloc(part->count * sizeof *window.reads);
  window.origin = reason->model->find_origin ? reason->model->find_origin(part, window.culprit) : NO_CALL;
  find_positions(&window);
  write_first_state(&window);
  choose_calls(&window);
  while (reason->model->overlap && widen(&window) && count_kept(&window) < WIDENED_MAX)
    continue;
  describe(&window);
  free(window.reads);
  free(window.keep);
  free(window.past.calls);
  free(window.order.calls);
  return true;
}
