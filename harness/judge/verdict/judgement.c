#include "harness/judge/verdict/judgement.h"

#include <stdarg.h>
#include <stdlib.h>

#include "harness/common/document.h"

const char *const status_names[] = {"violated", "undecided", "not exercised", "caveat", "held"};
const char *const check_names[] = {"harness", "completion", "history", "data",      "final-read", "replicas",
                                   "ids",     "members",    "leaders", "liveness",  "crash",      "log",
                                   "calm",    "probe",      "feature", "situations"};
const char *const usual_classes[CHECKS] = {[CHECK_HISTORY] = "inconsistent responses",
                                           [CHECK_DATA] = "damaged file data",
                                           [CHECK_FINAL_READ] = CLASS_LOST,
                                           [CHECK_REPLICAS] = "diverged replicas",
                                           [CHECK_IDS] = "duplicate id",
                                           [CHECK_MEMBERS] = "diverged membership",
                                           [CHECK_LEADERS] = "two leaders in one term",
                                           [CHECK_LIVENESS] = "no recovery",
                                           [CHECK_CRASH] = "crash",
                                           [CHECK_LOG] = "log error",
                                           [CHECK_CALM] = "missed availability bound",
                                           [CHECK_PROBE] = "failed probe",
                                           [CHECK_FEATURE] = "broken feature"};

const char *class_message(const char *class) {
  if (strcmp(class, usual_classes[CHECK_LOG]) == 0)
    return "";
  return text_begins(text_of(class), text_of(CLASS_LOG)) ? class + strlen(CLASS_LOG) : NULL;
}

struct entry *judgement_add(struct judgement *judgement, enum entry_status status, const char *class) {
  assert(judgement->check < CHECKS && status < STATUSES);
  const char *usual = status == IS_VIOLATED ? usual_classes[judgement->check] : check_names[judgement->check];
  ARRAY_MAKE_ROOM(judgement->entries, judgement->count, judgement->capacity);
  struct entry *entry = &judgement->entries[judgement->count++];
  *entry = (struct entry){judgement->check, status, .text = xstrdup(""), .detail = xstrdup("")};
  snprintf(entry->class.text, sizeof entry->class.text, "%s", class ?: usual ?: "violation");
  entry->warning = status == IS_CAVEAT ? strict_find_kind(entry->class.text) : NULL;
  return entry;
}

void judgement_copy(struct judgement *judgement, const struct entry *entry) {
  judgement->check = entry->check;
  struct entry *copy =
      entry_say(judgement_add(judgement, entry->status, entry->class.text), "%s", entry->text);
  entry_say(copy, "%s", entry->detail)->is_essential = entry->is_essential;
  copy->warning = entry->warning;
}

void judgement_free(struct judgement *judgement) {
  FOR_EACH_ENTRY (entry, judgement) {
    free(entry->text);
    free(entry->detail);
  }
  free(judgement->entries);
}

__attribute__((format(printf, 3, 0))) static void extend(char **text, const char *separator,
                                                         const char *format, va_list arguments) {
  char part[8192];
  struct bytes longer = {0};
  vsnprintf(part, sizeof part, format, arguments);
  bytes_append_format(&longer, "%s%s%s", *text, **text && *part ? separator : "", as_utf8(part));
  free(*text);
  *text = (char *)longer.data;
}

struct entry *entry_say(struct entry *entry, const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  extend(*entry->text ? &entry->detail : &entry->text, " ", format, arguments);
  va_end(arguments);
  return entry;
}

struct entry *entry_append(struct entry *entry, const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  extend(*entry->detail ? &entry->detail : &entry->text, "", format, arguments);
  va_end(arguments);
  return entry;
}

struct entry *judgement_find(const struct judgement *judgement, enum check check, enum entry_status status) {
  FOR_EACH_ENTRY (entry, judgement)
    if (entry->check == check && entry->status == status)
      return entry;
  return NULL;
}

/* ---- The verdict and the sentence ---- */

enum run_class entry_verdict(const struct entry *entry) {
  if (entry->status == IS_UNDECIDED)
    return entry->check == CHECK_HARNESS ? RUN_FAILED : RUN_UNKNOWN;
  if (entry->status == IS_VIOLATED)
    return RUN_INVALID;
  return entry->is_essential ? RUN_VACUOUS : RUN_VALID;
}

struct entry *judgement_lead(const struct judgement *judgement) {
  struct entry *lead = judgement_find(judgement, CHECK_HISTORY, IS_HELD);
  FOR_EACH_ENTRY (entry, judgement)
    if (entry_verdict(entry) < (lead ? entry_verdict(lead) : RUN_VALID))
      lead = entry;
  return lead;
}

void judgement_reject_caveats(struct judgement *judgement, const struct strictness *strict) {
  judgement->check = CHECK_SITUATIONS;
  struct bytes codes = {0}, reason = {0};
  FOR_EACH_ENTRY (entry, judgement)
    if (entry->status == IS_CAVEAT)
      strict_collect(strict, entry->warning ?: &warning_kinds[WARNING_PARTIAL_CHECK], &codes);
  if (codes.size > 0) {
    strict_append_reason(&reason, &codes);
    add_gap(judgement, "strict", "%s.", (const char *)reason.data)->is_essential = true;
  }
  bytes_free(&codes);
  bytes_free(&reason);
}

