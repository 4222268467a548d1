#include "checker/objects/forecast.h"

#include <sys/param.h>

/* A state that the search may reach. */
struct expected_state {
  uint32_t placed; /* Bit set of the changes that lead to it */
  uint32_t step;   /* As `after` of a step */
  uint32_t since;  /* A call that completes before this event has been placed by then. */
};

void forecast_add(struct forecast *forecast, const struct call *call, uint32_t after) {
  if (forecast->count < FORECAST_STEPS)
    forecast->steps[forecast->count++] = (struct forecast_step){call, after};
}

/* Returns the index of the unplaced change that completes first, or FORECAST_CALLS. */
static uint32_t due_change(const struct lookahead *lookahead, uint32_t placed) {
  uint32_t due = FORECAST_CALLS;
  for (uint32_t rest = lookahead->changes & ~placed; rest != 0; rest &= rest - 1) {
    const uint32_t i = (uint32_t)__builtin_ctz(rest);
    if (due == FORECAST_CALLS || lookahead->calls[i]->complete < lookahead->calls[due]->complete)
      due = i;
  }
  return due;
}

/* Changes often commute, so only one order of each set of them is followed. */
static bool is_expected(const struct expected_state *states, uint32_t count, uint32_t placed) {
  for (uint32_t i = 0; i < count; i++)
    if (states[i].placed == placed)
      return true;
  return false;
}

/* In each state, the search tries the reads that begin before a change is due, and then that change. Once it
 * is stalled, it also tries the other pending changes. */
void forecast_extend(struct forecast *forecast, const struct lookahead *lookahead) {
  struct expected_state states[FORECAST_STEPS + 1] = {};
  uint32_t count = 1;
  for (const struct expected_state *state = states; state < states + count; state++) {
    const uint32_t due = due_change(lookahead, state->placed);
    uint32_t end = due == FORECAST_CALLS ? NO_EVENT : lookahead->calls[due]->complete;
    if (lookahead->is_stalled)
      end = MIN(end, lookahead->limit);
    for (uint32_t i = 0; i < lookahead->count && lookahead->calls[i]->invoke < end; i++) {
      const struct call *call = lookahead->calls[i];
      const bool is_taken = (lookahead->changes >> i & 1) && (i == due || lookahead->is_stalled);
      const bool is_tried = is_taken || !(lookahead->untested >> i & 1);
      if (!is_tried || (state->placed >> i & 1) || call->complete < state->since)
        continue;
      if (forecast->count == FORECAST_STEPS)
        return;
      forecast_add(forecast, call, state->step);
      const uint32_t placed = state->placed | 1u << i;
      if (is_taken && (uint32_t)__builtin_popcount(placed) <= lookahead->depth &&
          !is_expected(states, count, placed))
        states[count++] = (struct expected_state){placed, forecast->count, MAX(state->since, call->invoke)};
    }
  }
}
