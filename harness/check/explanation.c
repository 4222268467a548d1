#include "harness/check/explanation.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "harness/check/explanation_context.h"
#include "harness/common/document.h"

#define OPERATIONS_MAX 30 /* Maximum number of a counterexample's operations that are shown */
#define OPERATION_TEXT_SIZE 100
#define CLAUSES_MAX 4 /* Maximum number of clauses in a sentence */

int64_t explanation_zero_ns(const struct history *history, const struct timeline *timeline) {
  if (timeline && timeline->load_began_ns != 0)
    return timeline->load_began_ns;
  return history && history->count > 0 ? history->operations[0].invoke_time_ns : 0;
}

/* Returns the k-th operation to examine: the contradicted one first, then the others. */
static size_t nth_suspect(const struct explanation_context *context, size_t k) {
  if (k == 0)
    return context->contradicted;
  return k <= context->contradicted ? k - 1 : k;
}

static int64_t end_ns(const struct operation *operation) {
  return operation->complete_event == NO_EVENT ? operation->invoke_time_ns : operation->complete_time_ns;
}

__attribute__((format(printf, 2, 3))) static void append(struct bytes *text, const char *format, ...);
static void append(struct bytes *text, const char *format, ...) {
  char part[600];
  va_list arguments;
  va_start(arguments, format);
  text_vformat(part, sizeof part, format, arguments);
  va_end(arguments);
  bytes_append(text, part, strlen(part));
}

static void append_time(struct bytes *text, const struct explanation_context *context, const char *before,
                        int64_t time_ns) {
  char time[EXPLANATION_TIME_SIZE];
  append(text, "%s%s", before, explanation_time(time_ns - context->zero_ns, time));
}

/* ---- Faults ---- */

/* Appends a fault, as in "cut off since 4.703 s (partition-stalled)" or "under clock-strobe from 3.000 s to
 * 3.500 s". */
static void append_fault(struct bytes *text, const struct explanation_context *context,
                         const struct timeline_fault *fault, int32_t node, int64_t by_ns, bool is_repeated) {
  const char *effect = is_repeated ? NULL : timeline_fault_effect(context->source->timeline, fault, node);
  const bool over = fault->healed_ns != 0 && fault->healed_ns <= by_ns;
  if (is_repeated)
    append(text, "again");
  else
    append(text, "%s%s", effect ? effect : "under ", effect ? "" : fault->name);
  append_time(text, context, over ? " from " : " since ", timeline_fault_began_ns(fault));
  if (over)
    append_time(text, context, " to ", fault->healed_ns);
  if (effect)
    append(text, " (%s)", fault->name);
}

#define NODE_FAULTS_MAX 2

/* Finds the last NODE_FAULTS_MAX faults that affected a node between two times, newest first. Returns their
 * number. */
static size_t faults_of(const struct explanation_context *context, int32_t node, int64_t from_ns,
                        int64_t by_ns, const struct timeline_fault *found[NODE_FAULTS_MAX]) {
  const struct timeline *timeline = context->source->timeline;
  size_t count = 0;
  for (size_t i = timeline ? timeline->fault_count : 0; i-- > 0 && count < NODE_FAULTS_MAX;)
    if (timeline_fault_was_on(&timeline->faults[i], from_ns, by_ns) &&
        timeline_fault_hits(timeline, &timeline->faults[i], node))
      found[count++] = &timeline->faults[i];
  return count;
}

/* Appends "n1, cut off since 4.703 s (partition-stalled)," or just "n1" if no fault affected the node between
 * the two times. */
static void append_node(struct bytes *text, const struct explanation_context *context, int32_t node,
                        int64_t from_ns, int64_t by_ns) {
  const struct timeline_fault *found[NODE_FAULTS_MAX];
  const size_t count = faults_of(context, node, from_ns, by_ns, found);
  append(text, "n%" PRId32 "%s", node, count > 0 ? ", " : "");
  for (size_t i = count; i-- > 0;) {
    append_fault(text, context, found[i], node, by_ns,
                 i + 1 < count && strcmp(found[i]->name, found[i + 1]->name) == 0);
    append(text, i > 0 ? " and " : ",");
  }
}

/* Appends ", and was cut off from 1.036 s on (partition-primary)" for the last fault that began at a
 * node after its response. Naming that fault before the response would read as if it had come first. */
