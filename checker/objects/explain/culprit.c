#include "checker/objects/explain/culprit.h"

#include <stdlib.h>

/* The budget for deciding one prefix of the history. */
#define TRY_STATES 100000u
#define TRY_STATES_PER_CALL 8u
#define TRY_MEMORY (UINT64_C(256) << 20)

struct object_calls calls_before(const struct object_calls *part, uint32_t event) {
  struct object_calls prefix = *part;
  prefix.count = COUNT_WHILE(i, part->count, part->calls[i].invoke < event);
  prefix.calls = xmalloc((prefix.count + (size_t)1) * sizeof *prefix.calls);
  for (uint32_t i = 0; i < prefix.count; i++) {
    struct call *call = &prefix.calls[i];
    *call = part->calls[i];
    if (call->complete < event)
      continue;
    call->complete = NO_EVENT;
    call->outcome = call->outcome == OUTCOME_FAIL ? OUTCOME_FAIL : OUTCOME_INFO;
    call->output = (struct value){0};
  }
  return prefix;
}

static enum order_end order_before(const struct object_model *model, const struct object_calls *part,
                                   uint32_t event, bool is_exact, int64_t deadline_ns, struct order *order) {
  struct object_calls prefix = calls_before(part, event);
  struct order_budget budget = {.deadline_ns = deadline_ns,
                                .memory_limit = TRY_MEMORY,
                                .state_limit = TRY_STATES + TRY_STATES_PER_CALL * (uint64_t)prefix.count};
  if (is_exact)
    budget.state_limit = 0;
  const enum order_end end = order_find(model, &prefix, &budget, order);
  free(prefix.calls);
  return end;
}

/* Uses exponential search outwards from `near`, then bisection. Unless `is_exact`, a prefix that is hard to
 * decide counts as not linearizable. */
static uint32_t bisect(const struct object_model *model, const struct object_calls *part, uint32_t near,
                       bool is_exact, int64_t deadline_ns, struct order *before) {
  uint32_t count, *answered = calls_by_completion(part, &count);
  uint32_t next = COUNT_WHILE(i, count, part->calls[answered[i]].complete < part->calls[near].complete);
  *before = (struct order){0};
  /* The first `low` - 1 results are linearizable; the first `high` are not. */
  uint32_t low = 0, high = count;
  for (uint32_t step = 1; low < high && time_running_ns() < deadline_ns; step *= 2) {
    struct order order;
    const enum order_end end =
        order_before(model, part, part->calls[answered[next]].complete, is_exact, deadline_ns, &order);
    if (end == ORDER_BUDGET && is_exact)
      break;
    if (order.calls) {
      free(before->calls);
      *before = order;
      low = next + 1;
    } else {
      high = next;
    }
    const uint32_t half = (high - low + 1) / 2;
    step = step < half ? step : half;
    next = order.calls ? next + step : next - step;
  }
  const bool is_found = low == high && low > 0;
  if (!is_found) {
    free(before->calls);
    *before = (struct order){0};
  }
  near = is_found ? answered[low - 1] : near;
  free(answered);
  return near;
}

uint32_t find_first_unexplained(const struct object_model *model, const struct object_calls *part,
                                uint32_t near, bool is_exact, int64_t deadline_ns, struct order *before) {
  const uint32_t culprit = bisect(model, part, near, false, deadline_ns, before);
  struct order order = {0};
  if (!is_exact || (before->calls && order_before(model, part, part->calls[culprit].complete + 1, true,
                                                  deadline_ns, &order) == ORDER_NONE))
    return culprit;
  free(order.calls);
  free(before->calls);
  return bisect(model, part, near, true, deadline_ns, before);
}
