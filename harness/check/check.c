/* check.c: `assay check`: is a recorded history linearizable? */
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base.h"
#include "base/manual/manual.h"
#include "checker/checker.h"
#include "harness/check/checked.h"
#include "harness/commands.h"
#include "harness/document.h"
#include "harness/store/store.h"
#include "harness/store/whole.h"
#include "histories/histories.h"
#include "histories/history_flags.h"

struct check_settings {
  struct check_options options;
  struct history_flags history;
  const char *certificate, *counterexample;
  bool json;
};

/* Messages of reading name the file already. */
static int fail(const struct check_settings *settings, const char *path, const char *message) {
  const char *name = shown(path);
  const bool named = strncmp(message, name, strlen(name)) == 0;
  fprintf(stderr, "assay check: %s%s%s\n", named ? "" : name, named ? "" : ": ", message);
  manual_print_places(stderr, message);
  if (settings->json) {
    document_print(json_pack("{s:s, s:n, s:s}", "file", as_utf8(path), "verdict", "error", message));
  }
  return EXIT_HARNESS;
}

static json_t *indexes_json(const struct history *counterexample) {
  if (!counterexample)
    return json_null();
  json_t *indexes = json_array();
  for (size_t i = 0; i < counterexample->count; i++)
    json_array_append_new(indexes, json_integer((json_int_t)counterexample->operations[i].invoke_index));
  return indexes;
}

static void print_json(const char *path, const struct history *history, const struct check_result *result,
                       double parse_seconds) {
  document_print(json_pack(
      "{s:s, s:s, s:I, s:f, s:f, s:I, s:s, s:o, s:s?, s:f, s:I, s:s?, s:s?}", "file", as_utf8(path),
      "verdict", verdict_name(result->verdict), "operations", (json_int_t)history->count, "seconds",
      result->seconds, "parse_seconds", parse_seconds, "peak_bytes", (json_int_t)result->peak_bytes, "method",
      result->method ? result->method : "", "counterexample", indexes_json(result->counterexample),
      "explanation", result->explanation, "minimise_seconds", result->minimise_seconds, "proved_events",
      (json_int_t)result->proved_events, "hints", result->hints, "pass", result->pass));
}

/* Of a counterexample that could not be made small, people read the beginning. */
#define SHOWN_MAX 30

static void print_text(const char *path, const struct history *history, const struct check_result *result,
                       double parse_seconds) {
  char count[COUNT_TEXT_SIZE];
  printf("%s: %s: %s operations, decided in %.3f s %s (read in %.3f s)\n", shown(path),
         verdict_name(result->verdict), count_text((int64_t)history->count, count), result->seconds,
         method_words(result->method), parse_seconds);
  if (result->counterexample) {
    struct bytes operations = {0};
    history_print(result->counterexample, SHOWN_MAX, "; --counterexample OUT writes them", &operations);
    fwrite(operations.data, 1, operations.size, stdout);
    bytes_free(&operations);
  }
  if (result->explanation && result->verdict != VERDICT_VALID)
    printf("%s\n", result->explanation);
  if (result->hints)
    printf("the system's commit indices contradict the history: %s\n", result->hints);
  fflush(stdout);
}

static int write_files(const struct check_settings *settings, const struct history *history,
                       const struct check_result *result, struct error *error) {
  if (settings->certificate && result->verdict == VERDICT_VALID)
    return certificate_write(history, result, settings->certificate, error);
  if (settings->counterexample && result->counterexample)
    return history_save(result->counterexample, settings->counterexample, error);
  return 0;
}

static int choose_engine(const char *name, enum check_engine *engine) {
  static const char *const names[] = {
      [ENGINE_AUTO] = "auto", [ENGINE_SEARCH] = "search", [ENGINE_FRONTIER] = "frontier"};
  for (size_t i = 0; i < ARRAY_SIZE(names); i++)
    if (strcmp(name, names[i]) == 0) {
      *engine = (enum check_engine)i;
      return 0;
    }
  fprintf(stderr, "assay check: --engine takes auto, search or frontier, not '%s'\n", shown(name));
  return EXIT_USAGE;
}

static int check_file(const struct check_settings *settings, const char *path, struct lone_clients *clients) {
  struct history *history = NULL;
  struct error warning = {0}, error = {0};
  const int64_t began_ns = time_monotonic_ns();
  if (history_read_as(path, &settings->history.reading, &history, &warning, &error) != 0)
    return fail(settings, path, error.message);
  const double parse_seconds = (double)(time_monotonic_ns() - began_ns) / 1e9;
  if (warning.code != 0)
    fprintf(stderr, "assay check: %s\n", warning.message);
  struct check_result result = {0};
  int exit_code;
  lone_clients_add(clients, path, history);
  if (checked_decide(path, history, &settings->options, &result, &error) != 0) {
    exit_code = fail(settings, path, error.message);
  } else {
    checked_demand_answers(history, &result);
    store_demand_whole(path, history, &result);
    exit_code = verdict_exit_code(result.verdict);
    if (settings->json)
      print_json(path, history, &result, parse_seconds);
    else
      print_text(path, history, &result, parse_seconds);
    if (!settings->json && result.verdict == VERDICT_VALID)
      checked_print_run(path);
    if (write_files(settings, history, &result, &error) != 0) {
      fprintf(stderr, "assay check: %s\n", error.message);
      exit_code = EXIT_HARNESS;
    }
    check_result_free(&result);
  }
  history_free(history);
  return exit_code;
}

