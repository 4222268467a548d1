/* check.c: `assay check` decides whether recorded histories are linearizable. */
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/base.h"
#include "base/manual/manual.h"
#include "base/pages.h"
#include "checker/checker.h"
#include "harness/check/checked.h"
#include "harness/cli/anomalies.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/common/help_texts.h"
#include "harness/common/junit/junit.h"
#include "harness/common/words.h"
#include "harness/judge/situations/situations.h"
#include "harness/judge/verdict/reader.h"
#include "harness/settings/strict.h"
#include "harness/store/result.h"
#include "harness/store/store.h"
#include "histories/histories.h"
#include "histories/history_flags.h"

struct check_settings {
  struct check_flags check;
  const char *store, *certificate, *counterexample, *junit_path;
  bool json;
  struct strictness strict;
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

static void print_json(const struct check_settings *settings, const struct checked *checked) {
  const struct check_result *result = &checked->result;
  json_t *object = json_pack(
      "{s:s, s:s, s:s?, s:I, s:f, s:f, s:I, s:s, s:o, s:s?, s:f, s:I, s:s?, s:s?}", "file",
      as_utf8(checked->path), "verdict", verdict_name(result->verdict), "anomaly", result->anomaly,
      "operations", (json_int_t)checked->history->count, "seconds", result->seconds, "parse_seconds",
      checked->read_seconds, "peak_bytes", (json_int_t)result->peak_bytes, "method",
      result->method ? result->method : "", "counterexample", checked_indexes(result->counterexample),
      "explanation", result->explanation, "minimise_seconds", result->minimise_seconds, "proved_events",
      (json_int_t)result->proved_events, "hints", result->hints, "pass", result->pass);
  if (settings->check.options.surveys || result->survey.count > 0)
    anomalies_add(object, result);
  outcomes_add_members(&checked->outcomes, object);
  json_object_set_new(object, "situations",
                      checked->situations ? json_incref(checked->situations) : json_array());
  document_print(checked_add_basis(object, checked->history, result));
}

/* Appends "invalid: stale read; 4 operations, decided in …" without a newline. */
static void append_verdict(struct bytes *text, const struct checked *checked) {
  const struct check_result *result = &checked->result;
  char count[COUNT_TEXT_SIZE];
  bytes_append_format(text, "%s: ", verdict_name(result->verdict));
  if (checked->is_unread) /* The explanation follows. */
    return;
  if (result->anomaly)
    bytes_append_format(text, "%s; ", anomaly_title(result->anomaly, result->phenomenon).text);
  bytes_append_format(text, "%s operation%s, ", count_text((int64_t)checked->history->count, count),
                      checked->history->count == 1 ? "" : "s");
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

static void print_text(const struct checked *checked) {
  const struct check_result *result = &checked->result;
  struct bytes text = {0};
  bytes_append_format(&text, "%s: ", shown(checked->path));
  append_verdict(&text, checked);
  if (!checked->is_unread) {
    bytes_append_format(&text, " (read in %.3f s)", checked->read_seconds);
    checked_append_basis(&text, checked->history, result);
    bytes_append_u8(&text, '\n');
  }
  append_explanation(&text, result);
  outcomes_append(&checked->outcomes, &text);
  fwrite(text.data, 1, text.size, stdout);
  fflush(stdout);
  bytes_free(&text);
}

static void add_verdict(const struct check_settings *settings, const struct checked *checked,
                        int64_t began_ns) {
  const struct check_result *result = &checked->result;
  if (!settings->junit)
    return;
  struct bytes message = {0}, details = {0}, warnings = {0};
  for (size_t i = 0; i < result->warnings.count; i++)
    bytes_append_format(&warnings, "%s%s%s", i > 0 ? "\n" : "", result->warnings.all[i],
                        warning_label(warning_kind_of(result->warnings.codes[i])).text);
  append_verdict(&message, checked);
  if (result->explanation && result->verdict != VERDICT_VALID)
    bytes_append_format(&message, "%s%.*s", checked->is_unread ? "" : ": ",
                        (int)strcspn(result->explanation, "\n"), result->explanation);
  checked_append_basis(&message, checked->history, result);
  append_explanation(&details, result);
  outcomes_append(&checked->outcomes, &details);
  add_case(settings,
           (struct junit_case){.name = checked->path,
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
 * adds a JUnit case with the run's verdict. */
static void report_run(const struct check_settings *settings, const struct checked *checked) {
  const char *verdict = result_verdict_name(checked->run, NULL);
  if (!result_has_verdict(checked->run) || result_verdict(checked->run) == RUN_VALID)
    return;
  const struct reason reason = result_reason(checked->run);
  char sentence[sizeof reason + 64], *path = checked_sibling_path(checked->path, "result.json");
  snprintf(sentence, sizeof sentence, "But the run itself %s%s: %s", verdict ? "is " : "failed",
           verdict ?: "", verdict ? reason.text : document_string(checked->run, "error", reason.text));
  if (!settings->json)
    printf("%s\n", shown_lines(sentence));
  junit_add(settings->junit, &(struct junit_case){.name = path, .verdict = verdict, .message = sentence});
  free(path);
}

static int write_files(const struct check_settings *settings, const struct history *history,
                       const struct check_result *result, struct error *error) {
  if (settings->certificate && result->verdict == VERDICT_VALID)
    return certificate_write(history, result, settings->certificate, error);
  if (settings->counterexample && result->counterexample)
    return anomalies_save(result, settings->counterexample, error);
  return 0;
}

/* Returns the more severe of two exit codes: 0 (valid) < 2 (unknown) < 3 (failed) < 1 (invalid). */
static int worse(int one, int other) {
  static const int weight[] = {[EXIT_VALID] = 0, [EXIT_UNKNOWN] = 1, [EXIT_HARNESS] = 2, [EXIT_INVALID] = 3};
  return weight[other] > weight[one] ? other : one;
}

static void report_verdict(const struct check_settings *settings, const struct checked *checked,
                           int64_t began_ns) {
  add_verdict(settings, checked, began_ns);
  if (settings->json)
    print_json(settings, checked);
  else
    print_text(checked);
}

#define RESERVE_SIZE ((size_t)2 << 20)

/* What give_up() needs. Budgets count memory in use, but `ulimit -v` also counts reserved addresses, so an
 * allocation can fail within the budget. */
static struct {
  const struct check_settings *settings;
  char *const *names; /* The current history and the later ones */
  int count, worst;
  void *reserve; /* Freed to make room for the report */
} progress;

static void give_up(void) {
  pages_free(progress.reserve, RESERVE_SIZE);
  for (int i = 0; i < progress.count; i++) {
    struct checked checked = {.path = xstrdup(progress.names[i])};
    checked_give_up(&checked, &progress.settings->check,
                    i == 0 ? "the memory ran out; raise the limit of the process (ulimit -v)"
                           : "not checked, because the memory ran out on an earlier file");
    report_verdict(progress.settings, &checked, time_monotonic_ns());
    checked_close(&checked);
  }
  fflush(stdout);
  _exit(junit_finish(progress.settings->junit, worse(progress.worst, EXIT_UNKNOWN)));
}

static int check_file(const struct check_settings *settings, const char *argument, const char *path,
                      struct etcd_client_files *clients) {
  struct checked checked;
  struct error error = {0};
  const int64_t began_ns = time_monotonic_ns();
  on_allocation_failure(give_up);
  const int status = checked_read("assay check", argument, path, &settings->check, &checked, &error);
  on_allocation_failure(NULL);
  assert(status != 0 || checked.history);
  const bool has_no_violation = status == 0 && checked.result.verdict == VERDICT_VALID;
  if (status == 0)
    situations_judge_recorded(&checked, &settings->strict);
  int exit_code = verdict_exit_code(checked.result.verdict);
  if (status == 0 && checked.is_about_run)
    exit_code = worse(exit_code, verdict_result_exit_code(checked.run));
  if (checked.history)
    etcd_client_files_add(clients, path, checked.history);
  if (status != 0) {
    exit_code = fail(settings, path, error.message);
  } else {
    report_verdict(settings, &checked, began_ns);
    if (has_no_violation)
      report_run(settings, &checked);
    if (write_files(settings, checked.history, &checked.result, &error) != 0) {
      fprintf(stderr, "assay check: %s\n", error.message);
      junit_add_error(settings->junit, error.message);
      exit_code = EXIT_HARNESS;
    }
  }
  checked_close(&checked);
  return exit_code;
}

/* Checks the history that an argument names. A shell passes on a glob that matches nothing, as happens for
 * the history.jsonl of runs that are compressed, so the glob is retried with the compressed suffix. */
static void check_named(const struct check_settings *settings, const char *name,
                        struct etcd_client_files *clients) {
  char *path = NULL, *pattern = NULL;
  struct error error;
  glob_t found = {0};
  if (store_history_find(settings->store, name, &path, &error) == 0)
    progress.worst = worse(progress.worst, check_file(settings, name, path, clients));
  else if (settings->certificate || settings->counterexample ||
           asprintf(&pattern, "%s" PACKED_SUFFIX, name) < 0 || glob(pattern, 0, NULL, &found) != 0)
    progress.worst = worse(progress.worst, fail(settings, name, error.message));
  for (size_t i = 0; i < found.gl_pathc; i++)
    progress.worst =
        worse(progress.worst, check_file(settings, found.gl_pathv[i], found.gl_pathv[i], clients));
  globfree(&found);
  free(pattern);
  free(path);
}

static int check_usage(const struct check_settings *settings, int count, struct error *error) {
  if (count == 0)
    return error_set(error, ERR_BAD_INPUT,
                     "no history given: assay check FILE…, or name runs (latest, TEST/TIME)");
  if (count > 1 && (settings->certificate || settings->counterexample))
    return error_set(error, ERR_BAD_INPUT, "--certificate and --counterexample need a single history");
  return situations_check_allowed(&settings->strict, &(struct words){0}, error);
}

/* Checks the histories that the command line names. Returns the exit code. */
static int check_all(struct check_settings *settings, char *const *names, int count) {
  struct error error = {0};
  if (check_usage(settings, count, &error) != 0 || check_flags_take(&settings->check, &error) != 0) {
    fprintf(stderr, "assay check: %s\n", error.message);
    junit_add_error(settings->junit, error.message);
    return EXIT_USAGE;
  }
  struct etcd_client_files clients = {0};
  progress.settings = settings;
  progress.reserve = pages_take(RESERVE_SIZE);
  for (progress.names = names, progress.count = count; progress.count > 0; progress.names++, progress.count--)
    check_named(settings, *progress.names, &clients);
  pages_free(progress.reserve, RESERVE_SIZE);
  progress.settings = NULL;
  etcd_client_files_end(&clients, "assay check");
  return progress.worst;
}

#define OWN_FLAGS 8u

int check_command(int argc, char **argv) {
  struct check_settings settings = {.check = check_flags_default(), .store = "store"};
  struct flag flags[OWN_FLAGS + CHECK_FLAGS] = {
      {"all", FLAG_BOOL, &settings.check.options.surveys, NULL,
       "continue past the first violation, and list each kind of anomaly with a count and a counterexample",
       0, 0},
      {"certificate", FLAG_STRING, &settings.certificate, "OUT",
       "if valid, write a linearization to OUT (assay-verify checks it)", 0, 0},
      {"counterexample", FLAG_STRING, &settings.counterexample, "OUT",
       "if invalid, write a minimal non-linearizable history to OUT (with --all also OUT.2, OUT.3, …)", 0, 0},
      {"store", FLAG_STRING, &settings.store, "DIR", "directory of stored runs (default store)", 0, 0},
      {"json", FLAG_BOOL, &settings.json, NULL, "print one JSON object per file", 0, 0},
      JUNIT_FLAG(&settings.junit_path),
      STRICT_FLAGS(&settings.strict),
  };
  check_flags_declare(&settings.check, flags + OWN_FLAGS);
  const struct flag_set set = {
      .program = "assay check",
      .examples = check_examples,
      .main_flags = check_main_flags,
      .groups = check_flag_groups,
      .summary =
          "Decides whether recorded histories are linearizable, or keep a weaker guarantee or an isolation level.\n"
          "Exit codes: 0 valid, 1 invalid,\n"
          "2 unknown (also if a run's history is truncated) or vacuous (it shows too little),\n"
          "3 a history is unreadable or ambiguous, 64 wrong usage. With several files, the first of\n"
          "1, 3, 2 and 0 applies. For a run, the run's own verdict counts too.",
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
    history_flags_free(&settings.check.history);
    words_free(&settings.given_flags);
  }
  return junit_finish(settings.junit, exit_code);
}
