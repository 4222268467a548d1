#include "histories/history_flags.h"

#include <stdio.h>
#include <string.h>

#include "base/base.h"
#include "histories/canonical.h"

void history_flags_declare(struct history_flags *history, const char *models, struct flag *flags) {
  static char model_help[300];
  snprintf(model_help, sizeof model_help, "%s (default: as the history says)", models);
  const struct flag declared[HISTORY_FLAGS] = {
      {"format", FLAG_STRING, &history->format, "FORMAT",
       "what the file is: lines, edn, elle, log, etcd (default: as its content says)", 0, 0},
      {"model", FLAG_STRING, &history->reading.model, "MODEL", model_help, 0, 0},
      {"keys", FLAG_STRING, &history->keys, "PLACE",
       "in-values: each value is [key, value]; none: it is one value (default: as all of them look)", 0, 0},
      {"initial", FLAG_STRING, &history->given_initial, "VALUE",
       "what each object holds at first: 0, a list for a set or a queue … (default: as the history says, or nothing)",
       0, 0},
  };
  memcpy(flags, declared, sizeof declared);
}

int history_flags_take(struct history_flags *history, const char *program) {
  struct error error;
  if ((history->format && format_parse(history->format, &history->reading.format, &error) != 0) ||
      (history->keys && keys_parse(history->keys, &history->reading.keys, &error) != 0)) {
    fprintf(stderr, "%s: %s\n", program, error.message);
    return EXIT_USAGE;
  }
  if (history->given_initial && !canonical_take_word(history->given_initial, &history->json)) {
    fprintf(stderr, "%s: --initial takes JSON or a plain word, such as 0, free or '[1,2]', not '%s'\n",
            program, shown(history->given_initial));
    return EXIT_USAGE;
  }
  history->initial = (const char *)history->json.data;
  return 0;
}

bool history_flags_any(const struct history_flags *history) {
  return history->format || history->keys || history->given_initial || history->reading.model;
}

void history_flags_free(struct history_flags *history) {
  bytes_free(&history->json);
  *history = (struct history_flags){0};
}
