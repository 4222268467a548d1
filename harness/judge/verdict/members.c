/* members.c: the checks whose evidence is in the members of result.json. */
#include "base/process/panics.h"
#include "harness/check/explanation.h"
#include "harness/check/losses/losses.h"
#include "harness/judge/assertions.h"
#include "harness/judge/features/features.h"
#include "harness/judge/situations/situations.h"
#include "harness/judge/verdict/crashes.h"
#include "harness/judge/verdict/internal.h"
#include "harness/store/logs/errors.h"
#include "harness/store/logs/message.h"

#define UNKNOWNS_WARNING 100

struct class_name class_with(const char *title, const char *detail) {
  struct class_name name;
  snprintf(name.text, sizeof name.text, "%.*s%s%s", (int)strcspn(title, ":"), title, *detail ? ": " : "",
           detail);
  return name;
}

static bool has_class(const struct judgement *judgement, const char *class) {
  FOR_EACH_ENTRY (entry, judgement)
    if (strcmp(entry->class.text, class) == 0)
      return true;
  return false;
}

/* ---- Data ---- */

/* Returns LOST_DATA, LOST_OR_DELAYED_DATA or NULL. */
static const char *title_of_final_read(const json_t *result) {
  return losses_title(json_object_get(result, "final_read"),
                      explanation_has_two_writers(json_object_get(result, "story")));
}

/* Items that a lagging node lacks are not lost. Those that no node has returned may be. */
static bool final_read_shows_loss(const json_t *result) {
  const char *title = title_of_final_read(result);
  return title && (strcmp(title, LOST_DATA) == 0 ||
                   !losses_are_only_at_laggards(json_object_get(result, "final_read")));
}

static bool writes_alone_fail(const json_t *result) {
  return json_is_false(json_object_get(json_object_get(result, "weaker"), "writes"));
}

static bool shows_loss(const json_t *result) {
  if (final_read_shows_loss(result))
    return true;
  /* The history of one node cannot know that another has the write. */
  const bool is_elsewhere = title_of_final_read(result) && !writes_alone_fail(result);
  return anomaly_is_loss(document_string(result, "anomaly", NULL)) && !is_elsewhere;
}

/* A known stale read must not hide writes that contradict each other, or an anomaly of transactions. */
static bool shows_only_staleness(const json_t *result) {
  const char *anomaly = document_string(result, "anomaly", NULL);
  if (writes_alone_fail(result) || document_string(result, "phenomenon", NULL))
    return false;
  if (anomaly_is_staleness(anomaly) || anomaly_is_loss(anomaly))
    return true;
  const bool has_bound = json_is_true(json_object_get(json_object_get(result, "weaker"), "stale"));
  return !anomaly && (has_bound || title_of_final_read(result));
}

struct class_name class_of_history(const json_t *result) {
  if (anomaly_is_rule(document_string(result, "anomaly", NULL)))
    return class_with(BROKEN_RULE, document_string(result, "phenomenon", ""));
  if (shows_loss(result))
    return class_with(CLASS_LOST, "");
  if (shows_only_staleness(result))
    return class_with(CLASS_STALE, "");
  const bool is_unwritten = anomaly_is_unwritten(document_string(result, "anomaly", NULL));
  return class_with(is_unwritten ? CLASS_UNEXPECTED : usual_classes[CHECK_HISTORY],
                    document_string(result, "phenomenon", ""));
}

/* With groups, the timeline links each leader to the one that it replaced. */
static bool has_new_leader(const struct timeline *timeline) {
  const struct timeline_primary *last = NULL;
  for (size_t i = 0; i < timeline->primary_count; i++) {
    const struct timeline_primary *primary = &timeline->primaries[i],
                                  *before = timeline->groups ? primary->previous : last;
    if (!*primary->node)
      continue;
    if (before && strcmp(before->node, primary->node) != 0)
      return true;
    last = primary;
  }
  return false;
}

/* Asynchronous replication promises to keep a write only while its leader stays. */
static bool allows_loss(const struct run_evidence *evidence) {
  return strict_allows(&evidence->settings->strict, "failover-losses") &&
         evidence->settings->consistency.level == CONSISTENCY_WRITES && has_new_leader(evidence->timeline);
}

