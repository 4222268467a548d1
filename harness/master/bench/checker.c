/* checker.c: `assay bench checker`, which times the checker on simulated histories and compares it with the
 * search algorithm of other checkers. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "checker/bench/bench.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/master/bench/bench.h"

struct checker_settings {
  struct checker_bench bench;
  struct flag_list cases, files;
  const char *suite;
  int64_t runs, seed, threads, memory; /* flag values, copied into `bench` after parsing */
  int64_t seeds;                       /* histories per case; 0 for the suite's default */
  const char *history;                 /* if set, write the history here instead of measuring */
  bool json;
};

#define MIB (1024. * 1024)

/* Returns the checker's speed-up over the reference search. It is a lower bound if the reference did not
 * finish. */
static double ratio_of(const struct checker_figures *figures) {
  return figures->seconds > 0 ? figures->reference.seconds / figures->seconds : 0;
}

static const char *seconds_text(double seconds, char out[COUNT_TEXT_SIZE]) {
  return duration_text((int64_t)(seconds * 1e9), out);
}

static void print_target(const struct checker_target *target, bool met) {
  char seconds[COUNT_TEXT_SIZE];
  printf("  %s:", met ? "met" : "MISSED");
  if (target->seconds > 0)
    printf(" %s", seconds_text(target->seconds, seconds));
  if (target->quick_share > 0)
    printf(" %.0f%% within %s,", 100 * target->quick_share, seconds_text(QUICK_SECONDS, seconds));
  if (target->slowest_seconds > 0)
    printf(" all within %s", seconds_text(target->slowest_seconds, seconds));
  if (target->bytes > 0)
    printf(" %.0f MiB", (double)target->bytes / MIB);
  if (target->minimise_seconds > 0)
    printf(" %zu operations in %s", target->counterexample, seconds_text(target->minimise_seconds, seconds));
}

/* -- One history per row --------------------------------------------------------------------------------- */

static void print_json(const char *name, const struct checker_figures *figures) {
  const struct checker_target *target = checker_target_find(name);
  json_t *object =
      json_pack("{s:s, s:s, s:b, s:f, s:I, s:I, s:f, s:f, s:f, s:I, s:I}", "case", name, "verdict",
                verdict_name(figures->verdict), "wrong", figures->wrong, "ops_per_second",
                figures->seconds > 0 ? (double)figures->operations / figures->seconds : 0, "operations",
                (json_int_t)figures->operations, "unknown", (json_int_t)figures->unknown, "seconds",
                figures->seconds, "least_seconds", figures->least, "most_seconds", figures->most,
                "peak_bytes", (json_int_t)figures->peak_bytes, "states", (json_int_t)figures->states);
  json_object_set_new(object, "processor_seconds", json_real(figures->processor_seconds));
  document_set(object, "seed", figures->seed);
  if (figures->counterexample > 0) {
    json_object_set_new(object, "minimise_seconds", json_real(figures->minimise_seconds));
    document_set(object, "counterexample", figures->counterexample);
  }
  if (figures->compared) {
    const struct reference_result *peer = &figures->reference;
    json_object_set_new(object, "peer", json_string("wing-gong-lowe"));
    json_object_set_new(object, "ratio", json_real(ratio_of(figures)));
    json_object_set_new(object, "peer_verdict", json_string(verdict_name(peer->verdict)));
    json_object_set_new(object, "peer_seconds", json_real(peer->seconds));
    document_set(object, "peer_bytes", peer->peak_bytes);
    document_set(object, "peer_states", peer->states);
  }
  if (target)
    json_object_set_new(object, "target_met", json_boolean(checker_target_is_met(target, figures)));
  document_print(object);
}

static void print_head(void) {
  printf("%-31s %8s %-8s %9s %9s %9s %10s | %-10s %9s %10s %8s\n", "case", "unknown", "verdict", "time",
         "processor", "peak MiB", "states", "Lowe's", "peak MiB", "states", "ratio");
}

