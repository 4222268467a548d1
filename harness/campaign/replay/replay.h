/* replay.h: code shared by `assay replay` and `assay shrink --schedule`. */
#ifndef ASSAY_HARNESS_CAMPAIGN_REPLAY_REPLAY_H
#define ASSAY_HARNESS_CAMPAIGN_REPLAY_REPLAY_H

#include <jansson.h>

#include "base/base.h"
#include "harness/campaign/replay/recipe.h"
#include "nemesis/nemesis.h"

struct replay_request {
  const char *program;  /* The prefix of messages, such as "assay replay" */
  const char *store;    /* The store in which the run is looked up and new runs are created */
  const char *run;      /* The run as the user named it */
  const char *schedule; /* Replaces the recorded schedule; may be NULL */
  const char *system;   /* Replaces the recorded system; may be NULL */
  const char *class;    /* The violation to look for; NULL for that of the headline */
  const char *jobs;     /* The value of --jobs; may be NULL */
  struct words flags;   /* Flags of `assay run` that replace the recorded ones */
  bool changes_rate;    /* True if one of them makes the violation more or less likely */
  int64_t speed;        /* Replaces the recorded --speed; 0 if not given */
  bool confirms;        /* True for --confirm, which may choose the shrunk schedule */
  bool holds;           /* True for --hold */
  bool trust;           /* True if the user passed --trust */
  bool is_own;          /* True if this command has made the run, which then needs no review */
};

/* A stored run, with what is needed to repeat it. */
struct replayed {
  const struct replay_request *request;
  char *run;           /* The run's directory */
  json_t *parameters;  /* The contents of test.json */
  json_t *violation;   /* The contents of result.json if the run is invalid, and otherwise NULL */
  json_t *schedule;    /* The contents of schedule.json, or of the file that replaces it */
  char *schedule_path; /* Absolute path of that file */
  struct words flags;  /* The recorded flags that a replay uses */
  /* True if `flags` include the original fault flags instead of a schedule. This is for a run that
   * requested no fault, or was refused because a fault could not be injected. */
  bool keeps_faults;
  bool is_recorded_schedule;
  int64_t jobs;
  char latest[256]; /* The target of STORE/latest if the user named the run by that link, and otherwise "" */
};

/* Opens a run and sets its variables in the environment (recipe.h). Returns ERR_NOT_FOUND if there is no such
 * run, and ERR_BAD_INPUT if it is malformed, too old or needs --trust. */
int replayed_open(const struct replay_request *request, struct replayed *replayed, struct error *error);
void replayed_close(struct replayed *replayed);

/* The stored rate of the recorded schedule is that of the headline's violation, not of another class. No
 * stored rate is that of a run with other times. */
static inline bool replayed_owns_rate(const struct replayed *replayed) {
  return !replayed->request->changes_rate && (!replayed->request->class || !replayed->is_recorded_schedule);
}

/* Returns the path of the schedule for a replay, or NULL if it needs none. */
const char *replayed_schedule(const struct replayed *replayed);

/* Returns the duration of the load for a replay, or 0 if the run has recorded none. */
int64_t replayed_time_ns(const struct replayed *replayed);

/* Returns the arguments of `assay run` that repeat the run under `schedule`, which may be NULL, with a load
 * of `time_ns`. */
struct words replayed_words(const struct replayed *replayed, const char *schedule, int64_t time_ns,
                            bool json);

/* Returns the system's `time-scale`, but at least 1. */
double replayed_time_scale(const struct replayed *replayed);

#endif
