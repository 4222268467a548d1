/* chains.c: orders the steps of a register whose reads each identify their write, in O(n log n).
 *
 * A chain is a blind write or the initial value, the compare-and-sets that continue from it, and the reads of
 * all their values. Its steps are contiguous in every valid order, and their own order is fixed. So it
 * remains to sort the chains topologically.
 *
 * An expectation that several writes can meet is ignored. That only removes constraints, so a violation is
 * still a proof. */
#include <stdlib.h>
#include <string.h>

#include "checker/common/groups.h"
#include "checker/objects/sessions/steps.h"

struct chain_value {
  uint32_t writers;   /* Their number; the initial value counts as one */
  uint32_t writer;    /* One of them, or NONE */
  uint32_t successor; /* The step that replaces exactly this value, or NONE */
};

struct chain_step {
  bool is_included;
  uint32_t chain;
};

struct step_chain {
  uint32_t first, end;     /* Its range of `laid` */
  uint32_t last_write;     /* The latest invocation of its writes */
  uint32_t first_complete; /* The earliest completion of its steps */
  uint32_t waits;          /* Unplaced predecessors in sessions, plus 1 until real time releases it */
  bool is_released, is_placed;
};

struct chaining {
  const struct session_steps *steps;
  struct region memory;
  struct chain_value *values;
  struct chain_step *marks;
  struct groups reads;       /* By value */
  struct groups followers;   /* By chain: the chains that a session enters next */
  struct step_chain *chains; /* The first is that of the initial value */
  uint32_t *laid;            /* The steps, chain by chain */
  uint32_t *ready;           /* The chains that wait for nothing, in their final order */
  uint32_t chain_count, laid_count, included_count, ready_count;
};

static bool has_one_source(const struct chaining *chaining, const struct session_step *step) {
  return step->expects == EXPECTS_EQUAL && chaining->values[step->from].writers <= 1;
}

static void count_writers(struct chaining *chaining) {
  const struct session_steps *steps = chaining->steps;
  for (uint32_t value = 0; value < steps->value_count; value++)
    chaining->values[value] = (struct chain_value){value == steps->initial, NONE, NONE};
  for (uint32_t i = 0; i < steps->count; i++)
    if (steps->all[i].to != NONE) {
      chaining->values[steps->all[i].to].writers++;
      chaining->values[steps->all[i].to].writer = i;
    }
}

/* Includes a step and the writes that it depends on, which took effect even if their outcome is unknown. */
static void include(struct chaining *chaining, uint32_t at) {
  while (at != NONE && !chaining->marks[at].is_included) {
    const struct session_step *step = &chaining->steps->all[at];
    chaining->marks[at].is_included = true;
    chaining->included_count++;
    if (!has_one_source(chaining, step))
      return;
    if (step->to != NONE)
      chaining->values[step->from].successor = at;
    at = chaining->values[step->from].writer;
  }
}

static void lay_step(struct chaining *chaining, uint32_t at) {
  struct step_chain *chain = &chaining->chains[chaining->chain_count];
  const struct session_step *step = &chaining->steps->all[at];
  assert(chaining->laid_count < chaining->included_count);
  chaining->laid[chaining->laid_count++] = at;
  chaining->marks[at].chain = chaining->chain_count;
  if (step->complete < chain->first_complete)
    chain->first_complete = step->complete;
  if (chaining->steps->is_ordered && step->to != NONE && step->invoke > chain->last_write)
    chain->last_write = step->invoke;
}

/* `write` is NONE for the chain of the initial value. */
static void lay_chain(struct chaining *chaining, uint32_t write) {
  struct step_chain *chain = &chaining->chains[chaining->chain_count];
  *chain = (struct step_chain){.first = chaining->laid_count, .first_complete = NO_EVENT, .waits = 1};
  do {
    const uint32_t value = write == NONE ? chaining->steps->initial : chaining->steps->all[write].to;
    if (write != NONE)
      lay_step(chaining, write);
    for (uint32_t i = chaining->reads.first[value]; i < chaining->reads.first[value + 1]; i++)
      lay_step(chaining, chaining->reads.items[i]);
    write = chaining->values[value].successor;
  } while (write != NONE);
  chain->end = chaining->laid_count;
  chaining->chain_count++;
}

/* Returns false if a step is in no chain: its value was never written, or another step replaced that value
 * too. */
static bool lay_chains(struct chaining *chaining) {
  const struct session_steps *steps = chaining->steps;
  count_writers(chaining);
  for (uint32_t i = 0; i < steps->count; i++)
    if (steps->all[i].complete != NO_EVENT &&
        (steps->all[i].to != NONE || has_one_source(chaining, &steps->all[i])))
      include(chaining, i);
  for (groups_begin(&chaining->reads, steps->value_count); groups_next_pass(&chaining->reads);)
    for (uint32_t i = 0; i < steps->count; i++)
      if (chaining->marks[i].is_included && steps->all[i].to == NONE)
        groups_add(&chaining->reads, steps->all[i].from, i);
  lay_chain(chaining, NONE);
  for (uint32_t i = 0; i < steps->count; i++)
    if (chaining->marks[i].is_included && !has_one_source(chaining, &steps->all[i]))
      lay_chain(chaining, i);
  return chaining->laid_count == chaining->included_count;
}

/* ---- Sorting the chains ---- */

