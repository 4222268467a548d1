/* export.c: `assay export` converts a history to another tool's format. */
#include <stdio.h>
#include <stdlib.h>

#include "base/base.h"
#include "harness/commands.h"
#include "harness/store/store.h"
#include "histories/history_flags.h"

struct export_settings {
  const char *format, *from, *output, *store, *of;
  struct history_flags history;
};

static int export_file(const char *path, const struct read_options *reading, enum history_format format,
                       const char *output, struct error *error) {
  struct history *history;
  if (history_read_as(path, reading, &history, NULL, error) != 0)
    return error->code;
  if (format != FORMAT_LINES && consistency_is_weak(history->conventions.consistency))
    warnings_add(&history->warnings,
                 "this format cannot hold the level; check the result with --consistency %s",
                 consistency_name(history->conventions.consistency).text);
  if (history->unordered_line != 0)
    warnings_add(
        &history->warnings,
        "the set in line %u becomes a sorted list; a model for which its order matters can then report a false violation",
        history->unordered_line);
  if (history->sessionless_line != 0)
    warnings_add(
        &history->warnings,
        "line %u has no process, so one is made up; do not check the result at a level that needs sessions",
        history->sessionless_line);
  warnings_print(&history->warnings, "assay export");
  const int result = history->objection ? error_set(error, ERR_BAD_INPUT, "%s: %s", path, history->objection)
                                        : history_export(history, format, output, error);
  history_free(history);
  return result;
}

static int export_history(void *context, struct error *error) {
  struct export_settings *settings = context;
  struct read_options *reading = &settings->history.reading;
  enum history_format to;
  if (format_parse(settings->format, &to, error) != 0 ||
      format_parse(settings->from, &reading->format, error) != 0)
    return ERR_BAD_INPUT;
  if (to != FORMAT_EDN && to != FORMAT_ELLE && to != FORMAT_LINES)
    return error_set(error, ERR_BAD_INPUT, "--format must be edn, elle or lines");
  char *path = NULL;
  int status = history_flags_take(&settings->history, error);
  reading->dialect.folds_case = false;
  if (status == 0 && (store_history_find(settings->store, settings->of, &path, error) != 0 ||
                      export_file(path, reading, to, settings->output, error) != 0))
    status = ERR_IO; /* A malformed file is no usage error. */
  history_flags_free(&settings->history);
  free(path);
  return status;
}

#define OWN_FLAGS 5u

int export_command(int argc, char **argv) {
  struct export_settings settings = {
      .format = "edn", .from = "any", .output = "-", .store = "store", .history.reading.splits_etcd = true};
  struct flag flags[OWN_FLAGS + NAMING_FLAGS] = {
      {"format", FLAG_STRING, &settings.format, "FORMAT",
       "output format: edn (default; for Jepsen, Knossos, Elle), elle (a JSON array for "
       "elle-cli) or lines (Assay's own)",
       0, 0},
      {"output", FLAG_STRING, &settings.output, "OUT", "write to OUT (default: standard output)", 0, 0},
      {"from", FLAG_STRING, &settings.from, "FORMAT",
       "input format: lines, edn, elle, log, etcd or records (default: detect from the content)", 0, 0},
      {"model", FLAG_STRING, &settings.history.reading.model, "MODEL",
       "the history's model, if the file does not name it", 0, 0},
      {"store", FLAG_STRING, &settings.store, "DIR", "directory of stored runs (default store)", 0, 0},
  };
  history_flags_declare_naming(&settings.history, flags + OWN_FLAGS);
  const struct command_frame command = {
      .program = "assay export",
      .summary = "Converts a history to another format. Exit codes: 0 success, 3 read or write error, "
                 "64 wrong usage.",
      .positional = "FILE|RUN",
      .values = {&settings.of},
      .usage_error = "expected exactly one history: assay export FILE, or a run (latest, TEST/TIME)",
      FLAGS(flags),
      .run = export_history,
      .context = &settings};
  return command_run(&command, argc, argv);
}
