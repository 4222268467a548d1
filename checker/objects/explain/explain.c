#include "checker/objects/explain/explain.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "checker/objects/collections/collections.h"
#include "checker/objects/explain/culprit.h"
#include "checker/objects/explain/subset.h"
#include "checker/objects/reduce.h"

/* Time limit for confirming a reason, in addition to the time for finding it. */
#define CONFIRM_TIME_NS (3 * NS_PER_S)
/* Extra time for the searches that locate the culprit of a window or a front. */
#define WINDOW_TIME_NS (5 * NS_PER_S)
/* Maximum number of calls that a list in the sentence spells out. */
#define NAMED_MAX 12u
#define PROOF_MAX 50u /* Maximum number of operations in a readable proof */

static struct reason begin(const struct reason *like, const struct object_calls *part) {
  return (struct reason){.model = like->model, .history = like->history, .part = part, .stuck = NONE};
}

void reason_clear(struct reason *reason) {
  bytes_clear(&reason->text);
  reason->count = 0;
  reason->kind = REASON_BY_SEARCH;
  reason->subject = (struct reason_subject){0};
}

void reason_free(struct reason *reason) {
  bytes_free(&reason->text);
  bytes_free(&reason->initial);
  free(reason->operations);
  *reason = (struct reason){0};
}

static bool is_same(const struct reason *a, const struct reason *b) {
  return a->count == b->count && a->text.size == b->text.size &&
         memcmp(a->text.data, b->text.data, a->text.size) == 0;
}

static struct object_calls part_of_reason(const struct reason *reason) {
  bool *keep = xcalloc(reason->part->count + (size_t)1, sizeof *keep);
  subset_mark_named(reason, keep);
  const struct object_calls part = subset_make(reason->part, keep);
  free(keep);
  return part;
}

void reason_name_all(struct reason *reason, const bool *keep,
                     void (*append_detail)(void *context, uint32_t call), void *context) {
  const struct object_calls *part = reason->part;
  const uint32_t count = subset_count(part, keep);
  uint32_t named = 0;
  for (uint32_t first = part->given, end; first < part->count; first = end) {
    end = subset_operation_end(part, first);
    if (!memchr(keep + first, true, end - first))
      continue;
    if (named > 0 && named < NAMED_MAX)
      reason_append(reason, named + 1 == count ? " and " : ", ");
    const size_t size = reason->text.size;
    reason_name(reason, first);
    if (append_detail && named < NAMED_MAX)
      append_detail(context, first);
    if (named++ >= NAMED_MAX)
      reason->text.size = size;
  }
  if (count > NAMED_MAX)
    reason_append(reason, " and %" PRIu32 " more", count - NAMED_MAX);
}

static int compare_operations(const void *a, const void *b) {
  const struct named_operation *x = a, *y = b;
  return COMPARE(x->operation, y->operation);
}

void reason_sort(struct reason *reason) {
  if (reason->count > 0)
    qsort(reason->operations, reason->count, sizeof *reason->operations, compare_operations);
}

/* Returns true if the part provably has no linearization; false if it has one or the budget runs out. */
static bool has_no_order(const struct object_model *model, struct object_calls *part, int64_t deadline_ns,
                         uint32_t *stuck) {
  return subset_search(model, part, deadline_ns, stuck) == ORDER_NONE;
}

/* ---- Short reasons ---- */

/* Returns true if the kept calls alone give the same reason. */
static bool gives_same_reason(const struct reason *reason, const bool *keep) {
  struct object_calls part = subset_make(reason->part, keep);
  const bool same = subset_gives_reason(reason, &part);
  free(part.calls);
  return same;
}

/* Returns true for a plain write: a completed mutation whose result does not depend on the state and so needs
 * no explanation. */
static bool is_plain(const struct call *call) {
  return call->effect >= EFFECT_BLIND && call->complete != NO_EVENT;
}

/* The search for supporting calls: a small set of calls that, with the named ones, satisfies `is_enough`. */
struct support {
  const struct reason *reason;
  bool (*is_enough)(const struct support *support);
  bool *named, *keep;
  uint32_t *list;        /* The calls that may be dropped */
  bool plain_too;        /* True if plain writes (see is_plain()) may be dropped too */
  uint32_t contradicted; /* Index of the contradicted call */
  bool is_whole; /* True if the kept calls must also be linearizable once the contradicted call is left out */
  int64_t deadline_ns;
};

