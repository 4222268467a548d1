/* sets.c: the level eventual for a set that only grows.
 *
 * The time is linear in the size of the results: a read does not visit the elements that it lacks. Each
 * element instead notices that it missed the previous read when it next appears, or at the end. */
#include <stdlib.h>

#include "checker/objects/collections/collections.h"
#include "checker/objects/invariants/invariants.h"

/* Calls are numbered from 1 in invocation order here, so that 0 means none and precedes all. */
struct presence {
  uint32_t listed; /* The last read that has the element */
  uint32_t missed; /* The last read or contains that lacks it, as far as was noticed */
};

struct set_element {
  struct presence in_all, in_finals;
  uint32_t first_add, acknowledged; /* The adds that began first and that completed first */
  uint32_t first_seen, last_seen;   /* The calls with it that completed first and that began last */
  uint32_t repeated;                /* The first read that lists it twice */
  bool is_used;
};

/* In ascending order of precedence. */
enum set_flaw { SET_INTACT, SET_DUPLICATED, SET_UNEXPECTED, SET_DIVERGED, SET_LOST };

struct set_check {
  struct invariant_check *check;
  const struct object_calls *part;
  uint32_t *atoms; /* Of the elements */
  uint32_t count, capacity;
  uint32_t last_read, last_final; /* Among the reads of the whole set */
  uint32_t last_completion;       /* The latest event among the observers so far */
  int64_t usual_delay_ns;         /* The longest among the elements that reached every final read */
  bool has_stable;
  enum set_flaw worst;
  uint32_t examples[8], example_count; /* The first elements with that flaw */
};

static const struct call *call_at(const struct set_check *set, uint32_t number) {
  assert(number >= 1 && number <= set->part->count);
  return &set->part->calls[number - 1];
}

static const struct operation *operation_at(const struct set_check *set, uint32_t number) {
  assert(number > set->part->given);
  return &set->check->history->operations[call_at(set, number)->operation];
}

static uint32_t first_to_complete(const struct set_check *set, uint32_t one, uint32_t other) {
  if (one == 0 || other == 0)
    return one ?: other;
  return call_at(set, one)->complete <= call_at(set, other)->complete ? one : other;
}

/* ---- Following the elements ---- */

static inline struct set_element *element_of(struct set_check *set, uint32_t atom) {
  struct set_element *element = &set->check->elements[atom];
  if (!element->is_used) {
    element->is_used = true;
    ARRAY_MAKE_ROOM(set->atoms, set->count, set->capacity);
    set->atoms[set->count++] = atom;
  }
  return element;
}

static void notice_miss(struct presence *presence, uint32_t read) {
  if (presence->listed < read && presence->missed < read)
    presence->missed = read;
}

static void take_read(struct set_check *set, uint32_t number, bool is_final) {
  const struct call *read = call_at(set, number);
  const uint32_t *items = atoms_items(set->part->atoms, read->output);
  const bool overtakes = read->complete < set->last_completion;
  for (uint32_t i = 0, count = atoms_length(set->part->atoms, read->output); i < count; i++) {
    struct set_element *element = element_of(set, items[i]);
    if (element->in_all.listed == number && element->repeated == 0)
      element->repeated = number;
    if (overtakes || element->first_seen == 0)
      element->first_seen = first_to_complete(set, element->first_seen, number);
    notice_miss(&element->in_all, set->last_read);
    element->in_all.listed = element->last_seen = number;
    if (is_final) {
      notice_miss(&element->in_finals, set->last_final);
      element->in_finals.listed = number;
    }
  }
  set->last_read = number;
  set->last_final = is_final ? number : set->last_final;
}

static void take_contains(struct set_check *set, uint32_t number, bool is_final) {
  const struct call *call = call_at(set, number);
  struct set_element *element = element_of(set, call->input.atom);
  if (text_equal(atoms_json(set->part->atoms, call->output.atom), text_of("true"))) {
    element->first_seen = first_to_complete(set, element->first_seen, number);
    element->last_seen = number;
  } else {
    element->in_all.missed = number;
    element->in_finals.missed = is_final ? number : element->in_finals.missed;
  }
}

static void take_calls(struct set_check *set) {
  const struct final_reads *finals = &set->check->finals;
  for (uint32_t number = 1, next_final = 0; number <= set->part->count; number++) {
    const struct call *call = call_at(set, number);
    const bool is_final = next_final < finals->count && finals->calls[next_final] == number - 1;
    next_final += is_final;
    if (call->function == SET_REMOVE) {
      invariants_refuse(
          set->check, call,
          "the level eventual needs a set that only grows, because replicas may order an add and a "
          "remove in several ways; use the level stale:TIME");
    } else if (call->function == SET_ADD) {
      struct set_element *element = element_of(set, call->input.atom);
      element->first_add = element->first_add ?: number;
      if (call->outcome == OUTCOME_OK)
        element->acknowledged = first_to_complete(set, element->acknowledged, number);
    } else if (call->outcome == OUTCOME_OK) {
      (call->function == SET_READ ? take_read : take_contains)(set, number, is_final);
      set->last_completion = call->complete > set->last_completion ? call->complete : set->last_completion;
      set->check->counts.reads++;
    }
  }
}

