/* internal.h: the state of a search, which search.c changes and summary.c reports. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_INTERNAL_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_INTERNAL_H

#include "harness/campaign/search/findings.h"
#include "harness/campaign/search/strategy.h"
#include "harness/campaign/series.h"

/* The number of runs that are kept of each finding and of each other verdict. */
#define RUNS_KEPT 3

struct search {
  const struct settings *settings;
  struct series series;
  struct strategy strategy;
  struct findings findings;
  char *known_directory; /* NULL if the system has no folder of the user's, and --known was not given */
  char *summary_path;
  int64_t began_ns, shrinking_ns;
  int64_t overhead_ns; /* The shortest time that a run took beyond its load */
  uint64_t inconclusive, failures_in_row;
  uint64_t runs_with_unread; /* Vacuous runs whose final read was incomplete */
  char *run_with_crash;      /* The first run with an undecided crash that is not known, or NULL */
  bool has_hung;             /* The system stopped serving in the trial of many clients. */
  const char *failure;       /* Why the search cannot go on, or NULL */
  bool is_finished, is_out_of_space;
  const char *title; /* Of the current run */
  const struct finding *shrinking;
  json_t *unavailable;       /* The members "faults_unavailable" of the runs, merged */
  json_t *tried_settings;    /* {"nodes": [3, 1], …} */
  json_t *failed_variations; /* [{"name", "sentence", "run", "command"}] */
};

/* Sets `summary_path` to a new file that no other search uses. */
int search_claim_summary(struct search *search, struct error *error);

/* Writes the summary, the JUnit drafts, and the file that marks each new finding as known. Warns if that
 * fails. Returns the summary, which the caller frees. Until the search is finished, it is that of an
 * interrupted one. */
json_t *search_store(const struct search *search);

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
