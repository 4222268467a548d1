/* message.h: reduces a line of a log to the words that identify its error (docs/reference/search.md). A word
 * is dropped only if it evidently belongs to the log's format, or differs between runs. */
#ifndef ASSAY_HARNESS_STORE_LOGS_MESSAGE_H
#define ASSAY_HARNESS_STORE_LOGS_MESSAGE_H

#include <stdbool.h>
#include <stddef.h>

/* Words with single spaces between them. */
struct log_message {
  char text[200];
};

/* `match` is the offset at which log-errors matched. A message that is too long ends with a hash of the
 * whole. */
struct log_message log_message_of(const char *line, size_t match);

/* Returns the first words of a text, except paths and words with digits. From the match on, these are the
 * class in known findings of version 1, and in the results of their release. */
struct log_message log_words_of(const char *text);

/* Returns true if the words are equal. A * in the pattern stands for one word or none. */
bool log_message_matches(const char *pattern, const char *message);

/* Returns true if the messages differ in one word, or in at most a third of them. The pattern then has a *
 * for each. */
bool log_messages_merge(const char *first, const char *second, struct log_message *pattern);

#endif