static void append_later_fault(struct bytes *text, const struct explanation_context *context,
                               const struct operation *answer, int64_t by_ns) {
  const struct timeline_fault *found[NODE_FAULTS_MAX];
  if (faults_of(context, answer->node, answer->complete_time_ns, by_ns, found) == 0 ||
      timeline_fault_began_ns(found[0]) <= answer->complete_time_ns)
    return;
  const char *effect = timeline_fault_effect(context->source->timeline, found[0], answer->node);
  append(text, ", and was %s%s", effect ?: "under ", effect ? "" : found[0]->name);
  append_time(text, context, " from ", timeline_fault_began_ns(found[0]));
  if (found[0]->healed_ns != 0 && found[0]->healed_ns <= by_ns)
    append_time(text, context, " to ", found[0]->healed_ns);
  else
    append(text, " on");
  if (effect)
    append(text, " (%s)", found[0]->name);
}

/* ---- JSON members, which repeat the facts of the sentence ---- */

static void set_time(json_t *object, const struct explanation_context *context, const char *member,
                     int64_t time_ns) {
  json_object_set_new(object, member, json_integer((json_int_t)(time_ns - context->zero_ns)));
}

static void set_period(json_t *object, const struct explanation_context *context,
                       const struct timeline_fault *fault) {
  set_time(object, context, "from_ns", fault->installed_ns);
  if (fault->healed_ns != 0)
    set_time(object, context, "to_ns", fault->healed_ns);
}

static json_t *faults_json(const struct explanation_context *context, int32_t node, int64_t from_ns,
                           int64_t by_ns) {
  const struct timeline_fault *found[NODE_FAULTS_MAX];
  json_t *faults = json_array();
  for (size_t i = faults_of(context, node, from_ns, by_ns, found); i-- > 0;) {
    const char *effect = timeline_fault_effect(context->source->timeline, found[i], node);
    json_t *fault = json_pack("{s:o, s:s?}", "fault", document_text(found[i]->name), "effect", effect);
    set_period(fault, context, found[i]);
    json_array_append_new(faults, fault);
  }
  return faults;
}

/* Describes one response: the operation's number in the counterexample, the node and the time. */
static json_t *answer_json(const struct explanation_context *context, size_t number) {
  const struct operation *operation = operation_at(context, number);
  json_t *answer = json_pack("{s:I, s:i}", "operation", (json_int_t)number + 1, "node", (int)operation->node);
  if (operation_term(operation) != 0)
    json_object_set_new(answer, "term", json_integer((json_int_t)operation_term(operation)));
  set_time(answer, context, "at_ns", operation->complete_time_ns);
  if (operation_commit(operation) != 0)
    json_object_set_new(answer, "index", json_integer((json_int_t)operation_commit(operation)));
  return answer;
}

/* Sets the member "answer" to the response of the counterexample's operation `number`, with the faults that
 * affected its node since `from_ns`. */
static void set_answer(json_t *explanation, const struct explanation_context *context, size_t number,
                       int64_t from_ns) {
  const struct operation *operation = operation_at(context, number);
  json_t *answer = answer_json(context, number);
  json_object_set_new(answer, "faults",
                      faults_json(context, operation->node, from_ns, operation->complete_time_ns));
  json_object_set_new(explanation, "answer", answer);
}

static json_t *leadership_json(const struct explanation_context *context,
                               const struct leadership *leadership) {
  json_t *object =
      json_pack("{s:i, s:I}", "node", (int)leadership->node, "term", (json_int_t)leadership->term);
  set_time(object, context, "since_ns", leadership->since_ns);
  return object;
}

/* ---- Split brain ---- */

/* Returns true if the node reported being primary of the response's term both before and after the
 * operation. */
static bool was_seen_leading(const struct explanation_context *context, const struct operation *operation) {
  const struct timeline *timeline = context->source->timeline;
  for (size_t i = 0; timeline && i < timeline->leadership_count; i++) {
    const struct timeline_leadership *leadership = &timeline->leaderships[i];
    if (leadership->term == operation_term(operation) &&
        leaderships_node(leadership->node) == operation->node &&
        leadership->from_ns <= operation->invoke_time_ns &&
        (leadership->last_ns == 0 || leadership->last_ns >= operation->complete_time_ns))
      return true;
  }
  return false;
}

