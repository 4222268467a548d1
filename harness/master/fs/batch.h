/* batch.h: reads the operations of `assay fs batch` from a file. */
#ifndef ASSAY_HARNESS_MASTER_FS_BATCH_H
#define ASSAY_HARNESS_MASTER_FS_BATCH_H

#include "histories/histories.h"

/* Reads one operation per line, as {"f": …, "value": {…}}, from `path` ("-" for standard input). Sets *batch
 * to a history that holds a single batch operation, or to NULL; the caller frees it even on failure. An
 * ERR_BAD_INPUT message names the file and line. */
int fs_batch_read(const char *path, struct history **batch, struct error *error);

#endif
