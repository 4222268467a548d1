#include "harness/replay/class.h"

#include <stdio.h>
#include <string.h>

#include "harness/check/explanation.h"
#include "harness/document.h"
#include "harness/features/features.h"
#include "harness/run/losses/losses.h"
#include "harness/situations/situations.h"
#include "harness/verdict/crashes.h"
#include "harness/verdict/log_message.h"

#define DETAIL "class_detail" /* A member that class_split() adds */

static bool member_is(const json_t *object, const char *member, const char *value) {
  return strcmp(document_string(object, member, ""), value) == 0;
}

bool result_is_invalid(const json_t *result) {
  return member_is(result, "verdict", "invalid");
}

/* ---- Wrong data ---- */

static bool has_wrong_data(const json_t *result) {
  return member_is(result, "violation", "history") || member_is(result, "violation", "final-read");
}

static bool has_loss(const json_t *result) {
  const json_t *read = json_object_get(result, "final_read");
  if (member_is(result, "violation", "final-read"))
    return document_integer(read, "lost", 0) > 0;
  return anomaly_is_loss(document_string(result, "anomaly", NULL)) ||
         losses_title(read, explanation_has_two_writers(json_object_get(result, "story")));
}

static bool has_unwritten_data(const json_t *result) {
  if (member_is(result, "violation", "final-read"))
    return document_integer(json_object_get(result, "final_read"), "unexpected", 0) > 0;
  return anomaly_is_unwritten(document_string(result, "anomaly", NULL));
}

/* A replica that lags can also make the final read miss items. */
static bool has_certain_loss(const json_t *result) {
  return anomaly_is_loss(document_string(result, "anomaly", NULL)) ||
         losses_are_certain(json_object_get(result, "final_read")) ||
         (has_loss(result) && explanation_has_two_writers(json_object_get(result, "story")));
}

/* A system that does not recover has no final read, so its run may hide a loss. */
static bool wrong_data_recurs(const json_t *original, const json_t *result) {
  if (has_loss(original))
    return has_loss(result) || (!json_object_get(result, "final_read") &&
                                explanation_has_two_writers(json_object_get(result, "story")));
  if (has_unwritten_data(original) || has_unwritten_data(result))
    return has_unwritten_data(original) && has_unwritten_data(result);
  return !has_certain_loss(result) || !json_object_get(original, "final_read");
}

/* ---- Nodes ---- */

static bool cannot_restart(const json_t *result) {
  const json_t *nodes = json_object_get(result, "not_recovered");
  for (size_t i = 0; i < json_array_size(nodes); i++)
    if (member_is(json_array_get(nodes, i), "state", "crashing"))
      return true;
  return false;
}

static const json_t *failing_crash(const json_t *result) {
  const json_t *crashes = json_object_get(result, "crashes");
  return crashes_first_failing(crashes, CRASHES_WITHOUT_FAULT)
             ?: crashes_first_failing(crashes, CRASHES_FAIL);
}

static bool crash_recurs(const json_t *crash, const json_t *result) {
  const json_t *listed = json_object_get(json_object_get(result, "crashes"), "nodes");
  const bool all_fail = !crash_is_unexplained(crash);
  for (size_t i = 0; i < json_array_size(listed); i++) {
    const json_t *other = json_array_get(listed, i);
    const bool fails = all_fail || crash_is_unexplained(other) ||
                       (member_is(result, "violation", "crash") && other == failing_crash(result));
    if (fails && member_is(other, "reason", document_string(crash, "reason", "")))
      return true;
  }
  return false;
}

static const json_t *first_log_error(const json_t *result) {
  return json_array_get(json_object_get(result, "log_errors"), 0);
}

/* Released versions stored only the whole line. */
static bool log_error_recurs(const json_t *first, const json_t *result) {
  const json_t *nodes = json_object_get(result, "log_errors");
  const char *wanted = json_string_value(json_array_get(json_object_get(first, "messages"), 0));
  const struct log_message line = log_message_of(document_string(first, "line", ""));
  for (size_t i = 0; i < json_array_size(nodes); i++) {
    const json_t *node = json_array_get(nodes, i), *messages = json_object_get(node, "messages");
    if (!wanted && log_messages_are_alike(line.text, log_message_of(document_string(node, "line", "")).text))
      return true;
    for (size_t k = 0; wanted && k < json_array_size(messages); k++)
      if (log_messages_are_alike(wanted, json_string_value(json_array_get(messages, k)) ?: ""))
        return true;
  }
  return false;
}

