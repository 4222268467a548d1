/* list.c: `assay list` and `assay report`: looking at stored runs. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base.h"
#include "harness/commands.h"
#include "harness/document.h"
#include "harness/report/history_page.h"
#include "harness/report/report.h"
#include "harness/store/store.h"
#include "harness/table.h"

struct list_settings {
  const char *store;
  bool json;
};

static json_t *verdict_json(const struct store_run *run, const char *state) {
  if (!run->result)
    return json_null();
  return strcmp(state, "interrupted") == 0 ? json_string("unknown")
                                           : json_incref(json_object_get(run->result, "verdict"));
}

static json_t *run_json(const struct store_run *run, uint64_t bytes) {
  const char *state = store_run_state(run);
  char *history = store_run_history(run->directory);
  json_t *row =
      json_pack("{s:s, s:s, s:o, s:I, s:I, s:s, s:s, s:O?, s:I, s:s?}", "time", as_utf8(run->time), "name",
                as_utf8(run->test), "verdict", verdict_json(run, state), "operations",
                (json_int_t)document_integer(run->result, "operations", 0), "seed",
                (json_int_t)document_integer(run->parameters, "seed", 0), "run", as_utf8(run->directory),
                "state", state, "seconds", json_object_get(run->result, "seconds"), "bytes",
                (json_int_t)bytes, "history", history ? as_utf8(history) : NULL);
  free(history);
  return row;
}

static void print_total(const char *store, size_t count, uint64_t bytes) {
  static const struct {
    const char *name, *what;
  } others[] = {{"sim", "the simulator's failures"}, {"cluster", "the cluster to play with"}};
  char number[COUNT_TEXT_SIZE], size[COUNT_TEXT_SIZE];
  printf("%s run%s, %s", count_text((int64_t)count, number), count == 1 ? "" : "s", size_text(bytes, size));
  for (size_t i = 0; i < ARRAY_SIZE(others); i++) {
    char *path = path_join(store, others[i].name), *run = store_newest_run(path);
    const uint64_t other_bytes = run ? 0 : directory_size(path); /* a test may have that name */
    if (other_bytes > 0)
      printf("; %s, %s, in %s", others[i].what, size_text(other_bytes, size), shown(path));
    free(run);
    free(path);
  }
  putchar('\n');
}

static int list_runs(void *context, struct error *error) {
  static const struct table_column columns[] = {
      {"time", "time"}, {"name", "name"}, {"verdict", "state"}, {"operations", "operations"},
      {"seed", "seed"}, {"run", "run"},   {"load", "seconds"},  {"size", "bytes"}};
  const struct list_settings *settings = context;
  struct store_run *runs;
  size_t count;
  const int status = store_list(settings->store, &runs, &count, error);
  if (status != 0)
    return status;
  json_t *rows = json_array();
  uint64_t total = 0;
  for (size_t i = 0; i < count; i++) {
    const uint64_t bytes = directory_size(runs[i].directory);
    total += bytes;
    if (settings->json)
      document_print(run_json(&runs[i], bytes));
    else
      json_array_append_new(rows, run_json(&runs[i], bytes));
  }
  if (!settings->json) {
    table_print(stdout, columns, ARRAY_SIZE(columns), rows);
    print_total(settings->store, count, total);
  }
  json_decref(rows);
  store_list_free(runs, count);
  return 0;
}

int list_command(int argc, char **argv) {
  struct list_settings s = {.store = "store"};
  const struct flag flags[] = {RUNS_FLAG(&s.store),
                               {"json", FLAG_BOOL, &s.json, NULL, "one JSON object a run", 0, 0}};
  return command_run(
      &(struct command_frame){.program = "assay list",
                              .summary =
                                  "Lists the runs of a store, oldest first, and what they take on the disk.",
                              FLAGS(flags),
                              .run = list_runs,
                              .context = &s},
      argc, argv);
}

struct report_settings {
  const char *store, *of, *output;
  bool json;
  struct history_flags history;
};

/* `found`: the history that the name leads to. The page of FILE is FILE.html, also when that is FILE.zst now.
 */
static int report_file(struct report_settings *settings, const char *found) {
  const size_t size = strlen(settings->of);
  struct bytes page = {0};
  if (!settings->output && strncmp(found, settings->of, size) == 0 &&
      strcmp(found + size, PACKED_SUFFIX) == 0) {
    bytes_append_format(&page, "%s.html", settings->of);
    bytes_append_u8(&page, 0);
  }
  int exit_code = history_flags_take(&settings->history, "assay report");
  if (exit_code == 0)
    exit_code = history_page_report(settings->store, settings->of, &settings->history,
                                    page.data ? (const char *)page.data : settings->output, settings->json);
  history_flags_free(&settings->history);
  bytes_free(&page);
  return exit_code;
}

static int write_report(void *context, struct error *error) {
  struct report_settings *settings = context;
  char *run = NULL, *file = NULL;
  int status = store_run_find(settings->store, settings->of, &run, error);
  if (status != 0 && store_history_find(settings->store, settings->of, &file, NULL) == 0) {
    const int exit_code = report_file(settings, file);
    free(file);
    return exit_code;
  }
  if (status == 0 && (settings->output || history_flags_any(&settings->history)))
    status = error_set(error, ERR_BAD_INPUT,
                       "--output, --format, --model, --keys and --initial are for files; the page of a run "
                       "is its report.html");
  if (status == 0)
    status = report_write(run, NULL, error);
  if (status == 0 && settings->json)
    document_print(json_pack("{s:s, s:s+}", "run", as_utf8(run), "report", as_utf8(run), "/report.html"));
  else if (status == 0)
    printf("%s/report.html\n", shown_on(stdout, run));
  free(run);
  return status;
}

int report_command(int argc, char **argv) {
  struct report_settings s = {.store = "store"};
  struct flag flags[3 + HISTORY_FLAGS] = {
      RUNS_FLAG(&s.store),
      {"output", FLAG_STRING, &s.output, "PAGE", "of a file: where the page goes (default FILE.html)", 0, 0},
      {"json", FLAG_BOOL, &s.json, NULL, "print where the page is as a JSON object", 0, 0},
  };
  history_flags_declare(&s.history, check_model_names, flags + 3);
  return command_run(
      &(struct command_frame){
          .program = "assay report",
          .summary = "Writes report.html of a run again: a directory, TEST/TIME, or latest. Of any\n"
                     "other history, or - for standard input, it checks it and writes a page with the\n"
                     "verdict, the reason, and who asked what when.",
          .positional = "RUN|FILE",
          .values = {&s.of},
          .question = "which run? assay report RUN (assay list shows them; 'latest' is one)",
          FLAGS(flags),
          .run = write_report,
          .context = &s},
      argc, argv);
}