static bool explains_others(const struct support *support) {
  const struct object_calls *part = support->reason->part;
  const bool named = support->keep[support->contradicted];
  support->keep[support->contradicted] = false;
  struct object_calls others = subset_make(part, support->keep);
  uint32_t stuck;
  const bool explains =
      subset_search(support->reason->model, &others, support->deadline_ns, &stuck) == ORDER_FOUND;
  support->keep[support->contradicted] = named;
  free(others.calls);
  return explains;
}

static bool gives_full_reason(const struct support *support) {
  return gives_same_reason(support->reason, support->keep) &&
         (!support->is_whole || explains_others(support));
}

static uint32_t list_optional(void *context) {
  struct support *support = context;
  const struct object_calls *part = support->reason->part;
  uint32_t count = 0;
  for (uint32_t i = part->given; i < part->count; i++)
    if (support->keep[i] && !support->named[i] && (support->plain_too || !is_plain(&part->calls[i])))
      support->list[count++] = i;
  return count;
}

static void set_kept(const struct support *support, uint32_t first, uint32_t end, bool kept) {
  for (uint32_t i = first; i < end; i++)
    support->keep[support->list[i]] = kept;
}

static bool leave_out(void *context, uint32_t first, uint32_t end) {
  struct support *support = context;
  if (time_running_ns() >= support->deadline_ns)
    return false;
  set_kept(support, first, end, false);
  const bool enough = support->is_enough(support);
  if (!enough)
    set_kept(support, first, end, true);
  return enough;
}

static const struct ddmin_ops reduction = {list_optional, leave_out};

static struct support support_make(struct region *memory, const struct reason *reason,
                                   bool (*is_enough)(const struct support *support), int64_t deadline_ns) {
  const uint32_t count = reason->part->count;
  return (struct support){.reason = reason,
                          .is_enough = is_enough,
                          .named = region_take(memory, count),
                          .keep = region_take(memory, count),
                          .list = region_take(memory, count * sizeof(uint32_t)),
                          .deadline_ns = deadline_ns};
}

/* Keeps the named calls, and those mutations among the first `count` calls whose index is within `distance`
 * of a named call. If `plain_only` is set, the mutations must be plain writes. */
static void keep_near(const struct support *support, uint32_t count, uint32_t distance, bool plain_only) {
  const struct object_calls *part = support->reason->part;
  uint32_t before = NONE, after = 0; /* The nearest named calls on either side; `after` is advanced lazily */
  for (uint32_t i = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    for (after = after < i ? i : after; after < part->count && !support->named[after];)
      after++;
    before = support->named[i] ? i : before;
    const bool near =
        (before != NONE && i - before <= distance) || (after < part->count && after - i <= distance);
    support->keep[i] = support->named[i] ||
                       (i < count && near && (plain_only ? is_plain(call) : call->effect != EFFECT_NONE));
  }
}

/* Returns the index of the contradicted call, and sets `earlier` to the number of calls invoked before it
 * completed. */
static uint32_t find_contradicted(const struct reason *reason, uint32_t *earlier) {
  const struct object_calls *part = reason->part;
  const uint32_t place = subset_find_blamed(reason, part);
  for (*earlier = place;
       *earlier < part->count && part->calls[*earlier].invoke < part->calls[place].complete;)
    ++*earlier;
  return place;
}

/* Keeps more and more nearby calls until they suffice. Returns false if they never do. */
static bool find_support(struct support *support, uint32_t count) {
  for (uint32_t distance = 0;; distance = distance ? 4 * distance : 4) {
    for (int plain_only = 1; plain_only >= 0; plain_only--) {
      keep_near(support, count, distance, plain_only);
      if (support->is_enough(support))
        return true;
    }
    if (distance >= support->reason->part->count || time_running_ns() > support->deadline_ns)
      return false;
  }
}

/* Returns true if a named or kept call other than the contradicted one has a result that depends on the
 * state. */
static bool has_other_answers(const struct support *support) {
  const struct object_calls *part = support->reason->part;
  for (uint32_t i = part->given; i < part->count; i++)
    if ((support->named[i] || support->keep[i]) && part->calls[i].effect < EFFECT_BLIND &&
        part->calls[i].complete != NO_EVENT &&
        part->calls[i].operation != part->calls[support->contradicted].operation)
      return true;
  return false;
}

/* Returns true if a named operation other than the contradicted one has a result that takes too many calls to
 * explain: many values, a long appended string or a high version. */
