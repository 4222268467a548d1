#include "harness/judge/verdict/upgrade.h"

#include "harness/check/explanation.h"
#include "harness/judge/verdict/internal.h"
#include "harness/store/logs/message.h"

/* ---- Results without findings ---- */

/* The checks that need only the members of a result, in the order of verdict.c. */
static const struct {
  enum check check;
  judge_function *judge;
} of_members[] = {{CHECK_FINAL_READ, judge_final_read}, {CHECK_REPLICAS, judge_replicas},
                  {CHECK_CRASH, judge_crashes},         {CHECK_LOG, judge_logs},
                  {CHECK_CALM, judge_bounds},           {CHECK_FEATURE, judge_features},
                  {CHECK_SITUATIONS, judge_situations}, {CHECK_SITUATIONS, judge_clients}};

/* The policy for crashes is not among the members, so it is the one that agrees with the verdict. */
static struct judgement judge_members(const json_t *result, enum check lead, bool is_invalid) {
  const json_t *warnings = json_object_get(result, "mount_warnings");
  struct settings settings = {.crashes = is_invalid ? CRASHES_WITHOUT_FAULT : CRASHES_IGNORE};
  if (lead == CHECK_CRASH && document_integer(json_object_get(result, "crashes"), "without_fault", 0) == 0)
    settings.crashes = CRASHES_FAIL;
  struct judgement judgement = {.check = CHECK_HISTORY};
  if (is_invalid && lead == CHECK_HISTORY)
    judgement_add(&judgement, IS_VIOLATED, class_of_history(result).text);
  else if (result_history_verdict(result) == RUN_UNKNOWN)
    add_doubt(&judgement, "exhausted budget", "Unknown: the checker ran out of time or memory.");
  else if (result_history_verdict(result) == RUN_VACUOUS)
    add_gap(&judgement, NULL, "no response constrains the state.")->is_essential = true;
  judgement.check = CHECK_DATA;
  if (document_integer(json_object_get(result, "data_files"), "lost", 0) > 0)
    add_violation(&judgement, NULL, "Lost file data.");
  judgement.check = CHECK_LIVENESS;
  if (document_is(result, "liveness", "not live"))
    add_violation(&judgement, class_of_recovery(result), "Not live: the system did not recover.");
  judgement.check = CHECK_FEATURE;
  for (size_t i = 0; i < json_array_size(warnings); i++) {
    const char *warning = json_string_value(json_array_get(warnings, i)) ?: "";
    add_caveat(&judgement, log_words_of(warning).text, "%s.", warning);
  }
  for (size_t i = 0; i < ARRAY_SIZE(of_members); i++) {
    judgement.check = of_members[i].check;
    of_members[i].judge(&(struct run_evidence){.settings = &settings, .result = (json_t *)result},
                        &judgement);
  }
  return judgement;
}

/* The verdict and sentence become the lead, and the other members show the
 * rest. */
struct judgement upgrade_judgement(const json_t *result) {
  const enum run_class verdict = result_verdict(result);
  const struct entry leads[RUN_CLASSES] = {
      [RUN_INVALID] = {INDEX_OF(result_violation_name(result), check_names, CHECK_HARNESS), IS_VIOLATED},
      [RUN_FAILED] = {CHECK_HARNESS, IS_UNDECIDED},
      [RUN_UNKNOWN] = {result_history_verdict(result) == RUN_UNKNOWN ? CHECK_HISTORY : CHECK_COMPLETION,
                       IS_UNDECIDED},
      [RUN_VACUOUS] = {CHECK_SITUATIONS, IS_UNEXERCISED},
      [RUN_VALID] = {CHECK_HISTORY, IS_HELD}};
  struct judgement judgement = {.check = leads[verdict].check},
                   shown = judge_members(result, judgement.check, verdict == RUN_INVALID);
  const struct entry *same =
      verdict == RUN_VACUOUS ? NULL : judgement_find(&shown, judgement.check, leads[verdict].status);
  struct entry *lead = judgement_add(&judgement, leads[verdict].status, same ? same->class.text : NULL);
  const char *text = document_string(result, "sentence", "");
  if (text_begins(text_of(text), text_of(VACUOUS_PREFIX)))
    text += strlen(VACUOUS_PREFIX);
  entry_say(lead, "%s", text)->is_essential = verdict == RUN_VACUOUS;
  FOR_EACH_ENTRY (entry, &shown)
    if (entry != same && entry_verdict(entry) >= verdict)
      judgement_copy(&judgement, entry);
  judgement_free(&shown);
  return judgement;
}

