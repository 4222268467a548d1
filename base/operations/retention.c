#include "base/operations/retention.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEPT_DIGITS_MAX 9

static bool take_word(const char *word, struct retention *retention) {
  const bool has_limit = retention->is_any || retention->kept > 0;
  const size_t digits = strspn(word, "0123456789");
  if (strcmp(word, "requested") == 0)
    retention->is_requested = true;
  else if (strcmp(word, "shared") == 0)
    retention->is_shared = true;
  else if (strcmp(word, "any") == 0 && !has_limit)
    retention->is_any = true;
  else if (word[digits] == '\0' && digits <= KEPT_DIGITS_MAX && *word != '0' && !has_limit)
    retention->kept = (uint32_t)strtoul(word, NULL, 10);
  else
    return false;
  return true;
}

int retention_parse(const char *place, struct text words, struct retention *retention, struct error *error) {
  struct bytes copy = {0};
  bytes_append_format(&copy, "%.*s", (int)words.size, words.data);
  *retention = (struct retention){0};
  char *state = NULL, *word = strtok_r((char *)copy.data, ", \t", &state);
  bool is_valid = word != NULL;
  for (; word && is_valid; word = strtok_r(NULL, ", \t", &state))
    is_valid = take_word(word, retention);
  bytes_free(&copy);
  if (is_valid)
    return 0;
  return error_set(error, ERR_BAD_INPUT,
                   "%s takes the number of entries that a log keeps, or any for a limit of age or size, "
                   "and the words requested and shared; not '%.*s'",
                   place, (int)(words.size < 60 ? words.size : 60), words.data);
}

struct retention_name retention_name(struct retention retention) {
  char kept[16] = "", words[sizeof(struct retention_name)];
  struct retention_name name;
  if (retention.kept > 0)
    snprintf(kept, sizeof kept, ",%" PRIu32, retention.kept);
  snprintf(words, sizeof words, "%s%s%s%s", kept, retention.is_any ? ",any" : "",
           retention.is_requested ? ",requested" : "", retention.is_shared ? ",shared" : "");
  snprintf(name.text, sizeof name.text, "%s", words + (words[0] == ','));
  return name;
}
