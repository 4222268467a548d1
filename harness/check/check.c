/* check.c: `assay check` decides whether recorded histories are linearizable. */
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base.h"
#include "base/manual/manual.h"
#include "checker/checker.h"
#include "harness/check/anomalies.h"
#include "harness/check/checked.h"
#include "harness/commands.h"
#include "harness/document.h"
#include "harness/junit/junit.h"
#include "harness/store/store.h"
#include "harness/store/whole.h"
#include "harness/words.h"
#include "histories/histories.h"
#include "histories/history_flags.h"

struct check_settings {
  struct check_options options;
  struct history_flags history;
  int64_t memory_budget, threads;
  const char *engine, *store, *certificate, *counterexample, *junit_path;
  bool json;
  struct junit *junit; /* NULL without --junit */
  /* The command-line flags that go into the reproduce command of the JUnit report */
  struct words given_flags;
};

/* Adds the case of one history to the JUnit report. Appends the reproduce command to `details`. */
static void add_case(const struct check_settings *settings, struct junit_case result, struct bytes *details) {
  bytes_append_format(details, "\nagain    %s check", shell_word(program_invocation_name));
  for (size_t i = 0; i < settings->given_flags.count; i++)
    bytes_append_format(details, " %s", shell_word(settings->given_flags.items[i]));
  bytes_append_format(details, "%s %s\n", result.name[0] == '-' ? " --" : "", shell_word(result.name));
  result.details = (const char *)details->data;
  junit_add(settings->junit, &result);
}

/* Reports that a history cannot be checked. Adds the file name unless the message already starts with it. */
static int fail(const struct check_settings *settings, const char *path, const char *message) {
  const char *name = shown(path);
  const bool named = strncmp(message, name, strlen(name)) == 0;
  fprintf(stderr, "assay check: %s%s%s\n", named ? "" : name, named ? "" : ": ", message);
  manual_print_places(stderr, message);
  struct bytes details = {0};
  add_case(settings, (struct junit_case){.name = path, .message = message}, &details);
  bytes_free(&details);
  if (settings->json)
    document_print(json_pack("{s:s, s:n, s:s}", "file", as_utf8(path), "verdict", "error", message));
  return EXIT_HARNESS;
}

static void print_json(const struct check_settings *settings, const char *path, const struct history *history,
                       const struct check_result *result, double parse_seconds) {
  json_t *object = json_pack(
      "{s:s, s:s, s:s?, s:I, s:f, s:f, s:I, s:s, s:o, s:s?, s:f, s:I, s:s?, s:s?}", "file", as_utf8(path),
      "verdict", verdict_name(result->verdict), "anomaly", result->anomaly, "operations",
      (json_int_t)history->count, "seconds", result->seconds, "parse_seconds", parse_seconds, "peak_bytes",
      (json_int_t)result->peak_bytes, "method", result->method ? result->method : "", "counterexample",
      checked_indexes(result->counterexample), "explanation", result->explanation, "minimise_seconds",
      result->minimise_seconds, "proved_events", (json_int_t)result->proved_events, "hints", result->hints,
      "pass", result->pass);
  if (settings->options.surveys)
    anomalies_add(object, result);
  document_print(checked_add_basis(object, history, result));
}

/* Appends "invalid: stale read; 4 operations, decided in …" without a newline. */
static void append_verdict(struct bytes *text, const struct history *history,
                           const struct check_result *result) {
  char count[COUNT_TEXT_SIZE];
  bytes_append_format(text, "%s: ", verdict_name(result->verdict));
  if (result->anomaly)
    bytes_append_format(text, "%s; ", anomaly_title(result->anomaly, result->phenomenon).text);
  bytes_append_format(text, "%s operation%s, ", count_text((int64_t)history->count, count),
                      history->count == 1 ? "" : "s");
  if (result->verdict == VERDICT_UNKNOWN)
    bytes_append_format(text, "undecided after %.3f s", result->seconds);
  else
    bytes_append_format(text, "decided in %.3f s %s", result->seconds, method_words(result->method));
}

static void append_explanation(struct bytes *text, const struct check_result *result) {
  if (result->counterexample)
    anomalies_append(text, result);
  else if (result->explanation && result->verdict != VERDICT_VALID)
    bytes_append_format(text, "%s\n", result->explanation);
  if (result->weaker.sentence)
    bytes_append_format(text, "%s\n", result->weaker.sentence);
  if (result->hints)
    bytes_append_format(text, "the system's commit indices contradict the history: %s\n", result->hints);
}

