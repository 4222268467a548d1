/* explain.h: human-readable messages for failed file-system operations. */
#ifndef ASSAY_HARNESS_MASTER_FS_EXPLAIN_H
#define ASSAY_HARNESS_MASTER_FS_EXPLAIN_H

#include "master/client/client.h"

/* Returns a static message, without a full stop, for an error. Uses only the operation, paths and flags in
 * `args`. */
const char *fs_explain(const struct arguments *args, enum answer_code error);

#endif
