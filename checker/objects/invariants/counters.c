/* counters.c: the levels eventual and bounds for a counter. */
#include <stdlib.h>

#include "checker/objects/invariants/invariants.h"

struct total_range {
  total low, high;
};

static bool is_within(struct total_range range, total value) {
  return value >= range.low && value <= range.high;
}

/* ---- The totals that subsets of some adds can give ---- */

#define RANGES_MAX ((size_t)1 << 21)

struct reachable {
  struct total_range *ranges; /* Ascending, with gaps between them */
  size_t count;
};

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

/* Starts from the lowest total, to which each add that had not completed at `event` may contribute its
 * magnitude. This is the subset-sum problem, so it returns no ranges if they exceed the budget. */
static struct reachable find_reachable(const struct object_calls *part, uint32_t event, total lowest,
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
        time_monotonic_ns() > budget->deadline_ns)
      totals.count = 0;
    else
      allow_step(&totals, (total)size * steps[i]);
  }
  free(steps);
  return totals;
}

static bool is_reachable(const struct reachable *totals, total value) {
  const size_t below = COUNT_WHILE(i, (uint32_t)totals->count, totals->ranges[i].high < value);
  return below < totals->count && totals->ranges[below].low <= value;
}

/* ---- Judging the reads ---- */

/* What was certain when a read began. */
struct open_read {
  uint32_t call;
  bool is_judged;
  struct sums completed;
  const struct call *lowest, *highest; /* Among the final reads that had completed, or NULL */
};

struct counter_check {
  struct invariant_check *check;
  const struct object_calls *part;
  struct reason *reason;
  struct part_verdict found;
  total initial;
  struct sums begun;
  struct open_read now;
  /* For the level eventual: the adds that had and had not completed when the first final read began */
  uint32_t final_event;
  total certain;
  struct sums optional;
  struct reachable reachable; /* Computed on first use */
  bool has_right_read;
};

/* The adds that completed before `event` become the initial value, except for the last one. */
static void include_adds(const struct counter_check *counter, uint32_t event, const struct call *read) {
  const struct object_calls *part = counter->part;
  struct reason *reason = counter->reason;
  total initial = counter->initial;
  bool has_last = false;
  for (uint32_t i = part->count; i-- > part->given;) {
    const struct call *add = &part->calls[i];
    if (add->numbers.amount == 0 || add->invoke > read->complete)
      continue;
    if (add->complete < event && has_last) {
      initial += add->numbers.amount;
      continue;
    }
    has_last |= add->complete < event;
    ARRAY_MAKE_ROOM(reason->operations, reason->count, reason->capacity);
    reason->operations[reason->count++] = (struct named_operation){add->operation, REASON_MADE};
  }
  bytes_append_format(&reason->initial, "%s", total_text(initial).text);
}

/* `earlier` is a final read that this one contradicts, or NULL. */
static void explain(const struct counter_check *counter, const struct call *read, struct total_range bounds,
                    const struct call *earlier) {
  struct reason *reason = counter->reason;
  reason_append(reason, "%s", invariants_level(counter->check) == CONSISTENCY_EVENTUAL ? "the final " : "");
  reason_name_contradicted(reason, (uint32_t)(read - counter->part->calls));
  reason_append(reason, " returned %s, but ", total_text(read->numbers.observed).text);
  if (earlier) {
    reason_name(reason, (uint32_t)(earlier - counter->part->calls));
    reason_append(reason, " had returned %s, and no late add explains the difference",
                  total_text(earlier->numbers.observed).text);
  } else if (bounds.low == bounds.high) {
    reason_append(reason, "the acknowledged adds give %s", total_text(bounds.low).text);
  } else if (!is_within(bounds, read->numbers.observed)) {
    reason_append(reason, "the adds allow only %s to %s", total_text(bounds.low).text,
                  total_text(bounds.high).text);
  } else {
    reason_append(reason,
                  "the acknowledged adds give %s, and no choice among the others gives the difference",
                  total_text(counter->certain).text);
  }
  include_adds(counter, (earlier ?: read)->invoke, read);
}

static bool is_possible_total(struct counter_check *counter, total value) {
  const total change = value - counter->certain;
  if (change == 0 || change == counter->optional.up + counter->optional.down)
    return true;
  if (!counter->reachable.ranges)
    counter->reachable = find_reachable(counter->part, counter->final_event,
                                        counter->certain + counter->optional.down, counter->check->budget);
  if (counter->reachable.count == 0 && counter->found.verdict == VERDICT_VALID)
    counter->found.verdict = VERDICT_UNKNOWN;
  return counter->reachable.count == 0 || is_reachable(&counter->reachable, value);
}

/* An add of unknown outcome may take effect between two final reads, but it cannot be undone. */
static const struct call *find_contradicted(const struct counter_check *counter, const struct open_read *open,
                                            total value) {
  if (open->highest && value - open->highest->numbers.observed < counter->optional.down)
    return open->highest;
  return open->lowest && value - open->lowest->numbers.observed > counter->optional.up ? open->lowest : NULL;
}

