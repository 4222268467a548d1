/* verdict.c: the table of checks, and the checks of the run as a whole. */
#include "harness/judge/places/places.h"
#include "harness/judge/verdict/effects.h"
#include "harness/judge/verdict/internal.h"
#include "harness/judge/verdict/requested.h"
#include "harness/judge/verdict/upgrade.h"
#include "harness/store/logs/message.h"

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

static bool judge_harness(const struct run_evidence *evidence, struct judgement *judgement) {
  if (harness_failure(evidence) || (!evidence->check && !was_interrupted(evidence) && !evidence->damage))
    add_doubt(judgement, "failed harness", "No verdict, the test itself failed: %s",
              harness_failure(evidence) ?: "the history was not checked");
  return false;
}

static bool judge_completion(const struct run_evidence *evidence, struct judgement *judgement) {
  const int64_t began_ns = evidence->timeline->load_began_ns,
                after_ns = evidence->timeline->interrupted_ns - began_ns;
  char after[COUNT_TEXT_SIZE], of[COUNT_TEXT_SIZE];
  if (evidence->damage)
    add_doubt(judgement, "damaged run",
              "Unknown: %s is missing or truncated; get a complete copy of the run.", evidence->damage);
  const struct timeline_fault *missed = effects_find_double_start(evidence->timeline);
  if (missed)
    add_doubt(
        judgement, "missed kill", "Unknown: after %s, a second server failed: %s.", missed->name,
        missed->idle
            ? missed->reason
            : "a process of the node kept listening; under `processes one`, `start` must exec the server");
  if (!was_interrupted(evidence))
    return false;
  struct entry *entry = add_doubt(judgement, "interruption", "Interrupted ");
  duration_text(evidence->settings->time_ns, of);
  if (began_ns == 0 || after_ns < 0)
    entry_append(entry, "before the load began");
  else if (after_ns < evidence->settings->time_ns)
    entry_append(entry, "after %s of %s", duration_text(after_ns, after), of);
  else
    entry_append(entry, "after the %s load phase, before the checks finished", of);
  entry_append(entry, evidence->check && evidence->statistics->operations > 0
                          ? ": the test as a whole is inconclusive."
                          : ": nothing was tested.");
  return false;
}

/* Names the required faults that kept the cluster from starting, each with its cause and fix. */
static void add_refusal(const struct run_evidence *evidence, struct judgement *judgement) {
  const json_t *refused = json_object_get(evidence->result, "faults_owed");
  struct bytes text = {0};
  requested_explain_refusal(evidence->settings, refused, &text);
  struct entry *entry = add_gap(judgement, "required-faults", "the cluster was not started, because %s",
                                (const char *)text.data);
  entry->is_essential = true;
  entry->warning = warning_find("unavailable-faults");
  bytes_free(&text);
}

/* A correct primary can do this if it keeps its state elsewhere, as the reference master's shared journal
 * does, or if no other node ever takes over. */
static void add_isolated_writes(const struct run_evidence *evidence, struct judgement *judgement) {
  const struct system_description *system = evidence->settings->cluster.system;
  const struct isolated_writes *writes = evidence->strength ? &evidence->strength->isolated_writes : NULL;
  char time[COUNT_TEXT_SIZE];
  if (!writes || system->traits.can_share_journal)
    return;
  if (writes->awaited_ns > 0) {
    entry_say(add_caveat(judgement, "isolated writes",
                         "A node acknowledged writes while it was cut off, and no other took over in %s.",
                         duration_text(writes->awaited_ns, time)),
              "If none ever does, `allow isolated-writes` in the description saves that wait.");
  } else if (writes->count > 0) {
    struct entry *entry =
        add_caveat(judgement, "isolated writes",
                   "A leader (n%d) acknowledged %s while it was cut off from all other nodes.",
                   (int)writes->node, quantity_of(writes->count, "write").text);
    if (writes->unopposed > 0 && !strict_allows(&evidence->settings->strict, "isolated-writes"))
      entry_say(entry, "A failover may lose such writes, but the settings ended the partition first.");
  }
}

static bool judge_coverage(const struct run_evidence *evidence, struct judgement *judgement) {
  const struct flag_list *left_out = &evidence->settings->leave_out;
  int64_t scattered = 0;
  for (size_t i = 0; i < evidence->timeline->fault_count; i++) {
    const struct timeline_fault *fault = &evidence->timeline->faults[i];
    scattered +=
        fault->writes_torn > 0 && document_number(json_object_get(fault->event, "numbers"), "keeps", 0) == 2;
  }
  if (requested_count_installed(evidence->timeline, "all") >
      0) /* Otherwise the situation "fault" has the cause. */
    effects_add_caveats(evidence->timeline, evidence->outcome->has_two_versions, judgement);
  const bool has_violation = judgement_lead(judgement) && judgement_lead(judgement)->status == IS_VIOLATED;
  if (!has_violation)
    add_isolated_writes(evidence, judgement);
  const uint64_t space = evidence->outcome->least_free_bytes;
  char size[COUNT_TEXT_SIZE];
  if (has_violation && space > 0 && space < SPACE_LOW_BYTES && !evidence->outcome->out_of_space)
    add_caveat(judgement, "low disk space",
               "The test machine had only %s free; to rule that out as the cause, use a larger --store.",
               size_text(space, size));
  if (has_violation && scattered > 0 && !evidence->settings->cluster.system->posix_names)
    add_caveat(
        judgement, "scattered sectors",
        "A power loss kept random sectors of a write, which ext4 hardly does in an append; to rule that out, replay the schedule with `keeps` 3.");
  struct entry *entry =
      left_out->count > 0 ? add_caveat(judgement, "left out", "Left out of the load: ") : NULL;
  for (size_t i = 0; entry && i < left_out->count; i++)
    entry_append(entry, "%s%s", left_out->items[i], i + 1 == left_out->count ? "." : ",");
  if (evidence->outcome->refused)
    add_refusal(evidence, judgement);
  return !evidence->outcome->refused && judge_situations(evidence, judgement);
}

