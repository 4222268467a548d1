/* control.h: the control run, which tells whether a violation needs its power losses or only their kills. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_CONTROL_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_CONTROL_H

#include "base/base.h"

/* Writes the recorded schedule of a run with a kill in place of each power loss. Returns the path of that
 * file in the run, which the caller frees, or NULL. */
char *control_write_schedule(const char *run, struct error *error);

#endif
