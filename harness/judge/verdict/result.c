/* result.c: builds the result.json of a run. */
#include <stdio.h>
#include <string.h>

#include "base/formats/formats.h"
#include "harness/check/checked.h"
#include "harness/common/document.h"
#include "harness/judge/divergence/divergence.h"
#include "harness/judge/errors.h"
#include "harness/judge/features/features.h"
#include "harness/judge/places/places.h"
#include "harness/judge/situations/situations.h"
#include "harness/judge/verdict/internal.h"
#include "harness/judge/verdict/requested.h"
#include "harness/settings/mounts.h"

static json_t *faults_json(const struct timeline *timeline) {
  json_t *faults = json_object();
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    json_t *entry = json_object_get(faults, fault->name);
    if (!entry) {
      entry = json_pack("{s:s, s:i, s:i, s:i, s:[]}", "family", fault->family, "installed", 0, "healed", 0,
                        "skipped", 0, "reasons");
      json_object_set_new(faults, fault->name, entry);
    }
    const char *member = fault->skipped ? "skipped" : "installed";
    document_set(entry, member, document_integer(entry, member, 0) + 1);
    if (fault->skipped && fault->work_began_ns != 0)
      document_set(entry, "failed", document_integer(entry, "failed", 0) + 1);
    if (fault->healed_ns != 0 && !fault->skipped)
      document_set(entry, "healed", document_integer(entry, "healed", 0) + 1);
    if (fault->idle)
      document_set(entry, "no_effect", document_integer(entry, "no_effect", 0) + 1);
    json_t *reasons = json_object_get(entry, "reasons");
    bool known = fault->reason[0] == '\0';
    for (size_t r = 0; r < json_array_size(reasons); r++)
      known = known || strcmp(json_string_value(json_array_get(reasons, r)), fault->reason) == 0;
    if (!known)
      json_array_append_new(reasons, json_string(fault->reason));
  }
  return faults;
}

static json_t *operations_json(const struct statistics *statistics) {
  json_t *operations = json_object();
  for (size_t kind = 0; kind < statistics->kind_count; kind++) {
    const struct operation_statistics *one = &statistics->kinds[kind];
    json_object_setn_new(operations, one->name.data, one->name.size,
                         json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "ok", (json_int_t)one->ok,
                                   "fail", (json_int_t)one->fail, "info", (json_int_t)one->info, "p50_ns",
                                   (json_int_t)one->p50_ns, "p99_ns", (json_int_t)one->p99_ns, "max_ns",
                                   (json_int_t)one->max_ns, "unsupported", (json_int_t)one->unsupported,
                                   "unknown_since_ok", (json_int_t)one->unknown_since_ok));
  }
  return operations;
}

/* Maximum number of operations stored as text, in case a counterexample could not be minimised. */
#define TEXTS_MAX 30

static void add_counterexample(json_t *result, const struct history *counterexample,
                               const struct history *whole) {
  json_t *indexes = json_array(), *texts = json_array();
  for (size_t i = 0; i < counterexample->count; i++) {
    char text[600];
    operation_print_part(&counterexample->operations[i], whole, text, sizeof text);
    json_array_append_new(indexes, json_integer((json_int_t)counterexample->operations[i].invoke_index));
    if (i < TEXTS_MAX)
      json_array_append_new(texts, document_text(text));
  }
  json_object_set_new(result, "counterexample", indexes);
  json_object_set_new(result, "counterexample_operations", texts);
}

