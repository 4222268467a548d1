/* recorded.h: reports how a file originally spelled what a history stores as numbers, for display. */
#ifndef ASSAY_HISTORIES_RECORDED_H
#define ASSAY_HISTORIES_RECORDED_H

#include "histories/histories.h"

/* Returns true if the file identified this process by a name. Its number is then negative and purely
 * internal. */
bool recorded_process_is_named(const struct history *history, int64_t process);

/* recorded_process_text() formats a process as "alice" or "7" into `out`, and returns `out`. A name is
 * truncated if long, and escaped for the terminal. */
#define PROCESS_TEXT_SIZE 256
const char *recorded_process_text(const struct history *history, int64_t process,
                                  char out[PROCESS_TEXT_SIZE]);

/* Returns true if some line's "node" was neither a number nor a name like "n1". Such an operation gets node
 * -1. */
bool recorded_other_nodes(const struct history *history);

#endif
