/* debug.c: runs one simulation in this process for debugging: with a trace or a sequence diagram, up to a
 * given transition, or with a breakpoint. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/common/document.h"
#include "harness/master/sim/sim.h"
#include "harness/settings/bugs.h"
#include "histories/histories.h"

/* Describes the outcome of a seed that did not fail. */
static const char *outcome_text(const struct sim_settings *settings, const struct seed_record *record) {
  if (settings->until != 0)
    return "stopped at the transition given by --until";
  return record->evidence == EVIDENCE_UNKNOWN ? "the history could not be decided" : "no violation";
}

static void print_text(FILE *out, const struct sim_settings *settings, const struct seed_record *record,
                       const struct simulation_result *result) {
  char command[SIM_COMMAND_SIZE], explanation[4000];
  if (seed_failed(record))
    fprintf(out, "seed %" PRIu64 ": %s%s%s at transition %" PRIu64 ", %.6f s: %s\n\n", record->seed,
            seed_kind(record), record->invariant[0] ? " " : "", record->invariant, record->at,
            (double)record->at_ns / 1e9, record->text);
  else
    fprintf(out, "seed %" PRIu64 ": %s\n\n", record->seed, outcome_text(settings, record));
  sim_explain(result, explanation, sizeof explanation);
  fputs(explanation, out);
  fprintf(out,
          "%" PRIu64 " transitions, %.3f simulated seconds, %" PRIu64 " operations: ok %" PRIu64
          ", fail %" PRIu64 ", info %" PRIu64 "; elections %" PRIu64 ", crashes %" PRIu64 "\n",
          record->transitions, (double)record->simulated_ns / 1e9, record->operations, record->ok,
          record->fail, record->info, record->elections, record->crashes);
  fprintf(out, "digest   %016" PRIx64 "\nagain    %s\n", record->digest,
          sim_rerun_command(settings, record->seed, command));
}

static int exit_code_of(const struct sim_settings *settings, const struct seed_record *record) {
  if (seed_failed(record))
    return EXIT_INVALID;
  if (settings->until != 0)
    return EXIT_VALID;
  return record->evidence == EVIDENCE_UNKNOWN || record->ok == 0 ? EXIT_UNKNOWN : EXIT_VALID;
}

static int run(const struct sim_settings *settings, const struct plan *plan, struct error *error) {
  struct simulation_options options = sim_run_options(settings);
  struct simulation_result result = {0};
  struct recording recording;
  options.minimise = true;
  const int opened = recording_open(&recording, settings, plan, settings->trace ? settings->trace_path : NULL,
                                    settings->sequence_path, &options, error);
  if (opened != 0)
    return opened;
  simulate(plan, &options, &result);
  const struct seed_record record = seed_record_of(plan->seed, &result, 0);
  const int status = recording_close(&recording, &result, plan->seed, error);
  const bool quiet_output = settings->json || (settings->trace && strcmp(settings->trace_path, "-") == 0);
  if (settings->digest)
    printf("%016" PRIx64 "\n", record.digest);
  else
    print_text(quiet_output ? stderr : stdout, settings, &record, &result);
  if (settings->json)
    document_print(sim_record_json(settings, &record, NULL, NULL));
  fflush(NULL);
  simulation_result_free(&result);
  return status != 0 ? status : exit_code_of(settings, &record);
}

int sim_debug_run(struct sim_settings *settings) {
  struct plan plan = {0};
  struct error error = {0};
  int status = sim_plan_of(settings, settings->first, &plan, &error);
  if (status == 0) {
    if (settings->bug)
      bugs_enable(settings->bug);
    log_open("sim", LOG_LEVEL_ERROR);
    status = run(settings, &plan, &error);
    plan_free(&plan);
  }
  if (status >= 0)
    return status;
  sim_report_error(settings, &error);
  return EXIT_HARNESS;
}
