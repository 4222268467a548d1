#include "harness/report/summary.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "harness/check/explanation.h"
#include "harness/common/document.h"
#include "harness/common/terminal.h"
#include "harness/judge/assertions.h"
#include "harness/judge/divergence/divergence.h"
#include "harness/judge/features/features.h"
#include "harness/judge/places/places.h"
#include "harness/judge/situations/situations.h"
#include "harness/report/findings.h"
#include "harness/store/store.h"
#include "harness/store/timeline/timeline.h"
#include "nemesis/nemesis.h"

#define CRASHES_SHOWN_MAX 5

const struct table_column summary_operation_columns[] = {
    {"operation", "operation"}, {"ok", "ok"},      {"fail", "fail"}, {"info", "info"},
    {"p50", "p50_ns"},          {"p99", "p99_ns"}, {"max", "max_ns"}};

json_t *summary_operations(const json_t *result) {
  json_t *rows = json_array(), *one;
  const char *name;
  json_object_foreach(json_object_get(result, "per_operation"), name, one) {
    json_t *row = json_copy(one);
    json_object_set_new(row, "operation", json_string(name));
    for (size_t i = 4; i < ARRAY_SIZE(summary_operation_columns) && document_integer(one, "ok", 0) == 0; i++)
      json_object_del(row, summary_operation_columns[i].member);
    json_array_append_new(rows, row);
  }
  return rows;
}

const struct table_column summary_fault_columns[] = {{"fault", "fault"},
                                                     {"installed", "installed"},
                                                     {"healed", "healed"},
                                                     {"skipped", "skipped"},
                                                     {"why", "why"}};

json_t *summary_faults(const json_t *result) {
  json_t *rows = json_array(), *one;
  const char *name;
  json_object_foreach(json_object_get(result, "faults"), name, one) {
    json_t *row = json_copy(one);
    const json_t *reasons = json_object_get(one, "reasons");
    struct bytes why = {0};
    for (size_t i = 0; i < json_array_size(reasons); i++)
      bytes_append_format(&why, "%s%s", i == 0 ? "" : "; ", json_string_value(json_array_get(reasons, i)));
    json_object_set_new(row, "fault", json_string(name));
    if (why.size > 0)
      json_object_set_new(row, "why", json_stringn((const char *)why.data, why.size));
    bytes_free(&why);
    json_array_append_new(rows, row);
  }
  json_object_foreach(json_object_get(result, "faults_missing"), name, one) json_array_append_new(
      rows, json_pack("{s:s, s:s+}", "fault", name, "why", "never took effect: ", json_string_value(one)));
  return rows;
}

/* Prints a table unless it is empty. Takes ownership of `rows`. */
static void print_rows(FILE *out, const struct table_column *columns, size_t count, json_t *rows) {
  if (json_array_size(rows) > 0) {
    fputc('\n', out);
    table_print(out, columns, count, rows);
  }
  json_decref(rows);
}

static void print_cluster(FILE *out, const json_t *result) {
  char gap[COUNT_TEXT_SIZE], headless[COUNT_TEXT_SIZE], recovery[COUNT_TEXT_SIZE];
  if (document_integer(result, "operations", 0) == 0)
    return;
  const bool ours = !json_object_get(result, "system");
  fputc('\n', out);
  if (ours || document_integer(result, "elections", 0) > 0)
    fprintf(out, "elections %d · longest without a primary %s · ",
            (int)document_integer(result, "elections", 0),
            duration_text(document_integer(result, "longest_without_primary_ms", 0) * NS_PER_MS, headless));
  fprintf(out, "longest without any ok %s (at %.1f s)",
          duration_text(document_integer(result, "longest_gap_ms", 0) * NS_PER_MS, gap),
          (double)document_integer(result, "longest_gap_at_ms", 0) / 1e3);
  if (json_object_size(json_object_get(result, "faults")) > 0)
    fprintf(out, " · longest from a heal to an ok %s",
            duration_text(document_integer(result, "longest_recovery_ms", 0) * NS_PER_MS, recovery));
  const bool has_wrong_data = result_violates(result, CHECK_PROBE) ||
                              result_violates(result, CHECK_FINAL_READ) ||
                              result_violates(result, CHECK_DATA);
  const enum run_class safety = has_wrong_data ? RUN_INVALID : result_history_verdict(result);
  fprintf(out, "\nsafety %s · liveness %s", safety == RUN_FAILED ? "not checked" : run_class_names[safety],
          document_string(result, "liveness", "unknown"));
  const json_t *nodes = json_object_get(result, "replica_nodes");
  if (ours || nodes)
    fprintf(out, "\nreplicas %s", document_string(result, "replicas", "not compared"));
  for (size_t i = 0; i < json_array_size(nodes); i++) {
    const json_t *node = json_array_get(nodes, i);
    fprintf(out, " · %s %s", document_string(node, "node", "?"),
            shown(document_string(node, "hash", "no response")));
    if (json_object_get(node, "applied"))
      fprintf(out, " at %lld", (long long)document_integer(node, "applied", 0));
  }
  fputc('\n', out);
}