static void print_text(const char *path, const struct history *history, const struct check_result *result,
                       double parse_seconds) {
  struct bytes text = {0};
  bytes_append_format(&text, "%s: ", shown(path));
  append_verdict(&text, history, result);
  bytes_append_format(&text, " (read in %.3f s)", parse_seconds);
  checked_append_basis(&text, history, result);
  bytes_append_u8(&text, '\n');
  append_explanation(&text, result);
  fwrite(text.data, 1, text.size, stdout);
  fflush(stdout);
  bytes_free(&text);
}

static void add_verdict(const struct check_settings *settings, const char *path,
                        const struct history *history, const struct check_result *result, int64_t began_ns) {
  if (!settings->junit)
    return;
  struct bytes message = {0}, details = {0}, warnings = {0};
  for (size_t i = 0; i < result->warnings.count; i++)
    bytes_append_format(&warnings, "%s%s", i > 0 ? "\n" : "", result->warnings.all[i]);
  append_verdict(&message, history, result);
  if (result->explanation && result->verdict != VERDICT_VALID)
    bytes_append_format(&message, ": %.*s", (int)strcspn(result->explanation, "\n"), result->explanation);
  checked_append_basis(&message, history, result);
  append_explanation(&details, result);
  add_case(settings,
           (struct junit_case){.name = path,
                               .verdict = verdict_name(result->verdict),
                               .message = (const char *)message.data,
                               .warnings = (const char *)warnings.data,
                               .seconds = (double)(time_monotonic_ns() - began_ns) / 1e9},
           &details);
  bytes_free(&warnings);
  bytes_free(&message);
  bytes_free(&details);
}

/* If a valid history belongs to a stored run whose own verdict is not valid, prints a line about that and
 * adds a JUnit case with the run's verdict. The exit code does not change. */
static void report_run(const struct check_settings *settings, const char *path) {
  json_t *objection = checked_run_objection(path);
  if (!objection)
    return;
  const char *sentence = document_string(objection, "sentence", "");
  if (!settings->json)
    printf("%s\n", shown_lines(sentence));
  char *result_path = checked_sibling_path(path, "result.json");
  junit_add(settings->junit, &(struct junit_case){.name = result_path,
                                                  .verdict = document_string(objection, "verdict", NULL),
                                                  .message = sentence});
  free(result_path);
  json_decref(objection);
}

static int write_files(const struct check_settings *settings, const struct history *history,
                       const struct check_result *result, struct error *error) {
  if (settings->certificate && result->verdict == VERDICT_VALID)
    return certificate_write(history, result, settings->certificate, error);
  if (settings->counterexample && result->counterexample)
    return anomalies_save(result, settings->counterexample, error);
  return 0;
}

static int choose_engine(const char *name, enum check_engine *engine, struct error *error) {
  static const char *const names[] = {
      [ENGINE_AUTO] = "auto", [ENGINE_SEARCH] = "search", [ENGINE_FRONTIER] = "frontier"};
  for (size_t i = 0; i < ARRAY_SIZE(names); i++)
    if (strcmp(name, names[i]) == 0) {
      *engine = (enum check_engine)i;
      return 0;
    }
  return error_set(error, ERR_BAD_INPUT, "--engine must be auto, search or frontier, not '%s'", name);
}

/* Reads a history within the budgets, and sets `options` to check it with what is left of them. The default
 * time budget does not count waiting for a pipe, because its writer may be a test that is still running. */
static int read_within_budgets(const struct check_settings *settings, const char *path,
                               struct history **history, struct check_options *options, struct error *error) {
  static char log_name[300]; /* names the file if an allocation fails, which ends the process */
  snprintf(log_name, sizeof log_name, "assay check: %s", shown(path));
  log_open(log_name, log_level());
  struct read_budget budget;
  struct read_options reading = settings->history.reading;
  *options = check_options_with_defaults(&settings->options);
  read_budget_start(&budget, options->time_budget_ns, options->memory_budget,
                    settings->options.time_budget_ns > 0);
  reading.budget = &budget;
  const int status = history_read_as(path, &reading, history, NULL, error);
  options->time_budget_ns = read_budget_time_left_ns(&budget);
  options->memory_budget = read_budget_memory_left(&budget);
  return status;
}