static bool names_long_answer(const struct support *support) {
  const struct object_calls *part = support->reason->part;
  const enum contents contents = support->reason->model->contents;
  for (uint32_t i = part->given; i < part->count; i++) {
    if (!support->named[i] || i == support->contradicted)
      continue;
    const struct value output = part->calls[i].output;
    uint32_t version;
    if ((contents == CONTENTS_LIST &&
         subset_operation_end(part, i) - i + atoms_length(part->atoms, output) > NAMED_MAX) ||
        (contents == CONTENTS_TEXT && part->calls[i].effect == EFFECT_NONE &&
         atoms_text(part->atoms, output.atom).size > PLAIN_BYTES) ||
        (contents == CONTENTS_VERSIONED && atoms_length(part->atoms, output) == 2 &&
         read_version(part->atoms, atoms_items(part->atoms, output)[0], &version) && version > NAMED_MAX))
      return true;
  }
  return false;
}

/* Adds supporting calls. Checked alone, the named calls may look wrong for a different reason, such as a read
 * whose write is missing. So the writes that explain their results are added, preferring plain writes. */
static void add_support(struct reason *reason, int64_t deadline_ns) {
  const struct object_calls *part = reason->part;
  struct region memory = {0};
  struct support support = support_make(&memory, reason, gives_full_reason, deadline_ns);
  uint32_t earlier;
  support.contradicted = find_contradicted(reason, &earlier);
  subset_mark_named(reason, support.named);
  support.is_whole = !names_long_answer(&support);
  if (!find_support(&support, earlier)) {
    support.is_whole = false;
    if (!find_support(&support, part->count))
      memset(support.keep, true, part->count);
  }
  ddmin(&reduction, &support);
  support.plain_too = true;
  ddmin(&reduction, &support);
  for (uint32_t i = 0; i < part->count; i++)
    support.keep[i] &= !support.named[i];
  const uint32_t count = subset_count(part, support.keep);
  const bool explains = support.is_whole && has_other_answers(&support);
  if (count > 0 && explains) {
    reason_append(reason, "; ");
    reason_name_all(reason, support.keep, NULL, NULL);
    reason_append(reason, count > 1 ? " explain the other results" : " explains the other results");
  } else if (count > 0) {
    reason_append(reason, count > 1 ? "; there were also " : "; there was also ");
    reason_name_all(reason, support.keep, NULL, NULL);
  }
  region_free(&memory);
}

/* Looks for a short reason, and accepts it only if its own calls have no linearization. */
static bool find_short(struct reason *reason, int64_t deadline_ns) {
  if (!reason->model->explain || !reason->model->explain(reason))
    return false;
  reason->kind = REASON_SHORT;
  reason->claim_size = reason->text.size;
  add_support(reason, deadline_ns);
  reason_sort(reason);
  uint32_t stuck;
  struct object_calls alone = part_of_reason(reason);
  const bool proved = has_no_order(reason->model, &alone, time_running_ns() + NS_PER_S, &stuck);
  free(alone.calls);
  if (!proved)
    reason_clear(reason);
  return proved;
}

/* ---- Reasons found by search ---- */

/* Returns true if the kept calls have a short reason, which would be misleading because the whole part has
 * none. */
static bool would_mislead(const struct reason *reason, const bool *keep) {
  struct object_calls part = subset_make(reason->part, keep);
  struct reason alone = begin(reason, &part);
  const bool is_short = reason->model->explain && reason->model->explain(&alone);
  reason_free(&alone);
  free(part.calls);
  return is_short;
}

static bool is_not_misleading(const struct support *support) {
  return !would_mislead(support->reason, support->keep);
}

/* Adds calls that the proof does not need, but without which it would suggest a wrong short reason. */
static void keep_needed(const struct reason *reason, bool *keep, int64_t deadline_ns) {
  const struct object_calls *part = reason->part;
  struct region memory = {0};
  struct support support = support_make(&memory, reason, is_not_misleading, deadline_ns);
  for (uint32_t i = part->given; i < part->count; i++) {
    support.named[i] = keep[i];
    support.keep[i] = keep[i] || part->calls[i].effect != EFFECT_NONE;
  }
  support.plain_too = true;
  ddmin(&reduction, &support);
  memcpy(keep + part->given, support.keep + part->given, part->count - part->given);
  region_free(&memory);
}

/* Returns true if `call` is a better culprit than `than`. A call with a state-dependent result is preferred,
 * then a later one. */
static bool is_better_culprit(const struct object_calls *part, uint32_t call, uint32_t than) {
  if (than == NONE)
    return true;
  const bool call_observes = part->calls[call].effect < EFFECT_BLIND,
             other_observes = part->calls[than].effect < EFFECT_BLIND;
  return call_observes != other_observes ? call_observes
                                         : part->calls[call].complete > part->calls[than].complete;
}

