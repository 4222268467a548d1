/* search.h: `assay run --for TIME`, a series that varies its settings and groups its violations
 * (docs/reference/search.md). */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_SEARCH_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_SEARCH_H

#include "harness/settings/settings.h"

/* Returns the exit code, which is 1 only for a finding that is not marked as known. */
int search_for_findings(const struct settings *settings, int argc, char *const *argv);

struct merge_settings {
  char *const *paths; /* Of summaries and stores */
  size_t count;
  const char *output;
  struct junit *junit;
  bool json, verbose;
};

/* Implements `assay merge`. Returns the exit code, or an error. */
int search_merge(const struct merge_settings *settings, struct error *error);

#endif