static bool judge_codes(const struct run_evidence *evidence, struct judgement *judgement) {
  judgement_apply_codes(judgement, &evidence->settings->strict);
  return false;
}

/* The first violation in this order gives the headline. A row may read the entries of earlier rows. */
static const struct row {
  enum check check;
  judge_function *judge;
  const char *held;
} rows[] = {
    {CHECK_HARNESS, judge_harness},
    {CHECK_COMPLETION, judge_completion},
    {CHECK_HISTORY, judge_history},
    {CHECK_DATA, judge_data},
    {CHECK_FINAL_READ, judge_final_read, "The final read found no lost or unexpected item."},
    {CHECK_FINAL_READ, judge_settling},
    {CHECK_REPLICAS, judge_replicas, "The replicas are equal."},
    {CHECK_IDS, judge_ids},
    {CHECK_MEMBERS, judge_membership},
    {CHECK_LEADERS, judge_leaders, "No group had two leaders in one term."},
    {CHECK_ASSERTION, judge_assertions, "No assertion failed."},
    {CHECK_LIVENESS, judge_recovery},
    {CHECK_CRASH, judge_crashes, "No node crashed."},
    {CHECK_LIVENESS, judge_lag, "The system served without faults at the end."},
    {CHECK_LOG, judge_logs, "No log matches log-errors."},
    {CHECK_CALM, judge_bounds, "The availability bounds were kept."},
    {CHECK_PROBE, judge_probe, "The probe found no violation."},
    {CHECK_FEATURE, judge_features},
    {CHECK_FEATURE, judge_mounts},
    {CHECK_FEATURE, judge_file_workload},
    {CHECK_SITUATIONS, judge_coverage, "Every situation was exercised."},
    {CHECK_SITUATIONS, judge_volumes},
    {CHECK_SITUATIONS, judge_client_exits},
    {CHECK_SITUATIONS, judge_clients},
    {CHECK_SITUATIONS, judge_cold_locks},
    {CHECK_HISTORY, judge_warnings},
    {CHECK_HISTORY, judge_tokens},
    {CHECK_HISTORY, judge_codes},
    {CHECK_SITUATIONS, judge_disk_limits},
    {CHECK_SITUATIONS, judge_fast_time},
    {CHECK_HISTORY, judge_pass},
};

/* A failure of the harness can itself crash a node or cut the final read short. So can missing evidence seem
 * to. Only what the clients saw remains certain, unless a disk was full or has failed, which a correct system
 * may rule out. */
static void withdraw_doubtful(const struct run_evidence *evidence, struct judgement *judgement) {
  const bool had_sound_disks = !evidence->outcome->out_of_space && !evidence->timeline->had_disk_failure;
  const bool has_proof = had_sound_disks && (judgement_find(judgement, CHECK_HISTORY, IS_VIOLATED) ||
                                             judgement_find(judgement, CHECK_PROBE, IS_VIOLATED));
  FOR_EACH_ENTRY (entry, judgement)
    if (entry->status == IS_VIOLATED &&
        !(has_proof &&
          (entry->check == CHECK_HISTORY || entry->check == CHECK_PROBE || entry->check == CHECK_FEATURE)))
      entry->status = IS_UNDECIDED;
}

struct judgement judge_run(const struct run_evidence *evidence) {
  const bool is_whole = evidence->check && !harness_failure(evidence) && !evidence->damage &&
                        !effects_find_double_start(evidence->timeline);
  struct judgement judgement = {0};
  for (const struct row *row = rows; row < rows + ARRAY_SIZE(rows); row++) {
    judgement.check = row->check;
    if (!evidence_supports(evidence, row->check)) {
      if (row == rows || row[-1].check != row->check)
        upgrade_add_recorded(evidence->recorded, &judgement);
    } else if (row->judge(evidence, &judgement) && is_whole &&
               !judgement_find(&judgement, row->check, IS_VIOLATED)) {
      assert(row->held);
      entry_say(judgement_add(&judgement, IS_HELD, NULL), "%s", row->held);
    }
  }
  crash_points_blame(evidence, &judgement);
  if (evidence->unrepeatable)
    upgrade_add_vanished(evidence->recorded, &judgement);
  if (!is_whole)
    withdraw_doubtful(evidence, &judgement);
  return judgement;
}
