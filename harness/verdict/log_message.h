/* log_message.h: compares lines of a log without the parts that differ between runs. */
#ifndef ASSAY_HARNESS_VERDICT_LOG_MESSAGE_H
#define ASSAY_HARNESS_VERDICT_LOG_MESSAGE_H

#include <stdbool.h>

struct log_message {
  char text[200];
};

/* Returns the first words of `line`, separated by spaces, except paths and words with digits. */
struct log_message log_message_of(const char *line);

/* Returns true if two messages begin with the same word, and two thirds of the words of each occur in the
 * other. The rest may be names. */
bool log_messages_are_alike(const char *first, const char *second);

#endif