/* Returns true if the node must have believed that it was primary when it answered. That holds for a
 * mutation, for a read if only primaries answer reads, and if the node reported being primary before and
 * after. Any other read does not show it: a leader can step down and stay in its term. */
static bool is_from_primary(const struct explanation_context *context, const struct operation *operation) {
  return leaderships_is_answer(operation) &&
         (operation_is_mutation(operation->arguments->kind) || context->source->primary_reads ||
          was_seen_leading(context, operation));
}

/* Returns true if a fault killed the node between the two times. If the node was primary afterwards, it had
 * been elected again rather than kept leading. */
static bool went_down(const struct explanation_context *context, int32_t node, int64_t from_ns,
                      int64_t by_ns) {
  const struct timeline *timeline = context->source->timeline;
  for (size_t i = 0; timeline && i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    const char *effect = timeline_fault_effect(timeline, fault, node);
    if (effect && strncmp(effect, "killed", 6) == 0 && !fault->skipped && fault->installed_ns >= from_ns &&
        fault->installed_ns <= by_ns && timeline_fault_hits(timeline, fault, node))
      return true;
  }
  return false;
}

/* Returns another node's leadership that had begun before the operation was invoked, or NULL. Only the
 * invocation time proves anything, because a response may be delayed. */
static const struct leadership *competing_leader(const struct explanation_context *context,
                                                 const struct operation *operation) {
  if (!is_from_primary(context, operation))
    return NULL;
  const struct leadership *competitor = leaderships_competing(
      &context->leaderships, operation_term(operation), operation->node, operation->invoke_time_ns);
  return competitor && !went_down(context, operation->node, competitor->since_ns, operation->invoke_time_ns)
             ? competitor
             : NULL;
}

static bool describe_split_brain(json_t *explanation, struct bytes *text,
                                 const struct explanation_context *context) {
  for (size_t k = 0; k < context->count; k++) {
    const size_t i = nth_suspect(context, k);
    const struct operation *operation = operation_at(context, i);
    const struct leadership *competitor = competing_leader(context, operation);
    if (!competitor)
      continue;
    const bool older = competitor->term > operation_term(operation);
    append(text, "split brain: ");
    append_node(text, context, operation->node, competitor->since_ns, operation->complete_time_ns);
    append(text, " %sanswered [%zu] %s term %" PRIu64, older ? "still " : "", i + 1,
           leaderships_find(&context->leaderships, operation_term(operation), operation->node)
               ? "as primary of"
               : "like a primary in",
           operation_term(operation));
    append_time(text, context, " at ", operation->complete_time_ns);
    append(text, "; n%" PRId32 " was primary of %s %" PRIu64, competitor->node,
           older ? "term" : "the same term", competitor->term);
    append_time(text, context, " since ", competitor->since_ns);
    set_answer(explanation, context, i, competitor->since_ns);
    json_object_set_new(explanation, "rival", leadership_json(context, competitor));
    return true;
  }
  return false;
}

/* ---- Lost write ---- */

static void append_role(struct bytes *text, const struct explanation_context *context,
                        const struct operation *operation) {
  if (operation_term(operation) == 0)
    return;
  const struct leadership *leader = leaderships_leader(&context->leaderships, operation_term(operation));
  if (is_from_primary(context, operation) &&
      leaderships_find(&context->leaderships, operation_term(operation), operation->node))
    append(text, " as primary of term %" PRIu64, operation_term(operation));
  else if (leader && leader->node != operation->node)
    append(text, " as a standby in term %" PRIu64 ", whose primary was n%" PRId32, operation_term(operation),
           leader->node);
  else
    append(text, " in term %" PRIu64, operation_term(operation));
}