bool judge_final_read(const struct run_evidence *evidence, struct judgement *judgement) {
  const json_t *read = json_object_get(evidence->result, "final_read");
  const int64_t lost = document_integer(read, "lost", 0),
                unexpected = document_integer(read, "unexpected", 0),
                committed = document_integer(read, "lost_unacknowledged", 0),
                missing = document_integer(read, "missing", 0);
  const char *start = judgement_lead(judgement) ? "The" : "Lost or unexpected data: the";
  if (title_of_final_read(evidence->result) && allows_loss(evidence)) {
    add_caveat(judgement, "failover losses",
               "After a failover, the final read lacks %s of %s acknowledged items.", COUNT_TEXT(lost),
               COUNT_TEXT(document_integer(read, "acknowledged", 0)));
  } else if (title_of_final_read(evidence->result)) {
    const char *class = final_read_shows_loss(evidence->result) ? CLASS_LOST : CLASS_STALE;
    struct entry *entry =
        add_violation(judgement, class, "%s final read lacks %s of %s acknowledged items.", start,
                      COUNT_TEXT(lost), COUNT_TEXT(document_integer(read, "acknowledged", 0)));
    if (committed > 0)
      entry_say(entry,
                "They include %s from transactions of unknown outcome that a read has shown to be committed.",
                COUNT_TEXT(committed));
  } else if (lost > 0) {
    add_caveat(judgement, "late writes",
               "The final read missed %s of the last writes; --settle makes it wait for them.",
               COUNT_TEXT(lost));
  }
  if (unexpected > 0)
    add_violation(judgement, CLASS_UNEXPECTED, "%s final read has %s that no write explains.", start,
                  quantity_of(unexpected, "item").text);
  if (missing > 0)
    add_caveat(judgement, "undelivered items",
               "%s acknowledged %s never delivered; operations of unknown outcome may have taken %s.",
               COUNT_TEXT(missing), missing == 1 ? "item was" : "items were", missing == 1 ? "it" : "them");
  if (!read && json_is_false(json_object_get(evidence->result, "live")))
    add_caveat(judgement, "no final read", "The system did not recover, so no final read looked for losses.");
  return lost == 0 && document_integer(read, "items", 0) > 0 && document_integer(read, "unread", 0) == 0;
}

/* Each broken row gets its own class, so that a known one does not hide another. */
bool judge_features(const struct run_evidence *evidence, struct judgement *judgement) {
  const struct entry *data = judgement_find(judgement, CHECK_HISTORY, IS_VIOLATED)
                                 ?: judgement_find(judgement, CHECK_FINAL_READ, IS_VIOLATED);
  const bool is_of_files = data && json_object_get(evidence->result, "workload");
  const struct class_name title =
      class_with(is_of_files ? data->class.text : usual_classes[CHECK_FEATURE], "");
  const json_t *row;
  size_t i;
  json_array_foreach(json_object_get(evidence->result, "features"), i, row) {
    const char *name = document_string(row, "name", "");
    if (!document_is(row, "result", "violated") && !document_is(row, "result", "ignored"))
      continue;
    struct entry *entry = add_violation(
        judgement,
        class_with(title.text, is_of_files && strcmp(name, FEATURE_OF_NAMES) == 0 ? "" : name).text,
        "%s is %s: %s.", name, document_string(row, "result", ""), document_string(row, "detail", ""));
    if (is_of_files)
      entry_say(entry, "%s",
                document_string(json_array_get(json_object_get(row, "violations"), 0), "explanation", ""));
  }
  return false;
}

/* ---- Nodes ---- */

/* A NULL `node` stands for any. */
static bool cannot_restart(const json_t *result, const char *node) {
  const json_t *one;
  size_t i;
  json_array_foreach(json_object_get(result, "not_recovered"), i, one) {
    if (document_is(one, "state", "crashing") && (!node || document_is(one, "node", node)))
      return true;
  }
  return false;
}

const char *class_of_recovery(const json_t *result) {
  return cannot_restart(result, NULL) ? CLASS_RESTART : usual_classes[CHECK_LIVENESS];
}

/* The message of a panic is part of the class, so that a known one does not hide another. */
static struct class_name class_of_crash(const json_t *crash, bool is_tolerated) {
  const char *line = document_string(crash, "panic", ""), *reason = document_string(crash, "reason", "?");
  const struct log_message message = log_message_of(line, 0);
  if (document_boolean(crash, "restarted", false))
    return class_with(CLASS_PANIC, *line ? message.text : reason);
  if (is_tolerated)
    return class_with("tolerated crash", reason);
  /* A shell's words for a signal must not change the class of that signal. */
  if (*line && !(reason_is_fatal_signal(reason) && panic_names_only_signal(line)))
    return class_with(CLASS_OTHER_PANIC, message.text);
  return class_with(usual_classes[CHECK_CRASH], reason);
}

