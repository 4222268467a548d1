#include "harness/verdict/verdict.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/operations/models.h"
#include "harness/check/explanation.h"
#include "harness/document.h"
#include "harness/features/probe.h"
#include "harness/run/losses/losses.h"
#include "harness/situations/situations.h"
#include "harness/verdict/files.h"
#include "harness/verdict/focus.h"
#include "harness/verdict/internal.h"
#include "harness/verdict/requested.h"

void append_text(struct decision *decision, const char *format, ...) {
  const size_t used = strlen(decision->sentence);
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(decision->sentence + used, sizeof decision->sentence - used, format, arguments);
  va_end(arguments);
}

void conclude(struct decision *decision, enum verdict verdict, enum violation violation) {
  decision->decided = true;
  decision->verdict = verdict;
  decision->violation = violation;
}

bool was_interrupted(const struct run_evidence *evidence) {
  return evidence->outcome->interrupted || evidence->timeline->interrupted_ns != 0;
}

const char *harness_failure(const struct run_evidence *evidence) {
  const enum runner_ending ending = evidence->outcome->ending;
  if (ending == RUNNER_FAILED)
    return evidence->outcome->message;
  if (evidence->error || ending == RUNNER_FINISHED || was_interrupted(evidence))
    return evidence->error;
  return "the runner process was killed before it could report a reason";
}

static int64_t checked_operations(const struct run_evidence *evidence) {
  return evidence->strength->checked_total;
}

void append_history_verdict(const struct run_evidence *evidence, struct decision *decision) {
  if (!evidence->check || evidence->check->verdict != VERDICT_VALID)
    return;
  char count[COUNT_TEXT_SIZE], faults[300];
  const int64_t checked = checked_operations(evidence);
  requested_describe(evidence->timeline, faults, sizeof faults);
  append_text(decision, " The %s checked %s %s, with %s.", count_text(checked, count),
              checked == 1 ? "operation is" : "operations are",
              consistency_phrase(evidence->settings->consistency).text, faults);
}

static void append_probe(const struct run_evidence *evidence, struct decision *decision) {
  struct bytes text = {0};
  probe_append_findings(evidence->timeline->probe, &text);
  if (text.size > 0)
    append_text(decision, "%s", (const char *)text.data);
  bytes_free(&text);
}

json_t *explain_violation(const struct run_evidence *evidence) {
  const struct check_result *check = evidence->check;
  struct check_result loss = {0};
  if (check->verdict == VERDICT_VALID &&
      losses_title(evidence->losses, false)) { /* A weaker level has no example of it. */
    struct history strict = *evidence->history;
    strict.conventions.consistency = (struct consistency){0};
    check = focus_find_loss(&strict, evidence->timeline, &loss) ? &loss : check;
    loss.weaker.has_loss = true;
  }
  json_t *explanation =
      explanation_make(&(struct explanation_source){.history = evidence->history,
                                                    .counterexample = check->counterexample,
                                                    .roles = check->roles,
                                                    .anomaly = losses_anomaly(check),
                                                    .timeline = evidence->timeline,
                                                    .primary_reads = !evidence->settings->reads_any});
  check_result_free(&loss);
  return explanation;
}

static void append_split_brain(const json_t *explanation, struct decision *decision) {
  const json_t *both = json_object_get(explanation, "primaries"),
               *first = both ? json_array_get(both, 0) : json_object_get(explanation, "answer"),
               *second = both ? json_array_get(both, 1) : json_object_get(explanation, "rival");
  if (strcmp(document_string(explanation, "kind", ""), "split-brain") == 0)
    append_text(decision, "Split brain: n%d and n%d both served as primary. ",
                (int)document_integer(first, "node", 0), (int)document_integer(second, "node", 0));
}

static void append_loss(const struct run_evidence *evidence, const char *title, struct decision *decision) {
  append_text(decision, "%s.", title);
  append_losses(evidence, decision);
  if (strcmp(title, LOST_DATA) != 0)
    append_text(decision, " %s; raise --settle to tell a loss from a delay.",
                json_object_get(evidence->losses, "reads_lagged")
                    ? "Reads lagged during the load too"
                    : "Another node still returned each lost item");
  append_text(decision, " ");
}

/* For a final read that proves no loss. */
static void append_final_read(const struct run_evidence *evidence, struct decision *decision) {
  const int64_t missed = document_integer(evidence->losses, "lost", 0);
  char count[COUNT_TEXT_SIZE];
  if (missed > 0 && missed == losses_violations(evidence->losses))
    append_text(decision, " The final read missed %s of the last writes; --settle makes it wait for them.",
                count_text(missed, count));
  else if (!evidence->losses && evidence->timeline->not_live)
    append_text(decision, " The system did not recover, so no final read looked for losses.");
  else
    append_losses(evidence, decision);
}

