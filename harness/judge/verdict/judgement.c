#include "harness/judge/verdict/judgement.h"

#include <stdarg.h>
#include <stdlib.h>

#include "harness/common/document.h"

const char *const status_names[] = {"violated", "undecided", "not exercised", "caveat", "held"};
const char *const check_names[] = {"harness", "completion", "history", "data",       "final-read", "replicas",
                                   "ids",     "members",    "leaders", "liveness",   "crash",      "log",
                                   "calm",    "probe",      "feature", "situations", "assertion"};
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
                                           [CHECK_FEATURE] = "broken feature",
                                           [CHECK_ASSERTION] = "failed assertion"};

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
  entry->warning = status == IS_CAVEAT ? warning_find(entry->class.text) : NULL;
  return entry;
}

void entry_withdraw(struct entry *entry, const char *code, const char *cause) {
  assert(entry->status == IS_VIOLATED && warning_find(code));
  struct bytes text = {0};
  bytes_append_format(&text, "Unknown, because %s. %s", cause, entry->text);
  free(entry->text);
  entry->text = (char *)text.data;
  entry->status = IS_UNDECIDED;
  entry->warning = warning_find(code);
}

void judgement_copy(struct judgement *judgement, const struct entry *entry) {
  judgement->check = entry->check;
  struct entry *copy =
      entry_say(judgement_add(judgement, entry->status, entry->class.text), "%s", entry->text);
  entry_say(copy, "%s", entry->detail)->is_essential = entry->is_essential;
  copy->is_advice = entry->is_advice;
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
  text_vformat(part, sizeof part, format, arguments);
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

enum line_kind entry_kind(const struct entry *entry) {
  assert(entry->status != IS_HELD);
  if (entry->status == IS_VIOLATED)
    return LINE_VIOLATION;
  return entry->status == IS_UNDECIDED || entry->is_essential ? LINE_GAP : LINE_NOTE;
}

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

void judgement_apply_codes(struct judgement *judgement, const struct strictness *strict) {
  /* Wrong data that the history has already shown must not become a second finding. */
  const bool has_wrong_data = judgement_find(judgement, CHECK_HISTORY, IS_VIOLATED) != NULL;
  FOR_EACH_ENTRY (entry, judgement) {
    if (entry->status != IS_CAVEAT || !entry->warning) /* One from an older result may have no code. */
      continue;
    const enum line_kind kind = strict_kind_of(strict, entry->warning);
    if (kind == LINE_VIOLATION && !has_wrong_data)
      entry->status = IS_VIOLATED;
    entry->is_essential = kind == LINE_GAP;
    if (entry->is_essential)
      entry_say(entry, "%s--allow %s accepts this gap.",
                entry->warning->line == LINE_UNCHECKED ? "--strict rejects that; " : "",
                entry->warning->code);
  }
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
    if (entry->status == status && !entry->is_advice && strcmp(entry->class.text, lead->class.text) != 0)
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
    bytes_append_format(&tail, "; %s", quantity_of(caveats, "note").text);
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

static json_t *entry_json(const struct entry *entry) {
  static const char *const kinds[] = {
      [LINE_VIOLATION] = "violation", [LINE_GAP] = "gap", [LINE_NOTE] = "note"};
  json_t *object = json_pack("{s:s, s:s, s:s*, s:o, s:o}", "check", check_names[entry->check], "status",
                             status_names[entry->status], "kind",
                             entry->status == IS_HELD ? NULL : kinds[entry_kind(entry)], "class",
                             document_text(entry->class.text), "text", document_text(entry->text));
  if (*entry->detail)
    json_object_set_new(object, "detail", document_text(entry->detail));
  if (entry->is_essential)
    json_object_set_new(object, "essential", json_true());
  if (entry->is_advice)
    json_object_set_new(object, "advice", json_true());
  if (entry->warning)
    json_object_update_new(object, json_pack("{s:s, s:b}", "code", entry->warning->code, "weakens",
                                             entry->warning->line != LINE_NOTE));
  return object;
}

void judgement_conclude(struct judgement *judgement, json_t *result) {
  const struct entry *lead = judgement_lead(judgement);
  assert(lead);
  const enum run_class verdict = entry_verdict(lead);
  /* A feature leads only if a part of the history is invalid and the whole is undecided. */
  const char *violation = check_names[lead->check == CHECK_FEATURE ? CHECK_HISTORY : lead->check];
  json_t *findings = json_array();
  FOR_EACH_ENTRY (entry, judgement)
    json_array_append_new(findings, entry_json(entry));
  json_object_update_new(result,
                         json_pack("{s:s?, s:o, s:s?, s:o}", "verdict",
                                   verdict == RUN_FAILED ? NULL : run_class_names[verdict], "sentence",
                                   document_text(judgement_sentence(judgement).text), "violation",
                                   verdict == RUN_INVALID ? violation : NULL, "findings", findings));
  judgement_free(judgement);
}