/* 0 valid < 2 unknown < 1 invalid < 3 failed: what asks for more attention. */
static int worse(int one, int other) {
  static const int weight[] = {[EXIT_VALID] = 0, [EXIT_UNKNOWN] = 1, [EXIT_INVALID] = 2, [EXIT_HARNESS] = 3};
  return weight[other] > weight[one] ? other : one;
}

/* A shell hands on a pattern that fits nothing, as one for the history.jsonl of many runs does when these are
 * compressed. */
static int check_named(const struct check_settings *settings, const char *store, const char *name,
                       struct lone_clients *clients) {
  char *path = NULL, *pattern = NULL;
  struct error error;
  glob_t found = {0};
  int worst = EXIT_VALID;
  if (store_history_find(store, name, &path, &error) == 0)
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

#define OWN_FLAGS 9u

int check_command(int argc, char **argv) {
  struct check_settings settings = {.options.minimise = true};
  int64_t memory_budget = 0, threads = processor_count();
  const char *engine = "auto", *store = "store";
  struct flag flags[OWN_FLAGS + HISTORY_FLAGS] = {
      {"certificate", FLAG_STRING, &settings.certificate, "OUT",
       "valid: write an order that explains every answer (assay-verify checks it)", 0, 0},
      {"counterexample", FLAG_STRING, &settings.counterexample, "OUT",
       "invalid: write a smallest history that is not linearizable either", 0, 0},
      {"engine", FLAG_STRING, &engine, "NAME",
       "search, frontier (all possible worlds at once), auto: the first, and the other for what it finds hard",
       0, 0},
      {"time-budget", FLAG_DURATION, &settings.options.time_budget_ns, "TIME",
       "then the answer is unknown (default 60s); a counterexample may take 10 s more", 1e6, 86400e9},
      {"memory-budget", FLAG_SIZE, &memory_budget, "SIZE", "the same (default: half of the memory)", 1 << 20,
       1e15},
      {"threads", FLAG_INT, &threads, "N",
       "decide parts of a history that have nothing in common beside each other (default: one a processor)",
       1, 1000},
      {"ignore-hints", FLAG_BOOL, &settings.options.ignore_hints, NULL,
       "search, even when answers carry the system's commit indices", 0, 0},
      {"store", FLAG_STRING, &store, "DIR", "where runs are kept (default store)", 0, 0},
      {"json", FLAG_BOOL, &settings.json, NULL, "one JSON object a file", 0, 0},
  };
  history_flags_declare(&settings.history, check_model_names, flags + OWN_FLAGS);
  const struct flag_set set = {
      .program = "assay check",
      .summary = "Decides whether recorded histories are linearizable. Exit codes: 0 valid, 1 invalid,\n"
                 "2 unknown (also when a run's history was cut short), or vacuous (nobody was answered),\n"
                 "3 a history cannot be read, 64 wrong usage; of several files, the worst.",
      .positional = "FILE|RUN…",
      .flags = flags,
      .count = ARRAY_SIZE(flags),
  };
  int count;
  const int code = flags_parse_or_exit_code(&set, argc, argv, &count);
  if (code >= 0)
    return code;
  settings.options.memory_budget = (uint64_t)memory_budget;
  settings.options.threads = (unsigned)threads;
  if (choose_engine(engine, &settings.options.engine) != 0)
    return EXIT_USAGE;
  if (history_flags_take(&settings.history, "assay check") != 0)
    return EXIT_USAGE;
  settings.options.initial = settings.history.initial;
  if (count == 0) {
    fprintf(stderr, "assay check: which history? assay check FILE…, or runs (latest, TEST/TIME)\n");
    return EXIT_USAGE;
  }
  if (count > 1 && (settings.certificate || settings.counterexample)) {
    fprintf(stderr, "assay check: --certificate and --counterexample take one history at a time\n");
    return EXIT_USAGE;
  }
  int worst = EXIT_VALID;
  struct lone_clients clients = {0};
  for (int i = 1; i <= count; i++)
    worst = worse(worst, check_named(&settings, store, argv[i], &clients));
  lone_clients_end(&clients, "assay check");
  history_flags_free(&settings.history);
  return worst;
}
