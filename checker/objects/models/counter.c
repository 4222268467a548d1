/* counter.c: a whole number that calls add to and read. A call's `amount` is what it adds, and `observed` is
 * the number that it returned. */
#include "checker/objects/models/counter.h"

#include <inttypes.h>
#include <stdlib.h>

#include "checker/objects/order.h"

enum { READ, ADD, INCR, DECR };

static bool observes(const struct call *call) {
  return call->outcome == OUTCOME_OK && (call->function == READ || call->report != REPORT_NONE);
}

/* Returns the value that an observing call found. */
static total found_by(const struct call *call) {
  assert(observes(call));
  return (total)call->numbers.observed - (call->report == REPORT_NEW ? call->numbers.amount : 0);
}

static const char *decode(struct atoms *atoms, struct call *call) {
  int64_t amount = call->function != READ;
  const bool has_amount = call->function == ADD || (call->function != READ && call->input.atom != ATOM_NULL);
  if (has_amount && (!atoms_integer(atoms, call->input.atom, &amount) || amount == INT64_MIN))
    return "the \"value\" for a counter must be a whole number of at most 64 bits";
  call->numbers.amount = call->function == DECR ? -amount : amount;
  call->numbers.observed = 0;
  if (observes(call) && call->output.atom != ATOM_NULL &&
      !atoms_integer(atoms, call->output.atom, &call->numbers.observed))
    return "the \"value\" that a counter returns must be a whole number of at most 64 bits, or null";
  return NULL;
}

/* Sets `watched` of the observing calls if the counter never decreases. */
static size_t prepare(struct object_calls *part) {
  bool decreases = false;
  for (uint32_t i = part->given; i < part->count; i++)
    decreases |= part->calls[i].numbers.amount < 0;
  for (uint32_t i = 0; i < part->count; i++)
    part->calls[i].watched = !decreases && observes(&part->calls[i]);
  return sizeof(total);
}

static bool is_outdated(const struct object_state *state, const struct call *call) {
  return call->watched && found_by(call) < *(const total *)state->memory;
}

static bool apply(struct object_state *state, const struct call *call) {
  total *value = state->memory;
  assert(call->outcome != OUTCOME_FAIL);
  if (observes(call) && found_by(call) != *value)
    return false;
  if (call->numbers.amount != 0) {
    state_change(state, value, sizeof *value);
    *value += call->numbers.amount;
  }
  return true;
}

/* ---- Bounds: unknown outcomes multiply the states of a search, but only widen these. ---- */

/* The amounts that had completed when a call was invoked, and those that had begun when it completed. */
struct surroundings {
  struct sums completed, begun;
  uint32_t previous; /* The last read that completed before the invocation, or NO_CALL */
};

static struct surroundings *find_surroundings(const struct object_calls *part) {
  const struct call *calls = part->calls;
  struct surroundings *all = xcalloc(part->count + (size_t)1, sizeof *all), now = {.previous = NO_CALL};
  uint32_t count, *ends = calls_by_completion(part, &count), next = part->given;
  for (const uint32_t *end = ends; end < ends + count; end++) {
    for (; next < part->count && calls[next].invoke < calls[*end].complete; next++) {
      all[next] = now;
      now.begun = sums_with(now.begun, &calls[next]);
    }
    all[*end].begun = now.begun;
    now.completed = sums_with(now.completed, &calls[*end]);
    if (calls[*end].function == READ)
      now.previous = *end;
  }
  free(ends);
  return all;
}

/* `certain` is a part of `possible`. */
static bool can_change_by(total change, struct sums certain, struct sums possible) {
  return change >= certain.up + possible.down && change <= possible.up + certain.down;
}

static bool follows_previous_read(const struct object_calls *part, const struct surroundings *all,
                                  uint32_t at) {
  const struct call *calls = part->calls;
  const uint32_t previous = all[at].previous;
  struct sums between = {0};
  if (previous == NO_CALL)
    return true;
  for (uint32_t i = previous + 1; i < at; i++)
    if (calls[i].invoke > calls[previous].complete && calls[i].complete < calls[at].invoke)
      between = sums_with(between, &calls[i]);
  const struct sums possible = {all[at].begun.up - all[previous].completed.up,
                                all[at].begun.down - all[previous].completed.down};
  return can_change_by(found_by(&calls[at]) - found_by(&calls[previous]), between, possible);
}

/* Refutes a result that is out of reach from the initial value or from the previous read. */
static bool decide(struct object_calls *part, struct order_budget *budget, struct order *order) {
  (void)budget;
  struct surroundings *all = find_surroundings(part);
  total initial = 0;
  for (uint32_t i = 0; i < part->given; i++)
    initial += part->calls[i].numbers.amount;
  for (uint32_t i = part->given; i < part->count && order->stuck == NO_CALL; i++) {
    const struct call *call = &part->calls[i];
    if (observes(call) && (!can_change_by(found_by(call) - initial, all[i].completed, all[i].begun) ||
                           (call->function == READ && !follows_previous_read(part, all, i))))
      order->stuck = i;
  }
  free(all);
  return order->stuck != NO_CALL;
}

/* ---- Explanations ---- */

struct total_text total_text(total value) {
  const int64_t base = INT64_C(1000000000000000000);
  struct total_text out;
  if (value / base == 0)
    snprintf(out.text, sizeof out.text, "%" PRId64, (int64_t)value);
  else
    snprintf(out.text, sizeof out.text, "%" PRId64 "%018lld", (int64_t)(value / base),
             llabs((int64_t)(value % base)));
  return out;
}

static void write_state(const struct object_state *state, struct bytes *json) {
  bytes_append_format(json, "%s", total_text(*(const total *)state->memory).text);
}

static void find_seen(const struct object_calls *part, const struct call *call, struct bytes *atoms) {
  (void)part;
  if (observes(call))
    bytes_append(atoms, &call->output.atom, sizeof call->output.atom);
}

const struct object_model counter_model = {
    .entry = &model_table[MODEL_COUNTER],
    .contents = CONTENTS_STATE,
    .filling = ADD,
    .accumulates = true,
    .commutes = true,
    .decode = decode,
    .prepare = prepare,
    .compared = sizeof(total),
    .find_seen = find_seen,
    .decide = decide,
    .is_outdated = is_outdated,
    .apply = apply,
    .write_state = write_state,
};