/* Describes an acknowledged write whose log index a later primary overwrote. */
static bool describe_lost_write(json_t *explanation, struct bytes *text,
                                const struct explanation_context *context) {
  for (size_t i = 0; i < context->count; i++) {
    const struct operation *write = operation_at(context, i);
    if (!leaderships_is_answer(write) || write->outcome != OUTCOME_OK || operation_commit(write) == 0 ||
        !operation_is_mutation(write->arguments->kind))
      continue;
    const struct leadership *later =
        leaderships_overwriting(&context->leaderships, operation_term(write), operation_commit(write));
    if (!later)
      continue;
    append(text, "lost write: ");
    append_node(text, context, write->node, write->invoke_time_ns, write->complete_time_ns);
    append(text, " had answered [%zu]", i + 1);
    append_time(text, context, " at ", write->complete_time_ns);
    append(text, " as primary of term %" PRIu64 " with log index %" PRIu64, operation_term(write),
           operation_commit(write));
    append_later_fault(text, context, write, later->since_ns);
    append(text, "; n%" PRId32 ", primary of term %" PRIu64, later->node, later->term);
    append_time(text, context, " since ", later->since_ns);
    append(text, ", wrote its own entries from index %" PRIu64 " on", later->first_index);
    set_answer(explanation, context, i, write->invoke_time_ns);
    json_object_set_new(explanation, "rival", leadership_json(context, later));
    return true;
  }
  return false;
}

/* ---- Stale read ---- */

/* Returns the position of an operation that completed before the read began but reported a higher log index,
 * or -1 if the counterexample has none. */
static ptrdiff_t newer_before(const struct explanation_context *context, const struct operation *read) {
  if (!leaderships_is_answer(read) || operation_is_mutation(read->arguments->kind) ||
      operation_commit(read) == 0)
    return -1;
  for (size_t k = 0; k < context->count; k++) {
    const struct operation *before = operation_at(context, k);
    if (leaderships_is_answer(before) && operation_commit(before) > operation_commit(read) &&
        before->complete_time_ns < read->invoke_time_ns)
      return (ptrdiff_t)k;
  }
  return -1;
}

static bool describe_stale_read(json_t *explanation, struct bytes *text,
                                const struct explanation_context *context) {
  for (size_t k = 0; k < context->count; k++) {
    const size_t i = nth_suspect(context, k);
    const struct operation *read = operation_at(context, i);
    const ptrdiff_t newer = newer_before(context, read);
    if (newer < 0)
      continue;
    const struct operation *before = operation_at(context, (size_t)newer);
    append(text, "stale read: ");
    append_node(text, context, read->node, before->complete_time_ns, read->complete_time_ns);
    append(text, " answered [%zu]", i + 1);
    append_time(text, context, " at ", read->complete_time_ns);
    append(text, " from the state at log index %" PRIu64 ",", operation_commit(read));
    append_role(text, context, read);
    append(text, "; n%" PRId32 " had answered [%td] from index %" PRIu64, before->node, newer + 1,
           operation_commit(before));
    append_time(text, context, " at ", before->complete_time_ns);
    set_answer(explanation, context, i, before->complete_time_ns);
    json_object_set_new(explanation, "newer", answer_json(context, (size_t)newer));
    return true;
  }
  return false;
}

/* ---- Other violations ---- */

/* Lists the operations for which leaderships_is_answer_of_node() is true, in completion order. Returns their
 * number. */
static size_t list_answers(const struct explanation_context *context, size_t answers[OPERATIONS_MAX]) {
  size_t count = 0;
  for (size_t i = 0; i < context->count; i++) {
    if (!leaderships_is_answer_of_node(operation_at(context, i)))
      continue;
    size_t at = count++;
    for (; at > 0 && end_ns(operation_at(context, answers[at - 1])) > end_ns(operation_at(context, i)); at--)
      answers[at] = answers[at - 1];
    answers[at] = i;
  }
  return count;
}

/* Appends clauses such as "n1 answered [1] and [2] at 3.010 s as primary of term 2; n2 answered [3] at 5.001
 * s as primary of term 3". */
static void append_answers(struct bytes *text, const struct explanation_context *context) {
  size_t answers[OPERATIONS_MAX], clauses = 0, end = 0;
  const size_t count = list_answers(context, answers);
  int64_t since_ns = context->from_ns;
  for (size_t i = 0; i < count && clauses < CLAUSES_MAX; i = end, clauses++) {
    const struct operation *first = operation_at(context, answers[i]), *last = first;
    for (end = i + 1; end < count; end++) {
      const struct operation *next = operation_at(context, answers[end]);
      if (next->node != first->node || operation_term(next) != operation_term(first))
        break;
      last = next;
    }
    append(text, "%s", clauses > 0 ? "; " : "");
    append_node(text, context, first->node, since_ns, last->complete_time_ns);
    append(text, " answered ");
    append(text, "%s", history_label(context->source->counterexample, answers[i]).text);
    for (size_t k = i + 1; k < end; k++)
      append(text, "%s%s", k + 1 == end ? " and " : ", ",
             history_label(context->source->counterexample, answers[k]).text);
    append_time(text, context, last == first ? " at " : " from ", first->complete_time_ns);
    if (last != first)
      append_time(text, context, " to ", last->complete_time_ns);
    append_role(text, context, first);
    since_ns = last->complete_time_ns;
  }
  if (end < count)
    append(text, "; %zu more answer%s followed", count - end, count - end == 1 ? "" : "s");
}

