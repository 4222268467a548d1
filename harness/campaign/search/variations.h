/* variations.h: the changes that a search makes to the size of the cluster and to the load.
 *
 * A correct system need not work on one node, or answer within a short timeout. Such a variation is therefore
 * used only after a trial without faults has passed. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_VARIATIONS_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_VARIATIONS_H

#include "harness/settings/settings.h"

/* A run has at most one variation of the size, and one of the load. */
enum variation {
  VARIATION_NONE,
  VARIATION_ONE_NODE,
  VARIATION_OTHER_SIZE,
  VARIATION_FEW_CLIENTS,
  VARIATION_MANY_CLIENTS,
  VARIATION_SHORT_TIMEOUT,
  VARIATION_LONG_TIMEOUT,
  VARIATIONS
};

const char *variation_name(enum variation variation);
bool variation_is_of_size(enum variation variation);
bool variation_needs_trial(enum variation variation);

/* Changes the settings. Returns false instead if the user or the description has fixed them. */
bool variation_apply(enum variation variation, struct settings *settings);

#endif
