/* replay.c: `assay replay` repeats a stored run with the same workload, system and recorded faults. */
#include <inttypes.h>
#include <string.h>

#include "checker/checker.h"
#include "harness/campaign/replay/confirm.h"
#include "harness/campaign/replay/tries.h"
#include "harness/cli/run.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/common/help_texts.h"
#include "harness/common/stops.h"
#include "harness/common/words.h"
#include "harness/judge/class.h"

#define CONFIRM_TRIES 100
#define CONFIRM_RISK 0.01

struct replay_settings {
  struct replay_request request;
  int64_t tries; /* 0 if not given */
  double risk;   /* 0 if not given */
  bool json;
  struct settings run; /* The target of `passed_flags` */
};

/* The flags of `assay run` that only observe a run or change its length. */
static const char *const passed_flags[] = {"time",          "final",         "live-within", "last-stop",
                                           "stop-at-first", "online",        "pcap",        "link",
                                           "time-budget",   "memory-budget", "no-compress"};

static const struct settings nothing_given = {.final_ns = -1};

struct single_try {
  const struct replayed *replayed;
  bool was_held, was_interrupted, has_recurred;
};

static void compare_with_original(void *context, json_t *result, FILE *out) {
  struct single_try *try = context;
  const struct replayed *replayed = try->replayed;
  try->was_held = document_boolean(result, "held", false);
  try->was_interrupted = document_boolean(result, "interrupted", false);
  if (!replayed->violation)
    return;
  const bool recurred = class_recurs(replayed->violation, result);
  try->has_recurred = recurred;
  json_object_set_new(result, "recurred", json_integer(recurred));
  tries_print_class(out, replayed, result, "\nThis is ", ".\n");
  if (!recurred && (result_is_invalid(result) || result_verdict(result) == RUN_VALID))
    fprintf(out,
            "\nThe original violation (%s) did not recur. One try does not confirm a fix; use --confirm.\n",
            shown(class_name(replayed->violation).text));
}

/* Returns true if the online check can find the violation, or any one if there is none. */
static bool is_seen_online(const struct replayed *replayed) {
  const json_t *violation = replayed->violation;
  if (document_is(replayed->parameters, "consistency", "sequential")) /* Most models have no such check. */
    return false;
  return !violation || class_check(violation) == CHECK_HISTORY || class_check(violation) == CHECK_FINAL_READ;
}

static struct hold hold_of(const struct replayed *replayed) {
  const enum check check = replayed->violation ? class_check(replayed->violation) : CHECKS;
  const bool at_history = is_seen_online(replayed);
  const bool is_rule = anomaly_is_rule(document_string(replayed->violation, "anomaly", NULL));
  const bool is_seen_by_runner = (check == CHECK_HISTORY && at_history && !is_rule) || check == CHECK_CRASH ||
                                 check == CHECK_LIVENESS || check == CHECK_REPLICAS;
  return (struct hold){true, at_history, .at_crash = check == CHECK_CRASH, .at_end = !is_seen_by_runner};
}

static int replay_once(struct single_try *try, const struct replay_settings *settings) {
  const struct replayed *replayed = try->replayed;
  const struct run_observer observer = {compare_with_original, try,
                                        settings->request.holds ? hold_of(replayed) : (struct hold){}};
  struct words words =
      replayed_words(replayed, replayed_schedule(replayed), replayed_time_ns(replayed), settings->json);
  if (observer.hold.at_history)
    words_add(&words, "--online");
  if (settings->run.verbose)
    words_add(&words, "--verbose");
  const int exit_code = run_observed((int)words.count - 1, words.items + 1, &observer);
  words_free(&words);
  return exit_code;
}

/* With --hold, the tries run in this process, which has the terminal. */
static int replay_here(const struct replayed *replayed, const struct replay_settings *settings) {
  struct single_try try = {replayed};
  int exit_code;
  for (int64_t count = 1;; count++) {
    exit_code = replay_once(&try, settings);
    if (!settings->request.holds || try.was_held || try.was_interrupted || exit_code > EXIT_UNKNOWN)
      return exit_code;
    if (try.has_recurred || count >= settings->tries)
      break;
    fprintf(settings->json ? stderr : stdout, "\ntry %" PRId64 " of %" PRId64 "\n", count + 1,
            settings->tries);
  }
  fprintf(stderr, "assay replay: no cluster was held%s\n",
          try.has_recurred ? ", because the violation showed only when it had ended"
                           : "; --tries N repeats the run until one is");
  return exit_code;
}