static void print_row(const char *name, const struct checker_figures *figures) {
  const struct checker_target *target = checker_target_find(name);
  char seconds[COUNT_TEXT_SIZE], processor[COUNT_TEXT_SIZE];
  printf("%-31s %8zu %-8s %9s %9s %9.1f %10" PRIu64 " |", name, figures->unknown,
         figures->wrong ? "WRONG" : verdict_name(figures->verdict), seconds_text(figures->seconds, seconds),
         seconds_text(figures->processor_seconds, processor), (double)figures->peak_bytes / MIB,
         figures->states);
  if (figures->compared) {
    const struct reference_result *peer = &figures->reference;
    const bool ended = peer->verdict != VERDICT_UNKNOWN;
    printf(" %s%-9s %9.1f %10" PRIu64 " %s%.3gx", ended ? " " : ">", seconds_text(peer->seconds, seconds),
           (double)peer->peak_bytes / MIB, peer->states, ended ? "" : "> ", ratio_of(figures));
  }
  if (figures->counterexample > 0)
    printf("  counterexample of %zu in %s", figures->counterexample,
           seconds_text(figures->minimise_seconds, seconds));
  if (target)
    print_target(target, checker_target_is_met(target, figures));
  printf("\n");
  fflush(stdout);
}

/* Prints the row for one history and returns the exit code. */
static int report(const struct checker_settings *settings, const char *name,
                  const struct checker_figures *figures) {
  (settings->json ? print_json : print_row)(name, figures);
  return figures->wrong ? EXIT_HARNESS : EXIT_VALID;
}

static int run_file(const struct checker_settings *settings, const char *path, struct error *error) {
  struct history *history;
  struct checker_figures figures;
  struct error why = {0};
  if (history_read(path, &history, NULL, &why) != 0)
    return error_set(error, ERR_IO, "%s", why.message);
  const int status = checker_bench_history(history, &settings->bench, &figures, &why);
  history_free(history);
  return status != 0 ? error_set(error, ERR_IO, "%s: %s", path, why.message)
                     : report(settings, path, &figures);
}

/* -- Several histories per row --------------------------------------------------------------------------- */

static void print_sweep_json(const char *name, const struct checker_sweep *sweep) {
  const struct checker_target *target = checker_target_find(name);
  json_t *object =
      json_pack("{s:s, s:f, s:f, s:f, s:f}", "case", name, "seconds", sweep->seconds, "processor_seconds",
                sweep->processor_seconds, "slowest_seconds", sweep->slowest.seconds,
                "slowest_processor_seconds", sweep->slowest.processor_seconds);
  document_set(object, "slowest_seed", sweep->slowest.seed);
  document_set(object, "histories", sweep->histories);
  document_set(object, "decided", sweep->decided);
  document_set(object, "right", sweep->right);
  document_set(object, "within_a_second", sweep->quick);
  document_set(object, "peak_bytes", sweep->peak_bytes);
  if (target)
    json_object_set_new(object, "target_met", json_boolean(checker_target_is_met_by_all(target, sweep)));
  document_print(object);
}

static void print_sweep_head(void) {
  printf("%-46s %5s %7s %5s %6s %9s %9s %9s %9s %5s %8s\n", "case", "seeds", "decided", "right", "in 1 s",
         "median", "processor", "slowest", "processor", "seed", "peak MiB");
}

static void print_sweep_row(const char *name, const struct checker_sweep *sweep) {
  const struct checker_target *target = checker_target_find(name);
  char times[4][COUNT_TEXT_SIZE];
  printf("%-46s %5zu %7zu %5zu %6zu %9s %9s %9s %9s %5" PRIu64 " %8.1f", name, sweep->histories,
         sweep->decided, sweep->right, sweep->quick, seconds_text(sweep->seconds, times[0]),
         seconds_text(sweep->processor_seconds, times[1]), seconds_text(sweep->slowest.seconds, times[2]),
         seconds_text(sweep->slowest.processor_seconds, times[3]), sweep->slowest.seed,
         (double)sweep->peak_bytes / MIB);
  if (target)
    print_target(target, checker_target_is_met_by_all(target, sweep));
  printf("\n");
  fflush(stdout);
}

