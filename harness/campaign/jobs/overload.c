#include "harness/campaign/jobs/overload.h"

#include <string.h>

#include "base/operations/consistency.h"

/* If reads may be stale, a write is lost only by the time of the final read. */
static bool may_be_lag(const json_t *result, const char *class) {
  struct consistency level = {0};
  consistency_parse("consistency", text_of(document_string(result, "consistency", "linearizable")), &level,
                    NULL);
  if (text_begins(text_of(class), text_of(CLASS_UNEXPECTED)))
    return false;
  const bool is_missing =
      text_begins(text_of(class), text_of(CLASS_LOST)) || text_begins(text_of(class), text_of(CLASS_STALE));
  return level.bound_ns > 0 || (consistency_allows_stale_reads(level) && is_missing);
}

static enum overload_effect effect_on_recovery(const json_t *result, const char *class) {
  const json_t *crowded = json_object_get(result, RECOVERY_CROWDED);
  /* The cluster has had its time without other runs. */
  if (json_is_false(crowded) || json_object_get(result, COMPARED_ALONE))
    return OVERLOAD_NONE;
  /* A failed restart often needs a rare state of the files, and is then unlikely to recur. */
  if (strcmp(class, CLASS_RESTART) == 0)
    return crowded ? OVERLOAD_SYMPTOM : OVERLOAD_NONE;
  /* A replica that did not catch up got no more time, so it may be a rare hang. */
  return document_is(result, "replicas", "not comparable") ? OVERLOAD_SYMPTOM : OVERLOAD_DEADLINE;
}

static enum overload_effect effect_of(const json_t *result, enum check check, const char *class) {
  switch (check) {
  case CHECK_HISTORY:
  case CHECK_FINAL_READ:
  case CHECK_FEATURE:
    return may_be_lag(result, class) ? OVERLOAD_SYMPTOM : OVERLOAD_NONE;
  case CHECK_LIVENESS:
    return effect_on_recovery(result, class);
  case CHECK_CALM:
    return OVERLOAD_DEADLINE;
  case CHECK_CRASH:
    return class_is_panic(class) ? OVERLOAD_NONE : OVERLOAD_SYMPTOM;
  case CHECK_REPLICAS: /* The reference master's replicas are compared at one index. */
    return json_object_get(result, "system") && !json_object_get(result, COMPARED_ALONE) ? OVERLOAD_SYMPTOM
                                                                                         : OVERLOAD_NONE;
  case CHECK_MEMBERS:
  case CHECK_LOG:
    return OVERLOAD_SYMPTOM;
  default:
    return OVERLOAD_NONE;
  }
}

static enum overload_effect effect_of_entry(const json_t *result, const struct entry *entry) {
  return entry->status == IS_VIOLATED ? effect_of(result, entry->check, entry->class.text) : OVERLOAD_NONE;
}

enum overload_effect overload_effect_of(const json_t *violation) {
  return effect_of(violation, class_check(violation), class_name(violation).text);
}

bool overload_imitates(const json_t *violation) {
  return overload_effect_of(violation) != OVERLOAD_NONE ||
         strcmp(class_name(violation).text, usual_classes[CHECK_LIVENESS]) == 0;
}

static bool has_violation(const json_t *result, bool is_explained) {
  struct judgement judgement = result_judgement(result);
  bool has = false;
  FOR_EACH_ENTRY (entry, &judgement)
    has |= entry->status == IS_VIOLATED && (effect_of_entry(result, entry) != OVERLOAD_NONE) == is_explained;
  judgement_free(&judgement);
  return has;
}

bool overload_explains_all(const json_t *result) {
  return result_is_invalid(result) && !has_violation(result, false);
}

static void leave_undecided(json_t *result, struct entry *entry, const char *run, const char *repeat) {
  char *text = entry->text;
  entry->status = IS_UNDECIDED;
  entry->text = xstrdup("");
  entry_say(entry, "Unknown: overload may explain a violation (%s) that %s; see %s.", entry->class.text,
            repeat, run);
  entry_say(entry, "%s", text);
  free(text);
  if (!json_object_get(result, UNCONFIRMED))
    json_object_set_new(result, UNCONFIRMED, json_array());
  json_array_append_new(json_object_get(result, UNCONFIRMED), document_text(entry->class.text));
}

void overload_doubt(json_t *crowded, const char *spared) {
  if (!has_violation(crowded, true))
    return;
  struct judgement judgement = result_judgement(crowded);
  FOR_EACH_ENTRY (entry, &judgement)
    if (effect_of_entry(crowded, entry) != OVERLOAD_NONE && strcmp(entry->class.text, spared ?: "") != 0)
      leave_undecided(crowded, entry, document_string(crowded, "run", ""), "was not repeated alone");
  judgement_conclude(&judgement, crowded);
}

static bool shows(const struct judgement *judgement, const struct entry *wanted) {
  FOR_EACH_ENTRY (entry, judgement)
    if (entry->status <= wanted->status && strcmp(entry->class.text, wanted->class.text) == 0)
      return true;
  return false;
}

void overload_compare(const json_t *crowded, json_t *alone) {
  const char *run = document_string(crowded, "run", "");
  const bool has_passed = result_verdict(alone) == RUN_VALID;
  struct judgement before = result_judgement(crowded), judgement = result_judgement(alone);
  bool is_dismissed = false;
  json_object_set_new(alone, CROWDED_RUN, document_text(run));
  FOR_EACH_ENTRY (entry, &before) {
    const enum overload_effect effect = effect_of_entry(crowded, entry);
    const bool is_open_crash = entry->check == CHECK_CRASH && entry->status == IS_UNDECIDED;
    if ((effect == OVERLOAD_NONE && !is_open_crash) || shows(&judgement, entry))
      continue;
    if (effect == OVERLOAD_DEADLINE && (has_passed || result_is_invalid(alone))) {
      is_dismissed = true;
      continue;
    }
    judgement_copy(&judgement, entry);
    leave_undecided(alone, &judgement.entries[judgement.count - 1], run, "did not recur alone");
  }
  judgement.check = CHECK_COMPLETION;
  if (is_dismissed || (has_passed && !result_is_invalid(crowded)))
    add_caveat(&judgement, is_dismissed ? "overload" : "repeated alone",
               "This run was repeated alone. Beside others, %s had ended with: %s", run,
               document_string(crowded, "sentence", ""));
  judgement_free(&before);
  judgement_conclude(&judgement, alone);
}