/* ---- Classes ---- */

static bool is_broken(const json_t *feature) {
  return member_is(feature, "result", "violated") || member_is(feature, "result", "ignored");
}

bool class_recurs(const json_t *original, const json_t *result) {
  assert(result_is_invalid(original));
  const char *violation = document_string(original, "violation", "");
  if (!result_is_invalid(result))
    return false;
  const char *detail = document_string(original, DETAIL, "");
  if (strcmp(violation, "feature") == 0)
    return is_broken(situations_find(json_object_get(result, "features"), detail));
  if (*detail && !member_is(result, "phenomenon", detail) &&
      !is_broken(situations_find(json_object_get(result, "features"), detail)))
    return false;
  if (has_wrong_data(original))
    return has_wrong_data(result) && wrong_data_recurs(original, result);
  if (strcmp(violation, "crash") == 0 && failing_crash(original))
    return crash_recurs(failing_crash(original), result);
  if (strcmp(violation, "log") == 0)
    return log_error_recurs(first_log_error(original), result);
  if (strcmp(violation, "liveness") == 0)
    return member_is(result, "liveness", "not live") && cannot_restart(original) == cannot_restart(result);
  if (strcmp(violation, "replicas") == 0)
    return member_is(result, "replicas", "diverged");
  return member_is(result, "violation", violation);
}

static const char *const titles[][2] = {{"history", "inconsistent responses"},
                                        {"data", "damaged file data"},
                                        {"replicas", "diverged replicas"},
                                        {"ids", "duplicate id"},
                                        {"members", "diverged membership"},
                                        {"liveness", "no recovery"},
                                        {"crash", "crash"},
                                        {"log", "log error"},
                                        {"calm", "missed availability bound"},
                                        {"probe", "failed probe"},
                                        {"feature", "broken feature"}};

bool class_exists(const char *name) {
  const struct text title = text_make(name, strcspn(name, ":"));
  static const char *const others[] = {"lost data", "unexpected data", "failed restart", "violation"};
  bool exists = false;
  for (size_t i = 0; i < ARRAY_SIZE(titles); i++)
    exists |= text_equal(title, text_of(titles[i][1]));
  for (size_t i = 0; i < ARRAY_SIZE(others); i++)
    exists |= text_equal(title, text_of(others[i]));
  return exists;
}

const char *class_title(const json_t *result) {
  if (has_wrong_data(result) && has_loss(result))
    return "lost data";
  if (has_wrong_data(result) && has_unwritten_data(result))
    return "unexpected data";
  if (member_is(result, "violation", "liveness") && cannot_restart(result))
    return "failed restart";
  for (size_t i = 0; i < ARRAY_SIZE(titles); i++)
    if (member_is(result, "violation", titles[i][0]))
      return titles[i][1];
  return "violation";
}

struct class_name class_name(const json_t *result) {
  assert(result_is_invalid(result));
  struct class_name name;
  const char *detail = document_string(result, DETAIL, NULL);
  if (member_is(result, "violation", "crash"))
    detail = document_string(failing_crash(result), "reason", NULL);
  else if (member_is(result, "violation", "log"))
    detail = json_string_value(json_array_get(json_object_get(first_log_error(result), "messages"), 0));
  snprintf(name.text, sizeof name.text, "%s%s%s", class_title(result), detail && *detail ? ": " : "",
           detail ?: "");
  return name;
}

/* ---- Several violations in one run ---- */

