/* export.c: `assay export` converts a history to another tool's format. */
#include <stdio.h>
#include <stdlib.h>

#include "base/base.h"
#include "harness/common/commands.h"
#include "harness/common/help_texts.h"
#include "harness/store/store.h"
#include "histories/export.h"

struct export_settings {
  const char *format, *output, *store, *of;
  struct history_flags history;
};

static void print_advice(struct history *history, const struct history_flags *given,
                         enum history_format format) {
  struct words flags = {0};
  export_prepare(history, given, format, &flags, &history->warnings);
  warnings_print(&history->warnings, "assay export");
  if (flags.count > 0)
    fprintf(stderr, "assay export: the file cannot hold all settings; check the result with");
  for (size_t i = 0; i < flags.count; i++)
    fprintf(stderr, " %s%s", shell_word(flags.items[i]), i + 1 == flags.count ? "\n" : "");
  words_free(&flags);
}

static int export_file(const char *path, const struct history_flags *given, enum history_format format,
                       const char *output, struct error *error) {
  struct history *history;
  if (history_read_as(path, &given->reading, &history, NULL, error) != 0)
    return error->code;
  if (!history->objection)
    print_advice(history, given, format);
  const int result = history->objection ? error_set(error, ERR_BAD_INPUT, "%s: %s", path, history->objection)
                                        : history_export(history, format, output, error);
  history_free(history);
  return result;
}

static int export_history(void *context, struct error *error) {
  struct export_settings *settings = context;
  enum history_format to;
  if (format_parse(settings->format, &to, error) != 0)
    return ERR_BAD_INPUT;
  if (to != FORMAT_EDN && to != FORMAT_ELLE && to != FORMAT_LINES)
    return error_set(error, ERR_BAD_INPUT, "--format must be edn, elle or lines");
  settings->history.reading.splits_etcd = to != FORMAT_LINES; /* No other checker has the model etcd. */
  char *path = NULL;
  int status = history_flags_take(&settings->history, error);
  settings->history.reading.dialect.folds_case = false;
  if (status == 0 && (store_history_find(settings->store, settings->of, &path, error) != 0 ||
                      export_file(path, &settings->history, to, settings->output, error) != 0))
    status = ERR_IO; /* A malformed file is no usage error. */
  history_flags_free(&settings->history);
  free(path);
  return status;
}

#define OWN_FLAGS 3u

int export_command(int argc, char **argv) {
  struct export_settings settings = {.format = "edn", .output = "-", .store = "store"};
  struct flag flags[OWN_FLAGS + HISTORY_FLAGS] = {
      {"format", FLAG_STRING, &settings.format, "FORMAT",
       "output format: edn (default; for Jepsen, Knossos, Elle), elle (a JSON array for "
       "elle-cli) or lines (Assay's own)",
       0, 0},
      {"output", FLAG_STRING, &settings.output, "OUT", "write to OUT (default: standard output)", 0, 0},
      {"store", FLAG_STRING, &settings.store, "DIR", "directory of stored runs (default store)", 0, 0},
  };
  history_flags_declare(&settings.history, flags + OWN_FLAGS);
  assert(strcmp(flags[OWN_FLAGS].name, "format") == 0);
  flags[OWN_FLAGS].name = "from";
  const struct command_frame command = {
      .program = "assay export",
      .examples = export_examples,
      .summary = "Converts a history to another format. Exit codes: 0 success, 3 read or write error, "
                 "64 wrong usage.",
      .positional = "FILE|RUN",
      .values = {&settings.of},
      .usage_error = "expected exactly one history: assay export FILE, or a run (latest, TEST/TIME)",
      .flags = flags,
      .flag_count = ARRAY_SIZE(flags) - PROGRAM_FLAGS,
      .run = export_history,
      .context = &settings};
  return command_run(&command, argc, argv);
}