static void print_availability(FILE *out, const json_t *result) {
  const json_t *availability = json_object_get(result, "calm"),
               *broken = json_object_get(availability, "broken");
  if (!availability || document_integer(result, "operations", 0) == 0)
    return;
  const bool required = document_boolean(availability, "required", false);
  fprintf(out, "availability without faults (%s): %s\n",
          required ? result_verdict_name(availability, "?") : "not part of the verdict",
          document_string(availability, "sentence", ""));
  for (size_t i = 0; required && i < json_array_size(broken); i++)
    fprintf(out, "  %s\n", shown(document_string(json_array_get(broken, i), "sentence", "")));
}

static const char *why_no_failovers(const json_t *evidence) {
  return json_object_get(evidence, "several_primaries") ? "several nodes are primaries"
                                                        : "no leader was reported";
}

static void print_evidence(FILE *out, const json_t *result) {
  const json_t *evidence = json_object_get(result, "evidence");
  char count[COUNT_TEXT_SIZE];
  if (!evidence || document_integer(result, "operations", 0) == 0)
    return;
  const int64_t faults = document_integer(evidence, "faults", 0),
                on_leader = document_integer(evidence, "faults_on_leader", -1);
  const json_t *situations = json_object_get(result, "situations"),
               *failover = situations_find(situations, "failover");
  size_t reached = 0;
  for (size_t i = 0; i < json_array_size(situations); i++)
    reached += document_boolean(json_array_get(situations, i), "reached", false);
  if (situations)
    fprintf(out, "exercised %zu of %zu situations · ", reached, json_array_size(situations));
  fprintf(out, "successful writes %s", count_text(document_integer(evidence, "writes_ok", 0), count));
  if (faults > 0)
    fprintf(out, " · during faults %s",
            count_text(document_integer(evidence, "writes_ok_during_faults", 0), count));
  if (faults > 0 && on_leader >= 0)
    fprintf(out, " · faults that hit the leader %lld of %lld", (long long)on_leader, (long long)faults);
  else if (faults > 0)
    fprintf(out, " · %s, so no failover was counted", why_no_failovers(evidence));
  if (failover && on_leader >= 0)
    fprintf(out, " · failovers %lld", (long long)document_integer(failover, "count", 0));
  fputc('\n', out);
}

static void print_final_read(FILE *out, const json_t *result) {
  static const char *const members[] = {"items",      "unread",     "acknowledged", "lost",
                                        "duplicated", "unexpected", "recovered",    "missing"};
  const json_t *counts = json_object_get(result, "final_read");
  char count[COUNT_TEXT_SIZE];
  if (document_integer(counts, "items", 0) == 0)
    return;
  fprintf(out, "final read:");
  for (size_t i = 0; i < ARRAY_SIZE(members); i++)
    if (json_is_integer(json_object_get(counts, members[i])))
      fprintf(out, "%s %s %s", i > 0 ? " ·" : "", members[i],
              count_text(document_integer(counts, members[i], 0), count));
  fputc('\n', out);
  for (size_t i = 0; i < ARRAY_SIZE(members); i++) {
    const json_t *examples = json_object_get(json_object_get(counts, "examples"), members[i]);
    char *text = json_array_size(examples) > 0 ? json_dumps(examples, JSON_COMPACT) : NULL;
    if (text)
      fprintf(out, "  %s, for example: %s\n", members[i], shown(text));
    free(text);
  }
}

