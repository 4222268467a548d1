/* ending.h: finds in a node's log why one of its processes ended. */
#ifndef ASSAY_HARNESS_STORE_LOGS_ENDING_H
#define ASSAY_HARNESS_STORE_LOGS_ENDING_H

#include "base/process/panics.h"

/* Applies log_ending_in() to the log between two offsets, with its secrets masked. */
struct log_ending log_ending_of(const char *run, const char *node, int64_t from, int64_t to);
/* Likewise for any log, by its path in the run. */
struct log_ending log_ending_of_file(const char *run, const char *name, int64_t from, int64_t to);

/* Returns the last lines between two offsets of a process's output, masked and indented, or "". The message
 * of a panic comes first if a trace has pushed it out of them. The caller frees the text. */
char *log_last_lines(const char *path, int64_t from, int64_t to, size_t lines);

#endif