static void append_targeted(struct bytes *text, const char *before, const struct timeline_fault *fault) {
  append(text, "%s%s%s%s", before, fault->name, fault->targets[0] ? " " : "", fault->targets);
}

/* Appends the first CLAUSES_MAX faults that were active during the counterexample, and the number of the
 * others. This includes faults on nodes that did not answer, which may matter too. */
static void append_active_faults(struct bytes *text, const struct explanation_context *context) {
  const struct timeline *timeline = context->source->timeline;
  size_t count = 0;
  for (size_t i = 0; timeline && i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    if (timeline_fault_was_on(fault, context->from_ns, context->to_ns) && count++ < CLAUSES_MAX) {
      append_targeted(text, count == 1 ? ". Faults during these operations: " : ", ", fault);
      append_time(text, context, " at ", fault->installed_ns);
    }
  }
  if (count > CLAUSES_MAX)
    append(text, " and %zu more", count - CLAUSES_MAX);
  if (timeline && !context->last_fault)
    append(text, ". No fault was active during these operations, or before");
}

/* The damage of a fault often shows only after it has ended. */
static void describe_last_fault(json_t *explanation, struct bytes *text,
                                const struct explanation_context *context) {
  const struct timeline_fault *fault = context->last_fault;
  if (!fault)
    return;
  json_t *object = json_pack("{s:o}", "fault", document_text(fault->name));
  set_period(object, context, fault);
  json_object_set_new(explanation, "last_fault", object);
  char began[EXPLANATION_TIME_SIZE];
  explanation_time(fault->installed_ns - context->zero_ns, began);
  if (memmem(text->data, text->size, fault->name, strlen(fault->name)) &&
      memmem(text->data, text->size, began, strlen(began)))
    return;
  append_targeted(text, ". The last fault was ", fault);
  append_time(text, context, fault->healed_ns != 0 ? ", from " : ", since ", timeline_fault_began_ns(fault));
  if (fault->healed_ns != 0)
    append_time(text, context, " to ", fault->healed_ns);
}

/* Returns the position of the operation that `wrong` conflicts with, or -1. The candidates are the responses
 * that name their node and completed before `wrong` began. The last with the role REASON_CHANGED is chosen,
 * or else the last of all. */
static ptrdiff_t answer_before(const struct explanation_context *context, const struct operation *wrong) {
  const enum reason_role *roles = context->source->roles;
  ptrdiff_t best = -1;
  for (size_t i = 0; i < context->source->counterexample->count; i++) {
    const struct operation *operation = operation_at(context, i);
    if (!leaderships_is_answer_of_node(operation) || operation->complete_time_ns >= wrong->invoke_time_ns)
      continue;
    if (best < 0 || (COMPARE(roles[i] == REASON_CHANGED, roles[best] == REASON_CHANGED)
                         ?: COMPARE(end_ns(operation), end_ns(operation_at(context, (size_t)best)))) > 0)
      best = (ptrdiff_t)i;
  }
  return best;
}

/* Appends a clause such as " answered [2] (read -> ok 1) at 5.700 s". */
static void append_answer(struct bytes *text, const struct explanation_context *context, size_t number) {
  char operation[OPERATION_TEXT_SIZE];
  operation_print_part(operation_at(context, number), context->source->history, operation, sizeof operation);
  append(text, " answered %s (%s)", history_label(context->source->counterexample, number).text, operation);
  append_time(text, context, " at ", operation_at(context, number)->complete_time_ns);
}