static void print_crashes(FILE *out, const json_t *result) {
  const json_t *crashes = json_object_get(result, "crashes"), *listed = json_object_get(crashes, "nodes"),
               *log_errors = json_object_get(result, "log_errors");
  if (json_array_size(listed) > 0)
    fprintf(out, "crashes %s\n", findings_crash_counts(crashes).text);
  for (size_t i = 0; i < json_array_size(listed) && i < CRASHES_SHOWN_MAX; i++) {
    char time[EXPLANATION_TIME_SIZE];
    const json_t *crash = json_array_get(listed, i);
    fprintf(out, "  %s at %s: %s (%s)\n", shown(document_string(crash, "node", "?")),
            explanation_time(document_integer(crash, "at_ms", 0) * NS_PER_MS, time),
            shown(document_string(crash, "reason", "?")),
            shown(document_string(crash, "fault",
                                  document_boolean(crash, "at_start", false) ? "start-up" : "no fault")));
  }
  assertions_print_counts(out, result);
  for (size_t i = 0; i < json_array_size(log_errors); i++) {
    const json_t *match = json_array_get(log_errors, i);
    fprintf(out, "log errors of %s: %lld, first: %s\n", shown(document_string(match, "node", "?")),
            (long long)document_integer(match, "count", 0), shown(document_string(match, "line", "")));
  }
}

/* Prints where and when an operation of the counterexample ran, such as "at n1 in term 3, 36.196 s to 36.204
 * s", if the explanation has that information. Only the reference master reports terms. */
static void print_circumstances(FILE *out, const json_t *account, int64_t number) {
  char time[EXPLANATION_TIME_SIZE];
  int64_t invoked_ns = 0;
  size_t i;
  const json_t *event;
  json_array_foreach(json_object_get(account, "events"), i, event) {
    const int64_t at_ns = document_integer(event, "at_ns", 0), node = document_integer(event, "node", -1),
                  term = document_integer(event, "term", 0);
    if (document_integer(event, "operation", 0) != number)
      continue;
    if (strcmp(document_string(event, "event", ""), "invoke") == 0)
      invoked_ns = at_ns;
    if (strcmp(document_string(event, "event", ""), "answer") != 0 || node < 0)
      continue;
    fprintf(out, "      at n%lld", (long long)node);
    if (term != 0)
      fprintf(out, " in term %lld", (long long)term);
    fprintf(out, ", %s", explanation_span(invoked_ns, at_ns, time));
    if (json_object_get(event, "wall_time"))
      fprintf(out, " (%s)", shown(document_string(event, "wall_time", "")));
    fputc('\n', out);
  }
}

static void print_counterexample(FILE *out, const json_t *result) {
  const json_t *texts = json_object_get(result, "counterexample_operations");
  const json_t *indexes = json_object_get(result, "counterexample");
  const char *explanation = document_string(result, "explanation", NULL);
  const json_t *account = json_object_get(result, "story");
  if (account)
    fprintf(out, "\n%s.\n", shown(document_string(account, "sentence", "")));
  for (size_t i = 0; i < json_array_size(texts); i++) {
    fprintf(out, "%s  %s index %lld  %s\n", i == 0 ? "\n" : "",
            operation_label(json_object_get(result, "levels") != NULL, i).text,
            (long long)json_integer_value(json_array_get(indexes, i)),
            shown(json_string_value(json_array_get(texts, i))));
    print_circumstances(out, account, (int64_t)i + 1);
  }
  if (json_array_size(indexes) > json_array_size(texts))
    fprintf(out, "  … and %zu more, in counterexample.jsonl\n",
            json_array_size(indexes) - json_array_size(texts));
  if (explanation && result_history_verdict(result) != RUN_VALID)
    fprintf(out, "\n%s\n", explanation);
  char *differences = divergence_text(result);
  if (differences[0] != '\0')
    fprintf(out, "\n%s", differences);
  free(differences);
}

static void print_online(FILE *out, const json_t *result) {
  const json_t *online = json_object_get(result, "online");
  if (!online)
    return;
  const char *operation = document_string(online, "operation", NULL);
  if (operation)
    fprintf(out, "online   found at %.1f s, %.2f s after the completion of %s\n",
            fmax(0, document_number(online, "found_at_seconds", 0)),
            document_number(online, "found_after_seconds", 0), shown(operation));
  else
    fprintf(out, "online   %s\n", result_verdict_name(online, "unknown"));
}

static void print_check(FILE *out, const json_t *result) {
  fputc('\n', out);
  if (json_is_number(json_object_get(result, "check_seconds")))
    fprintf(out, "check    %.2f s %s (read in %.2f s)\n", document_number(result, "check_seconds", 0),
            method_words(document_string(result, "method", "search")),
            document_number(result, "parse_seconds", 0));
  print_online(out, result);
}

/* Names the stacks of the nodes that are wrong, or else of all. */
static void print_stacks(FILE *out, const json_t *result, const char *run) {
  const char *label = "stacks";
  bool has_suspect = false;
  for (int number = 1; number <= CLUSTER_NODES_MAX; number++)
    has_suspect |= result_suspects_node(result, number);
  for (int number = 1; number <= CLUSTER_NODES_MAX; number++) {
    char name[64];
    snprintf(name, sizeof name, "logs/stacks-n%d.txt", number);
    if ((has_suspect && !result_suspects_node(result, number)) || !directory_holds(run, name))
      continue;
    fprintf(out, "%-8s %s/%s\n", label, shown(run), name);
    label = "";
  }
}