static void print_counts(const struct tries *tries) {
  const int64_t *ended = tries->ended, useless = ended[TRY_INCONCLUSIVE] + ended[TRY_FAILED];
  const json_t *violation = tries->replayed->violation;
  tries_print_others(stdout, tries);
  if (tries->version)
    printf("tested: %s\n", shown(tries->version));
  printf("invalid in %" PRId64 " of %" PRId64 " tries", ended[TRY_RECURRED] + ended[TRY_OTHER], tries->count);
  if (useless > 0)
    printf("; %" PRId64 " of them were inconclusive", useless);
  printf("%s\n", stops_count() > 0 ? "; interrupted" : "");
  if (violation)
    printf("the original violation (%s) recurred in %" PRId64 " of %" PRId64 " tries\n",
           shown(class_name(violation).text), ended[TRY_RECURRED], tries->count);
}

static int exit_code_of(const struct tries *tries) {
  if (tries->error.code != 0)
    return EXIT_HARNESS;
  if (tries->ended[TRY_RECURRED] + tries->ended[TRY_OTHER] > 0)
    return EXIT_INVALID;
  if (stops_count() > 0)
    return EXIT_UNKNOWN;
  if (tries->ended[TRY_FAILED] > 0)
    return EXIT_HARNESS;
  return tries->ended[TRY_INCONCLUSIVE] > 0 ? EXIT_UNKNOWN : EXIT_VALID;
}

static int replay_often(const struct replayed *replayed, const struct replay_settings *settings) {
  struct tries tries;
  struct recurrence measured = {0};
  enum try_outcome outcome;
  tries_begin(&tries, replayed, settings->json ? stderr : stdout);
  while (tries.count < settings->tries && tries_can_continue(&tries) &&
         tries_replay(&tries, settings->tries - tries.count, &outcome)) {
    tries_measure(outcome, &measured);
    if (!settings->json)
      tries_print_last(stdout, &tries);
    if (tries.refused || outcome == TRY_FAILED)
      fprintf(stderr, "%s\n", shown_lines(result_reason(tries.last).text));
  }
  if (tries.error.code != 0)
    fprintf(stderr, "assay replay: %s\n", tries.error.message);
  tries_store(&tries, replayed->schedule, measured);
  if (settings->json)
    document_print(tries_counts_json(&tries));
  else if (tries.count > 0 || stops_count() > 0)
    print_counts(&tries);
  const int exit_code = exit_code_of(&tries);
  tries_end(&tries);
  return exit_code;
}

/* Stores the flags of `passed_flags` in `out`, with `settings` as their target. */
static void declare_passed_flags(struct settings *settings, struct flag out[ARRAY_SIZE(passed_flags)]) {
  struct flag all[SETTINGS_FLAGS_MAX];
  const size_t count = settings_flags(settings, all);
  for (size_t i = 0; i < ARRAY_SIZE(passed_flags); i++) {
    const struct flag *flag = flags_find(all, count, passed_flags[i]);
    assert(flag);
    out[i] = *flag;
    out[i].help = "as for assay run (default: as recorded)";
  }
}

static int check_flags(struct replay_settings *settings, struct error *error) {
  struct replay_request *request = &settings->request;
  const bool shortens_load = settings->run.time_ns != 0 || settings->run.final_ns >= 0;
  request->changes_rate = shortens_load || settings->run.live_within_ns != 0;
  if (settings->risk > 0 && !request->confirms)
    return error_set(error, ERR_BAD_INPUT, "--risk needs --confirm");
  if (request->confirms && shortens_load)
    return error_set(
        error, ERR_BAD_INPUT,
        "--confirm relies on a rate that was measured with the recorded times: omit --time and --final");
  if (request->holds && (request->confirms || request->jobs))
    return error_set(error, ERR_BAD_INPUT, "--hold keeps one cluster for you: omit --confirm and --jobs");
  return 0;
}