/* Describes the contradicted response and an earlier one, for a system that reports no terms. */
static bool append_contradicted(struct bytes *text, const struct explanation_context *context) {
  const struct operation *answer = operation_at(context, context->contradicted);
  if (!context->source->roles || operation_term(answer) != 0 || !leaderships_is_answer_of_node(answer))
    return false;
  const ptrdiff_t at = answer_before(context, answer);
  const struct operation *before = at < 0 ? NULL : operation_at(context, (size_t)at);
  append_node(text, context, answer->node, before ? before->complete_time_ns : answer->invoke_time_ns,
              answer->complete_time_ns);
  append_answer(text, context, context->contradicted);
  if (!before)
    return true;
  append(text, ", after ");
  if (before->node == answer->node)
    append(text, "it");
  else
    append_node(text, context, before->node, before->invoke_time_ns, before->complete_time_ns);
  append(text, " had");
  append_answer(text, context, (size_t)at);
  if (before->node != answer->node)
    append_later_fault(text, context, before, answer->complete_time_ns);
  return true;
}

/* Begins the sentence with a split brain of a system that reports no terms. */
static bool describe_two_primaries(json_t *explanation, struct bytes *text,
                                   struct explanation_context *context) {
  const struct explanation_source *source = context->source;
  const struct operation *wrong =
      operation_at(context, source->roles ? context->contradicted : context->count - 1);
  const ptrdiff_t before = source->roles ? answer_before(context, wrong) : -1;
  const int64_t since_ns =
      before < 0 ? context->from_ns : operation_at(context, (size_t)before)->invoke_time_ns;
  if (!source->history || !source->timeline || !source->timeline->counts_terms ||
      operation_term(wrong) != 0 ||
      !split_brain_find(source->history, source->timeline, source->counterexample, since_ns, wrong,
                        &context->split))
    return false;
  const struct serving_primary *both = context->split.primaries;
  json_t *primaries = json_array();
  append(text, "split brain: n%" PRId32 " and n%" PRId32 " both served as primary", both[0].node,
         both[1].node);
  if (context->split.group) {
    append(text, " of the group \"%s\"", shortened(context->split.group, 60));
    json_object_set_new(explanation, "group", json_string(context->split.group));
  }
  append_time(text, context, " from ", context->split.from_ns);
  append_time(text, context, " to ", context->split.to_ns);
  append(text, ", and acknowledged %" PRId64 " and %" PRId64 " writes in that time. ", both[0].writes,
         both[1].writes);
  for (size_t i = 0; i < ARRAY_SIZE(context->split.primaries); i++) {
    json_t *primary =
        json_pack("{s:i, s:I}", "node", (int)both[i].node, "writes", (json_int_t)both[i].writes);
    set_time(primary, context, "since_ns", both[i].since_ns);
    json_array_append_new(primaries, primary);
  }
  json_object_set_new(explanation, "primaries", primaries);
  json_t *overlap = json_object();
  set_time(overlap, context, "from_ns", context->split.from_ns);
  set_time(overlap, context, "to_ns", context->split.to_ns);
  json_object_set_new(explanation, "overlap", overlap);
  return true;
}

bool explanation_has_two_writers(const json_t *explanation) {
  const json_t *both = json_object_get(explanation, "primaries");
  return document_integer(json_array_get(both, 0), "writes", 0) > 0 &&
         document_integer(json_array_get(both, 1), "writes", 0) > 0;
}

static void describe_answers(json_t *explanation, struct bytes *text,
                             const struct explanation_context *context) {
  if (context->source->anomaly && text->size == 0)
    append(text, "%s: ", context->source->anomaly);
  if (!append_contradicted(text, context))
    append_answers(text, context);
  append_active_faults(text, context);
  if (context->source->roles && leaderships_is_answer_of_node(operation_at(context, context->contradicted)))
    set_answer(explanation, context, context->contradicted, context->from_ns);
}

/* ---- Without a counterexample ---- */

/* Returns the time of the "primary" event for this leadership, which is usually shortly after its first
 * response. Without such an event, returns `since_ns`. */
static int64_t seen_ns(const struct explanation_context *context, const struct leadership *leadership) {
  const struct timeline *timeline = context->source->timeline;
  for (size_t i = 0; timeline && i < timeline->primary_count; i++)
    if (timeline->primaries[i].term == leadership->term &&
        leaderships_node(timeline->primaries[i].node) == leadership->node)
      return timeline->primaries[i].time_ns;
  return leadership->since_ns;
}

