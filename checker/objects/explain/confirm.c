/* confirm.c: checks a reason against the operations that its counterexample leaves out.
 *
 * The calls that a reason names have no linearization by themselves, but an omitted call might explain them.
 * So they are checked together with a background of omitted calls. If that has a linearization, the
 * counterexample is extended by the calls that allow it and by the calls that rule it out. */
#include <stdlib.h>
#include <string.h>

#include "checker/objects/explain/subset.h"
#include "checker/objects/reduce.h"

struct confirmation {
  const struct reason *reason;
  int64_t deadline_ns;
  uint32_t first_event; /* The first invocation of a named call */
  bool *named;          /* Indexed by call: true if the reason names the call */
  bool *answered;       /* Indexed by call: true if the call keeps its result */
  bool *background;     /* Indexed by call: true if the call is in the background */
  bool *minimised;      /* The set being minimised: `answered` or `background` */
  bool (*holds)(const struct confirmation *confirmation);
  uint32_t *list;
};

/* Returns the calls that keep their results, plus the background. The caller frees `calls`. A background call
 * gets an unknown outcome, unless its result does not depend on the state (EFFECT_BLIND, EFFECT_OVERWRITE) or
 * it completed before the first named call began. */
static struct object_calls with_background(const struct confirmation *confirmation) {
  const struct object_calls *part = confirmation->reason->part;
  struct object_calls trial = *part;
  trial.calls = xmalloc((part->count + (size_t)1) * sizeof *trial.calls);
  trial.count = 0;
  for (uint32_t first = 0, end; first < part->count; first = end) {
    end = subset_operation_end(part, first);
    const bool is_answered = first < part->given || memchr(confirmation->answered + first, true, end - first);
    for (uint32_t i = first; i < end && (is_answered || confirmation->background[first]); i++) {
      const struct call *call = &part->calls[i];
      const bool is_certain = call->effect >= EFFECT_BLIND || call->complete < confirmation->first_event;
      trial.calls[trial.count++] = is_answered || is_certain ? *call : call_without_result(*call);
    }
  }
  return trial;
}

static enum order_end search(const struct confirmation *confirmation) {
  struct object_calls trial = with_background(confirmation);
  uint32_t stuck;
  const enum order_end end =
      subset_search(confirmation->reason->model, &trial, confirmation->deadline_ns, &stuck);
  free(trial.calls);
  return end;
}

static bool has_order(const struct confirmation *confirmation) {
  return search(confirmation) == ORDER_FOUND;
}

/* Returns true if the calls still contradict each other. Any call may look impossible out of context, so a
 * short reason must be reproduced exactly. */
static bool is_contradicted(const struct confirmation *confirmation) {
  const struct reason *reason = confirmation->reason;
  if (reason->kind != REASON_SHORT)
    return search(confirmation) == ORDER_NONE;
  struct object_calls trial = with_background(confirmation);
  const bool is_same = subset_gives_reason(reason, &trial);
  free(trial.calls);
  return is_same;
}

static uint32_t list_optional(void *context) {
  const struct confirmation *confirmation = context;
  const struct object_calls *part = confirmation->reason->part;
  uint32_t count = 0;
  for (uint32_t i = part->given; i < part->count; i++)
    if (confirmation->minimised[i] && !confirmation->named[i])
      confirmation->list[count++] = i;
  return count;
}

static bool try_without(void *context, uint32_t first, uint32_t end) {
  const struct confirmation *confirmation = context;
  if (time_running_ns() >= confirmation->deadline_ns)
    return false;
  for (uint32_t i = first; i < end; i++)
    confirmation->minimised[confirmation->list[i]] = false;
  const bool holds = confirmation->holds(confirmation);
  for (uint32_t i = first; i < end; i++)
    confirmation->minimised[confirmation->list[i]] = !holds;
  return holds;
}

static void minimise(struct confirmation *confirmation, bool *set,
                     bool (*holds)(const struct confirmation *confirmation)) {
  confirmation->minimised = set;
  confirmation->holds = holds;
  ddmin(&(struct ddmin_ops){list_optional, try_without}, confirmation);
}

/* Restores the results of all calls. If `same_values` is set, restores only those of the named calls and of
 * the calls that share an argument or result with a named call or a setup call. */
static void restore_results(struct confirmation *confirmation, bool same_values) {
  const struct object_calls *part = confirmation->reason->part;
  bool *is_named_value = xcalloc(part->atoms->count + (size_t)1, sizeof *is_named_value);
  for (uint32_t i = 0; i < part->count; i++)
    if (confirmation->named[i] || i < part->given)
      is_named_value[part->calls[i].input.atom] = is_named_value[part->calls[i].output.atom] = true;
  is_named_value[ATOM_NULL] = false;
  for (uint32_t i = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    const bool is_wanted =
        !same_values || is_named_value[call->input.atom] || is_named_value[call->output.atom];
    confirmation->answered[i] = confirmation->named[i] || (is_wanted && call->complete != NO_EVENT);
  }
  free(is_named_value);
}

