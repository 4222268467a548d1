/* shrink.c: `assay shrink` reduces a history to a few operations that are still not linearizable. With
 * --schedule, it reduces the faults of a run to fewer that give the same verdict.
 *
 * A real cluster is not deterministic, so each candidate gets several tries. The cheap and likely candidates
 * come first: no fault at all, then the last few faults before the violation. Delta debugging (Zeller and
 * Hildebrandt, TSE 2002) then reduces the rest. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "harness/check/checked.h"
#include "harness/commands.h"
#include "harness/document.h"
#include "harness/replay/recorded_schedule.h"
#include "harness/replay/replay.h"
#include "harness/replay/rerun.h"
#include "harness/stops.h"
#include "harness/store/store.h"
#include "histories/histories.h"

#define FIRST_FAULT_MS 3000
#define AFTER_LAST_MS 5000
#define SUFFIX_MAX 3
#define DEFAULT_OUTPUT "shrunk.jsonl"

struct shrink {
  const char *store, *of, *output;
  bool schedule, trust, json;
  int64_t tries, time_ns;
  struct check_flags check;
  struct replayed replayed;
  int64_t runs;
  int64_t end_ns;       /* Deadline of the whole search */
  int64_t violation_ms; /* Time of the violation after the start of the load; 0 if unknown */
  size_t count;         /* Number of faults in the schedule */
  /* Indexed by fault: the smallest set that has reproduced the violation so far, or the starting set */
  bool *kept;
  char *path; /* Path of the schedule being tried */
  char *result_path;
  struct error error; /* Set if the harness failed */
};

static size_t size_of(const struct shrink *shrink, const bool *set) {
  size_t size = 0;
  for (size_t i = 0; i < shrink->count; i++)
    size += set[i];
  return size;
}

static void print_candidate(const struct shrink *shrink, const bool *set, const char *verdict) {
  struct bytes text = {0};
  const json_t *faults = json_object_get(shrink->replayed.schedule, "faults");
  for (size_t i = 0; i < shrink->count; i++)
    if (set[i])
      bytes_append_format(&text, "%s%s", text.size > 0 ? ", " : "",
                          shown(document_string(json_array_get(faults, i), "fault", "?")));
  const size_t size = size_of(shrink, set);
  FILE *out = shrink->json ? stderr : stdout;
  if (size == 0)
    fprintf(out, "%-11s without any fault\n", shown(verdict));
  else
    fprintf(out, "%-11s %zu fault%s: %.*s\n", shown(verdict), size, size == 1 ? "" : "s", (int)text.size,
            (const char *)text.data);
  fflush(out);
  bytes_free(&text);
}

/* ---- One candidate ---- */

static bool is_over(const struct shrink *shrink) {
  return shrink->error.code != 0 || stops_count() > 0 || time_monotonic_ns() >= shrink->end_ns;
}

/* Returns the duration of a run without faults: until AFTER_LAST_MS after the time of the original violation,
 * but at most the original duration. */
static int64_t faultless_ms(const struct shrink *shrink) {
  const int64_t all_ms = document_integer(shrink->replayed.parameters, "time_ns", 0) / NS_PER_MS;
  const int64_t violation_ms = shrink->violation_ms + AFTER_LAST_MS;
  return shrink->violation_ms != 0 && violation_ms < all_ms ? violation_ms : all_ms;
}

