#include "harness/judge/class.h"

#include <stdio.h>
#include <string.h>

#include "checker/checker.h"
#include "harness/check/explanation.h"
#include "harness/common/document.h"
#include "harness/judge/places/places.h"
#include "harness/judge/verdict/crashes.h"
#include "harness/judge/verdict/upgrade.h"
#include "harness/store/logs/errors.h"
#include "harness/store/logs/message.h"

#define CHOSEN "chosen_finding" /* A member that class_split() adds: an index into the findings */

static bool has_title(const char *class, const char *title) {
  return text_equal(text_make(class, strcspn(class, ":")), text_of(title));
}

static bool is_of_data(const char *class) {
  return has_title(class, CLASS_LOST) || has_title(class, CLASS_UNEXPECTED) ||
         has_title(class, CLASS_STALE) || has_title(class, usual_classes[CHECK_HISTORY]);
}

bool class_exists(const char *name) {
  bool exists = is_of_data(name) || has_title(name, CLASS_RESTART) || has_title(name, CLASS_PANIC) ||
                has_title(name, CLASS_OTHER_PANIC) || has_title(name, BROKEN_RULE);
  for (enum check check = 0; check < CHECKS; check++)
    exists |= has_title(name, usual_classes[check] ?: "violation");
  return exists;
}

bool class_is_panic(const char *name) {
  if (has_title(name, usual_classes[CHECK_CRASH]) && strstr(name, ": "))
    return reason_is_fatal_signal(strstr(name, ": ") + strlen(": "));
  return has_title(name, CLASS_PANIC) || has_title(name, CLASS_OTHER_PANIC);
}

/* Returns the violation that a result stands for, without its texts. */
static struct entry violation_of(const json_t *result) {
  assert(result_is_invalid(result));
  struct judgement judgement = result_judgement(result);
  const size_t chosen = (size_t)document_integer(result, CHOSEN, -1);
  const struct entry *entry =
      chosen < judgement.count ? &judgement.entries[chosen] : judgement_lead(&judgement);
  struct entry violation = {entry->check, .class = entry->class};
  if (chosen >= judgement.count && is_of_data(violation.class.text))
    *strchrnul(violation.class.text, ':') = '\0';
  judgement_free(&judgement);
  return violation;
}

struct class_name class_name(const json_t *result) {
  return violation_of(result).class;
}

enum check class_check(const json_t *result) {
  return violation_of(result).check;
}

struct class_name class_title(const json_t *result) {
  struct class_name name = class_name(result);
  *strchrnul(name.text, ':') = '\0';
  return class_exists(name.text) ? name : (struct class_name){"violation"};
}

/* A system that does not recover has no final read, so its run may hide a loss. One bug often gives a stale
 * read in one run, and other inconsistent responses in the next. */
static bool wrong_data_recurs(const json_t *original, const char *wanted, const json_t *result,
                              const char *found) {
  const json_t *read = json_object_get(result, "final_read");
  const bool has_two_writers = explanation_has_two_writers(json_object_get(result, "story")),
             is_loss = has_title(found, CLASS_LOST);
  const char *detail = strchr(wanted, ':');
  if (!is_of_data(found) || (detail && strcmp(detail, strchrnul(found, ':')) != 0))
    return false;
  if (has_title(wanted, CLASS_LOST))
    return is_loss || (!read && has_two_writers);
  if (has_title(wanted, CLASS_UNEXPECTED) || has_title(found, CLASS_UNEXPECTED))
    return has_title(wanted, CLASS_UNEXPECTED) && has_title(found, CLASS_UNEXPECTED);
  return !is_loss || !json_object_get(original, "final_read");
}

/* A panic is a failed restart if it happens to last until the end of the run. */
static bool is_same_panic(const char *panic, const char *restart, const json_t *result_of_restart) {
  return text_begins(text_of(panic), text_of(CLASS_PANIC ": ")) && strcmp(restart, CLASS_RESTART) == 0 &&
         document_is(result_of_restart, RESTART_FAILURE, panic + strlen(CLASS_PANIC ": "));
}

static bool is_same_class(const json_t *original, const char *wanted, const json_t *result,
                          const char *found) {
  const char *pattern = class_message(wanted), *message = class_message(found);
  if (!pattern || !message)
    return strcmp(wanted, found) == 0 || is_same_panic(wanted, found, result) ||
           is_same_panic(found, wanted, original);
  return log_message_matches(pattern, message) || upgrade_has_same_words(original, pattern, result, message);
}

static bool is_damage(const char *class) {
  return has_title(class, CLASS_LOST) || has_title(class, CLASS_RESTART) || has_title(class, CLASS_PANIC);
}

/* How the damage of a crash at one place shows depends on the files of that moment. */
static bool is_same_damage(const json_t *original, const char *wanted, const json_t *result,
                           const char *found) {
  const json_t *crash = crash_points_suspect(result, found);
  return is_damage(wanted) && is_damage(found) && !document_boolean(crash, "guessed", false) &&
         crashes_share_call(crash_points_suspect(original, wanted), crash);
}

bool class_recurs(const json_t *original, const json_t *result) {
  const struct class_name wanted = class_name(original);
  struct judgement judgement = result_judgement(result);
  bool recurs = false;
  FOR_EACH_ENTRY (entry, &judgement) {
    if (entry->status != IS_VIOLATED)
      continue;
    recurs |= is_of_data(wanted.text) ? wrong_data_recurs(original, wanted.text, result, entry->class.text)
                                      : is_same_class(original, wanted.text, result, entry->class.text);
    recurs |= is_same_damage(original, wanted.text, result, entry->class.text);
  }
  if (judgement_find(&judgement, CHECK_LOG, IS_VIOLATED))
    recurs |= upgrade_has_same_line(original, wanted.text, result);
  judgement_free(&judgement);
  return recurs;
}

/* The table of features is more exact than the history and the probe, but that of S3 has no class for a loss.
 */
static bool is_covered(const struct judgement *judgement, const struct entry *entry) {
  const struct entry *feature = judgement_find(judgement, CHECK_FEATURE, IS_VIOLATED);
  if (!feature ||
      (entry->check != CHECK_HISTORY && entry->check != CHECK_FINAL_READ && entry->check != CHECK_PROBE))
    return false;
  return is_of_data(feature->class.text) || !has_title(entry->class.text, CLASS_LOST);
}

json_t *class_split(const json_t *result, unsigned exempt) {
  struct judgement judgement = result_judgement(result);
  json_t *copies = json_array();
  FOR_EACH_ENTRY (entry, &judgement) {
    bool is_new =
        entry->status == IS_VIOLATED && !(exempt >> entry->check & 1) && !is_covered(&judgement, entry);
    for (size_t i = 0; is_new && i < json_array_size(copies); i++)
      is_new =
          strcmp(entry->class.text,
                 judgement.entries[document_integer(json_array_get(copies, i), CHOSEN, 0)].class.text) != 0;
    if (!is_new)
      continue;
    json_t *copy = json_copy((json_t *)result);
    document_set(copy, CHOSEN, entry - judgement.entries);
    json_object_set_new(copy, "sentence", document_text(entry_reason(entry).text));
    json_array_append_new(copies, copy);
  }
  judgement_free(&judgement);
  return copies;
}
