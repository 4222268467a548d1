/* internal.h: the state of a search, and the parts that change and report it. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_INTERNAL_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_INTERNAL_H

#include "harness/campaign/search/findings.h"
#include "harness/campaign/search/strategy.h"
#include "harness/campaign/series.h"
#include "harness/store/searches.h"

/* The number of runs that are kept of each finding and of each other verdict. */
#define RUNS_KEPT 3

struct search {
  const struct settings *settings;
  struct series series;
  struct strategy strategy;
  struct findings findings;
  char *known_directory; /* NULL if the system has no folder of the user's, and --known was not given */
  char *summary_path;
  char *command; /* NULL for a merge */
  int64_t began_ns, began_wall_ns, shrinking_ns;
  int64_t runs_ns, load_ns; /* The sums over all runs and trials, and over their loads under faults */
  int64_t held_ns;          /* The time for which runs went on to wait for a failover */
  int64_t seeds_taken;
  json_t *spare_seeds;             /* Of runs that did not count */
  int64_t overheads, overheads_ns; /* The number and sum of the times that runs took beyond their loads */
  int64_t overhead_ns;             /* The shortest of them */
  uint64_t inconclusive, failures_in_row;
  uint64_t runs_with_unread; /* Vacuous runs whose final read was incomplete */
  struct bytes undecided;    /* Describes the first possible violation that is neither decided nor known */
  bool has_hung;             /* The system stopped serving in the trial of many clients. */
  const char *failure;       /* Why the search cannot go on, or NULL */
  struct bytes refusal;      /* The text of `failure`, if faults cannot be injected */
  bool has_launched, is_finished, is_out_of_space;
  const struct finding *shrinking;
  json_t *unavailable;       /* The members "faults_unavailable" of the runs, merged */
  json_t *tried_settings;    /* {"nodes": [3, 1], …} */
  json_t *failed_variations; /* [{"name", "sentence", "run", "command"}] */
  json_t *dismissed;         /* Its keys are the classes of fast time that did not recur at the true rate. */
  json_t *tested;            /* See identity.h. */
  /* From other searches */
  json_t *remarks;        /* Sentences on the limits of their coverage */
  uint64_t continued;     /* A checksum of the summary of --continue, or 0 */
  int64_t earlier_runs;   /* Those of --continue whose coverage counts */
  char *guidance;         /* Says why it does not; may be NULL */
  json_t *guiding_places; /* Likewise */
  struct bytes places_path;
  bool is_merged;
  json_t *merged_doubt; /* NULL if all shards are conclusive */
  double merged_seconds;
};

void search_begin(struct search *search, const struct settings *settings);
void search_end(struct search *search);
/* Reports a summary and frees it. Returns the exit code. */
int search_conclude(const struct search *search, json_t *summary);

static inline int64_t search_time_left_ns(const struct search *search) {
  return search->began_ns + search->settings->search_ns - time_monotonic_ns();
}

/* A user cannot plan for the wait for a failover, so it does not shorten the time for the turns. */
static inline int64_t search_turn_time_left_ns(const struct search *search) {
  return search_time_left_ns(search) + search->held_ns;
}

/* ---- gaps.c ---- */

/* Finds out what this machine cannot inject, and then acts like the next function. */
void search_survey(struct search *search);
/* Stops the search if a kind of fault that was asked for has turned out to be unavailable. */
void search_refuse_lacks(struct search *search);
/* Returns an array with a sentence for each thing that was asked for and not shown. */
json_t *search_gaps(const struct search *search, const json_t *situations);

/* ---- runs.c ---- */

bool search_has_seeds(const struct search *search);
/* Takes ownership of the value. */
void search_note_setting(struct search *search, const char *name, json_t *value);
/* Queues the next run, or a trial that it needs. */
void search_launch_next(struct search *search);
/* Waits for any job, and records its result. That may queue another job. */
void search_take_result(struct search *search);
enum job_review search_review(void *context, struct job *job);

/* ---- violations.c ---- */

void search_note_space(struct search *search, const json_t *result);
/* Notes a possible violation that the result leaves undecided, other than of the checks in
 * `exempt`. */
void search_note_problems(struct search *search, const json_t *result, unsigned exempt);
/* Adds the violations of a result, other than those of the checks in the bit set `exempt`. Returns true if
 * its run is worth keeping. A try of the shrinker adds only what is new. */
bool search_add_violations(struct search *search, const json_t *result, unsigned exempt, const char *episode);
/* Removes a run, and the crowded one that it has replaced, unless the summary must name them. */
void search_discard(const struct search *search, json_t *result);
/* Tells later runs what to avoid: the place of a finding if it has one, and else its faults. */
void search_note_hiding(struct search *search);
/* Returns true if a finding is due for shrinking, and then shrinks it unless jobs must end first. */
bool search_shrink_next(struct search *search, bool has_more_runs);

/* ---- earlier.c ---- */

void search_absorb_coverage(struct search *search, const json_t *summary);
/* Takes over what guided the other search. */
void search_absorb_guidance(struct search *search, const json_t *summary);
/* Adds either its new or its known findings. The latter must come before any new one. */
void search_absorb_findings(struct search *search, const json_t *summary, bool known);
/* Implements --continue. Returns ERR_BAD_INPUT if the file is no summary. */
int search_continue(struct search *search, const char *path, struct error *error);
/* Returns the value of --places for the next run, or NULL. */
const char *search_write_places(struct search *search);

/* ---- summary.c and report.c ---- */

json_t *search_summary(const struct search *search);

/* Writes the summary, its page, the JUnit drafts, and the file that marks each new finding as known. Warns if
 * that fails. Returns the summary, which the caller frees. Until the search is finished, it is that of an
 * interrupted one. */
json_t *search_store(const struct search *search, bool is_last);

/* Writes the page of the stored summary, or warns. Only the last one shows earlier searches. */
void search_write_page(const struct search *search, const json_t *summary, bool is_last);

/* Puts the new findings into the unfinished JUnit report (report.c). Shrinking may still rename or merge
 * them. */
void search_draft(const struct search *search, const json_t *summary);

/* Prints a summary, and adds it to the JUnit report (report.c). */
void search_report(const struct search *search, const json_t *summary);

/* Returns the name of a finding's file in its run, such as "finding.json" or "finding-2.json". */
struct file_name {
  char text[64];
};
struct file_name finding_file(const struct finding *finding, const char *stem);

#endif