static void add_check(json_t *result, const struct run_evidence *evidence) {
  const struct check_result *check = evidence->check;
  json_object_set_new(result, "check_seconds", check ? json_real(check->seconds) : json_null());
  json_object_set_new(result, "counterexample", json_null());
  json_object_set_new(result, "anomaly", json_pack("s?", check ? check->anomaly : NULL));
  json_object_set_new(result, "consistency",
                      json_string(consistency_name(evidence->settings->consistency).text));
  json_object_set_new(result, "weaker", check ? checked_weaker(check) : json_null());
  if (!check)
    return;
  checked_add_isolation(result, check);
  checked_add_counts(result, check);
  json_object_set_new(result, "history_verdict", json_string(verdict_name(check->verdict)));
  json_object_set_new(result, "method", json_string(check->method ? check->method : ""));
  json_object_set_new(result, "pass", check->pass ? json_string(check->pass) : json_null());
  json_object_set_new(result, "parse_seconds", json_real(evidence->parse_seconds));
  json_object_set_new(result, "count_seconds", json_real(evidence->count_seconds));
  json_object_set_new(result, "minimise_seconds", json_real(check->minimise_seconds));
  document_set(result, "peak_bytes", check->peak_bytes);
  document_set(result, "proved_events", check->proved_events);
  json_object_set_new(result, "hints", check->hints ? json_string(check->hints) : json_null());
  if (check->explanation)
    json_object_set_new(result, "explanation", document_text(check->explanation));
  const struct check_counters *counters = &check->counters;
  json_object_set_new(result, "counters",
                      json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "states", (json_int_t)counters->states,
                                "branches", (json_int_t)counters->branches, "absorbed",
                                (json_int_t)counters->absorbed, "memo_hits", (json_int_t)counters->memo_hits,
                                "components", (json_int_t)counters->components, "unknown_dropped",
                                (json_int_t)counters->unknown_dropped, "unknown_promoted",
                                (json_int_t)counters->unknown_promoted));
  json_object_set_new(result, "other_classes", checked_other_classes(check));
  if (check->counterexample)
    add_counterexample(result, check->counterexample, evidence->history);
}

static const char *replicas_name(enum replicas_verdict replicas) {
  static const char *const names[] = {"not compared", "not comparable", "equal", "diverged"};
  return names[replicas];
}

/* Returns the liveness verdict, which is separate from that of the history: whether clients and replicas
 * recovered after all faults were healed. */
static const char *liveness_name(const struct run_evidence *evidence) {
  const struct timeline *timeline = evidence->timeline;
  const bool compared = timeline->replicas != REPLICAS_NOT_COMPARED ||
                        !evidence->settings->cluster.system->traits.reports_status;
  if ((timeline->liveness_known && !timeline->live) || timeline->replicas == REPLICAS_NOT_COMPARABLE)
    return "not live";
  return timeline->liveness_known && compared ? "live" : "unknown";
}

/* Returns the online checker's verdict, and how soon it detected a violation. */
static json_t *online_json(const struct timeline *timeline) {
  json_t *online =
      json_pack("{s:s, s:I, s:I}", "verdict",
                timeline->violation ? "invalid" : result_verdict_name(timeline->followed, "unknown"),
                "operations", (json_int_t)document_integer(timeline->followed, "operations", 0), "parts_lost",
                (json_int_t)document_integer(timeline->followed, "parts_lost", 0));
  if (!timeline->violation)
    return online;
  const int64_t found_ns = document_integer(timeline->violation, "time_ns", 0),
                completed_ns = document_integer(timeline->violation, "completed_ns", 0);
  json_object_set_new(online, "found_after_seconds", json_real((double)(found_ns - completed_ns) / 1e9));
  json_object_set_new(online, "found_at_seconds",
                      json_real((double)(found_ns - timeline->load_began_ns) / 1e9));
  json_object_set(online, "operation", json_object_get(timeline->violation, "operation"));
  return online;
}

static void add_disk_warning(json_t *result, const struct timeline *timeline) {
  for (size_t i = 0; i < json_array_size(timeline->notices); i++) {
    json_t *warning = json_object_get(json_array_get(timeline->notices, i), "disk_warning");
    if (warning)
      json_object_set(result, "disk_warning", warning);
  }
}

static json_t *rounds_json(const struct timeline *timeline) {
  json_t *rows = json_array(), *event;
  size_t i;
  json_array_foreach(timeline->rounds, i, event) {
    const int64_t began_ns = document_integer(event, "began_ns", 0);
    json_array_append_new(
        rows,
        json_pack("{s:O?, s:I, s:I, s:O*, s:O*}", "round", json_object_get(event, "round"), "at_ms",
                  (json_int_t)((began_ns - timeline->load_began_ns) / NS_PER_MS), "for_ms",
                  (json_int_t)((document_integer(event, "time_ns", 0) - began_ns) / NS_PER_MS), "snapshot_ms",
                  json_object_get(event, "snapshot_ms"), "cut_short", json_object_get(event, "cut_short")));
  }
  return rows;
}