static void describe_panic_after_restart(const json_t *crash, struct entry *entry) {
  const char *line = document_string(crash, "panic", "");
  entry_append(entry, "Panic after a restart: %s started after %s and crashed (%s) at %.3f s",
               document_string(crash, "node", "?"), document_string(crash, "fault", "?"),
               document_string(crash, "reason", "?"), (double)document_integer(crash, "at_ms", 0) / 1e3);
  entry_append(entry, *line ? ", with \"%s\"." : ".", shown(line));
}

static void describe_crash(const json_t *result, const json_t *crash, struct entry *entry) {
  const char *node = document_string(crash, "node", "?"), *reason = document_string(crash, "reason", "?"),
             *line = document_string(crash, "panic", ""),
             *fault = document_string(crash, "fault", document_string(crash, "action", NULL));
  const double at = (double)document_integer(crash, "at_ms", 0) / 1e3;
  const bool is_logged = document_boolean(crash, "logged", false);
  if (entry->status == IS_VIOLATED)
    entry_append(entry, "Crash: ");
  if (!is_logged)
    entry_append(entry, "%s exited (%s)", node, reason);
  else if (*line)
    entry_append(entry, "%s logged a panic", node);
  else
    entry_append(entry, "a process of %s was terminated by %s", node, reason);
  /* The logs of other hosts have no times. */
  if (!is_logged || at != 0) {
    entry_append(entry, at > 0 ? " at %.3f s" : " before the load began", at);
    entry_append(entry, ", %s%s", fault ? "during or after " : "while no fault was active", fault ?: "");
  }
  if (*line)
    entry_append(entry, ", with \"%s\"", shown(line));
  entry_append(entry, entry->status == IS_VIOLATED ? "." : "; use --crashes fail to forbid that.");
  entry_say(entry, "See %s/nodes/%s/log.", document_string(result, "run", "."), node);
}

static bool is_crash_explained(const json_t *crash) {
  return document_string(crash, "fault", NULL) || document_boolean(crash, "at_start", false);
}

static bool is_crash_tolerated(const json_t *crash, enum crash_policy policy) {
  switch (policy) {
  case CRASHES_PANIC:
    return is_crash_explained(crash) && !json_object_get(crash, "panic");
  case CRASHES_WITHOUT_FAULT:
    return is_crash_explained(crash);
  case CRASHES_FAIL:
    return false;
  case CRASHES_IGNORE:
    break;
  }
  return true;
}

bool judge_crashes(const struct run_evidence *evidence, struct judgement *judgement) {
  const json_t *crashes = json_object_get(evidence->result, "crashes"), *crash;
  const char *erased = document_string(crashes, "erased_log", NULL);
  size_t i;
  json_array_foreach(json_object_get(crashes, "nodes"), i, crash) {
    /* If a fault keeps a node from restarting, its crashes belong to that violation. */
    if (is_crash_explained(crash) && cannot_restart(evidence->result, document_string(crash, "node", "?")))
      continue;
    const bool is_tolerated = is_crash_tolerated(crash, evidence->settings->crashes);
    const struct class_name class = class_of_crash(crash, is_tolerated);
    if (has_class(judgement, class.text))
      continue;
    struct entry *entry = judgement_add(judgement, is_tolerated ? IS_CAVEAT : IS_VIOLATED, class.text);
    if (document_boolean(crash, "restarted", false))
      describe_panic_after_restart(crash, entry);
    else
      describe_crash(evidence->result, crash, entry);
  }
  if (erased)
    add_doubt(
        judgement, CLASS_ERASED_LOG,
        "Unknown: %s has erased a part of its output, which is the file `log` in its directory; give its own file another name.",
        erased);
  return evidence->timeline && evidence->timeline->load_began_ns != 0 && !erased &&
         !evidence->settings->cluster.system->external && document_integer(crashes, "count", 1) == 0;
}