void summary_print_leads(FILE *out, const json_t *result, const char *run) {
  if (result_is_invalid(result) && directory_holds(run, "nodes/n1/log"))
    fprintf(out, "logs     assay logs %s\n", shell_word(run));
  print_stacks(out, result, run);
}

static void print_places(FILE *out, const json_t *result) {
  const char *run = document_string(result, "run", "");
  char path[4096 + 32];
  fprintf(out, "run      %s\n", shown(run));
  snprintf(path, sizeof path, "%s/report.html", run);
  if (file_exists(path))
    fprintf(out, "report   %s\n", shown(path));
  summary_print_leads(out, result, run);
  snprintf(path, sizeof path, "%s/diagnostics.txt", run);
  if (file_exists(path))
    fprintf(out, "details  %s (cores, stacks, kernel messages)\n", shown(path));
  fprintf(out, "again    %s\n", shown(document_string(result, "command", "")));
}

/* Returns the escape sequence for the verdict's colour (green, red or yellow), or "" if the output has no
 * colours. */
static const char *colour(FILE *out, const json_t *result) {
  if (!terminal_colours(out))
    return "";
  if (result_verdict(result) == RUN_VALID)
    return "\033[1;32m";
  return result_is_invalid(result) ? "\033[1;31m" : "\033[1;33m";
}

static void print_tables(FILE *out, const json_t *result) {
  static const struct table_column errors[] = {
      {"count", "count"}, {"outcome", "outcome"}, {"varies", "varies"}, {"commonest errors", "text"}};
  print_rows(out, summary_operation_columns, ARRAY_SIZE(summary_operation_columns),
             summary_operations(result));
  print_rows(out, errors, ARRAY_SIZE(errors), json_incref(json_object_get(result, "errors")));
  print_rows(out, summary_fault_columns, ARRAY_SIZE(summary_fault_columns), summary_faults(result));
  print_cluster(out, result);
  print_evidence(out, result);
  crash_points_print(out, json_object_get(result, CRASH_POINTS));
  print_final_read(out, result);
  print_crashes(out, result);
  print_availability(out, result);
  features_print(out, json_object_get(result, "features"));
}

/* ---- The short form, for a pass ---- */

static void print_load_line(FILE *out, const json_t *result) {
  const int64_t ok = document_integer(result, "ok", 0), fail = document_integer(result, "fail", 0),
                info = document_integer(result, "info", 0);
  char texts[3][COUNT_TEXT_SIZE];
  fprintf(out, "load     %s: %s succeeded, %s had no effect, %s had an unknown outcome\n",
          quantity_of(ok + fail + info, "operation").text, count_text(ok, texts[0]),
          count_text(fail, texts[1]), count_text(info, texts[2]));
}

static void print_fault_lines(FILE *out, const json_t *result) {
  const json_t *evidence = json_object_get(result, "evidence"),
               *failover = situations_find(json_object_get(result, "situations"), "failover");
  const int64_t faults = document_integer(evidence, "faults", 0),
                on_leader = document_integer(evidence, "faults_on_leader", -1);
  char gap[COUNT_TEXT_SIZE];
  if (faults == 0)
    return;
  fprintf(out, "faults   %lld took effect", (long long)faults);
  if (on_leader >= 0)
    fprintf(out, ", %lld on the leader", (long long)on_leader);
  else
    fprintf(out, "; %s, so no failover was counted", why_no_failovers(evidence));
  if (on_leader >= 0 && failover)
    fprintf(out, ", with %s", quantity_of(document_integer(failover, "count", 0), "failover").text);
  fprintf(out, "\noutage   at most %s without a success at any node\n",
          duration_text(document_integer(result, "longest_gap_ms", 0) * NS_PER_MS, gap));
}

/* Only the user can tell whether such an error is an outage, or an answer that the model should check. */
static void print_unchecked_errors(FILE *out, const json_t *result) {
  const json_t *errors = json_object_get(result, "errors");
  size_t printed = 0;
  for (size_t i = 0; i < json_array_size(errors); i++) {
    const json_t *error = json_array_get(errors, i);
    if (document_is(error, "outcome", "fail") && !document_boolean(error, "checked", false))
      fprintf(out, "%s%s (%s)", printed++ == 0 ? "errors   not checked: " : "; ",
              excerpt_of(text_of(document_string(error, "text", ""))).text,
              COUNT_TEXT(document_integer(error, "count", 0)));
  }
  if (printed > 0)
    fputc('\n', out);
}

