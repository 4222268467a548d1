/* findings.c: violations that the checker cannot see in a history, such as diverged replicas, crashes and
 * lost liveness. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/availability/bounds.h"
#include "harness/document.h"
#include "harness/run/losses/losses.h"
#include "harness/store/store.h"
#include "harness/verdict/crashes.h"
#include "harness/verdict/internal.h"

#define NODES_SHOWN_MAX 3
#define TRACE_LINES_MAX 100

/* Returns the state hash that most replicas have, or the first one if all differ. */
static const char *majority_state(const json_t *nodes) {
  const char *usual = NULL;
  size_t most = 0;
  for (size_t i = 0; i < json_array_size(nodes); i++) {
    const char *state = document_string(json_array_get(nodes, i), "hash", "");
    size_t count = 0;
    for (size_t k = 0; k < json_array_size(nodes); k++)
      count += strcmp(document_string(json_array_get(nodes, k), "hash", ""), state) == 0;
    if (count > most) {
      most = count;
      usual = state;
    }
  }
  return usual;
}

/* Appends the nodes whose hash equals `state` (if `same`) or differs from it, such as "n1, n3". */
static void append_holders(const json_t *nodes, const char *state, bool same, struct decision *decision) {
  const char *separator = "";
  for (size_t i = 0; i < json_array_size(nodes); i++) {
    const json_t *node = json_array_get(nodes, i);
    if ((strcmp(document_string(node, "hash", ""), state) == 0) != same)
      continue;
    append_text(decision, "%s%s", separator, document_string(node, "node", "?"));
    separator = ", ";
  }
}

static void decide_diverged(const struct run_evidence *evidence, struct decision *decision) {
  const json_t *nodes = evidence->timeline->replica_nodes;
  const char *state = majority_state(nodes);
  conclude(decision, VERDICT_INVALID, VIOLATION_REPLICAS);
  append_text(decision, "The replicas diverged: ");
  if (state) {
    append_holders(nodes, state, false, decision);
    append_text(decision, " differs from ");
    append_holders(nodes, state, true, decision);
    append_text(decision, ". ");
  }
  append_text(decision, "%s, although the clients' history is %s.",
              evidence->settings->cluster.system->ours
                  ? "They applied the same entries but have different states"
                  : "Their data still differs without load or faults",
              consistency_phrase(evidence->settings->consistency).text);
}

/* Appends the last line of the node's log, or the message of a Go program that ended with a stack trace. */
static void append_log(const struct run_evidence *evidence, const char *node, struct decision *decision) {
  char path[4096 + 64];
  snprintf(path, sizeof path, "%s/nodes/%s/log", evidence->run, node);
  char *tail = file_tail(path, TRACE_LINES_MAX, ""), *state = NULL;
  const char *last = NULL, *panic = NULL;
  for (char *line = strtok_r(tail, "\n", &state); line; line = strtok_r(NULL, "\n", &state)) {
    last = line;
    if (text_begins(text_of(line), text_of("panic: ")) ||
        text_begins(text_of(line), text_of("fatal error: ")))
      panic = line;
  }
  if (last)
    append_text(decision, "; its log ends with \"%.200s\"", panic && strstr(last, ".go:") ? panic : last);
  free(tail);
}

static const char *last_exit(const struct timeline *timeline, const char *node) {
  for (size_t i = json_array_size(timeline->notices); i-- > 0;) {
    const json_t *notice = json_array_get(timeline->notices, i);
    if (document_boolean(notice, "crash", false) && strcmp(document_string(notice, "node", ""), node) == 0)
      return document_string(notice, "reason", "?");
  }
  return "?";
}

static void append_missing_node(const struct run_evidence *evidence, const json_t *missing,
                                struct decision *decision) {
  const char *node = document_string(missing, "node", "?"), *state = document_string(missing, "state", ""),
             *error = document_string(missing, "error", "");
  if (strcmp(state, "crashing") == 0) {
    append_text(decision, " %s cannot restart (%s", node, last_exit(evidence->timeline, node));
    append_log(evidence, node, decision);
  } else if (strcmp(state, "unreachable") == 0) {
    append_text(decision, " %s does not respond (no status", node);
    append_log(evidence, node, decision);
  } else if (strcmp(state, "not responding") == 0) {
    append_text(decision, " %s no longer responds (last error: %s", node, error[0] ? error : "none");
  } else {
    append_text(decision, " %s served no request (last error: %s", node, error[0] ? error : "none");
  }
  append_text(decision, ").");
}

/* Appends the last completed operation that did not succeed. */
static void append_last_error(const struct history *history, struct decision *decision) {
  for (size_t i = history ? history->count : 0; i-- > 0;) {
    const struct operation *operation = &history->operations[i];
    if (operation->outcome == OUTCOME_OK || operation->complete_event == NO_EVENT)
      continue;
    char text[300];
    operation_print(operation, text, sizeof text);
    append_text(decision, " The last error was: %s.", text);
    return;
  }
}

static void decide_not_live(const struct run_evidence *evidence, struct decision *decision) {
  const json_t *event = evidence->timeline->not_live, *nodes = json_object_get(event, "nodes");
  char within[COUNT_TEXT_SIZE];
  conclude(decision, VERDICT_INVALID, VIOLATION_LIVENESS);
  append_text(decision, "Not live: the system did not recover within %s without faults.",
              duration_text(evidence->settings->live_within_ns, within));
  for (size_t i = 0; i < json_array_size(nodes) && i < NODES_SHOWN_MAX; i++)
    append_missing_node(evidence, json_array_get(nodes, i), decision);
  if (json_array_size(nodes) > NODES_SHOWN_MAX)
    append_text(decision, " %zu more did not recover.", json_array_size(nodes) - NODES_SHOWN_MAX);
  if (evidence->settings->cluster.system->reports_primary && !document_boolean(event, "leader", true))
    append_text(decision, " No node is the leader.");
  if (json_array_size(nodes) == 0) {
    append_text(decision, document_boolean(event, "writes", true)
                              ? " A client process had no successful operation."
                              : " No write succeeded.");
    append_last_error(evidence->history, decision);
  }
}

