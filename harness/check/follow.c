/* follow.c: `assay follow` checks the histories of a run's clients while they are being written.
 *
 * Lines on standard input report how far each file is complete, so that no verdict depends on this process's
 * clock:
 *
 *   written 0 123456789    file 0 has all events before that time
 *   ended 0                the writer of file 0 has exited
 *
 * The end of the input ends all files. The output is one JSON object per line: "violation" when a result
 * cannot be linearized, and "followed" at the end. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base.h"
#include "harness/check/recheck.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"

static int check_again(struct recheck *recheck, bool last, struct error *error) {
  struct culprit culprit = {0};
  const int status = recheck_look(recheck, last, &culprit, error);
  if (culprit.failure[0] != '\0')
    document_print(
        json_pack("{s:s, s:o}", "event", "model-failed", "message", document_text(culprit.failure)));
  if (culprit.text[0] != '\0')
    document_print(json_pack("{s:s, s:I, s:I, s:I, s:o, s:i, s:s*}", "event", "violation", "time_ns",
                             (json_int_t)time_monotonic_ns(), "completed_ns",
                             (json_int_t)culprit.completed_ns, "process", (json_int_t)culprit.process,
                             "operation", document_text(culprit.text), "node", culprit.node, "request",
                             culprit.request[0] ? as_utf8(culprit.request) : NULL));
  return status;
}

/* Handles one line of standard input. */
static int handle_line(struct recheck *recheck, const char *line, struct error *error) {
  size_t index = 0;
  int64_t time_ns = 0;
  const bool ended = sscanf(line, "ended %zu", &index) == 1;
  if ((!ended && sscanf(line, "written %zu %" SCNd64, &index, &time_ns) != 2) || index >= recheck->count)
    return error_set(error, ERR_BAD_INPUT,
                     "invalid input '%s': expected \"written FILE TIME\" or \"ended FILE\"", line);
  recheck->written_ns[index] = ended ? INT64_MAX : time_ns;
  /* The end of the input follows the last writer's exit, and one check of the whole history is enough. */
  return ended ? 0 : check_again(recheck, false, error);
}

static int follow(struct recheck *recheck, struct error *error) {
  char *line = NULL;
  size_t capacity = 0;
  int status = 0;
  while (status == 0 && getline(&line, &capacity, stdin) > 0) {
    line[strcspn(line, "\n")] = '\0';
    status = handle_line(recheck, line, error);
  }
  free(line);
  for (size_t i = 0; i < recheck->count; i++)
    recheck->written_ns[i] = INT64_MAX;
  status = status ?: check_again(recheck, true, error);
  if (status == 0)
    document_print(json_pack("{s:s, s:s, s:I, s:i}", "event", "followed", "verdict",
                             verdict_name(recheck->verdict), "operations", (json_int_t)recheck->operations,
                             "parts_lost", recheck->verdict == VERDICT_UNKNOWN));
  return status;
}

int follow_command(int argc, char **argv) {
  int64_t memory_budget = 0;
  const char *level = "linearizable", *initial = NULL, *kept = NULL;
  struct model_command model = {0};
  const struct flag flags[] = {
      {"consistency", FLAG_STRING, &level, "LEVEL",
       "the guarantee: " CONSISTENCY_NAMES " (default linearizable)", 0, 0},
      {"memory-budget", FLAG_SIZE, &memory_budget, "SIZE",
       "leave a history that needs more memory than this to the final check (default: a quarter of the memory)",
       1 << 20, 1e15},
      {"initial", FLAG_STRING, &initial, "JSON", "initial value of each key", 0, 0},
      {"retention", FLAG_STRING, &kept, "RULE", "what a log may drop without a trim", 0, 0},
      {"model-command", FLAG_STRING, &model.command, "COMMAND", "the program of your own model", 0, 0},
      {"model-directory", FLAG_STRING, &model.directory, "DIR", "where that program runs (default: here)", 0,
       0},
      {"model-timeout", FLAG_DURATION, &model.timeout_ns, "TIME",
       "time limit for each of its answers (default 10s)", 1e6, 86400e9},
  };
  const struct flag_set set = {
      .program = "assay follow",
      .summary =
          "Checks histories while they are being written. Standard input reports how far each is complete\n"
          "(\"written 0 TIME\", \"ended 0\"). Prints one JSON object per line.",
      .positional = "FILE…",
      .flags = flags,
      .count = ARRAY_SIZE(flags),
  };
  int count;
  const int code = flags_parse_or_exit_code(&set, argc, argv, &count);
  if (code >= 0)
    return code;
  if (count == 0) {
    fprintf(stderr, "assay follow: no history given: assay follow FILE…\n");
    return EXIT_USAGE;
  }
  struct error error = {0};
  struct consistency consistency;
  struct retention retention = {0};
  if (consistency_parse("--consistency", text_of(level), &consistency, &error) != 0 ||
      (kept && retention_parse("--retention", text_of(kept), &retention, &error) != 0)) {
    fprintf(stderr, "assay follow: %s\n", error.message);
    return EXIT_USAGE;
  }
  /* Cutting off the incomplete end of a history copies it, which doubles the memory. */
  struct recheck recheck = {.paths = argv + 1,
                            .count = (size_t)count,
                            .consistency = consistency,
                            .retention = retention,
                            .model = model,
                            .initial = initial,
                            .memory_budget = (uint64_t)memory_budget ?: memory_limit() / 4,
                            .written_ns = xcalloc((size_t)count, sizeof(int64_t)),
                            .verdict = VERDICT_VALID};
  const int status = follow(&recheck, &error);
  if (status != 0)
    fprintf(stderr, "assay follow: %s\n", error.message);
  free(recheck.written_ns);
  return status == 0 ? 0 : EXIT_HARNESS;
}