static void remember_final(struct counter_check *counter, const struct call *read) {
  struct open_read *now = &counter->now;
  counter->has_right_read = true;
  if (!now->lowest || read->numbers.observed < now->lowest->numbers.observed)
    now->lowest = read;
  if (!now->highest || read->numbers.observed > now->highest->numbers.observed)
    now->highest = read;
  if (now->lowest != now->highest)
    invariants_warn(counter->check, read,
                    "the final reads differ, so convergence is not confirmed; an add of unknown outcome may "
                    "have taken effect between them");
}

/* With negative amounts, a wrong total does not show whether an add is missing or was repeated. */
static enum anomaly name_of(const struct counter_check *counter, total value, struct total_range bounds) {
  if (counter->begun.down < 0 || value >= bounds.low)
    return ANOMALY_WRONG_TOTAL;
  return invariants_level(counter->check) == CONSISTENCY_EVENTUAL ? ANOMALY_LOST_WRITE : ANOMALY_WRONG_TOTAL;
}

static void complete_read(struct counter_check *counter, const struct open_read *open) {
  const struct call *read = &counter->part->calls[open->call], *earlier = NULL;
  const total value = read->numbers.observed, initial = counter->initial;
  const struct sums begun = counter->begun;
  counter->check->counts.reads++;
  if (!open->is_judged) {
    if (!is_within((struct total_range){initial + begun.down, initial + begun.up}, value))
      invariants_warn(counter->check, read,
                      "no delay explains the total that this read returned, but only final reads are judged");
    return;
  }
  const struct total_range bounds = {initial + open->completed.up + begun.down,
                                     initial + begun.up + open->completed.down};
  bool is_right = is_within(bounds, value);
  if (is_right && invariants_level(counter->check) == CONSISTENCY_EVENTUAL) {
    earlier = find_contradicted(counter, open, value);
    is_right = !earlier && is_possible_total(counter, value);
    if (is_right)
      remember_final(counter, read);
  }
  counter->check->counts.wrong_reads += !is_right;
  if (counter->found.verdict == VERDICT_VACUOUS)
    counter->found.verdict = VERDICT_VALID;
  if (is_right || counter->found.verdict == VERDICT_INVALID)
    return;
  counter->found = (struct part_verdict){VERDICT_INVALID, name_of(counter, value, bounds)};
  if (counter->reason)
    explain(counter, read, bounds, earlier);
}

/* Visits the invocations and the completions in their order. */
static void take_events(struct counter_check *counter) {
  const struct object_calls *part = counter->part;
  const struct final_reads *finals = &counter->check->finals;
  uint32_t count, *ends = calls_by_completion(part, &count), next = part->given, next_final = 0;
  uint32_t *slots = xmalloc(part->count * sizeof *slots), open_count = 0; /* A read's place in `open` */
  struct open_read *open = xmalloc(part->count * sizeof *open);
  for (const uint32_t *end = ends; end < ends + count; end++) {
    for (; next < part->count && part->calls[next].invoke < part->calls[*end].complete; next++) {
      counter->begun = sums_with(counter->begun, &part->calls[next]);
      if (part->calls[next].effect != EFFECT_NONE || part->calls[next].outcome != OUTCOME_OK)
        continue;
      const bool is_final = next_final < finals->count && finals->calls[next_final] == next;
      next_final += is_final;
      counter->now.call = next;
      counter->now.is_judged = is_final || invariants_level(counter->check) == CONSISTENCY_BOUNDS;
      slots[next] = open_count;
      open[open_count++] = counter->now;
    }
    counter->now.completed = sums_with(counter->now.completed, &part->calls[*end]);
    if (part->calls[*end].effect == EFFECT_NONE) {
      assert(open_count > 0);
      struct open_read *read = &open[slots[*end]];
      complete_read(counter, read);
      *read = open[--open_count];
      slots[read->call] = slots[*end];
    }
  }
  free(open);
  free(slots);
  free(ends);
}

struct part_verdict check_counter_reads(struct invariant_check *check, const struct object_calls *part,
                                        struct reason *reason) {
  struct counter_check counter = {check, part, reason, {VERDICT_VACUOUS}};
  counter.initial = part->given > 0 ? part->calls[0].numbers.amount : 0;
  if (check->finals.count > 0) {
    counter.found.verdict = VERDICT_VALID;
    counter.final_event = part->calls[check->finals.calls[0]].invoke;
    for (const struct call *call = part->calls; call < part->calls + part->count; call++)
      if (call->complete > counter.final_event)
        counter.optional = sums_with(counter.optional, call);
      else
        counter.certain += call->numbers.amount;
  }
  take_events(&counter);
  if (counter.found.verdict == VERDICT_INVALID && counter.has_right_read)
    counter.found.anomaly = ANOMALY_DIVERGENCE;
  free(counter.reachable.ranges);
  return counter.found;
}