static void add_timeline(json_t *result, const struct run_evidence *evidence) {
  const struct timeline *timeline = evidence->timeline;
  json_object_set_new(result, "faults", faults_json(timeline));
  json_object_set_new(result, "faults_missing", requested_missing(evidence->settings, timeline));
  json_object_set_new(result, "faults_unavailable", requested_unavailable(evidence->settings, timeline));
  json_object_set_new(result, "faults_owed", requested_unmet(evidence->settings, timeline));
  const int64_t overtime_ns = timeline->load_ended_ns - timeline->load_began_ns - evidence->settings->time_ns;
  if (timeline->had_overtime && overtime_ns > 0)
    document_set(result, "overtime_ms", overtime_ns / NS_PER_MS);
  if (timeline->rounds)
    json_object_set_new(result, "rounds", rounds_json(timeline));
  document_set(result, "elections", timeline->elections);
  document_set(result, "longest_without_primary_ms", timeline->longest_without_primary_ns / NS_PER_MS);
  json_object_set_new(result, "live", timeline->liveness_known ? json_boolean(timeline->live) : json_null());
  json_object_set_new(result, "replicas", json_string(replicas_name(timeline->replicas)));
  json_object_set_new(result, "liveness", json_string(liveness_name(evidence)));
  if (timeline->has_compared_alone)
    json_object_set_new(result, COMPARED_ALONE, json_true());
  if (timeline->replica_nodes)
    json_object_set(result, "replica_nodes", timeline->replica_nodes);
  json_t *differences = divergence_find(evidence->run, timeline, evidence->history);
  if (differences)
    json_object_set_new(result, REPLICA_DIFFERENCES, differences);
  json_object_set_new(result, "interrupted", json_boolean(was_interrupted(evidence)));
  if (evidence->outcome->refused)
    json_object_set_new(result, "refused", json_true());
  if (evidence->settings->speed > 1)
    document_set(result, "speed", evidence->settings->speed);
  if (evidence->settings->online)
    json_object_set_new(result, "online", online_json(timeline));
  add_disk_warning(result, timeline);
  json_object_set_new(result, CRASH_POINTS, crash_points_of(timeline));
}

static void add_statistics(json_t *result, const struct run_evidence *evidence) {
  static const struct statistics nothing;
  const struct statistics *statistics = evidence->statistics ? evidence->statistics : &nothing;
  document_set(result, "operations", statistics->operations);
  document_set(result, "ok", statistics->ok);
  document_set(result, "fail", statistics->fail);
  document_set(result, "info", statistics->info);
  json_object_set_new(result, "seconds",
                      json_real((double)(statistics->ended_ns - statistics->began_ns) / 1e9));
  document_set(result, "longest_gap_ms", statistics->longest_gap_ns / NS_PER_MS);
  const int64_t zero_ns = evidence->timeline->load_began_ns != 0 && evidence->statistics
                              ? evidence->timeline->load_began_ns
                              : statistics->began_ns;
  document_set(result, "longest_gap_at_ms", (statistics->longest_gap_at_ns - zero_ns) / NS_PER_MS);
  document_set(result, "longest_recovery_ms", statistics->longest_recovery_ns / NS_PER_MS);
  json_object_set_new(result, "per_operation", operations_json(statistics));
}

static void add_findings(json_t *result, const struct run_evidence *evidence) {
  const struct timeline_final_read *read = &evidence->timeline->final_read;
  if (mounts_have_workloads(evidence->settings))
    json_object_set_new(result, "workload", json_string(evidence->settings->workload));
  if (!mounts_can_run(evidence->settings, evidence->timeline->probe))
    json_object_set_new(result, "unsupported", json_true());
  if (evidence->crashes)
    json_object_set(result, "crashes", evidence->crashes);
  if (evidence->log_errors)
    json_object_set(result, "log_errors", evidence->log_errors);
  if (evidence->assertions)
    json_object_set(result, "assertions", evidence->assertions);
  if (evidence->strength) {
    json_t *strength = strength_json(evidence->strength);
    json_object_set_new(strength, "all_nodes_responded",
                        json_boolean(evidence->timeline->all_nodes_responded));
    json_object_set_new(result, "evidence", strength);
  }
  if (evidence->timeline->not_live)
    json_object_set(result, "not_recovered", json_object_get(evidence->timeline->not_live, "nodes"));
  if (json_object_get(evidence->timeline->not_live, "crowded"))
    json_object_set(result, RECOVERY_CROWDED, json_object_get(evidence->timeline->not_live, "crowded"));
  const struct timeline_data *data = &evidence->timeline->data;
  if (data->clients > 0)
    json_object_set_new(result, "data_files",
                        json_pack("{s:I, s:I, s:I}", "intact", (json_int_t)data->intact, "lost",
                                  (json_int_t)data->lost, "unread", (json_int_t)data->unread));
  if (read->began_ns == 0)
    return;
  json_t *counts =
      json_pack("{s:I, s:I, s:f}", "items", (json_int_t)read->items, "unread", (json_int_t)read->unread,
                "seconds", (double)(read->ended_ns - read->began_ns) / 1e9);
  if (evidence->losses)
    json_object_update(counts, evidence->losses);
  json_object_set_new(result, "final_read", counts);
}

