/* collect.h: fetches and removes the files that a run left on remote hosts (ssh provider). */
#ifndef ASSAY_HARNESS_RUN_COLLECT_H
#define ASSAY_HARNESS_RUN_COLLECT_H

#include "harness/settings/settings.h"

/* Removes the nodes' directories from their hosts. If `keep` is set, first copies them, including data and
 * core dumps, to RUN/nodes. A directory that cannot be copied is logged and left on its host. */
void collect(const struct settings *settings, const char *run, bool keep);

#endif
