/* assertions.h: finds a system's own assertions in the logs of a run (docs/reference/assertions.md). */
#ifndef ASSAY_HARNESS_STORE_LOGS_ASSERTIONS_H
#define ASSAY_HARNESS_STORE_LOGS_ASSERTIONS_H

#include <jansson.h>

#include "systems/description.h"

/* Adds the system's named patterns to a new test.json. */
void log_assertions_record(const struct system_description *system, json_t *test);
/* Gives a stored system those patterns. They point into `test`. */
void log_assertions_load(const json_t *test, struct system_description *system);

struct assertion_search {
  const char *run;
  const struct system_description *system;
  int64_t zero_ns;       /* The start of the load */
  bool has_other_clocks; /* The nodes ran on other hosts. */
};

/* Returns the member "assertions" of a result (docs/reference/results.md). Returns NULL if the system has
 * none, or with an error if a log cannot be searched. */
json_t *log_assertions_find(const struct assertion_search *search, struct error *error);

#endif
