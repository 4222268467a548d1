/* identity.h: what a search has tested, so that its coverage counts only for that
 * (docs/reference/parallel.md). */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_IDENTITY_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_IDENTITY_H

#include "harness/settings/settings.h"

/* Runs the description's command `version`. Returns the member "tested" of a summary. */
json_t *identity_of(const struct settings *settings, const char *known_directory);

/* Returns a phrase such as "another version" for the first difference, or NULL. Machines may build one
 * version with different results, so `trusts_version` ignores the files if a version is stated. */
const char *identity_difference(const json_t *one, const json_t *other, bool trusts_version);

#endif
