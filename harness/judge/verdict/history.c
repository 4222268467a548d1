/* history.c: the findings on what the clients saw, in the history and in the probe before it. */
#include "harness/check/explanation.h"
#include "harness/check/focus.h"
#include "harness/check/losses/losses.h"
#include "harness/judge/verdict/internal.h"
#include "harness/judge/verdict/requested.h"
#include "harness/settings/probe.h"
#include "harness/store/logs/message.h"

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

/* The worst fact comes first: a loss, then two primaries, then the anomaly. */
static void describe_violation(const struct run_evidence *evidence, struct entry *entry) {
  const struct check_result *check = evidence->check;
  const json_t *story = json_object_get(evidence->result, "story"),
               *both = json_object_get(story, "primaries");
  const bool has_two_writers = explanation_has_two_writers(story);
  const char *loss = losses_title(evidence->losses, has_two_writers), *anomaly = losses_anomaly(check);
  const char *checked = COUNT_TEXT(evidence->strength->checked_total);
  const struct operation *blamed = check_result_blamed(check);
  const bool has_final_read = evidence->timeline->final_read.began_ns != 0;
  if (loss || check->weaker.has_loss || (anomaly_is_loss(anomaly) && !evidence->losses))
    entry_append(entry, "%s · ",
                 loss ?: (has_final_read || has_two_writers ? LOST_DATA : LOST_OR_DELAYED_DATA));
  if (document_is(story, "kind", "split-brain"))
    entry_append(
        entry, "Split brain: n%d and n%d both served as primary · ",
        (int)document_integer(json_array_get(both, 0) ?: json_object_get(story, "answer"), "node", 0),
        (int)document_integer(json_array_get(both, 1) ?: json_object_get(story, "rival"), "node", 0));
  const bool is_rule = anomaly_is_rule(check->anomaly);
  entry_append(entry, "Not %s: ",
               consistency_phrase(is_rule ? check->consistency : evidence->settings->consistency).text);
  if (consistency_is_invariant(check->consistency) && !is_rule)
    entry_append(entry, "%s among the %s checked operations", check->anomaly, checked);
  else if (anomaly)
    entry_append(entry, "%s among the %s checked operations", anomaly_title(anomaly, check->phenomenon).text,
                 checked);
  else
    entry_append(entry, "no order of the %s checked operations explains every answer", checked);
  entry_append(entry, " (%s).", requested_describe(evidence->timeline, true).text);
  if (check->counterexample)
    entry_say(entry, "%zu of the operations %s enough to show it.", check->counterexample->count,
              check->counterexample->count == 1 ? "is" : "are");
  if (text_equal(text_of(check->anomaly), text_of("release with an old token")))
    entry_say(entry, "Check that the client passes on the token of the request, not that of its own grant.");
  if (loss && !has_two_writers && !losses_are_certain(evidence->losses))
    entry_say(entry, "%s; raise --settle to tell a loss from a delay.",
              json_object_get(evidence->losses, "reads_lagged")
                  ? "Reads lagged during the load too"
                  : "Another node still returned each lost item");
  if (blamed && blamed->is_final && check->consistency.level == CONSISTENCY_LOG &&
      text_equal(operation_output(blamed), text_of("[]")))
    entry_say(entry, "The final read waited for that entry; raise --settle if a replica may need longer.");
  if (!loss && check->weaker.findings && (check->weaker.has_loss || !has_two_writers))
    entry_say(entry, "%s", check->weaker.findings);
}

/* The other classes that a user's model has given, each on another key, and those of the check. */
static void add_other_classes(const struct survey *survey, struct judgement *judgement) {
  for (uint32_t i = 1; i < survey->count; i++) {
    const struct anomaly_kind *kind = &survey->kinds[i];
    if (anomaly_is_rule(kind->anomaly)) {
      entry_say(add_violation(judgement, class_with(BROKEN_RULE, kind->phenomenon).text,
                              "The check also finds a %s, %s; assay explain shows one.",
                              anomaly_title(kind->anomaly, kind->phenomenon).text,
                              quantity_of(kind->count, "time").text),
                "%s", kind->explanation);
      continue;
    }
    const struct class_name class = class_with(usual_classes[CHECK_HISTORY], kind->phenomenon ?: "");
    add_violation(judgement, class.text, "The model also finds a %s on %s; assay explain shows one.",
                  anomaly_title(kind->anomaly ?: "violation without a class", kind->phenomenon).text,
                  quantity_of(kind->count, "key").text);
  }
  if (survey->undecided > 0)
    add_doubt(judgement, "exhausted budget",
              "The checker ran out of time or memory for %s, which may have other classes of violation.",
              quantity_of(survey->undecided, "key").text);
}