static void print_data_line(FILE *out, const json_t *result) {
  static const char *const doubts[] = {"unread", "lost", "duplicated", "unexpected"};
  const json_t *counts = json_object_get(result, "final_read");
  bool is_clean = document_integer(counts, "items", 0) > 0;
  for (size_t i = 0; i < ARRAY_SIZE(doubts); i++)
    is_clean &= document_integer(counts, doubts[i], 0) == 0;
  /* The verdict itself explains items that are missing. */
  if (!is_clean)
    print_final_read(out, result);
  else if (document_integer(counts, "lost", -1) == 0 && document_integer(counts, "missing", 0) == 0)
    fprintf(out, "data     the final read found no lost write\n");
  else if (!json_object_get(counts, "lost") && document_integer(counts, "items", 0) > 0)
    fprintf(out, "data     the %s the final read of %s\n",
            document_is(result, "consistency", "rules") ? "check received" : "model checked",
            quantity_of(document_integer(counts, "items", 0), "key").text);
}

static void print_pass(FILE *out, const json_t *result) {
  features_print(out, json_object_get(result, "features"));
  fputc('\n', out);
  print_load_line(out, result);
  print_fault_lines(out, result);
  crash_points_print(out, json_object_get(result, CRASH_POINTS));
  print_data_line(out, result);
  if (situations_find(json_object_get(result, "situations"), "strict-model")) /* The model is a user's. */
    print_unchecked_errors(out, result);
  print_crashes(out, result);
  print_online(out, result);
}

/* ---- The summary ---- */

void summary_print(FILE *out, const json_t *result, bool is_verbose) {
  if (!is_verbose && result_verdict(result) == RUN_VALID) {
    print_pass(out, result);
  } else if (!document_boolean(result, "refused", false)) { /* A run that never started has no figures. */
    print_tables(out, result);
    print_counterexample(out, result);
    print_check(out, result);
  }
  print_places(out, result);
  const char *start = colour(out, result);
  fputc('\n', out);
  result_print_remarks(out, result, is_verbose ? REMARKS_ALL : REMARKS_WITH_CODES, "");
  fprintf(out, "%s%s%s\n", start, shown_lines(document_string(result, "sentence", "")),
          start[0] ? "\033[0m" : "");
  fflush(out);
}

json_t *summary_notices(const json_t *result) {
  const char *run = document_string(result, "run", "");
  char *path = path_join(run, "events.jsonl");
  struct timeline timeline;
  json_t *notices = NULL;
  if (run[0] != '\0' && timeline_read(path, &timeline, NULL) == 0) {
    notices = json_incref(timeline.notices);
    timeline_free(&timeline);
  }
  free(path);
  return notices;
}

/* Returns the notices of the run as lines, or NULL if it has none. The caller frees the text. */
static char *notices_text(const json_t *result) {
  json_t *notices = summary_notices(result);
  struct bytes text = {0};
  for (size_t i = 0; i < json_array_size(notices); i++)
    bytes_append_format(&text, "%s\n", document_string(json_array_get(notices, i), "message", ""));
  json_decref(notices);
  return (char *)text.data;
}

void summary_add_to_junit(const struct settings *settings, const json_t *result, int64_t elapsed_ns) {
  if (!settings->junit)
    return;
  const bool is_skipped = settings->search_ns > 0 && result_verdict(result) != RUN_VALID;
  const char *verdict = is_skipped ? "skipped" : result_verdict_name(result, NULL);
  char name[32], *details = NULL, *notices = notices_text(result);
  size_t size;
  FILE *out = open_memstream(&details, &size);
  if (out) {
    result_print_remarks(out, result, REMARKS_ALL, "");
    print_counterexample(out, result);
    print_tables(out, result);
    print_check(out, result);
    print_places(out, result);
    print_rows(out, situation_columns, ARRAY_SIZE(situation_columns),
               json_incref(json_object_get(result, "situations")));
    fclose(out);
  }
  snprintf(name, sizeof name, "seed %lld", (long long)settings->seed);
  junit_add(settings->junit, &(struct junit_case){.group = settings->name,
                                                  .name = name,
                                                  .verdict = verdict,
                                                  .message = document_string(result, "sentence", ""),
                                                  .details = details,
                                                  .warnings = notices,
                                                  .seconds = (double)elapsed_ns / 1e9});
  free(details);
  free(notices);
}