/* The worst fact comes first: a loss, then two primaries, then the anomaly. */
static void decide_invalid(const struct run_evidence *evidence, struct decision *decision) {
  const struct check_result *check = evidence->check;
  char count[COUNT_TEXT_SIZE], faults[300];
  requested_describe(evidence->timeline, faults, sizeof faults);
  conclude(decision, VERDICT_INVALID, VIOLATION_HISTORY);
  json_t *explanation = explain_violation(evidence);
  const bool has_two_writers = explanation_has_two_writers(explanation);
  const char *loss = losses_title(evidence->losses, has_two_writers), *anomaly = losses_anomaly(check);
  if (loss)
    append_loss(evidence, loss, decision);
  else if (check->weaker.has_loss || (anomaly_is_loss(anomaly) && !evidence->losses))
    append_text(decision, LOST_DATA ". ");
  append_split_brain(explanation, decision);
  append_text(decision, "Not %s: ", consistency_phrase(evidence->settings->consistency).text);
  count_text(checked_operations(evidence), count);
  if (consistency_is_invariant(check->consistency))
    append_text(decision, "%s among the %s checked operations (%s)", check->anomaly, count, faults);
  else
    append_text(decision, "%s%s order of the %s checked operations explains every answer (%s)",
                anomaly ? anomaly_title(anomaly, check->phenomenon).text : "", anomaly ? ". No" : "no", count,
                faults);
  if (check->counterexample)
    append_text(decision, "; %zu of them %s enough to show it", check->counterexample->count,
                check->counterexample->count == 1 ? "is" : "are");
  append_text(decision, ".");
  if (!loss && check->weaker.findings && (check->weaker.has_loss || !has_two_writers))
    append_text(decision, " %s", check->weaker.findings);
  if (!loss)
    append_final_read(evidence, decision);
  json_decref(explanation);
  append_probe(evidence, decision);
  if (harness_failure(evidence))
    append_text(decision, " In addition, %s", harness_failure(evidence));
}

/* Another violation, such as a crash, keeps the headline. */
static void decide_probed(const struct run_evidence *evidence, struct decision *decision) {
  if (evidence->check && !harness_failure(evidence) && decide_findings(evidence, decision)) {
    append_probe(evidence, decision);
    return;
  }
  conclude(decision, VERDICT_INVALID, VIOLATION_PROBE);
  append_text(decision, "Not %s, even without concurrency.",
              consistency_phrase(evidence->settings->consistency).text);
  append_probe(evidence, decision);
  if (evidence->check && evidence->check->verdict == VERDICT_VALID)
    append_text(decision, " The load showed no other violation.");
  if (harness_failure(evidence))
    append_text(decision, " In addition, %s", harness_failure(evidence));
}

static void decide_failed(const struct run_evidence *evidence, struct decision *decision) {
  append_text(decision, "No verdict, the test itself failed: %s",
              harness_failure(evidence) ? harness_failure(evidence) : "the history was not checked");
  if (!evidence->check || evidence->check->verdict != VERDICT_VALID || evidence->statistics->ok == 0)
    return;
  const char last = decision->sentence[strlen(decision->sentence) - 1];
  if (last != '\n')
    append_text(decision, last == '.' ? " " : ". ");
  append_text(decision, "The history up to that point is %s.",
              consistency_phrase(evidence->settings->consistency).text);
}

/* Appends the point of the run at which it was interrupted. */
static void append_interruption_time(const struct run_evidence *evidence, struct decision *decision) {
  const struct timeline *timeline = evidence->timeline;
  char after[COUNT_TEXT_SIZE], of[COUNT_TEXT_SIZE];
  const int64_t after_ns = timeline->interrupted_ns - timeline->load_began_ns;
  duration_text(evidence->settings->time_ns, of);
  if (timeline->load_began_ns == 0 || after_ns < 0)
    append_text(decision, "Interrupted before the load began");
  else if (after_ns < evidence->settings->time_ns)
    append_text(decision, "Interrupted after %s of %s", duration_text(after_ns, after), of);
  else
    append_text(decision, "Interrupted after the %s load phase, before the checks finished", of);
}