static int replay(void *context, struct error *error) {
  struct replay_settings *settings = context;
  struct replayed replayed;
  struct flag passed[ARRAY_SIZE(passed_flags)];
  int status = check_flags(settings, error) ?: replayed_open(&settings->request, &replayed, error);
  if (status != 0)
    return status == ERR_NOT_FOUND ? ERR_BAD_INPUT : status;
  declare_passed_flags(&settings->run, passed);
  words_add_flags(&settings->request.flags, passed, ARRAY_SIZE(passed), &settings->run, &nothing_given);
  if (settings->request.confirms)
    status = confirm(&replayed,
                     &(struct confirm_settings){.tries_max = settings->tries ?: CONFIRM_TRIES,
                                                .risk = settings->risk > 0 ? settings->risk : CONFIRM_RISK,
                                                .json = settings->json},
                     error);
  else
    status = settings->tries > 1 && !settings->request.holds ? replay_often(&replayed, settings)
                                                             : replay_here(&replayed, settings);
  replayed_close(&replayed);
  words_free(&settings->request.flags);
  return status;
}

int replay_command(int argc, char **argv) {
  struct replay_settings settings = {.request = {.program = "assay replay", .store = "store"},
                                     .run = nothing_given};
  const struct flag own[] = {
      {"tries", FLAG_INT, &settings.tries, "N",
       "replay N times and store how often the violation recurred (default 1); with --confirm, at most N times (default 100)",
       1, TRIES_MAX},
      {"confirm", FLAG_BOOL, &settings.request.confirms, NULL,
       "replay until the violation recurs or is unlikely to remain", 0, 0},
      {"hold", FLAG_BOOL, &settings.request.holds, NULL,
       "keep the cluster running at the violation, for a client or a debugger, until Ctrl-C", 0, 0},
      {"risk", FLAG_DOUBLE, &settings.risk, "P",
       "the accepted probability that --confirm misses the bug (default 0.01)", 1e-9, 0.5},
      {"schedule", FLAG_STRING, &settings.request.schedule, "FILE",
       "use this schedule (default: the recorded one; --confirm prefers the shrunk one)", 0, 0},
      {"class", FLAG_STRING, &settings.request.class, "NAME",
       "look for this violation of the run (default: that of its headline)", 0, 0},
      SPEED_FLAG(&settings.request.speed,
                 "run the clocks at this speed, and stretch the schedule to it (default: as recorded)"),
      JOBS_FLAG(&settings.request.jobs),
      SYSTEM_FLAG(&settings.request.system),
      TRUST_FLAG(&settings.request.trust),
      RUNS_FLAG(&settings.request.store),
      {"verbose", FLAG_BOOL, &settings.run.verbose, NULL, "print the tables of a single try that passes", 0,
       0},
      {"json", FLAG_BOOL, &settings.json, NULL, "print one JSON object as the last line", 0, 0},
  };
  struct flag flags[ARRAY_SIZE(own) + ARRAY_SIZE(passed_flags)];
  memcpy(flags, own, sizeof own);
  declare_passed_flags(&settings.run, flags + ARRAY_SIZE(own));
  bool names_confirm = false; /* Parsing may fail before it reaches the flag. */
  for (int i = 1; i < argc; i++)
    names_confirm |= strcmp(argv[i], "--confirm") == 0;
  const int exit_code = command_run(
      &(struct command_frame){
          .program = "assay replay",
          .examples = replay_examples,
          .summary =
              "Repeats a stored run with the same workload, system and recorded faults. Each fault starts\n"
              "after the same election and hits the same nodes relative to the primary. The exit codes are\n"
              "those of a run. With --confirm they suit git bisect run: 0 probably fixed, 1 the violation\n"
              "recurred, 125 cannot tell, 128 wrong usage or interrupted.",
          .positional = "RUN",
          .values = {&settings.request.run},
          .usage_error = "no run given: name its directory, TEST/TIME, or latest (assay list shows the runs)",
          FLAGS(flags),
          .run = replay,
          .context = &settings},
      argc, argv);
  const bool is_error = exit_code == EXIT_USAGE || exit_code == EXIT_HARNESS;
  return is_error && (names_confirm || settings.request.confirms) ? EXIT_BISECT_ABORT : exit_code;
}
