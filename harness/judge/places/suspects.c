/* suspects.c: finds the crash point that a violation follows. */
#include <string.h>

#include "harness/common/document.h"
#include "harness/judge/places/places.h"
#include "harness/judge/verdict/crashes.h"
#include "harness/judge/verdict/internal.h"
#include "harness/store/logs/message.h"

struct crash_text crash_text_of(const json_t *crash) {
  const json_t *place = json_object_get(crash, "place");
  struct crash_text words;
  snprintf(words.text, sizeof words.text, "a %s %s %s",
           strstr(document_string(crash, "fault", ""), "power") ? "power loss" : "kill",
           document_boolean(place, "early", false) ? "just before" : "at", crash_place_text(place).text);
  return words;
}

bool crashes_share_call(const json_t *one, const json_t *other) {
  const struct crash_place first = crash_place_of(json_object_get(one, "place")),
                           second = crash_place_of(json_object_get(other, "place"));
  return *first.call && strcmp(first.call, second.call) == 0 && first.is_recovering == second.is_recovering;
}

static bool follows(const json_t *crash, const json_t *other) {
  const char *call = document_string(json_object_get(other, "place"), "call", "");
  return document_is(json_object_get(crash, "place"), "call", call) ||
         document_lists(json_object_get(crash, "preceding"), call);
}

bool crashes_are_neighbours(const json_t *one, const json_t *other) {
  return follows(one, other) || follows(other, one);
}

json_t *crash_points_suspect(const json_t *result, const char *class) {
  return json_object_get(json_object_get(json_object_get(result, CRASH_POINTS), "suspects"), class);
}

static struct log_message message_of(const json_t *notice) {
  return log_message_of(document_string(notice, "line", ""), 0);
}

static bool shows_class(const json_t *result, const json_t *notice, const char *class) {
  const json_t *node;
  size_t i;
  if (text_begins(text_of(class), text_of(CLASS_PANIC ": ")))
    return strcmp(class + strlen(CLASS_PANIC ": "), document_boolean(notice, "panic", false)
                                                        ? message_of(notice).text
                                                        : document_string(notice, "reason", "")) == 0;
  json_array_foreach(json_object_get(result, "not_recovered"), i, node) {
    if (document_is(node, "state", "crashing") &&
        document_is(node, "node", document_string(notice, "node", "")))
      return strcmp(class, CLASS_RESTART) == 0;
  }
  return false;
}

/* Returns the first exit like the last one that shows the violation, or NULL. */
static const json_t *first_exit(const struct run_evidence *evidence, const char *class) {
  const json_t *found = NULL;
  for (size_t i = json_array_size(evidence->timeline->notices); i-- > 0;) {
    const json_t *notice = json_array_get(evidence->timeline->notices, i);
    if (document_boolean(notice, "crash", false) && shows_class(evidence->result, notice, class) &&
        (!found || strcmp(message_of(found).text, message_of(notice).text) == 0))
      found = notice;
  }
  return found;
}

/* Wrong data can show much later, so it points to a place only if all faults are crashes there. */
static const struct timeline_fault *only_fault(const struct timeline *timeline) {
  const struct timeline_fault *found = NULL;
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    if (!timeline_fault_counts(fault))
      continue;
    found = found ?: fault;
    if (!json_equal(json_object_get(fault->crash, "place"), json_object_get(found->crash, "place")))
      return NULL;
  }
  return found;
}

/* Healthy replicas hide the damage of one node, and a write is least safe when it is new. Of the crashes
 * between the last two operations of a counterexample, this therefore prefers one of the node that responded
 * last, then one of more nodes, and then the first. Returns NULL if there was none. */
static const struct timeline_fault *likeliest_fault(const struct timeline *timeline,
                                                    const struct history *counterexample) {
  if (!counterexample || counterexample->count == 0)
    return NULL;
  const struct operation *first = counterexample->operations, *last = first;
  for (const struct operation *at = first; at < first + counterexample->count; at++)
    if (at->outcome != OUTCOME_INFO &&
        (last->outcome == OUTCOME_INFO || at->complete_time_ns > last->complete_time_ns))
      last = at;
  int64_t from_ns = first->invoke_time_ns; /* All was well until the last operation before that one. */
  for (const struct operation *at = first; at < first + counterexample->count; at++)
    if (at->outcome == OUTCOME_OK && at->complete_time_ns < last->invoke_time_ns &&
        at->invoke_time_ns > from_ns)
      from_ns = at->invoke_time_ns;
  const struct timeline_fault *found = NULL;
  int best = 0;
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    const int score = __builtin_popcount(timeline_fault_targets(fault)) +
                      CLUSTER_NODES_MAX * timeline_fault_hits(timeline, fault, last->node);
    if (fault->crash && fault->crashed_ns > from_ns && fault->crashed_ns < last->complete_time_ns &&
        score > best) {
      found = fault;
      best = score;
    }
  }
  return found;
}