/* ---- Runs without evidence ---- */

/* Takes over what an older run has recorded for a check whose evidence it lacks. */
void upgrade_add_recorded(const json_t *recorded, struct judgement *judgement) {
  const char *name = check_names[judgement->check];
  struct judgement old = result_judgement(recorded);
  FOR_EACH_ENTRY (entry, &old)
    if (recorded && entry->check == judgement->check)
      judgement_copy(judgement, entry);
  if (recorded)
    add_caveat(
        judgement, "not repeated",
        "The check '%s' was not repeated, because this older run lacks its evidence; what it found then still counts.",
        name);
  else
    add_doubt(judgement, "not repeated",
              "Unknown: the check '%s' cannot be repeated, because this older run lacks its evidence.", name);
  judgement_free(&old);
}

/* An older run has no record of its files' sizes, so a violation may have vanished with a part of them. */
void upgrade_add_vanished(const json_t *recorded, struct judgement *judgement) {
  judgement->check = CHECK_COMPLETION;
  if (result_is_invalid(recorded) && !judgement_find(judgement, result_check(recorded), IS_VIOLATED))
    add_doubt(
        judgement, "damaged run",
        "Unknown: this older run failed the check '%s', but its files do not show that; they may be incomplete.",
        check_names[result_check(recorded)]);
}

/* ---- Times ---- */

static void shift_member(json_t *object, const char *member, int64_t shift_ns) {
  int64_t shifted_ns;
  if (json_is_integer(json_object_get(object, member)) &&
      !__builtin_add_overflow(document_integer(object, member, 0), shift_ns, &shifted_ns))
    document_set(object, member, shifted_ns);
}

/* If the first operation preceded the start of the load, releases without the member "anomaly" measured times
 * from that operation. */
void upgrade_times(json_t *result, const struct history *history, const struct timeline *timeline) {
  if (json_object_get(result, "anomaly"))
    return;
  const int64_t shift_ns = explanation_zero_ns(history, NULL) - explanation_zero_ns(history, timeline);
  if (history->count == 0 || shift_ns >= 0)
    return;
  json_t *period = json_object_get(result, "calm"), *exceeded;
  size_t i;
  shift_member(period, "from_ns", shift_ns);
  shift_member(period, "to_ns", shift_ns);
  json_array_foreach(json_object_get(period, "broken"), i, exceeded)
      shift_member(exceeded, "at_ns", shift_ns);
  json_object_del(result, "story"); /* A report derives it again. */
}

/* ---- Log errors ---- */

static const json_t *words_of_message(const json_t *node, const char *message) {
  return json_object_get(json_object_get(json_object_get(node, "details"), message), "words");
}

/* Returns true if a line with the message had these words, as log_words_of() returns them. */
static bool had_words(const json_t *result, const char *message, const char *words) {
  const json_t *nodes = json_object_get(result, "log_errors");
  for (size_t i = 0; i < json_array_size(nodes); i++)
    if (document_lists(words_of_message(json_array_get(nodes, i), message), words))
      return true;
  return false;
}

/* Release 2c83d4f7 listed the words of each error as its message, and so had no separate "words". */
bool upgrade_has_same_words(const json_t *original, const char *pattern, const json_t *result,
                            const char *message) {
  const json_t *node = json_array_get(json_object_get(original, "log_errors"), 0);
  const char *first = json_string_value(json_array_get(json_object_get(node, "messages"), 0)) ?: "";
  return !words_of_message(node, first) && had_words(result, message, pattern);
}

static struct log_message first_line(const json_t *result, size_t node) {
  return log_message_of(
      document_string(json_array_get(json_object_get(result, "log_errors"), node), "line", ""), 0);
}

/* Earlier releases stored only the first line, so the class has no message. */
bool upgrade_has_same_line(const json_t *original, const char *class, const json_t *result) {
  if (strcmp(class, usual_classes[CHECK_LOG]) != 0)
    return false;
  for (size_t node = 0; node < json_array_size(json_object_get(result, "log_errors")); node++)
    if (strcmp(first_line(original, 0).text, first_line(result, node).text) == 0)
      return true;
  return false;
}

/* The first format names a log error by its words, and the second by its message. */
bool upgrade_finding_matches(const json_t *finding, const char *pattern, const json_t *result,
                             const char *message) {
  if (document_integer(finding, "finding", 1) == 1)
    return had_words(result, message, pattern);
  return log_message_matches(pattern, message);
}
