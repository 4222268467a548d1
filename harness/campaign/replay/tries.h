/* tries.h: repeats a run several times, and counts how the tries ended. */
#ifndef ASSAY_HARNESS_CAMPAIGN_REPLAY_TRIES_H
#define ASSAY_HARNESS_CAMPAIGN_REPLAY_TRIES_H

#include <stdio.h>

#include "harness/campaign/jobs/jobs.h"
#include "harness/campaign/replay/replay.h"
#include "harness/judge/recurrence.h"

enum try_outcome {
  TRY_RECURRED, /* Invalid with the original's class, or with any if the original is not invalid */
  TRY_OTHER,    /* Invalid with another class */
  TRY_CLEAN,
  TRY_INCONCLUSIVE, /* Vacuous or unknown */
  TRY_FAILED,       /* The system did not start, or the harness failed */
  TRY_OUTCOMES
};

struct tries {
  const struct replayed *replayed;
  /* If set, makes a valid try inconclusive by returning an error. `test` is its test.json, or NULL. */
  int (*check_clean)(const struct replayed *replayed, const json_t *result, const json_t *test,
                     struct error *gap);
  struct error gap; /* That error, for the last try */
  /* If set, gets the result of an invalid try that was started in advance and then not needed. */
  void (*on_spare)(void *context, json_t *result);
  void *context;
  struct jobs jobs;
  int64_t count, ended[TRY_OUTCOMES];
  int64_t overhead_ns; /* The longest time that a try with a plan has taken beyond its load */
  json_t *last;        /* The result of the last try that had one */
  json_t *others;      /* The number of tries with each other class */
  json_t *situations;  /* The sum over the clean tries */
  json_t *caveats;     /* The sum over all tries */
  char *version;       /* The system's version in the last try; NULL if unknown */
  bool system_differs; /* A try had another version, folder or variable than the original */
  bool refused;        /* A fault cannot be injected here, so further tries are pointless */
  struct error error;  /* Set if a try had no result although it was not interrupted */
};

/* Stop signals are caught between these two calls. */
void tries_begin(struct tries *tries, const struct replayed *replayed, FILE *out);
void tries_end(struct tries *tries);

/* Ends the tries that were started in advance. */
void tries_cancel(struct tries *tries);

bool tries_can_continue(const struct tries *tries);

/* These are as for replayed_words(). The path identifies the try. */
struct try_plan {
  const char *schedule;
  int64_t time_ns;
};

/* Makes the first of the tries, and returns false if it had no result. Starts the others in advance as far as
 * --jobs allows, and cancels any that is no longer planned. Results are used in the order in which the tries
 * began, so that quick ones get no advantage. */
bool tries_run(struct tries *tries, const struct try_plan *plans, size_t count, enum try_outcome *outcome);
/* Does so for `count` tries of the replayed schedule. */
bool tries_replay(struct tries *tries, int64_t count, enum try_outcome *outcome);

/* Adds a try to a measurement, unless it failed or was cut short. */
void tries_measure(enum try_outcome outcome, struct recurrence *measured);

/* Stores a measurement in the original run, or prints a warning. */
void tries_store(const struct tries *tries, const json_t *schedule, struct recurrence measured);

/* Prints the class of an invalid result, such as "another violation: crash", between `before` and `after`. */
void tries_print_class(FILE *out, const struct replayed *replayed, const json_t *result, const char *before,
                       const char *after);

/* Prints the number, verdict, directory and class of the last try. */
void tries_print_last(FILE *out, const struct tries *tries);
/* Prints a line for each caveat and each other class. */
void tries_print_others(FILE *out, const struct tries *tries);

/* Returns a new object with the members that the JSON of replay and shrink have in common. */
json_t *tries_json(const struct tries *tries);
/* Like tries_json(), with the number of tries for each outcome. */
json_t *tries_counts_json(const struct tries *tries);

#endif
