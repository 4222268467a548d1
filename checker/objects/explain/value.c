/* value.c: explains violations of registers and of keys without appends, whose value is read and written as a
 * whole. */
#include <stdlib.h>

#include "checker/objects/explain/clash.h"

/* Maps the empty string of a key-value store to null: a missing key and an empty string read the same. */
static uint32_t value_of(const struct reason *reason, uint32_t atom) {
  const struct text text = atoms_json(reason->part->atoms, atom);
  return reason->model->contents == CONTENTS_TEXT && text.size == 2 && *text.data == '"' ? ATOM_NULL : atom;
}

/* Returns the value that a read observed. A versioned register returns [version, value], where a null value
 * means "not reported"; the result is then NOT_ANY. */
static uint32_t seen_by(const struct reason *reason, const struct call *call) {
  if (!reason->model->entry->has_versions)
    return value_of(reason, call->output.atom);
  const uint32_t value = atoms_length(reason->part->atoms, call->output) == 2
                             ? atoms_items(reason->part->atoms, call->output)[1]
                             : ATOM_NULL;
  return value == ATOM_NULL ? NOT_ANY : value;
}

static uint32_t left_by(const struct reason *reason, const struct call *call) {
  const bool has_version = reason->model->entry->has_versions && call->operation == NO_OPERATION;
  return has_version ? atoms_items(reason->part->atoms, call->input)[1] : value_of(reason, call->input.atom);
}

/* Converts a call into an observation. Returns false if the call is not an operation on a plain value. */
static bool observe(const struct reason *reason, uint32_t at, struct observation *observation) {
  const struct object_calls *part = reason->part;
  const struct call *call = &part->calls[at];
  const bool is_ok = call->outcome == OUTCOME_OK;
  *observation = call_observation(part, at);
  if (reason_is(reason, at, "read") || reason_is(reason, at, "get") || reason_is(reason, at, "head") ||
      reason_is(reason, at, "list")) {
    if (is_ok && call->shows_presence)
      observation->refused = ATOM_NULL;
    else if (is_ok)
      observation->seen = seen_by(reason, call);
  } else if (reason_is(reason, at, "write") || reason_is(reason, at, "put")) {
    observation->written = left_by(reason, call);
  } else if (reason_is(reason, at, "delete")) {
    observation->written = ATOM_NULL;
  } else if (reason_is(reason, at, "exists")) {
    if (is_ok && text_equal(atoms_json(part->atoms, call->output.atom), text_of("false")))
      observation->seen = ATOM_NULL;
    else if (is_ok && call->output.atom != ATOM_NULL)
      observation->refused = ATOM_NULL;
  } else if (reason_is(reason, at, "cas")) {
    const uint32_t *pair = atoms_items(part->atoms, call->input);
    const uint32_t expected = value_of(reason, pair[0]), new = value_of(reason, pair[1]);
    observation->expected = expected;
    if (call->outcome == OUTCOME_FAIL && !call_is_void(call))
      observation->refused = expected;
    if (expected != new)
      observation->written = new;
    if (is_ok)
      observation->seen = expected;
  } else {
    return false;
  }
  if (call_report(call) == REPORT_PREVIOUS || call_report(call) == REPORT_UNCHANGED) {
    observation->seen = call->report == REPORT_PREVIOUS ? value_of(reason, call->output.atom) : ATOM_NULL;
    if (observation->written == observation->seen)
      observation->written = NOT_ANY;
  }
  if (call->outcome == OUTCOME_FAIL)
    observation_fail(observation);
  return true;
}

/* Ignores the `exists` calls that returned true if some call put an empty string: the key may then exist
 * although it reads as absent. */
static void ignore_ambiguous_exists(const struct reason *reason, struct observation *observations) {
  const uint32_t count = reason->part->count;
  bool has_empty = false;
  for (uint32_t i = 0; i < count; i++)
    has_empty |= observations[i].written == ATOM_NULL && reason_is(reason, i, "put");
  for (uint32_t i = 0; i < count && has_empty; i++)
    if (reason_is(reason, i, "exists"))
      observations[i].refused = NOT_ANY;
}

/* Returns the expected value of a cas of unknown outcome, which decides whether it can have written. Returns
 * NOT_ANY for other calls. */
static uint32_t condition_of(const struct reason *reason, const struct observation *observation) {
  const bool is_unknown = reason->part->calls[observation->call].outcome == OUTCOME_INFO;
  return is_unknown && observation->written != NOT_ANY ? observation->expected : NOT_ANY;
}

/* Discards the write of each cas of unknown outcome whose expected value no call can have written. */
static void forget_impossible(const struct reason *reason, struct observation *observations,
                              uint32_t value_count) {
  const uint32_t count = reason->part->count;
  bool *known = xcalloc(value_count + (size_t)1, sizeof *known);
  known[ATOM_NULL] = true;
  for (bool changed = true; changed;) {
    changed = false;
    for (uint32_t i = 0; i < count; i++) {
      const uint32_t condition = condition_of(reason, &observations[i]);
      if (observations[i].written == NOT_ANY || known[observations[i].written] ||
          (condition != NOT_ANY && !known[condition]))
        continue;
      known[observations[i].written] = changed = true;
    }
  }
  for (uint32_t i = 0; i < count; i++) {
    const uint32_t condition = condition_of(reason, &observations[i]);
    if (condition != NOT_ANY && !known[condition])
      observations[i].written = NOT_ANY;
  }
  free(known);
}

/* Returns true if a key has a write with a condition, together with appends or with an empty string as an
 * argument. The short reasons cover neither. */
static bool has_inexact_swap(const struct reason *reason) {
  const struct object_calls *part = reason->part;
  bool swaps = false, is_inexact = false;
  for (uint32_t i = 0; i < part->count && reason->model->contents == CONTENTS_TEXT; i++) {
    const struct value input = part->calls[i].input;
    swaps |= reason_is(reason, i, "cas") || call_report(&part->calls[i]) != REPORT_NONE;
    is_inexact |= reason_is(reason, i, "append") || value_of(reason, input.atom) != input.atom;
    const uint32_t *items = atoms_items(part->atoms, input);
    for (uint32_t item = 0; item < atoms_length(part->atoms, input); item++)
      is_inexact |= value_of(reason, items[item]) != items[item];
  }
  return swaps && is_inexact;
}

bool observe_values(const struct reason *reason, struct observation *observations) {
  bool known = !has_inexact_swap(reason);
  for (uint32_t i = 0; i < reason->part->count && known; i++)
    known = observe(reason, i, &observations[i]);
  if (known)
    ignore_ambiguous_exists(reason, observations);
  return known;
}

bool explain_value(struct reason *reason) {
  const struct object_calls *part = reason->part;
  if (has_inexact_swap(reason))
    return false;
  struct observation *observations = xmalloc((part->count + (size_t)1) * sizeof *observations);
  const struct cell cell = {observations, part->count, part->atoms->count, ATOM_NULL};
  const bool known = observe_values(reason, observations);
  if (known)
    forget_impossible(reason, observations, cell.value_count);
  const struct clash clash = known ? cell_find(&cell) : (struct clash){.kind = CLASH_NONE};
  if (clash.kind != CLASH_NONE)
    clash_describe(reason, &cell, &clash, NOT_ANY);
  free(observations);
  if (!known)
    return explain_text(reason);
  return clash.kind != CLASH_NONE;
}