static void decide_lagging(const json_t *nodes, struct decision *decision) {
  conclude(decision, VERDICT_INVALID, VIOLATION_LIVENESS);
  append_text(decision,
              "Not live: without load and without faults, some replica did not catch up with the others.");
  for (size_t i = 0; i < json_array_size(nodes); i++)
    if (document_boolean(json_array_get(nodes, i), "stuck", false))
      append_text(decision, " %s no longer applies writes.",
                  document_string(json_array_get(nodes, i), "node", "?"));
}

static void decide_crashed(const struct run_evidence *evidence, const json_t *crash,
                           struct decision *decision) {
  const char *node = document_string(crash, "node", "?"), *fault = document_string(crash, "fault", NULL);
  const double at = (double)document_integer(crash, "at_ms", 0) / 1e3;
  conclude(decision, VERDICT_INVALID, VIOLATION_CRASH);
  append_text(decision, "Crash: %s exited (%s) ", node, document_string(crash, "reason", "?"));
  if (at > 0)
    append_text(decision, "at %.3f s", at);
  else
    append_text(decision, "before the load began");
  if (fault)
    append_text(decision, ", during or after %s", fault);
  else
    append_text(decision, ", while no fault was active");
  append_text(decision, "; see %s/nodes/%s/log.", evidence->run, node);
}

static void decide_log_error(const json_t *match, struct decision *decision) {
  conclude(decision, VERDICT_INVALID, VIOLATION_LOG);
  append_text(decision, "Log error: %s logged \"%s\", which matches log-errors.",
              document_string(match, "node", "?"), document_string(match, "line", ""));
}

static bool has_losses(const struct run_evidence *evidence) {
  return losses_violations(evidence->losses) > 0;
}

void append_losses(const struct run_evidence *evidence, struct decision *decision) {
  static const char *const members[] = {"lost", "duplicated", "unexpected"};
  char count[COUNT_TEXT_SIZE];
  if (!has_losses(evidence) && document_integer(evidence->losses, "duplicated", 0) == 0)
    return;
  append_text(decision, " Of %s acknowledged items:",
              count_text(document_integer(evidence->losses, "acknowledged", 0), count));
  for (size_t i = 0; i < ARRAY_SIZE(members); i++)
    append_text(decision, " %s %s%s", count_text(document_integer(evidence->losses, members[i], 0), count),
                members[i], i + 1 < ARRAY_SIZE(members) ? "," : ".");
  const int64_t unacknowledged = document_integer(evidence->losses, "lost_unacknowledged", 0);
  if (unacknowledged > 0)
    append_text(
        decision,
        " The lost items include %s from transactions of unknown outcome that a read has shown to be committed.",
        count_text(unacknowledged, count));
}

static bool decide_cluster(const struct run_evidence *evidence, struct decision *decision) {
  const struct timeline *timeline = evidence->timeline;
  const json_t *crash = crashes_first_failing(evidence->crashes, evidence->settings->crashes);
  if (timeline->duplicate_id[0] != '\0') {
    conclude(decision, VERDICT_INVALID, VIOLATION_IDS);
    append_text(decision, "Duplicate id: %s.", timeline->duplicate_id);
  } else if (timeline->members[0] != '\0') {
    conclude(decision, VERDICT_INVALID, VIOLATION_MEMBERS);
    append_text(decision, "The nodes disagree on the membership: %s.", timeline->members);
  } else if (timeline->liveness_known && !timeline->live) {
    decide_not_live(evidence, decision);
  } else if (crash) {
    decide_crashed(evidence, crash, decision);
  } else if (timeline->replicas == REPLICAS_NOT_COMPARABLE) {
    decide_lagging(timeline->replica_nodes, decision);
  } else if (json_array_size(evidence->log_errors) > 0) {
    decide_log_error(json_array_get(evidence->log_errors, 0), decision);
  } else if (bounds_violation(evidence->availability)) {
    conclude(decision, VERDICT_INVALID, VIOLATION_AVAILABILITY);
    append_text(decision, "An availability bound was exceeded: %s.",
                bounds_violation(evidence->availability));
  } else {
    return false;
  }
  append_history_verdict(evidence, decision);
  return true;
}

bool decide_findings(const struct run_evidence *evidence, struct decision *decision) {
  if (decide_data_lost(evidence, decision))
    return true;
  if (has_losses(evidence)) {
    conclude(decision, VERDICT_INVALID, VIOLATION_FINAL_READ);
    append_text(decision, "Lost or unexpected data: the final read differs from what was acknowledged.");
    append_losses(evidence, decision);
    if (consistency_allows_stale_reads(evidence->settings->consistency))
      append_text(
          decision,
          " For the level %s, it began at least %s after the load; raise --settle if reads may lag longer.",
          consistency_name(evidence->settings->consistency).text,
          consistency_bound(settings_settle_ns(evidence->settings)).text);
    return true;
  }
  if (evidence->timeline->replicas == REPLICAS_DIVERGED) {
    decide_diverged(evidence, decision);
    return true;
  }
  return decide_cluster(evidence, decision);
}
