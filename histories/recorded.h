/* recorded.h: what a file said in its own way, where a history has numbers: for those who show it to people.
 */
#ifndef ASSAY_HISTORIES_RECORDED_H
#define ASSAY_HISTORIES_RECORDED_H

#include "histories/histories.h"

/* Whether the file called this process by a name. Its number is then a negative one that nobody has seen. */
bool recorded_process_is_named(const struct history *history, int64_t process);

/* "alice", or "7", into `out`, which it returns. A long name is cut, and nothing in it acts on a terminal. */
#define PROCESS_TEXT_SIZE 256
const char *recorded_process_text(const struct history *history, int64_t process,
                                  char out[PROCESS_TEXT_SIZE]);

/* Whether some line named its node otherwise than by a number or as "n1": that operation has none. */
bool recorded_other_nodes(const struct history *history);

/* Whether some time had a fraction or an exponent, and was read as seconds or, by its size, a finer unit.
 * Whole numbers are nanoseconds. */
bool recorded_fractions(const struct history *history);

#endif