/* Prints the flags that reproduce a history whose verdict was wrong or unknown. */
static void print_if_wrong_or_unknown(const char *name, const struct checker_figures *figures) {
  if (!figures->wrong && figures->verdict != VERDICT_UNKNOWN)
    return;
  printf("  --case %s --seed %" PRIu64 ": %s%s\n", name, figures->seed, figures->wrong ? "WRONG: " : "",
         verdict_name(figures->verdict));
  fflush(stdout);
}

/* ---- The command ---- */

/* Measures one case on `seeds` histories. If `seeds` is 0, measures a single history and prints all its
 * figures. */
static int run_case(const struct checker_settings *settings, const char *text, size_t seeds,
                    struct error *error) {
  char name[HISTORY_CASE_NAME_SIZE];
  struct history_case item;
  struct checker_figures figures;
  struct checker_sweep sweep;
  struct error why = {0};
  history_case_parse(text, &item, NULL);
  history_case_name(&item, name);
  int status;
  if (seeds > 0)
    status = checker_bench_sweep(&item, &settings->bench, seeds,
                                 settings->json ? print_json : print_if_wrong_or_unknown, &sweep, &why);
  else
    status = checker_bench_run(&item, &settings->bench, &figures, &why);
  if (status != 0)
    return error_set(error, ERR_IO, "%s: %s", name, why.message);
  if (seeds == 0)
    return report(settings, name, &figures);
  (settings->json ? print_sweep_json : print_sweep_row)(name, &sweep);
  return sweep.right < sweep.decided ? EXIT_HARNESS : EXIT_VALID;
}

/* Writes the history that would be measured. If the case has a planted violation, the benchmark skips seeds
 * on which the violation has no visible effect, so this function runs it once to learn the seed. */
static int write_history(const struct checker_settings *settings, const struct history_case *item,
                         struct error *error) {
  const struct checker_bench *bench = &settings->bench;
  const struct checker_bench once = {
      .runs = 1, .seed = bench->seed, .threads = bench->threads, .time_budget_ns = bench->time_budget_ns};
  struct checker_figures figures = {.seed = bench->seed};
  int status = item->defect == DEFECT_NONE ? 0 : checker_bench_run(item, &once, &figures, error);
  if (status != 0)
    return status;
  struct history *history = history_case_make(item, figures.seed);
  status = history_save(history, settings->history, error);
  history_free(history);
  return status;
}

/* Returns the worse of two results: a negative error status wins over any exit code, else the higher code
 * wins. */
static int worse(int a, int b) {
  return a < 0 || (b >= 0 && a > b) ? a : b;
}

/* Measures the cases of `suite` (may be NULL), then those of --case and --file. */
static int run_rows(struct checker_settings *settings, const struct checker_suite *suite,
                    struct error *error) {
  const size_t seeds = (size_t)settings->seeds;
  const bool sweeps = seeds > 0 || (suite && suite->targets[0].seeds > 0);
  settings->bench.minimise = !sweeps;
  if (sweeps)
    settings->bench.reference_time_ns = 0;
  if (!settings->json)
    (sweeps ? print_sweep_head : print_head)();
  int code = EXIT_VALID;
  for (size_t i = 0; suite && i < suite->count && code >= 0; i++)
    code = worse(code, run_case(settings, suite->targets[i].item, seeds ?: suite->targets[i].seeds, error));
  for (size_t i = 0; i < settings->cases.count && code >= 0; i++)
    code = worse(code, run_case(settings, settings->cases.items[i], seeds, error));
  for (size_t i = 0; i < settings->files.count && code >= 0; i++)
    code = worse(code, run_file(settings, settings->files.items[i], error));
  return code;
}