/* Appends the result with other members, which it takes over, unless that class is in the array already. */
static void add_copy(json_t *copies, const json_t *result, json_t *members) {
  json_t *copy = json_deep_copy(result);
  json_object_update_new(copy, members);
  const struct class_name name = class_name(copy);
  bool is_new = true;
  for (size_t i = 0; i < json_array_size(copies) && is_new; i++) {
    const json_t *other = json_array_get(copies, i);
    const bool are_logs = member_is(copy, "violation", "log") && member_is(other, "violation", "log");
    is_new = are_logs ? !class_recurs(copy, other) : strcmp(name.text, class_name(other).text) != 0;
  }
  if (json_array_size(copies) > 0 && !member_is(copy, "violation", "feature"))
    json_object_set_new(copy, "sentence",
                        json_sprintf("The verdict of the run names another violation: %s",
                                     document_string(result, "sentence", "")));
  if (is_new)
    json_array_append(copies, copy);
  json_decref(copy);
}

/* Wrong data on a mount gets one class for each broken row, so that a known one does not hide another. */
static void add_worst_of_mount(json_t *copies, const json_t *result) {
  const json_t *feature;
  size_t i;
  json_array_foreach(json_object_get(result, "features"), i, feature) {
    const char *name = document_string(feature, "name", "");
    const json_t *example = json_array_get(json_object_get(feature, "violations"), 0);
    const bool is_of_names = strcmp(name, FEATURE_OF_NAMES) == 0;
    if (!is_broken(feature))
      continue;
    add_copy(copies, result, json_pack("{s:s*}", DETAIL, is_of_names ? NULL : name));
    if (!is_of_names)
      json_object_set(json_array_get(copies, json_array_size(copies) - 1), "sentence",
                      json_object_get(example, "explanation"));
  }
  if (json_array_size(copies) == 0)
    add_copy(copies, result, json_object());
}

/* Adds the violation that the verdict names. The table of features is more exact than a wrong history. */
static void add_worst(json_t *copies, const json_t *result) {
  const json_t *feature;
  size_t i;
  if (has_wrong_data(result) && has_loss(result))
    add_copy(copies, result, json_object());
  json_array_foreach(json_object_get(result, "features"), i, feature) {
    const char *name = document_string(feature, "name", "");
    if (is_broken(feature))
      add_copy(copies, result,
               json_pack("{s:s, s:s, s:s++++}", "violation", "feature", DETAIL, name, "sentence", name,
                         " is ", document_string(feature, "result", ""), ": ",
                         document_string(feature, "detail", "")));
  }
  const bool is_covered =
      json_array_size(copies) > 0 && (has_wrong_data(result) || member_is(result, "violation", "probe"));
  if (!is_covered && !(member_is(result, "violation", "log") && first_log_error(result)))
    add_copy(copies, result,
             json_pack("{s:s*}", DETAIL,
                       has_wrong_data(result) ? document_string(result, "phenomenon", NULL) : NULL));
}

json_t *class_split(const json_t *result, enum crash_policy policy) {
  json_t *copies = json_array(), *item, *message;
  size_t i, k;
  if (!result_is_invalid(result))
    return copies;
  if (json_object_get(result, "workload") && has_wrong_data(result))
    add_worst_of_mount(copies, result);
  else
    add_worst(copies, result);
  if (member_is(result, "replicas", "diverged"))
    add_copy(copies, result, json_pack("{s:s}", "violation", "replicas"));
  if (member_is(result, "liveness", "not live"))
    add_copy(copies, result, json_pack("{s:s}", "violation", "liveness"));
  json_array_foreach(json_object_get(json_object_get(result, "crashes"), "nodes"), i, item) {
    json_t *crashes = json_pack("{s:[O]}", "nodes", item);
    if (crashes_first_failing(crashes, policy) && !cannot_restart(result))
      add_copy(copies, result, json_pack("{s:s, s:O}", "violation", "crash", "crashes", crashes));
    json_decref(crashes);
  }
  json_array_foreach(json_object_get(result, "log_errors"), i, item) {
    json_array_foreach(json_object_get(item, "messages"), k, message) {
      add_copy(copies, result,
               json_pack("{s:s, s:[{s:[O]}]}", "violation", "log", "log_errors", "messages", message));
    }
  }
  if (json_array_size(copies) == 0)
    add_copy(copies, result, json_object());
  return copies;
}