/* Appends a note about the interruption to a verdict that holds despite it. */
static void add_interruption(const struct run_evidence *evidence, struct decision *decision) {
  append_text(decision, " ");
  append_interruption_time(evidence, decision);
  append_text(decision, ".");
}

static void decide_interrupted(const struct run_evidence *evidence, struct decision *decision) {
  conclude(decision, VERDICT_UNKNOWN, VIOLATION_NONE);
  append_interruption_time(evidence, decision);
  if (!evidence->check || evidence->statistics->operations == 0) {
    append_text(decision, ": nothing was tested.");
    return;
  }
  append_text(decision, ": the test as a whole is inconclusive.");
  append_history_verdict(evidence, decision);
}

#define FAULTS_LISTED_MAX 3

/* Names the required faults that kept the cluster from starting, each with its cause and fix. */
static void decide_refused(const struct run_evidence *evidence, struct decision *decision) {
  json_t *refused = requested_unmet(evidence->settings, evidence->timeline);
  const size_t count = json_array_size(refused);
  const char *fallback = evidence->settings->cluster.provider_reason;
  conclude(decision, VERDICT_VACUOUS, VIOLATION_NONE);
  append_text(decision, "Vacuous: the cluster was not started, because %s cannot be injected:",
              count == 1 ? "a requested fault" : "requested faults");
  for (size_t i = 0; i < count && i < FAULTS_LISTED_MAX; i++) {
    const json_t *one = json_array_get(refused, i);
    append_text(decision, "\n  %s", document_string(one, "fault", "?"));
    if (json_object_get(one, "entry"))
      append_text(decision, " (entry %d of the schedule)", (int)document_integer(one, "entry", 0));
    append_text(decision, ": %s", document_string(one, "reason", "?"));
  }
  if (count > FAULTS_LISTED_MAX)
    append_text(decision, "\n  and %zu more", count - FAULTS_LISTED_MAX);
  if (fallback[0] != '\0')
    append_text(decision, "\nThe provider is host because namespaces are unavailable: %s", fallback);
  json_decref(refused);
}

static bool decide_vacuous(const struct run_evidence *evidence, const json_t *situations,
                           struct decision *decision) {
  const json_t *missed = situations_first_essential_miss(situations);
  if (!missed && (!evidence->check || evidence->check->verdict != VERDICT_VACUOUS))
    return false;
  conclude(decision, VERDICT_VACUOUS, VIOLATION_NONE);
  append_text(decision, "Vacuous: ");
  if (document_boolean(missed, "required", false))
    append_text(decision, "%s is required and was not exercised: ", document_string(missed, "name", ""));
  const char *reason = missed ? document_string(missed, "reason", "") : evidence->check->explanation;
  append_text(decision, "%s%s", reason, reason[0] && reason[strlen(reason) - 1] == '.' ? "" : ".");
  append_data_counts(evidence, decision);
  if (checked_operations(evidence) > 0)
    append_history_verdict(evidence, decision);
  return true;
}

static void append_idle_faults(const struct timeline *timeline, struct decision *decision) {
  size_t count = 0;
  for (size_t i = 0; i < timeline->fault_count; i++)
    count += timeline->faults[i].idle;
  if (count > 0)
    append_text(decision, " %zu more %s had no effect.", count, count == 1 ? "fault" : "faults");
}

/* After an unknown outcome, the history lets all locks of that client lapse (workloads/leases.h). */
static void append_lock_limit(const struct run_evidence *evidence, struct decision *decision) {
  if (model_traits(text_of(evidence->settings->cluster.system->model))->kind == OBJECT_LOCK &&
      evidence->statistics->info > 0)
    append_text(
        decision,
        " Not checked: whether a client keeps its locks after an unknown outcome, so a server that forgets them in a crash can pass.");
}

