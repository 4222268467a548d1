/* search.c: `assay sim --corpus`, which runs a guided search on the worker pool. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/common/document.h"
#include "harness/common/live.h"
#include "harness/common/stops.h"
#include "harness/master/sim/sim.h"
#include "simulator/guide/guide.h"

/* Number of new plans to run after replaying the corpus, if neither --runs nor a budget is given. */
#define RUNS_DEFAULT 1000
#define SAVED_ALIKE_MAX 20 /* findings of one kind to save; further ones are only counted */

struct search_finding {
  struct sim_settings settings; /* settings as if the plan were given with --plan; owns the plan */
  struct seed_record record;
  uint64_t run;
  size_t alike; /* number of earlier findings of the same kind */
  char *directory, *path;
};

struct guided_search {
  const struct sim_settings *settings;
  struct guide *guide;
  FILE *out; /* for human-readable text */
  struct live live;
  struct search_finding *findings;
  size_t count, capacity;
  struct error error; /* error from saving a finding, which stops the search */
};

/* ---- Findings ---- */

static size_t count_alike(const struct guided_search *search, const struct seed_record *record) {
  size_t alike = 0;
  for (size_t i = 0; i < search->count; i++) {
    const struct seed_record *other = &search->findings[i].record;
    alike +=
        strcmp(seed_kind(other), seed_kind(record)) == 0 && strcmp(other->invariant, record->invariant) == 0;
  }
  return alike;
}

/* Saves a finding's plan immediately, so that it survives if this process is killed. The directory is named
 * after the plan's checksum, so searches that share a store do not collide. */
static int save_plan(const struct sim_settings *settings, const struct plan *plan,
                     struct search_finding *finding, struct error *error) {
  struct bytes path = {0};
  bytes_append_format(&path, "%s/sim/%s%sguided-%016" PRIx64, settings->store,
                      settings->bug ? settings->bug : "", settings->bug ? "-" : "",
                      guide_plan_checksum(plan));
  finding->directory = (char *)path.data;
  finding->path = path_join(finding->directory, "plan.json");
  finding->settings = sim_settings_for_plan(settings, plan, finding->path);
  finding->record.seed = plan->seed;
  const int status = directory_make(finding->directory, error);
  return status == 0 ? plan_write(plan, finding->path, error) : status;
}

static void on_each(void *context, const struct seed_record *record) {
  struct guided_search *search = context;
  if ((!seed_failed(record) && record->evidence != EVIDENCE_UNKNOWN) || search->error.code != 0)
    return;
  const size_t alike = count_alike(search, record);
  if (alike == SAVED_ALIKE_MAX)
    return;
  ARRAY_MAKE_ROOM(search->findings, search->count, search->capacity);
  struct search_finding *finding = &search->findings[search->count++];
  *finding = (struct search_finding){.record = *record, .run = record->seed, .alike = alike};
  if (save_plan(search->settings, guide_plan(search->guide, finding->run), finding, &search->error) != 0)
    return;
  char command[SIM_COMMAND_SIZE];
  live_print(&search->live, "run %" PRIu64 ": %s%s%s at %.3f s: %s\n  %s --trace%s", finding->run,
             seed_kind(record), record->invariant[0] ? " " : "", record->invariant,
             (double)record->at_ns / 1e9, record->text, sim_rerun_command(&finding->settings, 0, command),
             alike + 1 == SAVED_ALIKE_MAX ? "\n"
                                            "… further findings of this kind are only counted"
                                          : "");
}

static int first_of_each_kind_first(const void *one, const void *other) {
  const struct search_finding *a = one, *b = other;
  if (a->alike != b->alike)
    return a->alike < b->alike ? -1 : 1;
  return a->run < b->run ? -1 : 1;
}

static int finish_findings(struct guided_search *search, struct error *error) {
  int status = 0;
  if (search->count > 0)
    qsort(search->findings, search->count, sizeof *search->findings, first_of_each_kind_first);
  for (size_t i = 0; i < search->count && status == 0; i++) {
    const struct search_finding *finding = &search->findings[i];
    json_t *object =
        sim_finish_failure(&finding->settings, &finding->record, finding->directory, i, search->out);
    document_set(object, "run", finding->run);
    status = sim_write_failure(search->settings, finding->directory, object, error);
    json_decref(object);
  }
  return status;
}

/* -- The run source for the pool ------------------------------------------------------------------------- */

static int prepare(void *context, uint64_t run, struct error *error) {
  struct guided_search *search = context;
  if (search->error.code == 0)
    return guide_prepare(search->guide, run, error);
  *error = search->error;
  return error->code;
}

static void run_one(void *context, uint64_t run, const struct simulation_options *options,
                    struct simulation_result *result) {
  guide_run(((struct guided_search *)context)->guide, run, options, result);
}

/* -- Output ---------------------------------------------------------------------------------------------- */

static void on_damaged(void *context, const struct error *why) {
  (void)context;
  fprintf(stderr, "%s: skipped: %s\n", SIM_PROGRAM, shown(why->message));
}

static void on_tick(void *context, const struct pool_totals *totals) {
  struct guided_search *search = context;
  const struct guide_totals guide = guide_totals(search->guide);
  char line[400], runs[COUNT_TEXT_SIZE], states[COUNT_TEXT_SIZE], branches[COUNT_TEXT_SIZE],
      kept[COUNT_TEXT_SIZE];
  snprintf(line, sizeof line, "%s runs%s  %s states  %s%skept %s  found %" PRIu64,
           count_text((int64_t)totals->seeds, runs),
           totals->seeds < guide_replays(search->guide) ? " (replaying)" : "",
           count_text((int64_t)guide.states, states),
           guide.branches > 0 ? count_text((int64_t)guide.branches, branches) : "",
           guide.branches > 0 ? " branches  " : "", count_text((int64_t)guide.kept, kept), totals->failed);
  live_line(&search->live, line);
}