/* Returns true if any of `tries` runs with these faults is invalid, and saves the schedule in that case. */
static bool reproduces(struct shrink *shrink, const bool *set, int64_t tries) {
  int64_t last_ms;
  bool found = false;
  json_t *schedule = partial_schedule(shrink->replayed.schedule, set, FIRST_FAULT_MS, &last_ms);
  const int64_t time_ns =
      (size_of(shrink, set) == 0 ? faultless_ms(shrink) : last_ms + AFTER_LAST_MS) * NS_PER_MS;
  const char *const further[] = {"--store", shrink->store, "--json", NULL};
  struct words words = replayed_words(&shrink->replayed, shrink->path, time_ns, further);
  document_write(shrink->path, schedule, &shrink->error);
  for (int64_t i = 0; i < tries && !found && !is_over(shrink); i++) {
    json_t *result = rerun(words.items, replayed_timeout_ns(&shrink->replayed, time_ns), &shrink->error);
    found = result && replayed_is_invalid(result);
    shrink->runs += result != NULL;
    json_decref(result);
  }
  if (!found && stops_count() > 0) {
    shrink->error = (struct error){0}; /* An interrupted run is not an error. */
    print_candidate(shrink, set, "interrupted");
  } else if (shrink->error.code == 0) {
    print_candidate(shrink, set, found ? "invalid" : "not found");
  }
  if (found)
    document_write(shrink->result_path, schedule, &shrink->error);
  words_free(&words);
  json_decref(schedule);
  return found;
}

static bool try_set_often(struct shrink *shrink, const bool *set, int64_t tries) {
  if (size_of(shrink, set) >= size_of(shrink, shrink->kept) || is_over(shrink) ||
      !reproduces(shrink, set, tries))
    return false;
  memcpy(shrink->kept, set, shrink->count);
  return true;
}

static bool try_set(struct shrink *shrink, const bool *set) {
  return size_of(shrink, set) > 0 && try_set_often(shrink, set, shrink->tries);
}

/* ---- The search ---- */

/* Makes up to `tries` runs without any fault. The search makes one such run at the start, because most
 * violations need faults, and the remaining ones when a single fault is left. */
static bool try_none(struct shrink *shrink, int64_t tries) {
  bool *set = xcalloc(shrink->count, sizeof *set);
  const bool found = tries > 0 && try_set_often(shrink, set, tries);
  free(set);
  return found;
}

/* Tries the last few faults before the violation, fewest first. */
static bool try_suffixes(struct shrink *shrink) {
  bool *set = xcalloc(shrink->count, sizeof *set);
  bool found = false;
  for (size_t size = 1; size <= SUFFIX_MAX && !found; size++) {
    memset(set, 0, shrink->count);
    size_t left = size;
    for (size_t i = shrink->count; i-- > 0 && left > 0;)
      if (shrink->kept[i]) {
        set[i] = true;
        left--;
      }
    found = try_set(shrink, set);
  }
  free(set);
  return found;
}

/* Splits the kept faults into `parts` equal parts, and sets `set` to part number `part` or, if `keep` is
 * false, to its complement. */
static void take_part(const struct shrink *shrink, size_t part, size_t parts, bool keep, bool *set) {
  const size_t size = size_of(shrink, shrink->kept);
  const size_t from = part * size / parts, to = (part + 1) * size / parts;
  for (size_t i = 0, at = 0; i < shrink->count; i++) {
    const bool inside = shrink->kept[i] && at >= from && at < to;
    set[i] = shrink->kept[i] && inside == keep;
    at += shrink->kept[i];
  }
}

static void minimise(struct shrink *shrink) {
  bool *set = xcalloc(shrink->count, sizeof *set);
  for (size_t parts = 2; size_of(shrink, shrink->kept) > 1 && !is_over(shrink);) {
    bool smaller = false;
    for (size_t keep = 2; keep-- > 0 && !smaller;)
      for (size_t part = parts; part-- > 0 && !smaller;) {
        take_part(shrink, part, parts, keep == 1, set);
        smaller = try_set(shrink, set);
      }
    const size_t size = size_of(shrink, shrink->kept);
    if (!smaller && parts >= size)
      break;
    parts = smaller ? 2 : 2 * parts;
    if (parts > size)
      parts = size;
  }
  free(set);
}

/* Drops the faults that began after the violation, which cannot have caused it. Records the time of the
 * violation. */