/* ---- Judging them ---- */

/* Returns the first call to prove that the element was added, or 0. */
static uint32_t known_by(const struct set_check *set, const struct set_element *element) {
  return first_to_complete(set, element->acknowledged, element->first_seen);
}

static bool was_due(const struct set_check *set, const struct set_element *element, uint32_t read) {
  const uint32_t known = read != 0 ? known_by(set, element) : 0;
  return known != 0 && call_at(set, known)->complete <= call_at(set, read)->invoke;
}

/* Returns for how long the element had been known when the read began, or 0 if that cannot be measured. */
static int64_t age_ns(const struct set_check *set, const struct set_element *element, uint32_t read) {
  const uint32_t known = known_by(set, element);
  if (!set->check->finals.has_durations || known <= set->part->given)
    return 0;
  return operation_at(set, read)->invoke_time_ns - operation_at(set, known)->complete_time_ns;
}

static bool is_stable(const struct set_element *element) {
  return element->last_seen > element->in_all.missed;
}

static bool is_stale(const struct set_check *set, const struct set_element *element) {
  return is_stable(element) && was_due(set, element, element->in_all.missed);
}

static bool is_lost(const struct set_check *set, const struct set_element *element) {
  const struct final_reads *finals = &set->check->finals;
  return !is_stable(element) && was_due(set, element, element->in_all.missed) &&
         (!finals->are_marked || (finals->count > 0 && element->in_all.missed > finals->calls[0]));
}

/* In a test that does not wait at its end, the last reads lag as all others did. */
static bool may_be_underway(const struct set_check *set, const struct set_element *element) {
  const struct final_reads *finals = &set->check->finals;
  const uint32_t read = element->in_finals.missed;
  return !finals->are_marked && element->first_add > set->part->given &&
         age_ns(set, element, read) < set->usual_delay_ns &&
         operation_at(set, read)->invoke_time_ns - finals->quiet_since_ns < FINAL_PAUSE_NS;
}

static void count_flaw(struct set_check *set, uint32_t atom, enum set_flaw flaw, uint32_t *count) {
  ++*count;
  if (flaw > set->worst) {
    set->worst = flaw;
    set->example_count = 0;
  }
  if (flaw == set->worst && set->example_count < ARRAY_SIZE(set->examples))
    set->examples[set->example_count++] = atom;
}

static void measure_delay(struct set_check *set, const struct set_element *element) {
  struct read_counts *counts = &set->check->counts;
  const int64_t delay_ns = age_ns(set, element, element->in_all.missed);
  counts->stale++;
  if (delay_ns > counts->longest_delay_ns)
    counts->longest_delay_ns = delay_ns;
  if (delay_ns > set->usual_delay_ns && element->in_finals.missed == 0)
    set->usual_delay_ns = delay_ns;
}

static void judge_repeat(struct set_check *set, uint32_t atom) {
  const struct set_element *element = &set->check->elements[atom];
  if (element->first_add <= set->part->given ||
      !text_equal(operation_at(set, element->first_add)->arguments->function, text_of(BROADCAST_FUNCTION))) {
    count_flaw(set, atom, SET_DUPLICATED, &set->check->counts.duplicated);
    return;
  }
  set->check->counts.duplicated++;
  invariants_warn(set->check, WARNING_TOLERATED_READ, call_at(set, element->repeated),
                  "this read has a duplicate message, which Maelstrom allows; --function broadcast=add "
                  "--consistency eventual makes that a violation");
}

static void judge(struct set_check *set, uint32_t atom) {
  const struct set_element *element = &set->check->elements[atom];
  struct read_counts *counts = &set->check->counts;
  const uint32_t final_miss = element->in_finals.missed;
  if (element->first_seen != 0 && (element->first_add == 0 || call_at(set, element->first_seen)->complete <
                                                                  call_at(set, element->first_add)->invoke))
    count_flaw(set, atom, SET_UNEXPECTED, &counts->unexpected);
  if (element->first_add == 0 || known_by(set, element) == 0)
    return;
  counts->elements++;
  set->has_stable |= is_stable(element);
  if (element->repeated != 0)
    judge_repeat(set, atom);
  if (is_lost(set, element))
    count_flaw(set, atom, SET_LOST, &counts->lost);
  else if (was_due(set, element, final_miss) && !may_be_underway(set, element))
    count_flaw(set, atom, SET_DIVERGED, &counts->diverged);
  else if (!is_stable(element) || final_miss != 0)
    counts->unconfirmed++;
}

