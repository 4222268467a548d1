/* excerpts.h: opens a log that is about to be quoted. */
#ifndef ASSAY_HARNESS_STORE_LOGS_EXCERPTS_H
#define ASSAY_HARNESS_STORE_LOGS_EXCERPTS_H

#include "base/base.h"

/* Opens a file of a run, which may come from someone else. Returns -1 unless it is a regular file that
 * `assay pack` would include, and no link leads to it. */
int log_excerpt_open(const char *run, const char *name);

#endif