/* Describes two primaries of one term, which violates Raft's election safety (Ongaro 2014, figure 3.2). */
static bool describe_elections(json_t *explanation, struct bytes *text, struct explanation_context *context) {
  const struct leaderships *leaderships = &context->leaderships;
  for (size_t i = 0; i + 1 < leaderships->count; i++) {
    const struct leadership *first = &leaderships->items[i], *second = &leaderships->items[i + 1];
    if (first->term == 0 || first->term != second->term)
      continue;
    if (first->since_ns > second->since_ns) {
      const struct leadership *later = first;
      first = second;
      second = later;
    }
    const bool together = second->since_ns <= first->last_ns;
    context->from_ns = first->since_ns;
    context->to_ns = seen_ns(context, second);
    append(text, "%s: n%" PRId32 " and n%" PRId32 " were both primary of term %" PRIu64,
           together ? "split brain" : "election safety", first->node, second->node, first->term);
    append_time(text, context, together ? ", since " : ", one after the other, since ", first->since_ns);
    append_time(text, context, " and since ", second->since_ns);
    json_object_set_new(explanation, "kind", json_string(together ? "split-brain" : "election-safety"));
    json_object_set_new(
        explanation, "primaries",
        json_pack("[o, o]", leadership_json(context, first), leadership_json(context, second)));
    return true;
  }
  return false;
}

/* ---- Entry points ---- */

static bool names_nodes(const struct history *counterexample) {
  for (size_t i = 0; i < counterexample->count; i++)
    if (leaderships_is_answer_of_node(&counterexample->operations[i]))
      return true;
  return false;
}

static void describe_counterexample(json_t *explanation, struct bytes *text,
                                    struct explanation_context *context) {
  const struct explanation_source *source = context->source;
  context->from_ns = context->to_ns = operation_at(context, 0)->invoke_time_ns;
  for (size_t i = 0; i < context->count; i++)
    if (end_ns(operation_at(context, i)) > context->to_ns)
      context->to_ns = end_ns(operation_at(context, i));
  for (size_t i = 0; source->roles && i < source->counterexample->count; i++)
    if (source->roles[i] == REASON_CONTRADICTED)
      context->contradicted = i;
  if (end_ns(operation_at(context, context->contradicted)) > context->to_ns)
    context->to_ns = end_ns(operation_at(context, context->contradicted));
  context->last_fault = source->timeline ? timeline_last_fault(source->timeline, context->to_ns) : NULL;
  const char *kind = "other";
  if (describe_split_brain(explanation, text, context))
    kind = "split-brain";
  else if (describe_lost_write(explanation, text, context))
    kind = "lost-write";
  else if (describe_stale_read(explanation, text, context))
    kind = "stale-read";
  if (text->size == 0) {
    if (describe_two_primaries(explanation, text, context))
      kind = "split-brain";
    describe_answers(explanation, text, context);
  }
  json_object_set_new(explanation, "kind", json_string(kind));
  describe_last_fault(explanation, text, context);
}

json_t *explanation_make(const struct explanation_source *source) {
  const struct history *counterexample = source->counterexample;
  const struct history *whole = source->history ? source->history : counterexample;
  if (!whole || (counterexample && !names_nodes(counterexample)))
    return NULL;
  struct explanation_context context = {.source = source,
                                        .zero_ns = explanation_zero_ns(whole, source->timeline)};
  struct bytes text = {0};
  /* Create these members now so that they come first in the output. */
  json_t *explanation = json_pack("{s:s, s:s}", "kind", "other", "sentence", "");
  leaderships_make(&context.leaderships, whole, source->timeline, source->primary_reads);
  if (counterexample) {
    context.count = counterexample->count < OPERATIONS_MAX ? counterexample->count : OPERATIONS_MAX;
    describe_counterexample(explanation, &text, &context);
  } else if (!describe_elections(explanation, &text, &context)) {
    json_decref(explanation);
    explanation = NULL;
  }
  if (explanation) {
    bytes_append_u8(&text, 0);
    json_object_set_new(explanation, "sentence", document_text((const char *)text.data));
    explanation_set_events(explanation, &context);
  }
  bytes_free(&text);
  leaderships_free(&context.leaderships);
  return explanation;
}