static void append_result(struct reason *reason, uint32_t at) {
  const struct call *call = &reason->part->calls[at];
  if (call->outcome == OUTCOME_FAIL) {
    reason_append(reason, " failed");
    if (reason->model->entry->kind == OBJECT_DIRECTORY)
      reason_append(reason, " with %s", reason->model->entry->functions[call->function].errors[call->error]);
  } else if (reason->model->contents == CONTENTS_LIST && call->effect == EFFECT_ANY &&
             call->output.atom == ATOM_NULL) {
    reason_append(reason, " returned nothing");
  } else if (call->effect == EFFECT_NONE || call_report(call) != REPORT_NONE ||
             (call->output.atom != ATOM_NULL && call->output.atom != call->input.atom)) {
    reason_append(reason, " returned ");
    reason_value(reason, call->output.atom);
  } else {
    reason_append(reason, " succeeded");
  }
}

void reason_describe(struct reason *reason, uint32_t last, bool *keep) {
  const struct object_calls *part = reason->part;
  for (uint32_t i = part->given; i < part->count; i++)
    keep[i] &= part->calls[i].operation != part->calls[last].operation;
  reason_name_contradicted(reason, last);
  append_result(reason, last);
  reason_append(reason, subset_count(part, keep) > 0 ? ", which cannot be linearized with "
                                                     : ", which is impossible");
  reason_name_all(reason, keep, NULL, NULL);
  reason_sort(reason);
}

static void describe_calls(struct reason *reason, bool *keep) {
  const struct object_calls *part = reason->part;
  uint32_t last = NONE;
  for (uint32_t i = part->given; i < part->count; i++)
    if (keep[i] && part->calls[i].complete != NO_EVENT && is_better_culprit(part, i, last))
      last = i;
  reason_describe(reason, last, keep);
}

static void find_by_search(struct reason *reason, uint32_t stuck, int64_t deadline_ns) {
  const struct object_calls *part = reason->part;
  const int64_t now_ns = time_running_ns();
  bool *example = xcalloc(part->count + (size_t)1, sizeof *example);
  bool *proof = xcalloc(part->count + (size_t)1, sizeof *proof);
  const bool has_example =
      reduce_to_example(reason->model, part, stuck, now_ns + (deadline_ns - now_ns) / 2, example) &&
      !would_mislead(reason, example);
  reduce_to_proof(reason->model, part, stuck, deadline_ns, proof);
  keep_needed(reason, proof, deadline_ns);
  describe_calls(reason,
                 has_example && subset_count(part, example) < subset_count(part, proof) ? example : proof);
  free(example);
  free(proof);
}

/* ---- Registers and keys ---- */

static bool is_example(const struct support *support) {
  struct object_calls part = subset_make(support->reason->part, support->keep);
  uint32_t stuck;
  const bool fails = has_no_order(support->reason->model, &part, support->deadline_ns, &stuck);
  free(part.calls);
  return fails && is_not_misleading(support) && explains_others(support);
}

/* Keeps the culprit, the calls of the linearization `before` from position `first` on, and the mutations
 * outside `before` that began before the culprit completed. Of those mutations, the completed ones whose
 * result depends on the state are kept only if `with_answers` is set. */
static void keep_suffix(const struct support *support, const struct order *before, uint32_t first,
                        bool with_answers) {
  const struct object_calls *part = support->reason->part;
  const uint32_t now = part->calls[support->contradicted].complete;
  for (uint32_t i = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    support->keep[i] = call->invoke < now && call->effect != EFFECT_NONE &&
                       (with_answers || call->effect != EFFECT_ANY || call->complete == NO_EVENT);
  }
  for (uint32_t i = 0; i < before->count; i++)
    support->keep[before->calls[i]] = i >= first;
  support->keep[support->contradicted] = true;
}

/* A suffix of a linearization that starts with an overwrite is itself a linearization. So this looks for an
 * example in growing suffixes of `before` instead of in the whole history. */
