/* prune.c: `assay prune` removes old runs from a store. It removes only a run directory that `assay run`
 * created and named after its time, and that is not a symbolic link, has no file `pinned` and is not in
 * use. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/base.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/common/help_texts.h"
#include "harness/common/stops.h"
#include "harness/store/store.h"

struct prune {
  const char *store, *name, *older;
  int64_t keep, older_than_ns; /* The values of --keep and --older; -1 if not given */
  struct flag_list verdicts;   /* The values of --verdict */
  unsigned states; /* Bit i is set if runs in state states[i] may be removed; 0 if no state was given */
  bool only_data, dry_run, json;
  size_t removed, held;
  uint64_t bytes;
};

/* ---- Selecting runs ---- */

/* The names that store_run_state() returns, except "running" and "newer". */
static const char *const states[] = {STORE_ENDED_STATES};

/* Returns the bit of a state, or 0 for an unknown name. */
static unsigned state_bit(struct text name) {
  for (size_t i = 0; i < ARRAY_SIZE(states); i++)
    if (text_equal(name, text_of(states[i])))
      return 1u << i;
  return 0;
}

static int choose_states(struct prune *prune, struct error *error) {
  for (size_t i = 0; i < prune->verdicts.count; i++)
    for (const char *at = prune->verdicts.items[i];; at++) {
      const struct text word = text_make(at, strcspn(at, ","));
      if (state_bit(word) == 0)
        return error_set(error, ERR_BAD_INPUT,
                         "--verdict must be a comma-separated list of valid, invalid, unknown, vacuous, "
                         "failed, interrupted, unfinished or damaged, not '%.*s'",
                         (int)word.size, word.data);
      prune->states |= state_bit(word);
      at += word.size;
      if (*at == '\0')
        break;
    }
  return 0;
}

/* Parses --older and requires a unit: a user who writes 30 may mean days, and must not lose runs that are a
 * minute old. */
static int choose_age(struct prune *prune, struct error *error) {
  if (!prune->older)
    return 0;
  char *unit;
  (void)strtod(prune->older, &unit);
  if (unit > prune->older && *unit == '\0')
    return error_set(error, ERR_BAD_INPUT,
                     "--older %s needs a unit: d for days, h, m for minutes, or s, as in --older %sd",
                     prune->older, prune->older);
  return flag_assign(&FLAG("older", FLAG_DURATION, &prune->older_than_ns, "TIME", "", 0, 9e18), prune->older,
                     error);
}

static bool is_own_directory(const char *path) {
  struct stat info;
  return lstat(path, &info) == 0 && S_ISDIR(info.st_mode);
}

/* Returns true if the run is one of `named`, the targets of symbolic links in the store. A run that a user
 * has linked to is kept. */
static bool is_among(const char *run, const struct stat *named, size_t count) {
  struct stat info;
  if (count == 0 || stat(run, &info) != 0)
    return false;
  for (size_t i = 0; i < count; i++)
    if (named[i].st_ino == info.st_ino && named[i].st_dev == info.st_dev)
      return true;
  return false;
}

/* Returns true if --verdict selects the run's state. Without --verdict, every state is selected except
 * "damaged": the verdict of such a run cannot be read. */
static bool has_chosen_state(const struct prune *prune, const struct store_run *run) {
  if (store_run_is_newer(run))
    return false;
  return prune->states == 0 ? !store_run_damage(run)
                            : (prune->states & state_bit(text_of(store_run_state(run)))) != 0;
}

/* Returns true if the run is to be removed. `newer` is the number of later runs; with --name, only those of
 * that test. */
static bool should_remove(const struct prune *prune, const struct store_run *run, int64_t newer) {
  const int64_t time_s = store_time_of_name(run->time);
  return time_s >= 0 && newer >= prune->keep &&
         (prune->older_than_ns < 0 || time(NULL) - time_s > prune->older_than_ns / NS_PER_S) &&
         has_chosen_state(prune, run) && !run->is_link && !directory_holds(run->directory, "pinned");
}

/* Returns a flag for each run that is true if it is to be removed. The caller frees the array. */
static bool *choose_runs(const struct prune *prune, const struct store_run *runs, size_t count) {
  bool *selected = xcalloc(count + 1, sizeof *selected);
  struct stat *named = xcalloc(count + 1, sizeof *named);
  size_t named_count = 0;
  for (size_t i = 0; i < count; i++)
    if (runs[i].is_link && stat(runs[i].directory, &named[named_count]) == 0)
      named_count++;
  for (size_t i = count, newer = 0; i-- > 0;)
    if (!prune->name || strcmp(runs[i].test, prune->name) == 0)
      selected[i] = should_remove(prune, &runs[i], (int64_t)newer++) &&
                    !is_among(runs[i].directory, named, named_count);
  free(named);
  return selected;
}

/* ---- Removing runs ---- */

/* Removes a run. The files that mark it as a run go last, so that an interrupted removal can be resumed. */
static int remove_run(const char *run, struct error *error) {
  struct words paths = {0};
  directory_list(run, NULL, &paths);
  int status = 0;
  for (size_t i = 0; i < paths.count && status == 0; i++) {
    const char *name = basename(paths.items[i]);
    if (strcmp(name, "test.json") != 0 && strcmp(name, "result.json") != 0)
      status = directory_remove(paths.items[i], error);
  }
  words_free(&paths);
  return status == 0 ? directory_remove(run, error) : status;
}

