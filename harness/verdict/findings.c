/* findings.c: violations that the checker cannot see in a history, such as diverged replicas and
 * lost liveness. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/store/store.h"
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
static void append_holders(const json_t *nodes, const char *state, bool same, struct entry *entry) {
  const char *separator = "";
  for (size_t i = 0; i < json_array_size(nodes); i++) {
    const json_t *node = json_array_get(nodes, i);
    if ((strcmp(document_string(node, "hash", ""), state) == 0) != same)
      continue;
    entry_append(entry, "%s%s", separator, document_string(node, "node", "?"));
    separator = ", ";
  }
}

bool judge_replicas(const struct run_evidence *evidence, struct judgement *judgement) {
  const json_t *nodes = json_object_get(evidence->result, "replica_nodes");
  const char *state = majority_state(nodes);
  if (!document_is(evidence->result, "replicas", "diverged"))
    return document_is(evidence->result, "replicas", "equal");
  struct entry *entry = add_violation(judgement, NULL, "The replicas diverged");
  if (state) {
    append_holders(nodes, state, false, entry_append(entry, ": "));
    append_holders(nodes, state, true, entry_append(entry, " differs from "));
  }
  entry_append(entry, json_object_get(evidence->result, "system")
                          ? ", even without load or faults."
                          : ", although they applied the same entries.");
  return true;
}

/* Appends the last line of the node's log, or the message of a Go program that ended with a stack trace. */
static void append_log(const struct run_evidence *evidence, const char *node, struct entry *entry) {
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
    entry_append(entry, "; its log ends with \"%.200s\"", panic && strstr(last, ".go:") ? panic : last);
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
                                struct entry *entry) {
  const char *node = document_string(missing, "node", "?"), *state = document_string(missing, "state", ""),
             *error = document_string(missing, "error", "");
  if (strcmp(state, "crashing") == 0) {
    entry_append(entry, "; %s cannot restart (%s", node, last_exit(evidence->timeline, node));
    append_log(evidence, node, entry);
  } else if (strcmp(state, "unreachable") == 0) {
    entry_append(entry, "; %s does not respond (no status", node);
    append_log(evidence, node, entry);
  } else if (strcmp(state, "not responding") == 0) {
    entry_append(entry, "; %s no longer responds (last error: %s", node, error[0] ? error : "none");
  } else {
    entry_append(entry, "; %s served no request (last error: %s", node, error[0] ? error : "none");
  }
  entry_append(entry, ")");
}

/* Appends the last completed operation that did not succeed. */
static void append_last_error(const struct history *history, struct entry *entry) {
  for (size_t i = history ? history->count : 0; i-- > 0;) {
    const struct operation *operation = &history->operations[i];
    if (operation->outcome == OUTCOME_OK || operation->complete_event == NO_EVENT)
      continue;
    char text[300];
    operation_print(operation, text, sizeof text);
    entry_say(entry, "The last error was: %s.", text);
    return;
  }
}

bool judge_recovery(const struct run_evidence *evidence, struct judgement *judgement) {
  const json_t *event = evidence->timeline->not_live, *nodes = json_object_get(event, "nodes");
  char within[COUNT_TEXT_SIZE];
  if (!evidence->timeline->liveness_known || evidence->timeline->live)
    return false;
  struct entry *entry = add_violation(judgement, class_of_recovery(evidence->result),
                                      "Not live: the system did not recover within %s without faults",
                                      duration_text(evidence->settings->live_within_ns, within));
  for (size_t i = 0; i < json_array_size(nodes) && i < NODES_SHOWN_MAX; i++)
    append_missing_node(evidence, json_array_get(nodes, i), entry);
  if (json_array_size(nodes) > NODES_SHOWN_MAX)
    entry_append(entry, "; %zu more did not recover", json_array_size(nodes) - NODES_SHOWN_MAX);
  if (evidence->settings->cluster.system->reports_primary && !document_boolean(event, "leader", true))
    entry_append(entry, "; no node is the leader");
  if (json_array_size(nodes) == 0) {
    entry_append(entry, document_boolean(event, "writes", true)
                            ? "; a client process had no successful operation."
                            : "; no write succeeded.");
    append_last_error(evidence->history, entry);
  } else {
    entry_append(entry, ".");
  }
  return true;
}

bool judge_lag(const struct run_evidence *evidence, struct judgement *judgement) {
  const json_t *nodes = evidence->timeline->replica_nodes;
  if (evidence->timeline->replicas != REPLICAS_NOT_COMPARABLE)
    return document_is(evidence->result, "liveness", "live");
  struct entry *entry = add_violation(
      judgement, NULL,
      "Not live: without load and without faults, some replica did not catch up with the others.");
  for (size_t i = 0; i < json_array_size(nodes); i++)
    if (document_boolean(json_array_get(nodes, i), "stuck", false))
      entry_say(entry, "%s no longer applies writes.",
                document_string(json_array_get(nodes, i), "node", "?"));
  return true;
}

bool judge_ids(const struct run_evidence *evidence, struct judgement *judgement) {
  if (evidence->timeline->duplicate_id[0] != '\0')
    add_violation(judgement, NULL, "Duplicate id: %s.", evidence->timeline->duplicate_id);
  return false;
}

bool judge_membership(const struct run_evidence *evidence, struct judgement *judgement) {
  if (evidence->timeline->members[0] != '\0')
    add_violation(judgement, NULL, "The nodes disagree on the membership: %s.", evidence->timeline->members);
  return false;
}

bool judge_data(const struct run_evidence *evidence, struct judgement *judgement) {
  const struct timeline_data *data = &evidence->timeline->data;
  struct entry *entry =
      data->loss[0] ? add_violation(judgement, NULL, "Lost file data: %s.", data->loss) : NULL;
  if (settings_writes_data(evidence->settings) && data->clients == evidence->settings->client_processes)
    entry_say(entry ?: judgement_add(judgement, data->unread > 0 ? IS_CAVEAT : IS_HELD, NULL),
              "Files with data: %s intact, %s lost, %s unread.", COUNT_TEXT(data->intact),
              COUNT_TEXT(data->lost), COUNT_TEXT(data->unread));
  return false;
}