static void print_corpus(FILE *out, const struct guide_totals *totals) {
  char a[COUNT_TEXT_SIZE], b[COUNT_TEXT_SIZE], c[COUNT_TEXT_SIZE];
  fprintf(out, "corpus   %s plans: %s replayed, %s kept", count_text((int64_t)totals->plans, a),
          count_text((int64_t)totals->replayed, b), count_text((int64_t)totals->kept, c));
  if (totals->removed > 0)
    fprintf(out, ", %s removed", count_text((int64_t)totals->removed, a));
  if (totals->damaged > 0)
    fprintf(out, ", %s skipped", count_text((int64_t)totals->damaged, a));
  fprintf(out, "\nreached  %s states, %s new", count_text((int64_t)totals->states, a),
          count_text((int64_t)totals->new_states, b));
  if (totals->branches > 0)
    fprintf(out, " · %s branches, %s new", count_text((int64_t)totals->branches, a),
            count_text((int64_t)totals->new_branches, b));
  fputc('\n', out);
  fflush(out);
}

static json_t *corpus_json(const struct guide_totals *totals) {
  json_t *object = json_object();
  document_set(object, "plans", totals->plans);
  document_set(object, "replayed", totals->replayed);
  document_set(object, "damaged", totals->damaged);
  document_set(object, "kept", totals->kept);
  document_set(object, "removed", totals->removed);
  document_set(object, "states", totals->states);
  document_set(object, "new_states", totals->new_states);
  document_set(object, "branches", totals->branches);
  document_set(object, "new_branches", totals->new_branches);
  return object;
}

static void print_totals(const struct guided_search *search, const struct pool_totals *totals) {
  const struct guide_totals corpus = guide_totals(search->guide);
  sim_totals_print(search->out, totals, "run");
  print_corpus(search->out, &corpus);
  if (!search->settings->json)
    return;
  json_t *object = sim_totals_json(totals, (size_t)search->settings->jobs);
  json_object_set_new(object, "corpus", corpus_json(&corpus));
  document_print(object);
}

/* ---- The command ---- */

static enum guide_task task_of(const struct sim_settings *s) {
  if (s->merge)
    return GUIDE_MERGE;
  if (s->minimise)
    return GUIDE_MINIMISE;
  return s->runs == 0 ? GUIDE_REPLAY : GUIDE_SEARCH;
}

static uint64_t last_run(const struct guided_search *search) {
  const struct sim_settings *s = search->settings;
  const uint64_t replays = guide_replays(search->guide);
  if (s->merge || s->minimise)
    return replays;
  if (s->runs >= 0)
    return replays + (uint64_t)s->runs;
  return s->time_budget_ns != 0 || s->transition_budget != 0 ? SIM_SEED_MAX : replays + RUNS_DEFAULT;
}

static int run_search(struct guided_search *search, struct pool_totals *totals, struct error *error) {
  const struct sim_settings *s = search->settings;
  const struct run_source source = {.awaits = guide_awaits, .prepare = prepare, .run = run_one};
  struct seed_pool_options options = sim_pool_options(s);
  options.first = 1;
  options.last = last_run(search);
  options.source = &source;
  options.each = on_each;
  options.tick = s->progress ? on_tick : NULL;
  options.context = search;
  int status = options.last > 0 ? pool_run(&options, totals, error) : 0;
  live_close(&search->live);
  if (status == 0 && search->error.code != 0) {
    *error = search->error;
    status = error->code;
  }
  if (status == 0)
    status = guide_finish(search->guide, totals->seeds, error);
  return status == 0 ? finish_findings(search, error) : status;
}

int sim_search(const struct sim_settings *settings) {
  struct guided_search search = {.settings = settings, .out = settings->json ? stderr : stdout};
  const struct guide_options options = {.task = task_of(settings),
                                        .directory = settings->corpus,
                                        .others = settings->merged,
                                        .other_count = settings->merged_count,
                                        .seed = settings->first,
                                        .draw = sim_draw_options(settings),
                                        .damaged = on_damaged,
                                        .context = &search};
  struct pool_totals totals = {0};
  struct error error = {0};
  if (guide_open(&options, &search.guide, &error) != 0) {
    sim_report_error(settings, &error);
    return error.code == ERR_NO_MEMORY || error.code == ERR_EXISTS ? EXIT_HARNESS : EXIT_USAGE;
  }
  live_open(&search.live, settings->progress ? stderr : search.out);
  stops_catch();
  const int status = run_search(&search, &totals, &error);
  const bool undone = (settings->merge || settings->minimise) && totals.seeds < guide_replays(search.guide);
  sim_junit_add_totals(settings, &totals, "run", status != 0 || undone || totals.interrupted);
  stops_release();
  if (status == 0)
    print_totals(&search, &totals);
  else
    sim_report_error(settings, &error);
  if (status == 0 && undone)
    fprintf(stderr, "%s: not every plan was replayed, so %s is unchanged\n", SIM_PROGRAM,
            shown(settings->corpus));
  for (size_t i = 0; i < search.count; i++) {
    sim_settings_free(&search.findings[i].settings);
    free(search.findings[i].directory);
    free(search.findings[i].path);
  }
  free(search.findings);
  guide_free(search.guide);
  if (status != 0)
    return EXIT_HARNESS;
  return undone && totals.failed == 0 ? EXIT_UNKNOWN : sim_exit_code(&totals);
}