static void link_sessions(struct chaining *chaining) {
  const struct session_steps *steps = chaining->steps;
  for (groups_begin(&chaining->followers, chaining->chain_count); groups_next_pass(&chaining->followers);) {
    uint32_t *latest = xcalloc(steps->session_count + (size_t)1,
                               sizeof *latest); /* Every session starts in the first chain. */
    for (uint32_t i = 0; i < steps->count; i++) {
      if (!chaining->marks[i].is_included)
        continue;
      if (latest[steps->all[i].session] != chaining->marks[i].chain)
        groups_add(&chaining->followers, latest[steps->all[i].session], chaining->marks[i].chain);
      if (steps->all[i].complete != NO_EVENT)
        latest[steps->all[i].session] = chaining->marks[i].chain;
    }
    free(latest);
  }
  for (uint32_t i = 0; i < chaining->followers.first[chaining->chain_count]; i++)
    chaining->chains[chaining->followers.items[i]].waits++;
}

static void end_wait(struct chaining *chaining, uint32_t chain) {
  assert(chaining->chains[chain].waits > 0);
  if (--chaining->chains[chain].waits == 0)
    chaining->ready[chaining->ready_count++] = chain;
}

/* Releases the chain and returns true if all of its writes were invoked before `event`. */
static bool release_before(struct chaining *chaining, uint32_t at, uint32_t event) {
  struct step_chain *chain = &chaining->chains[at];
  if (chain->last_write > event)
    return false;
  if (!chain->is_released)
    end_wait(chaining, at);
  chain->is_released = true;
  return true;
}

/* Returns entries with the event in the upper half and the chain in the lower one, and then two with
 * NO_EVENT. */
static uint64_t *chains_sorted(struct chaining *chaining, bool by_write) {
  const uint32_t count = chaining->chain_count;
  uint64_t *entries = region_take(&chaining->memory, (count + (size_t)2) * sizeof *entries);
  for (uint32_t i = 0; i < count; i++)
    entries[i] =
        (uint64_t)(by_write ? chaining->chains[i].last_write : chaining->chains[i].first_complete) << 32 | i;
  qsort(entries, count, sizeof *entries, compare_uint64);
  entries[count] = entries[count + 1] = UINT64_MAX;
  return entries;
}

static uint32_t next_unplaced(const struct chaining *chaining, const uint64_t *entries, uint32_t at) {
  while (at < chaining->chain_count && chaining->chains[(uint32_t)entries[at]].is_placed)
    at++;
  return at;
}

/* Real time releases a chain once no other unplaced chain has a completion before its last write. Returns
 * false for a cycle. */
static bool sort_chains(struct chaining *chaining) {
  link_sessions(chaining);
  const uint64_t *by_write = chains_sorted(chaining, true), *by_completion = chains_sorted(chaining, false);
  uint32_t released = 0, first = 0, second = 0;
  for (uint32_t placed = 0; placed < chaining->chain_count; placed++) {
    first = next_unplaced(chaining, by_completion, first);
    second = next_unplaced(chaining, by_completion, second > first ? second : first + 1);
    while (released < chaining->chain_count &&
           release_before(chaining, (uint32_t)by_write[released], (uint32_t)(by_completion[first] >> 32)))
      released++;
    release_before(chaining, (uint32_t)by_completion[first], (uint32_t)(by_completion[second] >> 32));
    if (placed == chaining->ready_count)
      return false;
    const uint32_t chain = chaining->ready[placed];
    assert((chain == 0) == (placed == 0));
    chaining->chains[chain].is_placed = true;
    for (uint32_t i = chaining->followers.first[chain]; i < chaining->followers.first[chain + 1]; i++)
      end_wait(chaining, chaining->followers.items[i]);
  }
  return true;
}

/* Executes the sorted chains, which also checks the order within each and the expectations that were ignored.
 */
static enum order_end execute_chains(struct chaining *chaining, struct order *order) {
  const struct session_steps *steps = chaining->steps;
  uint32_t *latest = region_take(&chaining->memory, (steps->session_count + (size_t)1) * sizeof *latest);
  uint32_t last_write = 0, value = steps->initial;
  bool is_complete = true;
  for (uint32_t i = 0; i < steps->count; i++)
    is_complete &= chaining->marks[i].is_included || steps->all[i].complete == NO_EVENT;
  for (uint32_t i = 0; i < chaining->chain_count; i++) {
    const struct step_chain *chain = &chaining->chains[chaining->ready[i]];
    for (uint32_t at = chain->first; at < chain->end; at++) {
      const struct session_step *step = &steps->all[chaining->laid[at]];
      if (step->complete < latest[step->session] || step->complete < last_write)
        return ORDER_NONE;
      if (step->invoke > latest[step->session])
        latest[step->session] = step->invoke;
      if (steps->is_ordered && step->to != NONE && step->invoke > last_write)
        last_write = step->invoke;
      is_complete &= step_accepts(step, value);
      value = step->to == NONE ? value : step->to;
      order->calls[order->count++] = step->call;
    }
  }
  return is_complete ? ORDER_FOUND : ORDER_BUDGET;
}

enum order_end steps_order_chains(const struct session_steps *steps, struct order *order) {
  struct chaining chaining = {.steps = steps};
  const size_t capacity = steps->count + (size_t)1;
  chaining.values = region_take(&chaining.memory, steps->value_count * sizeof *chaining.values);
  chaining.marks = region_take(&chaining.memory, capacity * sizeof *chaining.marks);
  chaining.chains = region_take(&chaining.memory, capacity * sizeof *chaining.chains);
  chaining.laid = region_take(&chaining.memory, capacity * sizeof *chaining.laid);
  chaining.ready = region_take(&chaining.memory, capacity * sizeof *chaining.ready);
  struct order found = {.calls = xmalloc(capacity * sizeof *found.calls)};
  const enum order_end end =
      lay_chains(&chaining) && sort_chains(&chaining) ? execute_chains(&chaining, &found) : ORDER_NONE;
  if (end == ORDER_FOUND)
    *order = found;
  else
    free(found.calls);
  groups_free(&chaining.reads);
  groups_free(&chaining.followers);
  region_free(&chaining.memory);
  return end;
}
