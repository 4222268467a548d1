#include "checker/objects/invariants/reachable.h"

#include <stdlib.h>

#define RANGES_MAX ((size_t)1 << 21)

/* Merges the ranges with a copy that is higher by `step`. */
static void allow_step(struct reachable *totals, total step) {
  const struct total_range *old = totals->ranges;
  struct total_range *merged = xmalloc(2 * totals->count * sizeof *merged);
  size_t count = 0;
  assert(step >= 0);
  for (size_t plain = 0, raised = 0; raised < totals->count;) {
    struct total_range next = {old[raised].low + step, old[raised].high + step};
    if (plain < totals->count && old[plain].low <= next.low)
      next = old[plain++];
    else
      raised++;
    if (count == 0 || next.low > merged[count - 1].high + 1)
      merged[count++] = next;
    else if (next.high > merged[count - 1].high)
      merged[count - 1].high = next.high;
  }
  free(totals->ranges);
  *totals = (struct reachable){merged, count};
}

static int compare_steps(const void *a, const void *b) {
  return COMPARE(*(const int64_t *)a, *(const int64_t *)b);
}

struct reachable reachable_find(const struct object_calls *part, uint32_t event, total lowest,
                                const struct order_budget *budget) {
  int64_t *steps = xmalloc(part->count * sizeof *steps);
  size_t count = 0;
  for (const struct call *call = part->calls; call < part->calls + part->count; call++)
    if (call->complete > event && call->numbers.amount != 0)
      steps[count++] = llabs(call->numbers.amount);
  qsort(steps, count, sizeof *steps, compare_steps);
  struct reachable totals = {xmalloc(sizeof *totals.ranges), 1};
  totals.ranges[0] = (struct total_range){lowest, lowest};
  /* Groups of 1, 2, 4 … equal steps give the same totals as the single steps. */
  for (size_t i = 0, size = 0; i < count && totals.count > 0; i += size) {
    const size_t most = i > 0 && steps[i - 1] == steps[i] ? 2 * size : 1;
    for (size = 1; size < most && i + size < count && steps[i + size] == steps[i];)
      size++;
    if (totals.count > RANGES_MAX || 3 * totals.count * sizeof *totals.ranges > budget->memory_limit ||
        time_running_ns() > budget->deadline_ns)
      totals.count = 0;
    else
      allow_step(&totals, (total)size * steps[i]);
  }
  free(steps);
  return totals;
}

bool reachable_has(const struct reachable *totals, total value) {
  const size_t below = COUNT_WHILE(i, (uint32_t)totals->count, totals->ranges[i].high < value);
  return below < totals->count && totals->ranges[below].low <= value;
}
