#include "harness/judge/verdict/reader.h"

#include "harness/judge/verdict/internal.h"

/* A release stored no findings. Its verdict and sentence become the lead, and its other members show the
 * rest. */
static struct judgement convert(const json_t *result) {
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

struct judgement result_judgement(const json_t *result) {
  struct judgement judgement = {0};
  const json_t *one;
  size_t i;
  json_array_foreach(json_object_get(result, "findings"), i, one) {
    judgement.check = INDEX_OF(document_string(one, "check", ""), check_names, CHECK_COMPLETION);
    struct entry *entry =
        judgement_add(&judgement, INDEX_OF(document_string(one, "status", ""), status_names, IS_CAVEAT),
                      document_string(one, "class", NULL));
    entry_say(entry, "%s", document_string(one, "text", ""));
    entry_say(entry, "%s", document_string(one, "detail", ""));
    entry->is_essential = document_boolean(one, "essential", false);
    entry->is_advice = document_boolean(one, "advice", false);
    entry->warning = warning_find(document_string(one, "code", "")) ?: entry->warning;
  }
  if (judgement_lead(&judgement) && entry_verdict(judgement_lead(&judgement)) == result_verdict(result))
    return judgement;
  judgement_free(&judgement);
  return convert(result);
}

enum check result_check(const json_t *result) {
  struct judgement judgement = result_judgement(result);
  const enum check check = judgement_lead(&judgement)->check;
  judgement_free(&judgement);
  return check;
}

bool result_violates(const json_t *result, enum check check) {
  struct judgement judgement = result_judgement(result);
  const bool violates = judgement_find(&judgement, check, IS_VIOLATED) != NULL;
  judgement_free(&judgement);
  return violates;
}
