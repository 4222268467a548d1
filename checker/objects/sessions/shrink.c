/* shrink.c: reduces steps that have no order to a few that prove it.
 *
 * Removing a read only removes constraints. So does removing a write that no remaining step can have
 * observed. The result therefore refutes the whole history, and not only itself. */
#include <stdlib.h>
#include <string.h>

#include "checker/common/groups.h"
#include "checker/objects/sessions/steps.h"

#define TRIAL_STATES 20000u
#define TRIAL_BYTES (UINT64_C(64) << 20)

struct step_shrinking {
  struct session_steps steps;
  bool *keep, *trial;
  bool *is_only_writer; /* By call. Such a write stays with its readers even if they cannot have seen it,
                           because it explains them. */
  bool searches;
  int64_t deadline_ns;
};

static uint32_t list_steps(void *context) {
  struct step_shrinking *shrinking = context;
  const struct session_steps kept = steps_select(&shrinking->steps, shrinking->keep);
  free(shrinking->steps.all);
  shrinking->steps = kept;
  memset(shrinking->keep, true, kept.count);
  return kept.count;
}

/* Returns for each step the last write of the trial that its session completed before it, or NONE. */
static uint32_t *find_own_writes(const struct step_shrinking *shrinking) {
  const struct session_steps *steps = &shrinking->steps;
  uint32_t *own = xmalloc(steps->count * sizeof *own);
  uint32_t *latest =
      memset(xmalloc(steps->session_count * sizeof *latest), 0xff, steps->session_count * sizeof *latest);
  for (uint32_t i = 0; i < steps->count; i++) {
    own[i] = latest[steps->all[i].session];
    if (shrinking->trial[i] && steps->all[i].to != NONE && steps->all[i].complete != NO_EVENT)
      latest[steps->all[i].session] = i;
  }
  free(latest);
  return own;
}

static bool may_observe(const struct step_shrinking *shrinking, const struct session_step *reader,
                        uint32_t own_write, const struct session_step *write) {
  const struct session_steps *steps = &shrinking->steps;
  if (!step_accepts(reader, write->to))
    return false;
  if (reader->expects == EXPECTS_EQUAL && shrinking->is_only_writer[write->call])
    return true;
  return !step_precedes(steps, reader, write) &&
         (own_write == NONE || !step_precedes(steps, write, &steps->all[own_write]));
}

/* Returns the removed writes to the trial if its steps may have observed them. Returns false if the time ran
 * out. */
static bool restore_observed(struct step_shrinking *shrinking, const struct groups *removed) {
  const struct session_steps *steps = &shrinking->steps;
  uint32_t *own = find_own_writes(shrinking), *pending = xmalloc(steps->count * sizeof *pending), count = 0;
  for (uint32_t i = 0; i < steps->count; i++)
    if (shrinking->trial[i])
      pending[count++] = i;
  while (count > 0 && (count % 256 != 0 || time_running_ns() < shrinking->deadline_ns)) {
    const uint32_t at = pending[--count];
    const struct session_step *reader = &steps->all[at];
    const bool is_exact = reader->expects == EXPECTS_EQUAL;
    const uint32_t end = removed->first[is_exact ? reader->from + 1 : steps->value_count];
    for (uint32_t i = is_exact ? removed->first[reader->from] : 0; reader->expects != EXPECTS_ANY && i < end;
         i++) {
      const uint32_t write = removed->items[i];
      if (!shrinking->trial[write] && may_observe(shrinking, reader, own[at], &steps->all[write])) {
        shrinking->trial[write] = true;
        pending[count++] = write;
      }
    }
  }
  free(pending);
  free(own);
  return count == 0;
}

static bool is_refuted(const struct step_shrinking *shrinking, const bool *keep) {
  const struct session_steps steps = steps_select(&shrinking->steps, keep);
  struct order_budget budget = {.deadline_ns = shrinking->deadline_ns,
                                .memory_limit = TRIAL_BYTES,
                                .state_limit = TRIAL_STATES + 4 * (uint64_t)steps.count};
  struct order order = {0};
  enum order_end end = steps_order_chains(&steps, &order);
  if (end == ORDER_BUDGET && shrinking->searches)
    end = steps_search(&steps, &budget, &order);
  free(order.calls);
  free(steps.all);
  return end == ORDER_NONE;
}

/* Counts from the end, so that the earliest violation remains. */
static bool drop_steps(void *context, uint32_t first, uint32_t end) {
  struct step_shrinking *shrinking = context;
  const struct session_steps *steps = &shrinking->steps;
  if (time_running_ns() >= shrinking->deadline_ns)
    return false;
  memcpy(shrinking->trial, shrinking->keep, steps->count);
  memset(shrinking->trial + steps->count - end, false, end - first);
  struct groups removed;
  for (groups_begin(&removed, steps->value_count); groups_next_pass(&removed);)
    for (uint32_t i = steps->count - end; i < steps->count - first; i++)
      if (steps->all[i].to != NONE)
        groups_add(&removed, steps->all[i].to, i);
  const bool is_dropped = restore_observed(shrinking, &removed) &&
                          memcmp(shrinking->trial, shrinking->keep, steps->count) != 0 &&
                          is_refuted(shrinking, shrinking->trial);
  groups_free(&removed);
  if (is_dropped)
    memcpy(shrinking->keep, shrinking->trial, steps->count);
  return is_dropped;
}

bool *steps_shrink(const struct session_steps *steps, uint32_t call_count, int64_t deadline_ns) {
  assert(steps->count > 0);
  struct step_shrinking shrinking = {.keep = memset(xmalloc(steps->count), true, steps->count),
                                     .trial = xmalloc(steps->count),
                                     .is_only_writer = xcalloc(call_count, sizeof(bool)),
                                     .deadline_ns = deadline_ns};
  uint32_t *writers = xcalloc(steps->value_count, sizeof *writers);
  writers[steps->initial]++;
  for (const struct session_step *step = steps->all; step < steps->all + steps->count; step++)
    if (step->to != NONE)
      writers[step->to]++;
  for (const struct session_step *step = steps->all; step < steps->all + steps->count; step++)
    shrinking.is_only_writer[step->call] = step->to != NONE && writers[step->to] == 1;
  shrinking.steps = steps_select(steps, shrinking.keep);
  shrinking.searches = !is_refuted(&shrinking, shrinking.keep);
  ddmin(&(struct ddmin_ops){list_steps, drop_steps}, &shrinking);
  bool *needed = xcalloc(call_count, sizeof *needed);
  for (uint32_t i = 0; i < shrinking.steps.count; i++)
    needed[shrinking.steps.all[i].call] = shrinking.keep[i];
  free(writers);
  free(shrinking.steps.all);
  free(shrinking.is_only_writer);
  free(shrinking.trial);
  free(shrinking.keep);
  return needed;
}