/* Reports the verdict unknown for a history that could not be read within the budgets. */
static int give_up_reading(const struct check_settings *settings, const char *path, struct error *why,
                           double seconds) {
  const struct check_result result = {.consistency =
                                          settings->history.reading.dialect.conventions.consistency,
                                      .verdict = VERDICT_UNKNOWN,
                                      .explanation = why->message};
  const char *verdict = verdict_name(result.verdict);
  struct bytes details = {0};
  add_case(settings,
           (struct junit_case){.name = path, .verdict = verdict, .message = why->message, .seconds = seconds},
           &details);
  bytes_free(&details);
  if (settings->json)
    print_json(settings, path, &(struct history){0}, &result, seconds);
  else
    printf("%s: %s: %s\n", shown(path), verdict, why->message);
  fflush(stdout);
  return EXIT_UNKNOWN;
}

static int check_file(const struct check_settings *settings, const char *path,
                      struct etcd_client_files *clients) {
  struct history *history = NULL;
  struct error error = {0};
  const int64_t began_ns = time_monotonic_ns();
  struct check_options options;
  const int status = read_within_budgets(settings, path, &history, &options, &error);
  const double parse_seconds = (double)(time_monotonic_ns() - began_ns) / 1e9;
  if (status == ERR_BUDGET)
    return give_up_reading(settings, path, &error, parse_seconds);
  if (status != 0)
    return fail(settings, path, error.message);
  struct check_result result = {0};
  int exit_code;
  etcd_client_files_add(clients, path, history);
  if (checked_decide(path, &settings->history, history, &options, &result, &error) != 0) {
    warnings_print(&history->warnings, "assay check");
    exit_code = fail(settings, path, error.message);
  } else {
    warnings_print(&result.warnings, "assay check");
    checked_demand_answers(history, &result);
    store_demand_whole(path, history, &result);
    exit_code = verdict_exit_code(result.verdict);
    add_verdict(settings, path, history, &result, began_ns);
    if (settings->json)
      print_json(settings, path, history, &result, parse_seconds);
    else
      print_text(path, history, &result, parse_seconds);
    if (result.verdict == VERDICT_VALID)
      report_run(settings, path);
    if (write_files(settings, history, &result, &error) != 0) {
      fprintf(stderr, "assay check: %s\n", error.message);
      junit_add_error(settings->junit, error.message);
      exit_code = EXIT_HARNESS;
    }
    check_result_free(&result);
  }
  history_free(history);
  return exit_code;
}

/* Returns the more severe of two exit codes: 0 (valid) < 2 (unknown) < 3 (failed) < 1 (invalid). */
static int worse(int one, int other) {
  static const int weight[] = {[EXIT_VALID] = 0, [EXIT_UNKNOWN] = 1, [EXIT_HARNESS] = 2, [EXIT_INVALID] = 3};
  return weight[other] > weight[one] ? other : one;
}

/* Checks the history that an argument names. A shell passes on a glob that matches nothing, as happens for
 * the history.jsonl of runs that are compressed, so the glob is retried with the compressed suffix. */
static int check_named(const struct check_settings *settings, const char *name,
                       struct etcd_client_files *clients) {
  char *path = NULL, *pattern = NULL;
  struct error error;
  glob_t found = {0};
  int worst = EXIT_VALID;
  if (store_history_find(settings->store, name, &path, &error) == 0)
    worst = check_file(settings, path, clients);
  else if (settings->certificate || settings->counterexample ||
           asprintf(&pattern, "%s" PACKED_SUFFIX, name) < 0 || glob(pattern, 0, NULL, &found) != 0)
    worst = fail(settings, name, error.message);
  for (size_t i = 0; i < found.gl_pathc; i++)
    worst = worse(worst, check_file(settings, found.gl_pathv[i], clients));
  globfree(&found);
  free(pattern);
  free(path);
  return worst;
}

static int check_usage(struct check_settings *settings, int count, struct error *error) {
  if (choose_engine(settings->engine, &settings->options.engine, error) != 0)
    return error->code;
  if (count == 0)
    return error_set(error, ERR_BAD_INPUT,
                     "no history given: assay check FILE…, or name runs (latest, TEST/TIME)");
  if (count > 1 && (settings->certificate || settings->counterexample))
    return error_set(error, ERR_BAD_INPUT, "--certificate and --counterexample need a single history");
  return 0;
}

