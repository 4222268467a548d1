/* sim.c: the main function of `assay sim`, and the mode that runs a range of seeds. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/common/document.h"
#include "harness/common/live.h"
#include "harness/common/stops.h"
#include "harness/master/sim/sim.h"

struct seed_batch {
  const struct sim_settings *settings;
  FILE *out; /* for human-readable text */
  struct live live;
  struct seed_record *failures; /* failed and undecided seeds */
  size_t count, capacity;
  struct sim_part part;
};

static void print_failure(struct seed_batch *batch, const struct seed_record *record) {
  char command[SIM_COMMAND_SIZE];
  if (batch->count > SIM_PRINTED_MAX)
    return;
  if (batch->count == SIM_PRINTED_MAX) {
    live_print(&batch->live, "… further failures are only counted in the totals");
    return;
  }
  live_print(&batch->live, "seed %" PRIu64 ": %s%s%s at %.3f s: %s\n  %s --trace", record->seed,
             seed_kind(record), record->invariant[0] ? " " : "", record->invariant,
             (double)record->at_ns / 1e9, record->text,
             sim_rerun_command(batch->settings, record->seed, command));
}

static void on_each(void *context, const struct seed_record *record) {
  struct seed_batch *batch = context;
  if (batch->settings->part_path)
    sim_part_add(&batch->part, record);
  if (!seed_failed(record) && record->evidence != EVIDENCE_UNKNOWN)
    return;
  print_failure(batch, record);
  ARRAY_MAKE_ROOM(batch->failures, batch->count, batch->capacity);
  batch->failures[batch->count++] = *record;
}

static void on_tick(void *context, const struct pool_totals *totals) {
  struct seed_batch *batch = context;
  char line[400];
  sim_progress_text(totals, batch->settings->last - batch->settings->first + 1, line, sizeof line);
  live_line(&batch->live, line);
}

static int run_batch(struct seed_batch *batch, struct pool_totals *totals, struct error *error) {
  const struct sim_settings *s = batch->settings;
  struct seed_pool_options options = sim_pool_options(s);
  options.each = on_each;
  options.tick = s->progress ? on_tick : NULL;
  options.context = batch;
  const int status = pool_run(&options, totals, error);
  live_close(&batch->live);
  return status;
}

/* Saves one failure and reports it as JSON. */
static int save(struct seed_batch *batch, const struct seed_record *record, size_t number,
                struct error *error) {
  const struct sim_settings *s = batch->settings;
  char *directory = NULL;
  int status = sim_save(s, record, &directory, error);
  if (status != 0)
    return status;
  json_t *object = sim_finish_failure(s, record, directory, number, batch->out);
  status = sim_write_failure(s, directory, object, error);
  json_array_append_new(batch->part.failures, object);
  free(directory);
  return status;
}

/* Warns if faults were requested but none was injected, because such a pass proves little. */
static void warn_if_no_faults(const struct sim_settings *s, const struct pool_totals *totals) {
  const bool wanted = s->plan_path ? s->plan.fault_count > 0 : s->faults && strcmp(s->faults, "none") != 0;
  for (size_t i = 0; i < FAULT_KINDS_MODELLED; i++)
    if (totals->faults[i] > 0)
      return;
  if (wanted && totals->seeds > 0 && totals->failed == 0)
    fprintf(stderr,
            "%s: no fault was injected: the requested faults do not apply to this journal, found "
            "no target, or were due after the end of the run\n",
            SIM_PROGRAM);
}

/* Adds the failures that could not be saved to the JUnit report, so that an unwritable store does not hide
 * them. */
static void report_unsaved(const struct seed_batch *batch) {
  for (size_t i = json_array_size(batch->part.failures); i < batch->count; i++) {
    json_t *failure = sim_record_json(batch->settings, &batch->failures[i], NULL, NULL);
    sim_junit_add_failure(batch->settings, failure, "");
    json_decref(failure);
  }
}

static int run_seeds(struct sim_settings *settings) {
  struct error error = {0};
  if (settings->part_path && sim_part_prepare(settings->part_path, &error) != 0) {
    sim_report_error(settings, &error);
    return EXIT_USAGE;
  }
  struct seed_batch batch = {
      .settings = settings, .out = settings->json ? stderr : stdout, .part.failures = json_array()};
  struct pool_totals totals;
  live_open(&batch.live, settings->progress ? stderr : batch.out);
  stops_catch();
  int status = run_batch(&batch, &totals, &error);
  const bool incomplete = status != 0 || totals.interrupted;
  for (size_t i = 0; i < batch.count && status == 0; i++)
    status = save(&batch, &batch.failures[i], i, &error);
  if (status == 0 && settings->part_path)
    status = sim_part_write(settings, &batch.part, &totals, &error);
  report_unsaved(&batch);
  sim_junit_add_totals(settings, &totals, "seed", incomplete);
  stops_release();
  bytes_free(&batch.part.digests);
  json_decref(batch.part.failures);
  free(batch.failures);
  if (status != 0) {
    sim_report_error(settings, &error);
    return EXIT_HARNESS;
  }
  sim_totals_print(batch.out, &totals, "seed");
  warn_if_no_faults(settings, &totals);
  if (settings->json) {
    json_t *object = sim_totals_json(&totals, (size_t)settings->jobs);
    document_print(object);
  }
  return sim_exit_code(&totals);
}

static int run_mode(struct sim_settings *settings) {
  if (settings->corpus)
    return sim_search(settings);
  if (settings->merge)
    return sim_merge_parts(settings);
  return sim_debugs_one_run(settings) ? sim_debug_run(settings) : run_seeds(settings);
}

int sim_command(int argc, char **argv) {
  struct sim_settings settings;
  const int code = sim_settings_parse(&settings, argc, argv);
  if (code >= 0)
    return junit_finish(settings.junit, code);
  const int exit_code = run_mode(&settings);
  sim_settings_free(&settings);
  return junit_finish(settings.junit, exit_code);
}