static void drop_later(struct shrink *shrink) {
  char *path = path_join(shrink->replayed.run, "counterexample.jsonl");
  struct history *history = NULL;
  struct error warning = {0};
  const int64_t began_ns =
      document_integer(json_object_get(shrink->replayed.schedule, "_recorded"), "load_began_ns", 0);
  if (began_ns != 0 && file_exists(path) && history_read(path, &history, &warning, NULL) == 0) {
    int64_t last_ns = 0;
    for (size_t i = 0; i < history->count; i++)
      if (history->operations[i].complete_time_ns > last_ns)
        last_ns = history->operations[i].complete_time_ns;
    if (last_ns > began_ns)
      shrink->violation_ms = (last_ns - began_ns) / NS_PER_MS;
    const json_t *faults = json_object_get(shrink->replayed.schedule, "faults");
    for (size_t i = 1; i < shrink->count; i++)
      if (began_ns + document_integer(json_array_get(faults, i), "at_ms", 0) * NS_PER_MS > last_ns)
        shrink->kept[i] = false;
    history_free(history);
  }
  free(path);
}

static void print_result(const struct shrink *shrink, bool found) {
  const size_t size = found ? size_of(shrink, shrink->kept) : shrink->count;
  const bool interrupted = stops_count() > 0;
  if (shrink->json) {
    document_print(json_pack("{s:s, s:b, s:I, s:I, s:I, s:b, s:s?}", "run", as_utf8(shrink->replayed.run),
                             "found", found, "faults", (json_int_t)size, "of", (json_int_t)shrink->count,
                             "runs", (json_int_t)shrink->runs, "interrupted", interrupted, "schedule",
                             as_utf8(found ? shrink->result_path : NULL)));
    return;
  }
  char runs[60];
  snprintf(runs, sizeof runs, "%" PRId64 " run%s%s", shrink->runs, shrink->runs == 1 ? "" : "s",
           interrupted ? "; interrupted" : "");
  if (found && size == 0)
    printf("\nit fails without any fault (%s)\n", runs);
  else if (found)
    printf("\n%zu of %zu faults are enough (%s)\n", size, shrink->count, runs);
  else
    printf("\n"
           "not reproduced in %s: more --tries may help\n",
           runs);
  if (found)
    printf("\nschedule %s\nagain    assay replay %s --schedule %s%s\n", shown(shrink->result_path),
           shell_word(shrink->replayed.run), shell_word(shrink->result_path),
           shrink->trust ? " --trust" : "");
}

static int shrink_faults(struct shrink *shrink, struct error *error) {
  const json_t *faults = json_object_get(shrink->replayed.schedule, "faults");
  shrink->count = json_array_size(faults);
  if (shrink->count == 0 || shrink->replayed.keeps_faults)
    return error_set(error, ERR_BAD_INPUT, "%s recorded no fault: there is nothing to shrink",
                     shrink->replayed.run);
  const int status = store_run_check_files(shrink->replayed.run, error);
  if (status != 0)
    return status;
  shrink->kept = xcalloc(shrink->count, sizeof *shrink->kept);
  memset(shrink->kept, true, shrink->count);
  drop_later(shrink);
  bool found = try_none(shrink, 1) || try_suffixes(shrink);
  if (!found && !is_over(shrink))
    found = reproduces(shrink, shrink->kept, shrink->tries);
  if (found)
    minimise(shrink);
  if (found && size_of(shrink, shrink->kept) == 1)
    try_none(shrink, shrink->tries - 1);
  if (shrink->error.code != 0)
    return error_set(error, ERR_IO, "%s", shrink->error.message);
  print_result(shrink, found);
  return found ? EXIT_VALID : EXIT_UNKNOWN;
}

static int shrink_schedule(struct shrink *shrink, struct error *error) {
  if (history_flags_any(&shrink->check.history))
    return error_set(
        error, ERR_BAD_INPUT,
        "flags such as --format, --model, --keys and --initial are for histories, not for --schedule");
  const struct replay_request request = {
      .program = "assay shrink", .store = shrink->store, .run = shrink->of, .trust = shrink->trust};
  if (replayed_open(&request, &shrink->replayed, error) != 0)
    return ERR_BAD_INPUT;
  stops_catch();
  shrink->end_ns = time_monotonic_ns() + shrink->time_ns;
  shrink->path = path_join(shrink->replayed.run, "schedule-tried.json");
  shrink->result_path = path_join(shrink->replayed.run, "schedule-shrunk.json");
  const int exit_code = shrink_faults(shrink, error);
  remove(shrink->path);
  free(shrink->path);
  free(shrink->result_path);
  free(shrink->kept);
  replayed_close(&shrink->replayed);
  stops_release();
  return exit_code;
}

