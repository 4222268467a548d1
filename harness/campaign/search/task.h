/* task.h: what a search remembers about each of its jobs, and the steps that all of them share (runs.c). */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_TASK_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_TASK_H

#include "harness/campaign/search/internal.h"

/* The context of a job. */
struct task {
  void (*conclude)(struct search *search, struct task *task, json_t *result);
  struct settings settings;
  const char *episode;
  int64_t elapsed_ns;
  bool has_added;           /* Its wrong data is among the findings, although it awaits a repeat. */
  struct planned_run run;   /* A control keeps it, because its settings point into it. */
  enum variation variation; /* VARIATION_NONE unless it is a trial */
  json_t *trial;            /* The failed trial that this one examines */
  bool keeps_trial;
  char *controlled, *schedule; /* For a control: the run, and its schedule with kills */
  int controls;
  json_t *fast_result; /* For a confirmation: the result that it decides */
};

int64_t search_next_seed(const struct search *search);
int64_t search_take_seed(struct search *search);
/* Discards a run that does not count, and gives its seed to the next one. */
void search_return_seed(struct search *search, const struct task *task, json_t *result);

/* Moves a task into a new job, and leaves it without anything to free. */
void search_launch(struct search *search, struct task *given, const char *title);

bool search_is_conclusive(const json_t *result);
/* Counts a run, adds its findings, and removes it unless it is worth keeping. */
void search_record(struct search *search, const struct task *task, json_t *result);

/* ---- fast_runs.c ---- */

/* Launches the trial of a speed and returns true, if one is due. */
bool search_try_speed(struct search *search);

/* Returns false if the result of a planned run stands as it is. Otherwise the run was in fast time and does
 * not count. A run at the true rate then replaces it, or confirms its violations. */
bool search_replace_fast_run(struct search *search, struct task *task, json_t *result);

#endif