/* Marks in `rebuttals` the calls whose results are needed to contradict the background. Returns false if the
 * time ran out. */
static bool find_rebuttals(struct confirmation *confirmation, bool *rebuttals) {
  const struct object_calls *part = confirmation->reason->part;
  restore_results(confirmation, true);
  if (!is_contradicted(confirmation))
    restore_results(confirmation, false);
  minimise(confirmation, confirmation->answered, is_contradicted);
  for (uint32_t i = part->given; i < part->count; i++)
    rebuttals[i] = confirmation->answered[i] && !confirmation->named[i];
  memcpy(confirmation->answered, confirmation->named, part->count);
  return time_running_ns() < confirmation->deadline_ns;
}

/* Extends the counterexample. Returns false, and leaves the reason unchanged, if no extension was found. */
static bool extend(struct confirmation *confirmation, struct reason *reason, struct region *memory) {
  const struct object_calls *part = reason->part;
  bool *rebuttals = region_take(memory, part->count), *alternatives = confirmation->background;
  if (!find_rebuttals(confirmation, rebuttals))
    return false;
  minimise(confirmation, alternatives, has_order);
  for (uint32_t i = 0; i < part->count; i++) {
    alternatives[i] &= !confirmation->named[i];
    rebuttals[i] &= !alternatives[i];
    confirmation->answered[i] |= alternatives[i] || rebuttals[i];
  }
  struct object_calls alone = subset_make(part, confirmation->answered);
  uint32_t stuck;
  const bool is_invalid =
      subset_search(reason->model, &alone, confirmation->deadline_ns, &stuck) == ORDER_NONE;
  /* Checked alone, an extended example must not give a short reason that the whole history does not. */
  struct reason other = {.model = reason->model, .history = reason->history, .part = &alone, .stuck = NONE};
  const bool misleads =
      reason->kind == REASON_BY_SEARCH && reason->model->explain && reason->model->explain(&other);
  reason_free(&other);
  free(alone.calls);
  if (!is_invalid || misleads || subset_count(part, alternatives) == 0)
    return false;
  reason_append(reason, "; ");
  reason_name_all(reason, alternatives, NULL, NULL);
  reason_append(reason, " cannot explain this%s", subset_count(part, rebuttals) > 0 ? ", because of " : "");
  reason_name_all(reason, rebuttals, NULL, NULL);
  return true;
}

/* Confirms the reason against a background of the mutations of unknown outcome or, with `all_mutations`, of
 * all mutations. */
static bool confirm_against(struct reason *reason, bool all_mutations, int64_t deadline_ns) {
  const struct object_calls *part = reason->part;
  struct region memory = {0};
  struct confirmation confirmation = {.reason = reason,
                                      .deadline_ns = deadline_ns,
                                      .first_event = NO_EVENT,
                                      .named = region_take(&memory, part->count),
                                      .answered = region_take(&memory, part->count),
                                      .background = region_take(&memory, part->count),
                                      .list = region_take(&memory, part->count * sizeof(uint32_t))};
  subset_mark_named(reason, confirmation.named);
  memcpy(confirmation.answered, confirmation.named, part->count);
  bool has_background = false;
  for (uint32_t i = part->given; i < part->count; i = subset_operation_end(part, i)) {
    const bool is_open =
        part->calls[i].effect != EFFECT_NONE && (all_mutations || part->calls[i].complete == NO_EVENT);
    confirmation.background[i] = is_open && !confirmation.named[i];
    has_background |= confirmation.background[i];
    if (confirmation.named[i] && confirmation.first_event == NO_EVENT)
      confirmation.first_event = part->calls[i].invoke;
  }
  const enum order_end end = has_background ? search(&confirmation) : ORDER_NONE;
  bool is_confirmed = end == ORDER_NONE || (end == ORDER_BUDGET && reason->kind != REASON_BY_SEARCH);
  if (end == ORDER_FOUND)
    is_confirmed = extend(&confirmation, reason, &memory);
  region_free(&memory);
  return is_confirmed;
}

/* A reason derived from all results of the history needs confirming only against the calls of unknown
 * outcome. An example found by a search needs confirming against all other mutations too. */
bool reason_confirm(struct reason *reason, int64_t deadline_ns) {
  return (reason->kind != REASON_BY_SEARCH || confirm_against(reason, true, deadline_ns)) &&
         confirm_against(reason, false, deadline_ns);
}
