/* survey.h: decides the other independent parts of an invalid history, and groups their violations by
 * anomaly. */
#ifndef ASSAY_CHECKER_ANOMALY_SURVEY_H
#define ASSAY_CHECKER_ANOMALY_SURVEY_H

#include "checker/checker.h"

struct survey_parts {
  uint32_t count;
  uint32_t failed; /* The part that the result is about */
  void *context;
  /* Sets the verdict of an empty result and, if it is invalid, the anomaly. The counterexample and the
   * explanation are needed only if the survey lacks that anomaly. */
  void (*decide)(void *context, uint32_t part, int64_t deadline_ns, struct check_result *result);
};

/* Fills in the survey of an invalid result. The parts share the time until the deadline. */
void survey_make(const struct survey_parts *parts, int64_t deadline_ns, struct check_result *result);

/* Counts the violation of an invalid result `count` times, and copies its example if it is the first. */
struct anomaly_kind *survey_add(struct survey *survey, const struct check_result *found, uint32_t count);
/* Makes the violation the example of its kind, and that kind the first. */
void survey_put_first(struct survey *survey, const struct check_result *found);

/* Returns the entry for a result's names, or NULL. */
struct anomaly_kind *survey_find(const struct survey *survey, const char *anomaly, const char *phenomenon);

void survey_free(struct survey *survey);

#endif