/* ---- Histories ---- */

static int shrink_history(struct shrink *shrink, struct error *error) {
  /* The working directory can be a received run, whose sender may have put a link at the default name. */
  struct stat info;
  if (!shrink->output && lstat(DEFAULT_OUTPUT, &info) == 0 && !S_ISREG(info.st_mode))
    return error_set(error, ERR_IO,
                     DEFAULT_OUTPUT " exists and is not a regular file: name a file with --output");
  if (!shrink->output)
    shrink->output = DEFAULT_OUTPUT;
  struct checked checked;
  int exit_code = checked_open("assay shrink", shrink->store, shrink->of, &shrink->check, &checked, error);
  history_flags_free(&shrink->check.history);
  if (exit_code != 0)
    return exit_code;
  const struct history *counterexample = checked.result.counterexample;
  char count[COUNT_TEXT_SIZE];
  if (checked.result.verdict != VERDICT_INVALID) {
    checked_print_good(&checked);
    exit_code = EXIT_UNKNOWN;
  } else if ((exit_code = history_save(counterexample, shrink->output, error)) == 0) {
    printf("%zu of %s operations %s enough: %s\n", counterexample->count,
           count_text((int64_t)checked.history->count, count), counterexample->count == 1 ? "is" : "are",
           shown(shrink->output));
  }
  checked_close(&checked);
  return exit_code;
}

static int run(void *context, struct error *error) {
  struct shrink *shrink = context;
  return shrink->schedule ? shrink_schedule(shrink, error) : shrink_history(shrink, error);
}

#define OWN_FLAGS 7u

int shrink_command(int argc, char **argv) {
  struct shrink shrink = {
      .store = "store", .check = check_flags_default(), .tries = 3, .time_ns = 1800 * NS_PER_S};
  struct flag flags[OWN_FLAGS + HISTORY_FLAGS] = {
      {"output", FLAG_STRING, &shrink.output, "OUT",
       "write the remaining operations to OUT (default shrunk.jsonl)", 0, 0},
      {"schedule", FLAG_BOOL, &shrink.schedule, NULL,
       "shrink the faults instead: repeat RUN with fewer and fewer of them", 0, 0},
      {"tries", FLAG_INT, &shrink.tries, "N",
       "give each smaller schedule N runs to reproduce the violation (default 3)", 1, 100},
      {"time-budget", FLAG_DURATION, &shrink.time_ns, "TIME",
       "stop shrinking the schedule after this time (default 30m)", 1e9, 86400e9},
      TRUST_FLAG(&shrink.trust),
      RUNS_FLAG(&shrink.store),
      {"json", FLAG_BOOL, &shrink.json, NULL,
       "print one JSON object as the last line, and progress to standard error", 0, 0},
  };
  history_flags_declare(&shrink.check.history, flags + OWN_FLAGS);
  return command_run(
      &(struct command_frame){
          .program = "assay shrink",
          .summary =
              "Reduces a history to a few operations that are not linearizable by themselves. With --schedule,\n"
              "finds a few faults of an invalid run that make it invalid again. Exit codes: 0 found, 2 not found\n"
              "(the history is not invalid, or the run did not fail again), 3 the harness "
              "failed, 64 wrong usage.",
          .positional = "FILE|RUN",
          .values = {&shrink.of},
          .usage_error = "no history or run given: assay shrink FILE, or a run (latest, TEST/TIME)",
          FLAGS(flags),
          .run = run,
          .context = &shrink},
      argc, argv);
}