/* Appends the classes of the entries with `status`, other than that of `lead`. Appends only their number if
 * `tail` would exceed `room`. */
static void append_classes(const struct judgement *judgement, const struct entry *lead,
                           enum entry_status status, size_t room, struct bytes *tail) {
  static const char *const titles[] = {[IS_VIOLATED] = "also", [IS_UNEXERCISED] = "not exercised"};
  static const char *const nouns[] = {[IS_VIOLATED] = "other violation", [IS_UNEXERCISED] = "situation"};
  struct bytes list = {0};
  int64_t count = 0;
  FOR_EACH_ENTRY (entry, judgement)
    if (entry->status == status && strcmp(entry->class.text, lead->class.text) != 0)
      bytes_append_format(&list, "%s%s", count++ > 0 ? ", " : "", entry->class.text);
  if (count > 0)
    bytes_append_format(tail, "; %s: %s", titles[status],
                        tail->size + strlen("; : .") + strlen(titles[status]) + list.size <= room
                            ? (const char *)list.data
                            : quantity_of(count, nouns[status]).text);
  bytes_free(&list);
}

struct sentence judgement_sentence(const struct judgement *judgement) {
  const struct entry *lead = judgement_lead(judgement);
  struct sentence sentence = {.is_cut = strchr(lead->text, '\n') != NULL};
  const enum run_class verdict = entry_verdict(lead);
  struct bytes text = {0}, tail = {0};
  int64_t caveats = 0;
  bytes_append_format(&text, "%s", verdict == RUN_VACUOUS ? VACUOUS_PREFIX : "");
  for (const char *line = lead->text; *line; line += strspn(line, "\n ")) {
    if (line != lead->text && text.size > 0)
      bytes_append_format(&text, strchr(".:", text.data[text.size - 1]) ? " " : "; ");
    bytes_append_shown(&text, line, strcspn(line, "\n"));
    line = strchrnul(line, '\n');
  }
  text.size -= text.size > 0 && strchr(".:", text.data[text.size - 1]);
  FOR_EACH_ENTRY (entry, judgement)
    caveats += entry->status == IS_CAVEAT;
  if (verdict == RUN_VALID && caveats > 0)
    bytes_append_format(&tail, "; %s", quantity_of(caveats, "caveat").text);
  append_classes(judgement, lead, verdict == RUN_VALID ? IS_UNEXERCISED : IS_VIOLATED,
                 text.size < SENTENCE_MAX ? SENTENCE_MAX - text.size : 0, &tail);
  bytes_append_format(&tail, ".");
  if (text.size + tail.size > SENTENCE_MAX) {
    const unsigned char *space = memrchr(text.data, ' ', SENTENCE_MAX - tail.size - strlen("…\""));
    text.size = space ? (size_t)(space - text.data) : 0;
    bool is_quoted = false;
    for (size_t i = 0; i < text.size; i++)
      is_quoted ^= text.data[i] == '"';
    bytes_append_format(&text, is_quoted ? " …\"" : " …");
    if (!is_quoted && tail.size == 1) /* The ellipsis ends the sentence. */
      tail.data[0] = '\0';
    sentence.is_cut = true;
  }
  assert(text.size + tail.size <= SENTENCE_MAX);
  snprintf(sentence.text, sizeof sentence.text, "%.*s%s", (int)text.size, text.data, tail.data);
  bytes_free(&text);
  bytes_free(&tail);
  return sentence;
}

void judgement_conclude(struct judgement *judgement, json_t *result) {
  const struct entry *lead = judgement_lead(judgement);
  assert(lead);
  const enum run_class verdict = entry_verdict(lead);
  /* A feature leads only if a part of the history is invalid and the whole is undecided. */
  const char *violation = check_names[lead->check == CHECK_FEATURE ? CHECK_HISTORY : lead->check];
  json_t *findings = json_array();
  FOR_EACH_ENTRY (entry, judgement)
    json_array_append_new(findings,
                          json_pack("{s:s, s:s, s:o, s:o, s:o*, s:o*, s:s*, s:o*}", "check",
                                    check_names[entry->check], "status", status_names[entry->status], "class",
                                    document_text(entry->class.text), "text", document_text(entry->text),
                                    "detail", *entry->detail ? document_text(entry->detail) : NULL,
                                    "essential", entry->is_essential ? json_true() : NULL, "code",
                                    entry->warning ? entry->warning->code : NULL, "weakens",
                                    entry->warning ? json_boolean(entry->warning->weakens) : NULL));
  json_object_update_new(result,
                         json_pack("{s:s?, s:o, s:s?, s:o}", "verdict",
                                   verdict == RUN_FAILED ? NULL : run_class_names[verdict], "sentence",
                                   document_text(judgement_sentence(judgement).text), "violation",
                                   verdict == RUN_INVALID ? violation : NULL, "findings", findings));
  judgement_free(judgement);
}