/* Removes the nodes' data directories, and adds their size to `bytes`. */
static int remove_data(const struct prune *prune, const char *run, uint64_t *bytes, struct error *error) {
  char *nodes = path_join(run, "nodes");
  struct words paths = {0};
  if (is_own_directory(nodes))
    directory_list(nodes, NULL, &paths);
  int status = 0;
  for (size_t i = 0; i < paths.count && status == 0; i++) {
    if (basename(paths.items[i])[0] == '.' || !is_own_directory(paths.items[i]))
      continue;
    char *data = path_join(paths.items[i], "data");
    *bytes += directory_size(data);
    status = prune->dry_run ? 0 : directory_remove(data, error);
    free(data);
  }
  words_free(&paths);
  free(nodes);
  return status;
}

static void report_removed(const struct prune *prune, const struct store_run *run, const char *state,
                           uint64_t bytes) {
  char size[COUNT_TEXT_SIZE];
  if (!prune->json) {
    printf("%s  %s%s/%s  %s  %s\n", prune->dry_run ? "would remove" : "removed ",
           prune->only_data ? "the data of " : "", shown(run->test), shown(run->time), shown(state),
           size_text(bytes, size));
    return;
  }
  document_print(json_pack("{s:s, s:s, s:s, s:I, s:b}", "run", as_utf8(run->directory), "name",
                           as_utf8(run->test), "time", as_utf8(run->time), "bytes", (json_int_t)bytes,
                           "removed", !prune->dry_run));
}

static int prune_run(struct prune *prune, const struct store_run *run, struct error *error) {
  if (store_run_is_held(run->directory)) {
    prune->held++;
    return 0;
  }
  /* Read the state before taking the lock, or the run would appear to be running. */
  const char *state = store_run_state(run);
  const int lock = store_run_lock(run->directory);
  if (lock < 0)
    return 0; /* The run is in use or cannot be opened, so skip it. */
  uint64_t bytes = prune->only_data ? 0 : directory_size(run->directory);
  int status = 0;
  if (prune->only_data)
    status = remove_data(prune, run->directory, &bytes, error);
  else if (!prune->dry_run)
    status = remove_run(run->directory, error);
  close(lock);
  if (status == 0 && (bytes > 0 || !prune->only_data)) {
    report_removed(prune, run, state, bytes);
    prune->removed++;
    prune->bytes += bytes;
  }
  return status;
}

static int prune_store(void *context, struct error *error) {
  struct prune *prune = context;
  struct store_run *runs;
  size_t count;
  int status = choose_states(prune, error) ?: choose_age(prune, error);
  if (status != 0)
    return status;
  if (prune->keep < 0 && prune->older_than_ns < 0 && prune->states == 0)
    return error_set(error, ERR_BAD_INPUT,
                     "no runs selected: use --keep N, --older 7d or --verdict valid; --dry-run "
                     "previews the selection");
  status = store_list(prune->store, &runs, &count, error);
  if (status != 0)
    return status;
  bool *selected = choose_runs(prune, runs, count);
  for (size_t i = 0; i < count && status == 0; i++)
    if (selected[i])
      status = prune_run(prune, &runs[i], error);
  free(selected);
  store_list_free(runs, count);
  if (status == 0 && !prune->dry_run)
    status = store_repair_latest(prune->store, error);
  char size[COUNT_TEXT_SIZE];
  if (!prune->json)
    printf("%s%zu run%s, %s%s\n", prune->only_data ? "the data of " : "", prune->removed,
           prune->removed == 1 ? "" : "s", size_text(prune->bytes, size),
           prune->dry_run ? " would be removed without --dry-run" : "");
  if (!prune->json && prune->held > 0)
    printf("kept %zu run%s of a search or another command that is still running\n", prune->held,
           prune->held == 1 ? "" : "s");
  return status;
}

int prune_command(int argc, char **argv) {
  stops_ignore_sigpipe();
  struct prune prune = {.store = "store", .keep = -1, .older_than_ns = -1};
  const struct flag flags[] = {
      {"keep", FLAG_INT, &prune.keep, "N", "always keep the newest N runs", 0, 1e9},
      {"older", FLAG_STRING, &prune.older, "TIME",
       "remove only runs older than TIME, which needs a unit: 30d, 12h", 0, 0},
      {"verdict", FLAG_LIST, &prune.verdicts, "WORD,…",
       "remove only runs that are valid, invalid, unknown, vacuous, failed, interrupted, "
       "unfinished or damaged",
       0, 0},
      {"name", FLAG_STRING, &prune.name, "TEST", "remove only runs of this test", 0, 0},
      {"only-data", FLAG_BOOL, &prune.only_data, NULL,
       "remove only the nodes' data directories, nodes/*/data", 0, 0},
      {"dry-run", FLAG_BOOL, &prune.dry_run, NULL, "print what would be removed, and remove nothing", 0, 0},
      RUNS_FLAG(&prune.store),
      {"json", FLAG_BOOL, &prune.json, NULL, "print one JSON object per run", 0, 0},
  };
  return command_run(
      &(struct command_frame){
          .program = "assay prune",
          .examples = prune_examples,
          .summary =
              "Removes the runs of a store that meet all given conditions. Keeps runs that are still running,\n"
              "those of a running search, those that contain a file named 'pinned', and damaged runs unless\n"
              "--verdict selects them.\n"
              "Exit codes: 0 success, 3 a run cannot be removed, 64 wrong usage.",
          FLAGS(flags),
          .run = prune_store,
          .context = &prune},
      argc, argv);
}
