/* shrink_schedule.h: `assay shrink --schedule` runs the candidates of a fault search on a real cluster. */
#ifndef ASSAY_HARNESS_CAMPAIGN_REPLAY_SHRINK_SCHEDULE_H
#define ASSAY_HARNESS_CAMPAIGN_REPLAY_SHRINK_SCHEDULE_H

#include "harness/campaign/replay/replay.h"

struct shrink_settings {
  struct replay_request request;
  int64_t tries, budget_ns;
  bool json;
  /* The rest is for a search, and may be NULL or 0. */
  int64_t overhead_ns; /* The expected time of a try beyond its load */
  json_t *violation;   /* The element of class_split() that must recur */
  const char *output;  /* Another name for the schedule. Its recurrence is then not stored. */
  void (*on_try)(void *context, json_t *result);
  void *context;
  json_t **result; /* Receives the result as JSON, which is then not printed */
};

/* Returns the exit code, or an error. */
int shrink_schedule(const struct shrink_settings *settings, struct error *error);

#endif