bool judge_logs(const struct run_evidence *evidence, struct judgement *judgement) {
  const json_t *nodes = json_object_get(evidence->result, "log_errors"), *node;
  size_t i;
  json_array_foreach(nodes, i, node) {
    const json_t *messages = json_object_get(node, "messages");
    for (size_t k = 0; k < json_array_size(messages); k++) {
      const char *message = json_string_value(json_array_get(messages, k)) ?: "";
      const char *line = log_error_line(node, message);
      const struct class_name class = class_with(usual_classes[CHECK_LOG], message);
      if (!has_class(judgement, class.text))
        add_violation(judgement, class.text, "Log error: %s logged %s\"%s\", which matches log-errors.",
                      document_string(node, "node", "?"), line ? "" : "a line with the words ",
                      line ?: message);
    }
    if (document_boolean(node, "truncated", false))
      add_doubt(judgement, "unlisted log errors",
                "%s logged more than %zu different errors, and the rest are not listed; narrow log-errors.",
                document_string(node, "node", "?"), json_array_size(messages));
  }
  return nodes != NULL;
}

bool judge_bounds(const struct run_evidence *evidence, struct judgement *judgement) {
  const json_t *calm = json_object_get(evidence->result, "calm");
  const char *state = result_verdict_name(calm, "");
  const bool is_required = document_boolean(calm, "required", false);
  if (strcmp(state, "broken") == 0)
    entry_say(judgement_add(judgement, is_required ? IS_VIOLATED : IS_CAVEAT, usual_classes[CHECK_CALM]),
              "An availability bound was exceeded: %s%s.",
              document_string(json_array_get(json_object_get(calm, "broken"), 0), "sentence", "?"),
              is_required ? "" : "; use --availability require to forbid that");
  else if (is_required && strcmp(state, "kept") != 0)
    add_gap(judgement, "availability", "%s.", document_string(calm, "sentence", "?"));
  return strcmp(state, "kept") == 0;
}

/* ---- What was exercised ---- */

/* A missed group, such as failover, stands for its parts. */
bool judge_situations(const struct run_evidence *evidence, struct judgement *judgement) {
  const json_t *rows = json_object_get(evidence->result, "situations"), *row, *group = NULL;
  size_t i, assertions = 0;
  json_array_foreach(rows, i, row) {
    const char *name = document_string(row, "name", ""), *reason = document_string(row, "reason", "");
    const bool is_essential = document_boolean(row, "essential", false);
    if (document_boolean(row, "reached", true) ||
        (group && situation_is_within(name, document_string(group, "name", "")) &&
         is_essential <= document_boolean(group, "essential", false)))
      continue;
    group = row;
    if (!is_essential && situation_is_within(name, ASSERTION_SITUATION) &&
        ++assertions > ASSERTIONS_NAMED_MAX)
      continue;
    struct entry *entry = judgement_add(judgement, IS_UNEXERCISED, name);
    if (document_boolean(row, "required", false))
      entry_append(entry, "%s is required and was not exercised: ", name);
    entry_append(entry, "%s%s", reason, *reason && reason[strlen(reason) - 1] == '.' ? "" : ".")
        ->is_essential = is_essential;
    entry->is_advice = !is_essential && document_boolean(row, "outside_all", false);
    entry->warning = warning_find(document_string(row, "code", ""));
  }
  return json_array_size(rows) > 0 && !group;
}

bool judge_clients(const struct run_evidence *evidence, struct judgement *judgement) {
  const json_t *result = evidence->result, *strength = json_object_get(result, "evidence"),
               *silent = json_object_get(strength, "nodes_not_serving"), *counts;
  const bool is_live = document_boolean(result, "live", false);
  const char *function;
  /* The situation `rejoin` says more about the same nodes. */
  const bool has_rejoin = situations_find(json_object_get(result, "situations"), "rejoin") != NULL;
  if (is_live && json_object_get(result, "system") && json_array_size(silent) > 0 && !has_rejoin &&
      !document_boolean(strength, "all_nodes_responded", false)) {
    struct entry *entry =
        add_caveat(judgement, "silent nodes", "No request was served at the end of the run by");
    for (size_t i = 0; i < json_array_size(silent); i++)
      entry_append(entry, " %s", json_string_value(json_array_get(silent, i)) ?: "?");
    entry_append(entry,
                 "; Assay cannot distinguish a follower that refuses requests from a node that is dead.");
  }
  json_object_foreach(json_object_get(result, "per_operation"), function, counts) {
    if (is_live && document_integer(counts, "unknown_since_ok", 0) >= UNKNOWNS_WARNING)
      add_caveat(judgement, class_with("stopped function", function).text,
                 "%s stopped working: since its last success, %s calls had an unknown outcome.", function,
                 COUNT_TEXT(document_integer(counts, "unknown_since_ok", 0)));
  }
  if (json_object_get(result, "disk_warning"))
    add_caveat(judgement, "unseen sync", "%s", document_string(result, "disk_warning", ""));
  return false;
}
