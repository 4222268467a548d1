/* jobs.h: the flag --jobs, and the tests whose runs cannot share a machine (docs/reference/parallel.md). */
#ifndef ASSAY_HARNESS_SETTINGS_JOBS_H
#define ASSAY_HARNESS_SETTINGS_JOBS_H

#include "harness/settings/settings.h"

#define JOBS_AUTO 0
#define JOBS_MAX 256

#define JOBS_FLAG(to)                                                                                        \
  FLAG("jobs", FLAG_STRING, to, "N",                                                                         \
       "run N clusters at once; auto follows the load and memory (default 1; auto in a search)", 0, 0)

/* `text` is NULL for the default. */
int jobs_parse(const char *text, int64_t *jobs, struct error *error);

/* Returns ERR_BAD_INPUT if simultaneous runs would affect each other. The system must be loaded. */
int jobs_check_isolation(const struct settings *settings, struct error *error);

/* Returns true if nothing suggests that they would. The provider must be resolved. */
bool jobs_suit_by_default(const struct settings *settings);

#endif
