#include "harness/verdict/log_message.h"

#include <string.h>

#define SEPARATORS " \t\"',:;=()[]{}<>|"

struct log_message log_message_of(const char *line) {
  struct log_message message = {{0}};
  size_t length = 0;
  for (size_t size; *(line += strspn(line, SEPARATORS)); line += size) {
    size = strcspn(line, SEPARATORS);
    if (strcspn(line, SEPARATORS "0123456789/") < size)
      continue;
    if (length + size + 2 > sizeof message.text)
      break;
    if (length > 0)
      message.text[length++] = ' ';
    memcpy(message.text + length, line, size);
    length += size;
  }
  return message;
}

static const char *next_word(const char *word) {
  word += strcspn(word, " ");
  return word + strspn(word, " ");
}

static bool is_same_word(const char *first, const char *second) {
  const size_t size = strcspn(first, " ");
  return size == strcspn(second, " ") && memcmp(first, second, size) == 0;
}

static bool is_mostly_in(const char *message, const char *other) {
  size_t words = 0, shared = 0;
  for (const char *word = message; *word; word = next_word(word)) {
    const char *at = other;
    while (*at && !is_same_word(word, at))
      at = next_word(at);
    words++;
    shared += *at != '\0';
  }
  return 3 * shared >= 2 * words;
}

bool log_messages_are_alike(const char *first, const char *second) {
  return is_same_word(first, second) && is_mostly_in(first, second) && is_mostly_in(second, first);
}