/* The features are decided from the situations. */
static void add_situations(json_t *result, const struct run_evidence *evidence) {
  if (!evidence_supports(evidence, CHECK_SITUATIONS)) {
    json_object_set(result, "situations", json_object_get(evidence->recorded, "situations"));
    json_object_set(result, "features", json_object_get(evidence->recorded, "features"));
    return;
  }
  json_t *situations = situations_count(evidence);
  const bool has_ended_early =
      harness_failure(evidence) || was_interrupted(evidence) || evidence->timeline->not_live;
  json_object_set_new(result, "situations", situations);
  json_object_set_new(result, "features", features_decide(evidence, situations, has_ended_early));
}

json_t *verdict_result(const struct run_evidence *evidence) {
  json_t *result = json_pack("{s:n, s:n, s:s}", "verdict", "sentence", "run", as_utf8(evidence->run));
  stored_stamp(STORED_RESULT, result);
  add_statistics(result, evidence);
  add_timeline(result, evidence);
  add_check(result, evidence);
  add_findings(result, evidence);
  add_situations(result, evidence);
  json_object_set_new(result, "errors", errors_commonest(evidence->history));
  if (evidence->availability)
    json_object_set(result, "calm", evidence->availability);
  json_object_set_new(result, "error",
                      harness_failure(evidence) ? document_text(harness_failure(evidence)) : json_null());
  if (evidence->outcome->out_of_space)
    json_object_set_new(result, "out_of_space", json_true());
  if (evidence->outcome->teardown.code != 0)
    json_object_set_new(result, "teardown_error", document_text(evidence->outcome->teardown.message));
  document_set(result, "seed", evidence->settings->seed);
  if (!evidence->settings->cluster.system->ours)
    json_object_set_new(result, "system", json_string(evidence->settings->cluster.system->name));
  json_object_set_new(result, "provider", json_string(provider_name(evidence->settings->cluster.provider)));
  json_object_set_new(result, "link",
                      evidence->outcome->link[0] ? json_string(evidence->outcome->link) : json_null());
  json_object_set_new(result, "command", json_string(evidence->command));
  struct run_evidence complete = *evidence;
  complete.result = result;
  if (result_history_verdict(result) == RUN_INVALID) /* Its class depends on the story. */
    json_object_set_new(result, "story", explain_violation(evidence));
  struct judgement judgement = judge_run(&complete);
  judgement_conclude(&judgement, result);
  if (evidence->check && result_is_invalid(result) && result_history_verdict(result) != RUN_INVALID)
    json_object_set_new(result, "story", explain_violation(evidence));
  return result;
}

json_t *verdict_failure(const char *run, const char *command, int64_t seed, const char *error) {
  json_t *result =
      json_pack("{s:n, s:n, s:s, s:i, s:i, s:i, s:i, s:{}, s:i, s:i, s:n, s:n, s:s?, s:I, s:s}", "verdict",
                "sentence", "run", as_utf8(run), "operations", 0, "ok", 0, "fail", 0, "info", 0, "faults",
                "elections", 0, "longest_gap_ms", 0, "check_seconds", "counterexample", "error",
                as_utf8(error), "seed", (json_int_t)seed, "command", as_utf8(command));
  struct judgement judgement = {.check = error ? CHECK_HARNESS : CHECK_COMPLETION};
  if (error) {
    add_doubt(&judgement, "failed harness", "No verdict, the test itself failed: %s", error);
  } else {
    add_doubt(&judgement, "interruption",
              *run ? "Interrupted before the run was judged; to finish that, run assay judge %s"
                   : "Interrupted before the run had a result.",
              shell_word(run));
    json_object_set_new(result, "interrupted", json_true());
  }
  judgement_conclude(&judgement, result);
  return result;
}