static bool find_in_suffix(struct reason *reason, const struct order *before, int64_t deadline_ns) {
  const struct object_calls *part = reason->part;
  struct region memory = {0};
  struct support support = support_make(&memory, reason, is_example, deadline_ns);
  support.contradicted = reason->stuck;
  support.named[reason->stuck] = support.plain_too = true;
  bool found = false;
  for (uint32_t size = 4, first = NONE; !found && first > 0 && time_running_ns() < deadline_ns; size *= 2) {
    first = before->count > size ? before->count - size : 0;
    while (first > 0 && part->calls[before->calls[first]].effect != EFFECT_OVERWRITE)
      first--;
    for (int with_answers = 0; !found && with_answers < 2; with_answers++) {
      keep_suffix(&support, before, first, with_answers);
      found = is_example(&support);
    }
  }
  if (found) {
    ddmin(&reduction, &support);
    describe_calls(reason, support.keep);
  }
  region_free(&memory);
  return found;
}

/* Locates the culprit exactly and explains it. The zone check and the search look ahead, so `stuck` is only
 * approximate. */
static bool find_at_culprit(struct reason *reason, uint32_t *stuck, int64_t deadline_ns) {
  struct order before;
  reason->stuck = *stuck =
      find_first_unexplained(reason->model, reason->part, *stuck, false, deadline_ns, &before);
  const bool found =
      find_short(reason, deadline_ns) || (before.calls && find_in_suffix(reason, &before, deadline_ns));
  free(before.calls);
  return found;
}

/* ---- Entry points ---- */

static void find_reason(struct reason *reason, uint32_t stuck, bool tries_front, int64_t deadline_ns) {
  if (find_short(reason, deadline_ns) ||
      (reason->model->find_order && find_at_culprit(reason, &stuck, deadline_ns)))
    return;
  if (explain_by_values(reason, deadline_ns)) {
    reason->kind = REASON_BY_VALUES;
    reason_sort(reason);
  } else if (!tries_front || !explain_by_front(reason, stuck, deadline_ns + WINDOW_TIME_NS)) {
    find_by_search(reason, stuck, deadline_ns);
  }
}

struct object_calls calls_with_events(const struct object_model *model, const struct object_calls *part) {
  struct object_calls copy = *part;
  const uint32_t events = 2 * part->given;
  copy.calls = xmalloc((part->count + (size_t)1) * sizeof *copy.calls);
  memcpy(copy.calls, part->calls, part->count * sizeof *copy.calls);
  for (uint32_t i = 0; i < part->count; i++) {
    struct call *call = &copy.calls[i];
    if (i < part->given) {
      call->invoke = 2 * i;
      call->complete = 2 * i + 1;
      call->effect = EFFECT_ANY;
      if (model->entry->functions)
        call->effect = model->entry->functions[call->function].effect;
    } else {
      call->invoke += events;
      call->complete += call->complete == NO_EVENT ? 0 : events;
    }
  }
  return copy;
}

/* Returns whether a short reason that was found in a subset is also found among all mutations of the part. */
static bool holds_for_all_mutations(const struct reason *reason) {
  const struct object_calls *part = reason->part;
  bool *keep = xmalloc(part->count + (size_t)1);
  for (uint32_t i = 0; i < part->count; i++)
    keep[i] = part->calls[i].effect != EFFECT_NONE;
  subset_mark_named(reason, keep);
  const bool holds = gives_same_reason(reason, keep);
  free(keep);
  return holds;
}

/* Returns whether `again`, which was found in the counterexample alone, may replace the reason. A short
 * reason claims that something did not happen, which a subset cannot show. */
static bool may_replace(const struct reason *reason, const struct reason *again) {
  if (again->kind != REASON_SHORT)
    return reason->kind != REASON_SHORT;
  if (reason->kind != REASON_SHORT)
    return holds_for_all_mutations(again);
  return again->claim_size == reason->claim_size &&
         memcmp(again->text.data, reason->text.data, reason->claim_size) == 0;
}

/* Replaces an unconfirmed reason with a proof, which needs no confirmation. Returns false, and changes
 * nothing, if the proof is too long to read. */
static bool replace_by_proof(struct reason *reason, uint32_t stuck, int64_t deadline_ns) {
  bool *proof = xcalloc(reason->part->count + (size_t)1, sizeof *proof);
  reduce_to_proof(reason->model, reason->part, stuck, deadline_ns, proof);
  keep_needed(reason, proof, deadline_ns);
  const bool is_short = subset_count(reason->part, proof) <= PROOF_MAX;
  if (is_short) {
    reason_clear(reason);
    describe_calls(reason, proof);
  }
  free(proof);
  return is_short;
}

