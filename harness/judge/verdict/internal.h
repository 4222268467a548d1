/* internal.h: the checks of a run. verdict.c has their table. */
#ifndef ASSAY_HARNESS_JUDGE_VERDICT_INTERNAL_H
#define ASSAY_HARNESS_JUDGE_VERDICT_INTERNAL_H

#include "harness/common/document.h"
#include "harness/judge/verdict/verdict.h"

/* Adds what a check has found. Returns false if the run gave it nothing to check. */
typedef bool judge_function(const struct run_evidence *evidence, struct judgement *judgement);

judge_function judge_history, judge_warnings, judge_pass, judge_probe, judge_settling; /* history.c */
judge_function judge_data, judge_replicas, judge_ids, judge_membership, judge_leaders, judge_recovery,
    judge_lag;                                    /* findings.c */
judge_function judge_mounts, judge_file_workload; /* mounts.c and files.c */
judge_function judge_client_exits;                /* client_exits.c */
judge_function judge_cold_locks, judge_tokens;    /* locks.c */
judge_function judge_disk_limits;                 /* disk_limits.c */
judge_function judge_fast_time;                   /* fast_time.c */
judge_function judge_assertions;                  /* assertions.c */
judge_function judge_volumes;                     /* images.c */
/* members.c: these use only `evidence->result` and the policy for crashes, so upgrade.c can use them. */
judge_function judge_final_read, judge_crashes, judge_logs, judge_bounds, judge_features, judge_situations,
    judge_clients;

/* Applies the table of checks. */
struct judgement judge_run(const struct run_evidence *evidence);

/* These return the class of a result whose history is invalid, or whose system did not recover. */
struct class_name class_of_history(const json_t *result);
/* Returns "TITLE: DETAIL", or the title alone if the detail is "". */
struct class_name class_with(const char *title, const char *detail);
const char *class_of_recovery(const json_t *result);

/* Returns the member "story", which explains a violation in terms of nodes, faults and times, or NULL. */
json_t *explain_violation(const struct run_evidence *evidence);

bool was_interrupted(const struct run_evidence *evidence);

/* Returns why the harness failed, or NULL if it did not. */
const char *harness_failure(const struct run_evidence *evidence);

#endif