/* ---- Explaining ---- */

static void explain_miss(const struct set_check *set, uint32_t atom, struct reason *reason) {
  const struct set_element *element = &set->check->elements[atom];
  const uint32_t read = set->worst == SET_LOST ? element->in_all.missed : element->in_finals.missed;
  reason_append(reason, set->worst == SET_LOST ? "the last " : "the final ");
  reason_name_contradicted(reason, read - 1);
  reason_append(reason, " lacks ");
  reason_value(reason, atom);
  reason_append(reason, ", although ");
  if (element->acknowledged != 0 &&
      call_at(set, element->acknowledged)->complete <= call_at(set, read)->invoke) {
    reason_name_done(reason, element->acknowledged - 1, REASON_MADE, " had completed");
  } else {
    reason_name(reason, element->first_seen - 1);
    reason_append(reason, " had shown the effect of ");
    reason_name(reason, element->first_add - 1);
  }
  if (element->last_seen != 0) {
    reason_append(reason, "; the last to have it is ");
    reason_name(reason, element->last_seen - 1);
  }
}

static enum anomaly explain_unexpected(const struct set_check *set, uint32_t atom, struct reason *reason) {
  const struct set_element *element = &set->check->elements[atom];
  reason_name_contradicted(reason, element->first_seen - 1);
  reason_append(reason, " shows ");
  reason_value(reason, atom);
  const struct object_calls all = objects_with_failures(set->check->objects, reason->history, set->part);
  uint32_t add = 0;
  while (add < all.count && (all.calls[add].function != SET_ADD || all.calls[add].input.atom != atom))
    add++;
  enum anomaly anomaly = ANOMALY_UNWRITTEN_VALUE;
  if (add == all.count) {
    reason_append(reason, ", which was never added");
  } else {
    anomaly = call_is_void(&all.calls[add]) ? ANOMALY_DIRTY_READ : ANOMALY_FUTURE_READ;
    reason->part = &all;
    reason_append(reason, ", but ");
    reason_name_done(reason, add, REASON_MADE, anomaly == ANOMALY_DIRTY_READ ? " failed" : " began later");
    reason->part = set->part;
  }
  free(all.calls);
  return anomaly;
}

static enum anomaly explain(const struct set_check *set, enum anomaly anomaly, struct reason *reason) {
  const uint32_t atom = set->examples[0];
  if (set->worst == SET_UNEXPECTED) {
    anomaly = explain_unexpected(set, atom, reason);
  } else if (set->worst == SET_DUPLICATED) {
    reason_name_contradicted(reason, set->check->elements[atom].repeated - 1);
    reason_append(reason, " repeats the element of ");
    reason_name(reason, set->check->elements[atom].first_add - 1);
  } else {
    explain_miss(set, atom, reason);
  }
  for (uint32_t i = 1; i < set->example_count; i++) {
    reason_append(reason, i == 1 ? "\nMore examples: " : ", ");
    reason_value(reason, set->examples[i]);
  }
  return anomaly;
}

struct part_verdict check_set_elements(struct invariant_check *check, const struct object_calls *part,
                                       struct reason *reason) {
  static const enum anomaly anomalies[] = {[SET_DUPLICATED] = ANOMALY_DUPLICATE_WRITE,
                                           [SET_UNEXPECTED] = ANOMALY_UNWRITTEN_VALUE,
                                           [SET_DIVERGED] = ANOMALY_DIVERGENCE,
                                           [SET_LOST] = ANOMALY_LOST_WRITE};
  struct set_check set = {check, part};
  check->elements = check->elements ?: xcalloc(part->atoms->count, sizeof *check->elements);
  take_calls(&set);
  for (uint32_t i = 0; i < set.count; i++) {
    struct set_element *element = &check->elements[set.atoms[i]];
    notice_miss(&element->in_all, set.last_read);
    notice_miss(&element->in_finals, set.last_final);
    if (element->first_add != 0 && is_stale(&set, element))
      measure_delay(&set, element);
  }
  for (uint32_t i = 0; i < set.count; i++)
    judge(&set, set.atoms[i]);
  struct part_verdict found = {VERDICT_INVALID, anomalies[set.worst]};
  if (set.worst == SET_INTACT) {
    const bool lacks_finals = check->finals.count == 0 && final_reads_were_intended(&check->finals);
    found.verdict = set.has_stable && !lacks_finals ? VERDICT_VALID : VERDICT_VACUOUS;
  } else if (reason) {
    found.anomaly = explain(&set, found.anomaly, reason);
  }
  for (uint32_t i = 0; i < set.count; i++)
    check->elements[set.atoms[i]] = (struct set_element){0};
  free(set.atoms);
  return found;
}
