/* list.c: `assay list` prints the stored runs. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/common/table.h"
#include "harness/judge/verdict/reader.h"
#include "harness/store/store.h"

struct list_settings {
  const char *store;
  bool json;
};

static json_t *verdict_json(const struct store_run *run, const char *state) {
  if (!run->result || store_run_damage(run) || store_run_is_newer(run))
    return json_null();
  return json_pack("s?",
                   strcmp(state, "interrupted") == 0 ? "unknown" : result_verdict_name(run->result, NULL));
}

static json_t *run_json(const struct store_run *run, uint64_t bytes) {
  const char *state = store_run_state(run);
  char *history = store_run_history(run->directory);
  json_t *row = json_pack("{s:s, s:s, s:o, s:I, s:I, s:s, s:s, s:O?, s:I, s:s?, s:s?}", "time",
                          as_utf8(run->time), "name", as_utf8(run->test), "verdict", verdict_json(run, state),
                          "operations", (json_int_t)document_integer(run->result, "operations", 0), "seed",
                          (json_int_t)document_integer(run->parameters, "seed", 0), "run",
                          as_utf8(run->directory), "state", state, "seconds",
                          json_object_get(run->result, "seconds"), "bytes", (json_int_t)bytes, "history",
                          history ? as_utf8(history) : NULL, "damaged", store_run_damage(run));
  free(history);
  return row;
}

static void print_total(const char *store, size_t count, uint64_t bytes) {
  static const struct {
    const char *name, *what;
  } others[] = {{"sim", "the simulator's failures"}, {"cluster", "the cluster of assay cluster up"}};
  char number[COUNT_TEXT_SIZE], size[COUNT_TEXT_SIZE];
  printf("%s run%s, %s", count_text((int64_t)count, number), count == 1 ? "" : "s", size_text(bytes, size));
  for (size_t i = 0; i < ARRAY_SIZE(others); i++) {
    char *path = path_join(store, others[i].name), *run = store_newest_run(path);
    const uint64_t other_bytes = run ? 0 : directory_size(path); /* A test may have the same name. */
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
                               {"json", FLAG_BOOL, &s.json, NULL, "print one JSON object per run", 0, 0}};
  return command_run(&(struct command_frame){.program = "assay list",
                                             .summary =
                                                 "Lists the runs of a store, oldest first, with their disk "
                                                 "usage.",
                                             FLAGS(flags),
                                             .run = list_runs,
                                             .context = &s},
                     argc, argv);
}
