/* counters.c: the levels eventual and bounds for a counter. */
#include <stdlib.h>

#include "checker/objects/invariants/invariants.h"
#include "checker/objects/invariants/reachable.h"

static bool is_within(struct total_range range, total value) {
  return value >= range.low && value <= range.high;
}

/* ---- Judging the reads ---- */

/* What was certain when a read began. */
struct open_read {
  uint32_t call;
  bool is_judged;
  struct sums completed;
  const struct call *lowest, *highest; /* Among the final reads that had completed, or NULL */
  const struct call *peak;             /* The highest of the other reads that had completed, or NULL */
};

struct wrong_read {
  const struct call *read, *earlier; /* `earlier` is a read that it contradicts, or NULL. */
  struct total_range bounds;
  bool is_early; /* It is not final, but no delay explains it. */
};

struct counter_check {
  struct invariant_check *check;
  const struct object_calls *part;
  enum verdict verdict;
  struct wrong_read wrong; /* The first to complete */
  total initial;
  struct sums begun;
  struct open_read now;
  /* For the level eventual: the adds that had and had not completed when the first final read began */
  uint32_t final_event;
  total certain;
  struct sums optional;
  struct reachable reachable; /* Computed on first use */
  const struct call *top;     /* The highest final read */
};

static bool is_possible_total(struct counter_check *counter, total value) {
  const total change = value - counter->certain;
  if (change == 0 || change == counter->optional.up + counter->optional.down)
    return true;
  if (!counter->reachable.ranges)
    counter->reachable = reachable_find(counter->part, counter->final_event,
                                        counter->certain + counter->optional.down, counter->check->budget);
  if (counter->reachable.count == 0 && counter->verdict == VERDICT_VALID)
    counter->verdict = VERDICT_UNKNOWN;
  return counter->reachable.count == 0 || reachable_has(&counter->reachable, value);
}

/* An add of unknown outcome may take effect between two final reads, but not after a read has shown it. */
static const struct call *find_contradicted(const struct counter_check *counter, const struct open_read *open,
                                            total value) {
  if (open->peak && counter->begun.down == 0 && value < open->peak->numbers.observed)
    return open->peak;
  if (open->highest && value - open->highest->numbers.observed < counter->optional.down)
    return open->highest;
  return open->lowest && value - open->lowest->numbers.observed > counter->optional.up ? open->lowest : NULL;
}

static void remember_final(struct counter_check *counter, const struct call *read) {
  struct open_read *now = &counter->now;
  if (!now->lowest || read->numbers.observed < now->lowest->numbers.observed)
    now->lowest = read;
  if (!now->highest || read->numbers.observed > now->highest->numbers.observed)
    now->highest = read;
  if (now->lowest != now->highest)
    invariants_warn(counter->check, WARNING_UNCONFIRMED_CONVERGENCE, read,
                    "the final reads differ, so convergence is not confirmed; an add of unknown outcome may "
                    "have taken effect between them");
}

static void refute(struct counter_check *counter, struct wrong_read wrong) {
  counter->check->counts.wrong_reads++;
  if (counter->verdict == VERDICT_INVALID)
    return;
  counter->verdict = VERDICT_INVALID;
  counter->wrong = wrong;
}

