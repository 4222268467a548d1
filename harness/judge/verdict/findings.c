/* findings.c: violations that the checker cannot see in a history, such as diverged replicas and
 * lost liveness. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/judge/divergence/divergence.h"
#include "harness/judge/verdict/internal.h"
#include "harness/store/logs/ending.h"
#include "harness/store/logs/message.h"
#include "harness/store/timeline/groups.h"

#define NODES_SHOWN_MAX 3

/* Returns the state hash that most replicas have, and sets `most` to their number. */
static const char *commonest_state(const json_t *nodes, size_t *most) {
  const char *usual = NULL;
  *most = 0;
  for (size_t i = 0; i < json_array_size(nodes); i++) {
    const char *state = document_string(json_array_get(nodes, i), "hash", "");
    size_t count = 0;
    for (size_t k = 0; k < json_array_size(nodes); k++)
      count += strcmp(document_string(json_array_get(nodes, k), "hash", ""), state) == 0;
    if (count > *most) {
      *most = count;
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
  size_t holders;
  const char *state = commonest_state(nodes, &holders);
  if (!document_is(evidence->result, "replicas", "diverged"))
    return document_is(evidence->result, "replicas", "equal");
  struct entry *entry = add_violation(judgement, NULL, "The replicas diverged");
  if (holders == 1) { /* Any of them may be the right one. */
    entry_append(entry, ": no two of the %zu have the same state", json_array_size(nodes));
  } else if (holders > 0 && holders < json_array_size(nodes)) {
    append_holders(nodes, state, false, entry_append(entry, ": "));
    entry_append(entry, " %s from ", json_array_size(nodes) - holders == 1 ? "differs" : "differ");
    append_holders(nodes, state, true, entry);
  }
  entry_append(entry, json_object_get(evidence->result, "system")
                          ? ", even after the load and the faults had ended."
                          : ", although they applied the same entries.");
  struct bytes first = {0};
  divergence_append_first(&first, json_object_get(evidence->result, REPLICA_DIFFERENCES));
  if (first.size > 0)
    entry_say(entry, "%s", (const char *)first.data);
  bytes_free(&first);
  return true;
}

/* The last exit of a node. The end of its log may belong to a later start. */
struct last_exit {
  const char *reason;
  struct log_ending log;
};

static struct last_exit last_exit_of(const struct run_evidence *evidence, const char *node) {
  const json_t *notice, *last = NULL;
  size_t i;
  json_array_foreach(evidence->timeline->notices, i, notice) {
    if (document_boolean(notice, "crash", false) && document_is(notice, "node", node))
      last = notice;
  }
  struct last_exit found = {document_string(last, "reason", "?")};
  if (json_object_get(last, "line"))
    snprintf(found.log.line, sizeof found.log.line, "%s", document_string(last, "line", ""));
  else
    found.log = log_ending_of(evidence->run, node, 0, INT64_MAX);
  return found;
}

static bool fail_alike(const struct run_evidence *evidence, const json_t *one, const json_t *other) {
  if (json_object_get(one, "function"))
    return document_is(other, "function", document_string(one, "function", "")) &&
           document_is(other, "error", document_string(one, "error", ""));
  if (!document_is(one, "state", "crashing") || !document_is(other, "state", "crashing"))
    return one == other;
  const struct last_exit first = last_exit_of(evidence, document_string(one, "node", "?")),
                         second = last_exit_of(evidence, document_string(other, "node", "?"));
  return strcmp(first.reason, second.reason) == 0 &&
         strcmp(log_message_of(first.log.line, 0).text, log_message_of(second.log.line, 0).text) == 0;
}

static void append_state(const struct run_evidence *evidence, const json_t *missing, struct entry *entry) {
  const char *node = document_string(missing, "node", "?"), *state = document_string(missing, "state", ""),
             *error = document_string(missing, "error", "");
  struct log_ending log = {0};
  if (strcmp(state, "crashing") == 0) {
    const struct last_exit last = last_exit_of(evidence, node);
    entry_append(entry, " cannot restart (%s", last.reason);
    log = last.log;
  } else if (strcmp(state, "unreachable") == 0) {
    entry_append(entry, " does not respond (no status");
    log = log_ending_of(evidence->run, node, 0, INT64_MAX);
  } else if (strcmp(state, "not responding") == 0) {
    entry_append(entry, " no longer responds (last error: %s", error[0] ? error : "none");
  } else if (json_object_get(missing, "function")) {
    entry_append(entry, " stopped serving %s (last error: %s", document_string(missing, "function", "?"),
                 error);
  } else {
    entry_append(entry, " served no request (last error: %s", error[0] ? error : "none");
  }
  if (log.line[0] != '\0')
    entry_append(entry, "; %s logged \"%s\"", node, shown(log.line));
  entry_append(entry, ")");
}

/* Nodes that fail in the same way share a clause. */
static void append_missing_nodes(const struct run_evidence *evidence, const json_t *nodes,
                                 struct entry *entry) {
  json_t *left = json_copy((json_t *)nodes);
  for (size_t clauses = 0; clauses < NODES_SHOWN_MAX && json_array_size(left) > 0; clauses++) {
    const json_t *first = json_array_get(left, 0);
    for (size_t i = 0; i < json_array_size(left);) {
      const json_t *other = json_array_get(left, i);
      if (!fail_alike(evidence, first, other)) {
        i++;
        continue;
      }
      entry_append(entry, "%s %s", other == first ? ";" : ",", document_string(other, "node", "?"));
      json_array_remove(left, i);
    }
    append_state(evidence, first, entry);
  }
  if (json_array_size(left) > 0)
    entry_append(entry, "; %zu more did not recover", json_array_size(left));
  json_decref(left);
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
  const int64_t waited_ns = document_integer(event, "waited_ns", evidence->settings->live_within_ns);
  struct entry *entry = add_violation(judgement, class_of_recovery(evidence->result),
                                      "Not live: the system did not recover within %s without faults",
                                      duration_text(waited_ns, within));
  append_missing_nodes(evidence, nodes, entry);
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
  const char *active = document_string(event, "active_node", NULL);
  if (active)
    entry_say(
        entry,
        "It got more than the default time, because %s seemed to make progress; --live-within sets a fixed one.",
        active);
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

/* A claim that precedes the load counts from its start. */
static double claim_seconds(const struct timeline *timeline, const struct timeline_leadership *claim) {
  const int64_t began_ns = timeline->load_began_ns;
  return began_ns != 0 && claim->from_ns > began_ns ? (double)(claim->from_ns - began_ns) / 1e9 : 0;
}

bool judge_leaders(const struct run_evidence *evidence, struct judgement *judgement) {
  const struct timeline *timeline = evidence->timeline;
  const struct timeline_leadership *pair[2];
  if (groups_find_shared_term(timeline, pair))
    add_violation(
        judgement, NULL,
        "Two leaders in one term: %s and %s both led the group \"%s\" in term %lld, from %.3f s and from %.3f s.",
        pair[0]->node, pair[1]->node, shortened(shown(pair[0]->group), 60), (long long)pair[0]->group_term,
        claim_seconds(timeline, pair[0]), claim_seconds(timeline, pair[1]));
  if (timeline->has_unnamed_groups)
    add_caveat(
        judgement, "several primaries",
        "Several nodes are primaries even without a fault, so Assay cannot tell which replaces or competes with which; if they lead shards, " HOW_TO_NAME_GROUPS
        ".");
  bool has_terms = false;
  for (size_t i = 0; i < timeline->leadership_count; i++)
    has_terms |= timeline->leaderships[i].group && timeline->leaderships[i].group_term >= 0;
  return has_terms;
}

bool judge_data(const struct run_evidence *evidence, struct judgement *judgement) {
  const struct timeline_data *data = &evidence->timeline->data;
  struct entry *entry =
      data->loss[0] ? add_violation(judgement, NULL, "Lost file data: %s.", data->loss) : NULL;
  if (!settings_writes_data(evidence->settings) || data->clients != evidence->settings->client_processes)
    return false;
  /* The situation file-data reports unread files. */
  if (entry || data->unread == 0)
    entry_say(entry ?: judgement_add(judgement, IS_HELD, NULL),
              "Files with data: %s intact, %s lost, %s unread.", COUNT_TEXT(data->intact),
              COUNT_TEXT(data->lost), COUNT_TEXT(data->unread));
  return false;
}
