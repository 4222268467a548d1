/* export.c: `assay export` converts a history to another tool's format. */
#include <stdio.h>
#include <stdlib.h>

#include "base/base.h"
#include "base/manual/manual.h"
#include "harness/commands.h"
#include "harness/store/store.h"
#include "histories/history_flags.h"

static int failed(const struct error *error, int exit_code) {
  manual_print_error("assay export", error->message);
  return exit_code;
}

static int export_file(const char *path, const struct read_options *reading, enum history_format format,
                       const char *output) {
  struct history *history;
  struct error error = {0};
  if (history_read_as(path, reading, &history, NULL, &error) != 0)
    return failed(&error, EXIT_HARNESS);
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
  const int result = history->objection ? error_set(&error, ERR_BAD_INPUT, "%s: %s", path, history->objection)
                                        : history_export(history, format, output, &error);
  history_free(history);
  return result == 0 ? 0 : failed(&error, EXIT_HARNESS);
}

#define OWN_FLAGS 5u

int export_command(int argc, char **argv) {
  const char *format = "edn", *from = "any", *output = "-", *store = "store";
  struct history_flags history = {.reading.splits_etcd = true};
  struct flag flags[OWN_FLAGS + NAMING_FLAGS] = {
      {"format", FLAG_STRING, &format, "FORMAT",
       "output format: edn (default; for Jepsen, Knossos, Elle), elle (a JSON array for "
       "elle-cli) or lines (Assay's own)",
       0, 0},
      {"output", FLAG_STRING, &output, "OUT", "write to OUT (default: standard output)", 0, 0},
      {"from", FLAG_STRING, &from, "FORMAT",
       "input format: lines, edn, elle, log, etcd or records (default: detect from the content)", 0, 0},
      {"model", FLAG_STRING, &history.reading.model, "MODEL",
       "the history's model, if the file does not name it", 0, 0},
      {"store", FLAG_STRING, &store, "DIR", "directory of stored runs (default store)", 0, 0},
  };
  history_flags_declare_naming(&history, flags + OWN_FLAGS);
  const struct flag_set set = {
      .program = "assay export",
      .summary = "Converts a history to another format. Exit codes: 0 success, 3 read or write error, "
                 "64 wrong usage.",
      .positional = "FILE|RUN",
      .flags = flags,
      .count = ARRAY_SIZE(flags),
  };
  int count;
  const int code = flags_parse_or_exit_code(&set, argc, argv, &count);
  if (code >= 0)
    return code;
  struct error error = {0};
  enum history_format to;
  if (format_parse(format, &to, &error) != 0 || format_parse(from, &history.reading.format, &error) != 0)
    return failed(&error, EXIT_USAGE);
  if (count != 1 || (to != FORMAT_EDN && to != FORMAT_ELLE && to != FORMAT_LINES)) {
    error_set(&error, ERR_BAD_INPUT, "%s",
              count != 1 ? "expected exactly one history: assay export FILE, or a run (latest, TEST/TIME)"
                         : "--format must be edn, elle or lines");
    return failed(&error, EXIT_USAGE);
  }
  char *path = NULL;
  int exit_code = history_flags_take(&history, "assay export");
  history.reading.dialect.folds_case = false;
  if (exit_code == 0)
    exit_code = store_history_find(store, argv[1], &path, &error) == 0
                    ? export_file(path, &history.reading, to, output)
                    : failed(&error, EXIT_HARNESS);
  history_flags_free(&history);
  free(path);
  return exit_code;
}
