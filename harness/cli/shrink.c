/* shrink.c: `assay shrink` reduces a history to a few operations that are still not linearizable. With
 * --schedule, it reduces the faults of a run instead (shrink_schedule.h). */
#include <stdio.h>
#include <sys/stat.h>

#include "harness/campaign/replay/shrink_schedule.h"
#include "harness/check/checked.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/common/help_texts.h"
#include "harness/settings/jobs.h"
#include "histories/histories.h"

#define DEFAULT_OUTPUT "shrunk.jsonl"

struct shrink {
  struct shrink_settings settings;
  const char *output;
  bool schedule;
  struct check_flags check;
};

static int shrink_history(struct shrink *shrink, struct error *error) {
  /* The working directory can be a received run, whose sender may have put a link at the default name. */
  struct stat info;
  if (!shrink->output && lstat(DEFAULT_OUTPUT, &info) == 0 && !S_ISREG(info.st_mode))
    return error_set(error, ERR_IO,
                     DEFAULT_OUTPUT " exists and is not a regular file: name a file with --output");
  if (!shrink->output)
    shrink->output = DEFAULT_OUTPUT;
  struct checked checked;
  int exit_code = checked_open("assay shrink", shrink->settings.request.store, shrink->settings.request.run,
                               &shrink->check, &checked, error);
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
  shrink->check.trusts = shrink->settings.request.trust;
  if (shrink->schedule && history_flags_any(&shrink->check.history))
    return error_set(
        error, ERR_BAD_INPUT,
        "flags such as --format, --model, --keys and --initial are for histories, not for --schedule");
  if (!shrink->schedule && (shrink->settings.request.system || shrink->settings.request.jobs))
    return error_set(error, ERR_BAD_INPUT, "%s needs --schedule",
                     shrink->settings.request.system ? "--system" : "--jobs");
  return shrink->schedule ? shrink_schedule(&shrink->settings, error) : shrink_history(shrink, error);
}

#define OWN_FLAGS 9u

int shrink_command(int argc, char **argv) {
  struct shrink shrink = {.settings = {.request = {.program = "assay shrink", .store = "store"},
                                       .tries = 3,
                                       .budget_ns = 1800 * NS_PER_S},
                          .check = check_flags_default()};
  struct flag flags[OWN_FLAGS + HISTORY_FLAGS] = {
      {"output", FLAG_STRING, &shrink.output, "OUT",
       "write the remaining operations to OUT (default shrunk.jsonl)", 0, 0},
      {"schedule", FLAG_BOOL, &shrink.schedule, NULL,
       "shrink the faults instead: repeat RUN with fewer and fewer of them", 0, 0},
      {"tries", FLAG_INT, &shrink.settings.tries, "N",
       "give each smaller schedule N runs to reproduce the violation (default 3)", 1, 100},
      {"time-budget", FLAG_DURATION, &shrink.settings.budget_ns, "TIME",
       "stop shrinking the schedule after this time (default 30m)", 1e9, 86400e9},
      JOBS_FLAG(&shrink.settings.request.jobs),
      SYSTEM_FLAG(&shrink.settings.request.system),
      TRUST_FLAG(&shrink.settings.request.trust),
      RUNS_FLAG(&shrink.settings.request.store),
      {"json", FLAG_BOOL, &shrink.settings.json, NULL,
       "print one JSON object as the last line, and progress to standard error", 0, 0},
  };
  history_flags_declare(&shrink.check.history, flags + OWN_FLAGS);
  return command_run(
      &(struct command_frame){
          .program = "assay shrink",
          .examples = shrink_examples,
          .summary =
              "Reduces a history to a few operations that are not linearizable by themselves. With --schedule,\n"
              "finds a few faults of an invalid run that cause the same class of violation, and measures how often\n"
              "they do. Exit codes: 0 found, 2 not found (the history is not invalid, or the violation did not\n"
              "recur), 3 the system does not start or the harness failed, 64 wrong usage.",
          .positional = "FILE|RUN",
          .values = {&shrink.settings.request.run},
          .usage_error = "no history or run given: assay shrink FILE, or a run (latest, TEST/TIME)",
          FLAGS(flags),
          .run = run,
          .context = &shrink},
      argc, argv);
}