/* Checks the histories that the command line names. Returns the exit code. */
static int check_all(struct check_settings *settings, char *const *names, int count) {
  struct error error = {0};
  if (check_usage(settings, count, &error) != 0) {
    fprintf(stderr, "assay check: %s\n", error.message);
    junit_add_error(settings->junit, error.message);
    return EXIT_USAGE;
  }
  if (history_flags_take(&settings->history, "assay check") != 0) {
    history_flags_free(&settings->history);
    return EXIT_USAGE;
  }
  settings->options.memory_budget = (uint64_t)settings->memory_budget;
  settings->options.threads = (unsigned)settings->threads;
  settings->options.initial = settings->history.initial;
  int worst = EXIT_VALID;
  struct etcd_client_files clients = {0};
  for (int i = 0; i < count; i++)
    worst = worse(worst, check_named(settings, names[i], &clients));
  etcd_client_files_end(&clients, "assay check");
  history_flags_free(&settings->history);
  return worst;
}

#define OWN_FLAGS 12u

int check_command(int argc, char **argv) {
  struct check_settings settings = {.options = {.minimise = true, .weaker_budget_ns = WEAKER_BUDGET_NS},
                                    .threads = processor_count(),
                                    .engine = "auto",
                                    .store = "store"};
  struct flag flags[OWN_FLAGS + HISTORY_FLAGS] = {
      {"all", FLAG_BOOL, &settings.options.surveys, NULL,
       "continue past the first violation, and list each kind of anomaly with a count and a counterexample",
       0, 0},
      {"certificate", FLAG_STRING, &settings.certificate, "OUT",
       "if valid, write a linearization to OUT (assay-verify checks it)", 0, 0},
      {"counterexample", FLAG_STRING, &settings.counterexample, "OUT",
       "if invalid, write a minimal non-linearizable history to OUT (with --all also OUT.2, OUT.3, …)", 0, 0},
      {"engine", FLAG_STRING, &settings.engine, "NAME",
       "for file systems: auto (default: commit indices, replay, then search), search (search only) "
       "or frontier (all states at once)",
       0, 0},
      {"time-budget", FLAG_DURATION, &settings.options.time_budget_ns, "TIME",
       "give up with the verdict unknown after reading and checking a file for this time (default 60s); a counterexample may "
       "take 10 s more",
       1e6, 86400e9},
      {"weaker-budget", FLAG_DURATION, &settings.options.weaker_budget_ns, "TIME",
       "if invalid, look this long for weaker guarantees that still hold (default 2s; 0 omits that)", 0,
       86400e9},
      {"memory-budget", FLAG_SIZE, &settings.memory_budget, "SIZE",
       "give up with the verdict unknown at this memory use (default: half of the memory)", 1 << 20, 1e15},
      {"threads", FLAG_INT, &settings.threads, "N",
       "check up to N independent parts of a history in parallel (default: one per processor)", 1, 1000},
      {"ignore-hints", FLAG_BOOL, &settings.options.ignore_hints, NULL,
       "do not use the commit indices that the system reported to find an order", 0, 0},
      {"store", FLAG_STRING, &settings.store, "DIR", "directory of stored runs (default store)", 0, 0},
      {"json", FLAG_BOOL, &settings.json, NULL, "print one JSON object per file", 0, 0},
      JUNIT_FLAG(&settings.junit_path),
  };
  history_flags_declare(&settings.history, flags + OWN_FLAGS);
  const struct flag_set set = {
      .program = "assay check",
      .summary = "Decides whether recorded histories are linearizable. Exit codes: 0 valid, 1 invalid,\n"
                 "2 unknown (also if a run's history is truncated) or vacuous (no operation succeeded),\n"
                 "3 a history is unreadable or ambiguous, 64 wrong usage. With several files, the first of\n"
                 "1, 3, 2 and 0 applies.",
      .positional = "FILE|RUN…",
      .flags = flags,
      .count = ARRAY_SIZE(flags),
  };
  struct check_settings omitted = settings;
  int count;
  int exit_code = junit_parse_flags(&settings.junit, &set, argc, argv, &count);
  if (exit_code < 0) {
    /* The reproduce command omits the defaults and the flags that only select output. */
    omitted.certificate = settings.certificate;
    omitted.counterexample = settings.counterexample;
    omitted.junit_path = settings.junit_path;
    omitted.json = settings.json;
    words_add_flags(&settings.given_flags, flags, ARRAY_SIZE(flags), &settings, &omitted);
    exit_code = check_all(&settings, argv + 1, count);
    words_free(&settings.given_flags);
  }
  return junit_finish(settings.junit, exit_code);
}