static int run_all(void *context, struct error *error) {
  struct checker_settings *settings = context;
  const size_t named = settings->cases.count + settings->files.count;
  struct history_case item;
  settings->bench.runs = (size_t)settings->runs;
  settings->bench.seed = (uint64_t)settings->seed;
  settings->bench.threads = (unsigned)settings->threads;
  settings->bench.reference_memory = (uint64_t)settings->memory;
  for (size_t i = 0; i < settings->cases.count; i++)
    if (history_case_parse(settings->cases.items[i], &item, error) != 0)
      return ERR_BAD_INPUT;
  if (settings->suite && named > 0)
    return error_set(error, ERR_BAD_INPUT, "--suite cannot be combined with --case or --file");
  if (settings->seeds > 0 && (settings->files.count > 0 || settings->history))
    return error_set(error, ERR_BAD_INPUT, "--seeds cannot be combined with --file or --history");
  if (settings->history && (settings->cases.count != 1 || named != 1))
    return error_set(error, ERR_BAD_INPUT, "--history requires exactly one --case");
  if (settings->history)
    return write_history(settings, &item, error);
  const struct checker_suite *suite = NULL;
  if (named == 0 && checker_suite_find(settings->suite ?: "usual", &suite, error) != 0)
    return ERR_BAD_INPUT;
  return run_rows(settings, suite, error);
}

int bench_checker_command(int argc, char **argv) {
  struct checker_settings s = {.bench = {.time_budget_ns = 60 * NS_PER_S, .reference_time_ns = 10 * NS_PER_S},
                               .runs = 1,
                               .seed = 1,
                               .threads = 1,
                               .memory = INT64_C(2) << 30};
  const struct flag flags[] = {
      {"case", FLAG_LIST, &s.cases, "CASE", "case to measure, in the syntax above; may be repeated", 0, 0},
      {"file", FLAG_LIST, &s.files, "HISTORY", "history file to measure; may be repeated", 0, 0},
      {"suite", FLAG_STRING, &s.suite, "NAME",
       "set of cases with targets: usual, or hard (many seeds each) (default: usual, unless "
       "--case or --file is given)",
       0, 0},
      {"seeds", FLAG_INT, &s.seeds, "N",
       "check N histories per case and count the decided, correct and fast ones; skips the "
       "reference search",
       1, 1e6},
      {"runs", FLAG_INT, &s.runs, "N", "repeat each measurement N times and report the median (default 1)", 1,
       99},
      {"seed", FLAG_INT, &s.seed, "S", "seed of the first history (default 1)", 0, 1e18},
      {"threads", FLAG_INT, &s.threads, "N", "number of checker threads (default 1)", 1, 1000},
      {"time-budget", FLAG_DURATION, &s.bench.time_budget_ns, "TIME",
       "time limit for each check (default 60s)", 1e6, 86400e9},
      {"reference-time", FLAG_DURATION, &s.bench.reference_time_ns, "TIME",
       "time limit for the reference search (Wing, Gong and Lowe); 0 skips it (default 10s)", 0, 86400e9},
      {"reference-memory", FLAG_SIZE, &s.memory, "SIZE", "memory limit for the reference search (default 2G)",
       1 << 20, 1e15},
      {"history", FLAG_STRING, &s.history, "OUT",
       "write the history of the case to OUT instead of measuring it", 0, 0},
      {"json", FLAG_BOOL, &s.json, NULL,
       "print one JSON object per history, and one that sums up all seeds of a case", 0, 0},
  };
  struct bytes summary = {0};
  bytes_append_format(
      &summary,
      "Times the checker on simulated histories and compares it with a reference search that memoises\n"
      "sets of operations, as other checkers do. Exit codes: 0 success, 3 wrong verdict, 64 usage error.\n\n"
      "%s%c",
      history_case_help, '\0');
  const int code = command_run(&(struct command_frame){.program = "assay bench checker",
                                                       .summary = (const char *)summary.data,
                                                       FLAGS(flags),
                                                       .run = run_all,
                                                       .context = &s},
                               argc, argv);
  bytes_free(&summary);
  return code;
}