static void complete_read(struct counter_check *counter, const struct open_read *open) {
  const struct call *read = &counter->part->calls[open->call], *earlier = NULL;
  const total value = read->numbers.observed, initial = counter->initial;
  const struct sums begun = counter->begun;
  counter->check->counts.reads++;
  if (!open->is_judged) {
    /* It may lack any add, but it cannot show one that had not begun. */
    const struct total_range delayed = {initial + begun.down, initial + begun.up};
    if (!is_within(delayed, value))
      refute(counter, (struct wrong_read){read, NULL, delayed, true});
    else if (!counter->now.peak || value > counter->now.peak->numbers.observed)
      counter->now.peak = read;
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
  if (counter->verdict == VERDICT_VACUOUS)
    counter->verdict = VERDICT_VALID;
  if (!is_right)
    refute(counter, (struct wrong_read){read, earlier, bounds});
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

/* ---- Explaining ---- */

static enum anomaly anomaly_of(const struct counter_check *counter) {
  if (counter->verdict != VERDICT_INVALID)
    return ANOMALY_NONE;
  if (counter->wrong.is_early)
    return ANOMALY_WRONG_TOTAL;
  if (counter->now.highest) /* Another final read is right. */
    return ANOMALY_DIVERGENCE;
  /* With negative amounts, a low total may also be due to a repeated add. */
  const bool lacks_add =
      counter->begun.down == 0 && counter->wrong.read->numbers.observed < counter->wrong.bounds.low;
  return lacks_add && counter->top ? ANOMALY_LOST_WRITE : ANOMALY_WRONG_TOTAL;
}

/* The adds that completed before the named reads become the initial value, except for the last one. */
static void include_adds(const struct counter_check *counter, struct reason *reason) {
  const struct object_calls *part = counter->part;
  uint32_t since = NO_EVENT, until = 0;
  for (uint32_t i = 0; i < reason->count; i++) {
    const struct operation *read = &reason->history->operations[reason->operations[i].operation];
    since = read->invoke_event < since ? read->invoke_event : since;
    until = read->complete_event > until ? read->complete_event : until;
  }
  total initial = counter->initial;
  bool has_last = false;
  for (uint32_t i = part->count; i-- > part->given;) {
    const struct call *add = &part->calls[i];
    if (add->numbers.amount == 0 || add->invoke > until)
      continue;
    if (add->complete < since && has_last) {
      initial += add->numbers.amount;
      continue;
    }
    has_last |= add->complete < since;
    ARRAY_MAKE_ROOM(reason->operations, reason->count, reason->capacity);
    reason->operations[reason->count++] = (struct named_operation){add->operation, REASON_MADE};
  }
  bytes_append_format(&reason->initial, "%s", total_text(initial).text);
  if (initial != 0)
    reason_append(reason, "\nThe counter is %s before the adds that are shown.", total_text(initial).text);
}

static void name_read(struct reason *reason, const char *before, const struct call *read,
                      enum reason_role role) {
  reason_append(reason, "%s", before);
  reason_name_as(reason, (uint32_t)(read - reason->part->calls), role);
  reason_append(reason, " returned %s", total_text(read->numbers.observed).text);
}

static void explain(const struct counter_check *counter, struct reason *reason) {
  const struct wrong_read wrong = counter->wrong;
  if (wrong.is_early) {
    name_read(reason, "", wrong.read, REASON_CONTRADICTED);
    reason_append(reason, ", which no delay explains: the adds that had begun allow only %s to %s",
                  total_text(wrong.bounds.low).text, total_text(wrong.bounds.high).text);
    include_adds(counter, reason);
    return;
  }
  const struct call *other = wrong.earlier ? counter->top : counter->now.highest;
  name_read(reason, counter->top ? "the final " : "", wrong.read, REASON_CONTRADICTED);
  if (wrong.earlier)
    name_read(reason, ", which no late add explains after ", wrong.earlier, REASON_SHOWED);
  else if (wrong.bounds.low == wrong.bounds.high)
    reason_append(reason, ", but the acknowledged adds give %s", total_text(wrong.bounds.low).text);
  else if (!is_within(wrong.bounds, wrong.read->numbers.observed))
    reason_append(reason, ", but the adds allow only %s to %s", total_text(wrong.bounds.low).text,
                  total_text(wrong.bounds.high).text);
  else
    reason_append(reason,
                  ", but the acknowledged adds give %s, and no choice among the others gives the difference",
                  total_text(counter->certain).text);
  if (other && other != wrong.earlier && other != wrong.read)
    name_read(reason, "; the final ", other, REASON_SHOWED);
  include_adds(counter, reason);
}

struct part_verdict check_counter_reads(struct invariant_check *check, const struct object_calls *part,
                                        struct reason *reason) {
  struct counter_check counter = {check, part, VERDICT_VACUOUS};
  counter.initial = part->given > 0 ? part->calls[0].numbers.amount : 0;
  if (check->finals.count > 0) {
    counter.verdict = VERDICT_VALID;
    counter.final_event = part->calls[check->finals.calls[0]].invoke;
    for (const struct call *call = part->calls; call < part->calls + part->count; call++)
      if (call->complete > counter.final_event)
        counter.optional = sums_with(counter.optional, call);
      else
        counter.certain += call->numbers.amount;
  }
  for (uint32_t i = 0; i < check->finals.count; i++) {
    const struct call *read = &part->calls[check->finals.calls[i]];
    counter.top = !counter.top || read->numbers.observed > counter.top->numbers.observed ? read : counter.top;
  }
  take_events(&counter);
  free(counter.reachable.ranges);
  if (reason && counter.verdict == VERDICT_INVALID)
    explain(&counter, reason);
  return (struct part_verdict){counter.verdict, anomaly_of(&counter)};
}
