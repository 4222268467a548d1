#include "harness/campaign/jobs/overload.h"

#include <string.h>

#include "base/operations/consistency.h"
#include "harness/judge/places/places.h"

#define IDLE_PERCENT_MAX 50

static bool mentions(const char *text, const char *const *words) {
  while (*words && !strcasestr(text, *words))
    words++;
  return *words != NULL;
}

static bool speaks_of_shortage(const json_t *result, const char *class) {
  static const char *const words[] = {"timeout",  "timed out", "deadline", "expired",  "watchdog",
                                      "too long", "slow",      "memory",   "resource", "too many",
                                      "in use",   "signal 9",  NULL};
  return mentions(class, words) ||
         (strcmp(class, CLASS_RESTART) == 0 && mentions(document_string(result, RESTART_FAILURE, ""), words));
}

/* A panic or a failed restart often needs a rare state of the files, and is then unlikely to recur. */
static bool is_defect(const json_t *result, const char *class) {
  static const char *const defects[] = {CLASS_PANIC, CLASS_RESTART, "signal 11", NULL};
  return mentions(class, defects) && !speaks_of_shortage(result, class);
}

/* If reads may be stale, a write is lost only by the time of the final read. */
static bool may_be_lag(const json_t *result, const char *class) {
  struct consistency level = {0};
  consistency_parse("consistency", text_of(document_string(result, "consistency", "linearizable")), &level,
                    NULL);
  if (text_begins(text_of(class), text_of(CLASS_UNEXPECTED)))
    return false;
  return level.bound_ns > 0 ||
         (consistency_allows_stale_reads(level) && text_begins(text_of(class), text_of(CLASS_LOST)));
}

static enum overload_effect effect_of(const json_t *result, enum check check, const char *class) {
  switch (check) {
  case CHECK_HISTORY:
  case CHECK_FINAL_READ:
  case CHECK_FEATURE:
    return may_be_lag(result, class) ? OVERLOAD_SYMPTOM : OVERLOAD_NONE;
  case CHECK_LIVENESS:
    if (strcmp(class, CLASS_RESTART) != 0)
      return OVERLOAD_DEADLINE;
    return is_defect(result, class) ? OVERLOAD_NONE : OVERLOAD_SYMPTOM;
  case CHECK_CALM:
    return OVERLOAD_DEADLINE;
  case CHECK_CRASH:
    return is_defect(result, class) ? OVERLOAD_NONE : OVERLOAD_SYMPTOM;
  case CHECK_REPLICAS: /* The reference master's replicas are compared at one index. */
    return json_object_get(result, "system") ? OVERLOAD_SYMPTOM : OVERLOAD_NONE;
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
  const enum overload_effect effect = overload_effect_of(violation);
  const enum check check = class_check(violation);
  const bool has_message = check == CHECK_LOG || check == CHECK_CRASH || check == CHECK_LIVENESS;
  return effect == OVERLOAD_DEADLINE ||
         (effect == OVERLOAD_SYMPTOM &&
          (!has_message || speaks_of_shortage(violation, class_name(violation).text)));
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

void overload_compare(const json_t *crowded, json_t *alone, const struct strictness *strict) {
  const char *run = document_string(crowded, "run", "");
  const bool has_passed = result_verdict(alone) == RUN_VALID;
  struct judgement before = result_judgement(crowded), judgement = result_judgement(alone);
  bool is_dismissed = false;
  json_object_set_new(alone, CROWDED_RUN, document_text(run));
  FOR_EACH_ENTRY (entry, &before) {
    const enum overload_effect effect = effect_of_entry(crowded, entry);
    const bool is_open_crash = entry->check == CHECK_CRASH && entry->status == IS_UNDECIDED;
    const bool is_hang = effect == OVERLOAD_DEADLINE && entry->check == CHECK_LIVENESS &&
                         document_integer(crowded, IDLE_PERCENT, 0) > IDLE_PERCENT_MAX;
    if ((effect == OVERLOAD_NONE && !is_open_crash) || shows(&judgement, entry))
      continue;
    if (effect == OVERLOAD_DEADLINE && !is_hang && (has_passed || result_is_invalid(alone))) {
      is_dismissed = true;
      continue;
    }
    judgement_copy(&judgement, entry);
    leave_undecided(alone, &judgement.entries[judgement.count - 1], run,
                    is_hang ? "did not recur alone, but the machine was mostly idle, so it may be a rare hang"
                            : "did not recur alone");
  }
  judgement.check = CHECK_COMPLETION;
  if (is_dismissed || (has_passed && !result_is_invalid(crowded)))
    add_caveat(&judgement, is_dismissed ? "overload" : "repeated alone",
               "This run was repeated alone. Beside others, %s had ended with: %s", run,
               document_string(crowded, "sentence", ""));
  if (strict && entry_verdict(judgement_lead(&judgement)) == RUN_VALID)
    judgement_reject_caveats(&judgement, strict);
  judgement_free(&before);
  judgement_conclude(&judgement, alone);
}