/* Withdraws an unconfirmed reason. All calls of the part become the counterexample. */
static void withdraw(struct reason *reason) {
  const struct object_calls *part = reason->part;
  uint32_t earlier;
  const uint32_t suspect = part->calls[find_contradicted(reason, &earlier)].operation;
  reason_clear(reason);
  reason->capacity = part->count;
  reason->operations = xrealloc(reason->operations, part->count * sizeof *reason->operations);
  for (uint32_t i = part->given; i < part->count; i = subset_operation_end(part, i)) {
    const struct call *call = &part->calls[i];
    const enum reason_role role = call->effect == EFFECT_NONE ? REASON_SHOWED : REASON_CHANGED;
    reason->operations[reason->count++] =
        (struct named_operation){call->operation, call->operation == suspect ? REASON_CONTRADICTED : role};
  }
  reason_append(reason, NO_SHORT_REASON "; the counterexample has all operations on the object");
}

static void explain_by_subset(struct reason *reason, uint32_t stuck, int64_t deadline_ns) {
  const struct object_model *model = reason->model;
  const struct object_calls *all = reason->part;
  const bool confirms = time_running_ns() < deadline_ns;
  const bool tries_front = confirms && stuck > PROOF_MAX; /* A proof would name most calls before `stuck`. */
  find_reason(reason, stuck, tries_front, deadline_ns);
  if (reason->kind == REASON_BY_FRONT) /* The search of the whole prefix has confirmed its culprit. */
    return;
  for (bool same = false; !same;) { /* Checked alone, the calls that were found may reduce further. */
    struct object_calls alone = part_of_reason(reason);
    struct reason again = begin(reason, &alone);
    uint32_t stuck_alone;
    same = !has_no_order(model, &alone, deadline_ns, &stuck_alone);
    if (!same) {
      find_reason(&again, stuck_alone, false, deadline_ns);
      again.part = all;
      same = is_same(reason, &again) || !may_replace(reason, &again);
      if (reason->kind == REASON_BY_SEARCH && again.kind == REASON_BY_VALUES)
        again.kind = REASON_BY_SEARCH;
      if (!same) {
        const struct reason replaced = *reason;
        *reason = again;
        again = replaced;
      }
      reason_free(&again);
    }
    free(alone.calls);
  }
  if (confirms && !reason_confirm(reason, time_running_ns() + CONFIRM_TIME_NS) &&
      !replace_by_proof(reason, stuck, time_running_ns() + NS_PER_S) &&
      !explain_by_front(reason, stuck, time_running_ns() + NS_PER_S))
    withdraw(reason);
}

/* Reduces a set to the element of `reason->stuck`, if the elements are independent and none has a short
 * reason. The searches for a counterexample then need not rule out the other elements. */
static void isolate_element(struct reason *reason, struct object_calls *part) {
  if (reason->model->entry->kind != OBJECT_SET || set_is_read_whole(part))
    return;
  struct reason probe = *reason;
  const bool has_short_reason = reason->model->explain(&probe);
  reason_free(&probe);
  if (has_short_reason)
    return;
  const struct call stuck = part->calls[reason->stuck];
  uint32_t count = part->given;
  for (uint32_t i = part->given; i < part->count; i++)
    if (part->calls[i].input.atom == stuck.input.atom)
      part->calls[count++] = part->calls[i];
  part->count = count;
  reason->stuck = subset_find_call(part, stuck.operation);
}

void explain_calls(const struct object_model *model, const struct history *history,
                   const struct object_calls *part, uint32_t stuck, int64_t deadline_ns,
                   struct reason *reason) {
  struct object_calls all = calls_with_events(model, part);
  *reason = (struct reason){.model = model, .history = history, .part = &all, .stuck = stuck};
  isolate_element(reason, &all);
  if (!model->accumulates) {
    explain_by_subset(reason, reason->stuck, deadline_ns);
  } else if (time_running_ns() >= deadline_ns || !explain_by_window(reason, deadline_ns + WINDOW_TIME_NS)) {
    reason_name_contradicted(reason, stuck);
    withdraw(reason);
    reason_append(reason, "; the search ended at ");
    reason_name(reason, stuck);
  }
  reason_sort(reason);
  reason->part = NULL;
  free(all.calls);
}

uint32_t explain_refute(const struct object_model *model, const struct history *history,
                        const struct object_calls *part, int64_t deadline_ns) {
  struct object_calls all = calls_with_events(model, part);
  struct reason reason = {.model = model, .history = history, .part = &all, .stuck = NONE};
  uint32_t earlier, contradicted = NONE;
  if (find_short(&reason, deadline_ns))
    contradicted = find_contradicted(&reason, &earlier);
  reason_free(&reason);
  free(all.calls);
  return contradicted;
}