/* Returns the last fault that restarted a node before its exit. */
static const struct timeline_fault *fault_before(const struct timeline *timeline, const json_t *notice) {
  const struct timeline_fault *found = NULL;
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    if (timeline_fault_counts(fault) && timeline_fault_restarts(fault) &&
        timeline_fault_hits(timeline, fault, node_number_of(document_string(notice, "node", ""))) &&
        (fault->crashed_ns ?: fault->installed_ns) < document_integer(notice, "time_ns", 0))
      found = fault;
  }
  return found;
}

static bool is_first_power_loss(const struct timeline *timeline, const struct timeline_fault *fault) {
  unsigned spared = timeline_fault_targets(fault);
  for (const struct timeline_fault *earlier = timeline->faults; earlier < fault; earlier++)
    if (timeline_fault_cuts_power(earlier))
      spared &= ~timeline_fault_targets(earlier);
  return spared != 0 && timeline_fault_cuts_power(fault);
}

/* Returns the crash of a fault, and adds it to the entry's text. `relation` begins the sentence. */
static json_t *name_crash(const struct run_evidence *evidence, const struct timeline_fault *fault,
                          const char *relation, struct entry *entry) {
  json_t *crash = crash_points_crash(evidence->timeline, fault), *call;
  const json_t *preceding = json_object_get(crash, "preceding");
  size_t i;
  entry_say(entry, "%s %s, on %s (%s).", relation, shown(crash_text_of(crash).text),
            shown(document_string(crash, "node", "?")), fault->name);
  json_array_foreach(preceding, i, call) {
    entry_append(entry, "%s%s%s", i == 0 ? " The calls before it: " : "",
                 shown(json_string_value(call) ?: "?"), i + 1 < json_array_size(preceding) ? ", " : ".");
  }
  if (json_object_get(crash, FIRST_PLACE))
    entry_say(entry, "That recovery followed a crash at %s.",
              shown(crash_place_text(json_object_get(crash, FIRST_PLACE)).text));
  if (!evidence->settings->synced_start && is_first_power_loss(evidence->timeline, fault))
    entry_say(entry, "To rule out a file that the first start did not sync, add --synced-start.");
  return crash;
}

/* Returns the suspect of a violation, or NULL. */
static json_t *blame(const struct run_evidence *evidence, struct entry *entry) {
  const struct timeline *timeline = evidence->timeline;
  const json_t *notice = first_exit(evidence, entry->class.text);
  const struct timeline_fault *fault = notice ? fault_before(timeline, notice) : only_fault(timeline);
  const char *relation = notice ? "The exits began after" : "Each fault ended in";
  const bool is_guess = !fault && entry->check == CHECK_HISTORY && evidence->check;
  if (is_guess) {
    fault = likeliest_fault(timeline, evidence->check->counterexample);
    relation = "A possible cause is";
  }
  if (!fault || !fault->crash)
    return NULL;
  json_t *crash = name_crash(evidence, fault, relation, entry);
  json_object_update_new(crash, json_pack("{s:b, s:b}", "exited", notice != NULL, "guessed", is_guess));
  return crash;
}

void crash_points_blame(const struct run_evidence *evidence, struct judgement *judgement) {
  json_t *suspects = json_object_get(json_object_get(evidence->result, CRASH_POINTS), "suspects");
  const json_t *failure = first_exit(evidence, CLASS_RESTART);
  json_object_set_new(json_object_get(evidence->result, CRASH_POINTS), "synced_start",
                      json_boolean(evidence->settings->synced_start));
  if (failure)
    json_object_set_new(evidence->result, RESTART_FAILURE, document_text(message_of(failure).text));
  FOR_EACH_ENTRY (entry, judgement)
    if (suspects &&
        (entry->status == IS_VIOLATED || text_begins(text_of(entry->class.text), text_of(CLASS_PANIC))))
      json_object_set_new(suspects, as_utf8(entry->class.text), blame(evidence, entry));
}