static void decide_valid(const struct run_evidence *evidence, const json_t *situations,
                         struct decision *decision) {
  char count[COUNT_TEXT_SIZE], faults[300];
  requested_describe(evidence->timeline, faults, sizeof faults);
  conclude(decision, VERDICT_VALID, VIOLATION_NONE);
  const struct consistency consistency = evidence->settings->consistency;
  append_text(decision, "%s: ", consistency_headline(consistency).text);
  if (consistency.level == CONSISTENCY_WRITES)
    append_text(
        decision,
        "one order explains every write and the final read found no loss, but other reads were not checked");
  else if (consistency_is_invariant(consistency))
    append_text(decision, "no violation among %s operations, whose order was not checked",
                count_text(checked_operations(evidence), count));
  else
    append_text(decision, "one order%s of all %s checked operations explains every answer",
                consistency_has_sessions(consistency) ? " per key" : "",
                count_text(checked_operations(evidence), count));
  if (consistency.level == CONSISTENCY_STALE)
    append_text(decision, " if reads may be %s stale", consistency_bound(consistency.bound_ns).text);
  append_text(decision, ", with %s.", faults);
  append_idle_faults(evidence->timeline, decision);
  struct bytes missed = {0};
  situations_append_missed(&missed, "Not exercised", situations);
  if (missed.size > 0)
    append_text(decision, "%s", (const char *)missed.data);
  bytes_free(&missed);
  append_lock_limit(evidence, decision);
  if (evidence->check && evidence->check->weaker.findings)
    append_text(decision, " %s", evidence->check->weaker.findings);
  const bool has_warnings =
      consistency_is_invariant(consistency) || consistency_is_of_transactions(consistency);
  for (size_t i = 0; evidence->check && has_warnings && i < evidence->check->warnings.count; i++)
    append_text(decision, " Warning: %s.", evidence->check->warnings.all[i]);
  append_data_counts(evidence, decision);
  const struct flag_list *left_out = &evidence->settings->leave_out;
  for (size_t i = 0; i < left_out->count; i++)
    append_text(decision, "%s%s%s", i == 0 ? " Left out of the load: " : "", left_out->items[i],
                i + 1 == left_out->count ? "." : ",");
  const int64_t missing = document_integer(evidence->losses, "missing", 0);
  if (missing > 0)
    append_text(
        decision, " %s acknowledged %s never delivered; operations of unknown outcome may have taken %s.",
        count_text(missing, count), missing == 1 ? "item was" : "items were", missing == 1 ? "it" : "them");
}

static void decide_unknown(const struct run_evidence *evidence, struct decision *decision) {
  char proved[COUNT_TEXT_SIZE], events[COUNT_TEXT_SIZE];
  conclude(decision, VERDICT_UNKNOWN, VIOLATION_NONE);
  append_text(decision, "Unknown: the checker ran out of time or memory");
  if (consistency_is_weak(evidence->settings->consistency))
    append_text(decision, " at the level %s", consistency_name(evidence->settings->consistency).text);
  else
    append_text(decision, "; the first %s of %s events are linearizable",
                count_text((int64_t)evidence->check->proved_events, proved),
                count_text((int64_t)evidence->history->event_count, events));
  append_text(decision, ". Retry with a larger budget: assay check %s --time-budget 10m",
              shell_word(evidence->run));
}

static void add_crashes(const struct run_evidence *evidence, struct decision *decision) {
  const int64_t count = document_integer(evidence->crashes, "count", 0);
  if (count == 1 && decision->violation != VIOLATION_CRASH)
    append_text(decision, " A node crashed once.");
  else if (count > 1)
    append_text(decision, " Nodes crashed %lld times.", (long long)count);
}

static void add_mount_warnings(const struct run_evidence *evidence, struct decision *decision) {
  json_t *warnings = mount_warnings(evidence);
  for (size_t i = 0; i < json_array_size(warnings); i++)
    append_text(decision, " Warning: %s.", json_string_value(json_array_get(warnings, i)));
  json_decref(warnings);
}

void verdict_decide(const struct run_evidence *evidence, const json_t *situations,
                    struct decision *decision) {
  *decision = (struct decision){0};
  const struct check_result *check = evidence->check;
  const bool interrupted = was_interrupted(evidence);
  if (check && check->verdict == VERDICT_INVALID) {
    decide_invalid(evidence, decision);
  } else if (probe_has_violation(evidence->timeline->probe)) {
    decide_probed(evidence, decision);
  } else if (harness_failure(evidence) || (!check && !interrupted)) {
    decide_failed(evidence, decision);
    return;
  } else if (evidence->outcome->refused) {
    decide_refused(evidence, decision);
  } else if (!check || !decide_findings(evidence, decision)) {
    if (check && check->verdict == VERDICT_UNKNOWN) {
      decide_unknown(evidence, decision);
    } else if (interrupted) {
      decide_interrupted(evidence, decision);
      add_crashes(evidence, decision);
      return;
    } else if (!files_decide_unsupported(evidence, decision) &&
               !decide_vacuous(evidence, situations, decision)) {
      decide_valid(evidence, situations, decision);
    }
  }
  add_crashes(evidence, decision);
  files_complete_sentence(evidence, decision);
  add_mount_warnings(evidence, decision);
  if (interrupted)
    add_interruption(evidence, decision);
}