bool judge_history(const struct run_evidence *evidence, struct judgement *judgement) {
  const struct check_result *check = evidence->check;
  const struct consistency level = evidence->settings->consistency;
  if (check && check->verdict == VERDICT_INVALID) {
    const struct class_name class = class_of_history(evidence->result);
    describe_violation(evidence, judgement_add(judgement, IS_VIOLATED, class.text));
    if (anomaly_is_unwritten(check->anomaly) && strcmp(class.text, CLASS_LOST) == 0 &&
        document_integer(evidence->losses, "unexpected", 0) == 0)
      add_violation(judgement, CLASS_UNEXPECTED, "Unexpected data: %s.", check->anomaly);
    add_other_classes(&check->survey, judgement);
  } else if (check && check->verdict == VERDICT_UNKNOWN) {
    struct entry *entry =
        add_doubt(judgement, "exhausted budget", "Unknown: the checker ran out of time or memory");
    if (consistency_is_weak(level))
      entry_append(entry, " at the level %s.", consistency_name(level).text);
    else
      entry_append(entry, "; the first %s of %s events are linearizable.",
                   COUNT_TEXT((int64_t)check->proved_events),
                   COUNT_TEXT((int64_t)evidence->history->event_count));
    entry_say(entry, "Retry with a larger budget: assay judge %s --time-budget 10m",
              shell_word(evidence->run));
  }
  return false;
}

bool judge_settling(const struct run_evidence *evidence, struct judgement *judgement) {
  const struct consistency level = evidence->settings->consistency;
  const struct timeline *timeline = evidence->timeline;
  char waited[COUNT_TEXT_SIZE];
  struct entry *entry = judgement_find(judgement, CHECK_FINAL_READ, IS_VIOLATED);
  if (entry && consistency_allows_stale_reads(level))
    entry_say(
        entry,
        "For the level %s, the final read began %s after the load; raise --settle if reads may lag longer.",
        consistency_name(level).text,
        duration_text(timeline->final_read.began_ns - timeline->drained_ns, waited));
  return false;
}

bool judge_probe(const struct run_evidence *evidence, struct judgement *judgement) {
  struct bytes text = {0};
  probe_append_findings(evidence->timeline->probe, &text);
  if (probe_has_violation(evidence->timeline->probe))
    entry_say(add_violation(judgement, NULL, "Not %s, even without concurrency.",
                            consistency_phrase(evidence->settings->consistency).text),
              "%s", text.data + 1);
  else if (text.size > 0)
    add_caveat(judgement, "incomplete probe", "%s", text.data + 1);
  bytes_free(&text);
  struct probe_finding finding;
  for (size_t i = 0; probe_finding(evidence->timeline->probe, i, &finding); i++)
    if (finding.result == PROBE_WORKS)
      add_caveat(judgement, finding.shape, "The probe found that %s.", finding.message)->warning =
          warning_find("probe-remark");
  return evidence->timeline->probe != NULL;
}

/* Only a run that passes says so at the start of a line, where scripts may look. */
static void describe_pass(const struct run_evidence *evidence, bool is_lead, struct entry *entry) {
  const struct consistency level = evidence->settings->consistency;
  const int64_t checked = evidence->strength->checked_total;
  if (is_lead)
    entry_append(entry, "%s: ", consistency_headline(level).text);
  if (!is_lead)
    entry_append(entry, "The %s checked %s %s", COUNT_TEXT(checked),
                 checked == 1 ? "operation is" : "operations are", consistency_phrase(level).text);
  else if (level.level == CONSISTENCY_WRITES)
    entry_append(entry, "the final read found no loss, but other reads were not checked");
  else if (consistency_is_invariant(level))
    entry_append(entry, "no violation among %s operations%s", COUNT_TEXT(checked),
                 level.level == CONSISTENCY_LOG || level.level == CONSISTENCY_RULES
                     ? ""
                     : ", whose order was not checked");
  else
    entry_append(entry, "one order%s of all %s checked operations explains every answer",
                 consistency_has_sessions(level) ? " per key" : "", COUNT_TEXT(checked));
  if (is_lead && level.level == CONSISTENCY_STALE)
    entry_append(entry, " if reads may be %s stale", consistency_bound(level.bound_ns).text);
  entry_append(entry, ", with %s.", requested_describe(evidence->timeline, false).text);
}

bool judge_pass(const struct run_evidence *evidence, struct judgement *judgement) {
  const struct check_result *check = evidence->check;
  const bool is_lead = judgement_lead(judgement) == NULL;
  if (check && check->verdict == VERDICT_VACUOUS)
    add_gap(judgement, NULL, "%s", check->explanation)->is_essential = true;
  if (!check || check->verdict != VERDICT_VALID || (!is_lead && evidence->strength->checked_total == 0))
    return false;
  struct entry *entry = judgement_add(judgement, IS_HELD, NULL);
  describe_pass(evidence, is_lead, entry);
  entry_say(entry, "%s", check->weaker.findings ?: "");
  if (evidence->settings->cluster.system->check && evidence->settings->consistency.level != CONSISTENCY_RULES)
    entry_say(entry, "The check found no broken rule.");
  return false;
}

/* The situations of a run cover the warnings of other levels. They and its final read also decide its gaps.
 */
bool judge_warnings(const struct run_evidence *evidence, struct judgement *judgement) {
  const struct check_result *check = evidence->check;
  const struct consistency level = evidence->settings->consistency;
  if (!check || check->verdict != VERDICT_VALID ||
      !(consistency_is_invariant(level) || consistency_is_of_transactions(level)))
    return false;
  /* No situation shows that a bank acknowledges transfers and never makes them. */
  const bool keeps_gaps = model_is_chosen(evidence->settings->cluster.system->model);
  for (size_t i = 0; i < check->warnings.count; i++)
    add_caveat(judgement, log_words_of(check->warnings.all[i]).text, "%s.", check->warnings.all[i])->warning =
        warning_kind_of(warning_gap_if(keeps_gaps, check->warnings.codes[i]));
  return false;
}
