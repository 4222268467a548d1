/* recurrence.h: how often a violation recurs under a schedule, and what a number of clean tries then shows.
 * docs/reference/reproduction.md describes the method and the file recurrence.json. */
#ifndef ASSAY_HARNESS_JUDGE_RECURRENCE_H
#define ASSAY_HARNESS_JUDGE_RECURRENCE_H

#include <jansson.h>

#include "base/base.h"

#define RECURRENCE_FILE "recurrence.json"
#define SHRUNK_SCHEDULE_FILE "schedule-shrunk.json"
#define TRIES_MAX 1000

struct recurrence {
  int64_t tries, recurred;
};

/* Returns the rate that is assumed because too few recurrences were measured, or 0 if there are enough. */
double recurrence_assumed_rate(struct recurrence measured);

/* Returns the probability that a bug which is still there passes `clean` tries. */
double recurrence_risk(struct recurrence measured, int64_t clean);

/* Returns the number of clean tries that bring this probability down to `risk`, or TRIES_MAX + 1. */
int64_t recurrence_tries_needed(struct recurrence measured, double risk);

/* Returns what `stored`, the contents of RECURRENCE_FILE, has for a schedule. Both may be NULL. */
struct recurrence recurrence_find(const json_t *stored, const json_t *schedule);

/* Adds tries to the run's RECURRENCE_FILE. Unless `is_same_system`, they may have tested a fix, and are kept
 * only if they are the first to recur. */
int recurrence_store(const char *run, const json_t *schedule, struct recurrence added, bool is_same_system,
                     struct error *error);

/* Returns true if the shrunk schedule, which may be NULL, is the better one for confirming a fix. */
bool recurrence_prefers_shrunk(const json_t *stored, const json_t *recorded, const json_t *shrunk);

#endif
