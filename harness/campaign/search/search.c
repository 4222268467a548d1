#include "harness/campaign/search/search.h"

#include <stdlib.h>
#include <string.h>

#include "base/manual/manual.h"
#include "harness/campaign/search/identity.h"
#include "harness/campaign/search/internal.h"
#include "harness/common/stops.h"
#include "harness/store/store.h"

#define RUNS_PER_CORE 2 /* By default, because the starts of many runs at once delay each other */
#define STORING_PART 10 /* Storing takes at most this part of the time. */

static bool has_more_runs(const struct search *search) {
  const struct settings *settings = search->settings;
  if (search->failure || (settings->stop_at_first && findings_count_new(&search->findings) > 0) ||
      !search_has_seeds(search))
    return false;
  return (search->series.done == 0 && !search->series.jobs.first) ||
         !rotation_has_tried_all(&search->strategy.rotation) ||
         strategy_needs_replacement(&search->strategy) ||
         (strategy_has_turns(&search->strategy) && search_turn_time_left_ns(search) > 0) ||
         search_time_left_ns(search) >= search->strategy.time_ns + search->overhead_ns;
}

static int load_known(struct search *search, struct error *error) {
  const struct settings *settings = search->settings;
  const char *name = settings->cluster.system_name, *folder = settings->cluster.system->directory;
  const bool is_own = name && folder && file_is_same(name, folder);
  /* The findings that ship with a system are only read: `mark` must not write into the installation. */
  char *shipped = folder && !is_own ? path_join(folder, "known") : NULL;
  const int status = shipped && file_exists(shipped) ? known_load(&search->findings, shipped, error) : 0;
  free(shipped);
  if (status != 0)
    return status;
  if (settings->known)
    search->known_directory = xstrdup(settings->known);
  else if (is_own)
    search->known_directory = path_join(name, "known");
  if (!settings->known && !(search->known_directory && file_exists(search->known_directory)))
    return 0;
  return known_load(&search->findings, search->known_directory, error);
}

static void point_latest(const struct search *search) {
  const struct finding *finding = search->findings.first;
  while (finding && (!finding_is_new(finding) || finding->is_imported))
    finding = finding->next;
  const char *time = finding ? strrchr(document_string(finding->document, "run", ""), '/') : NULL;
  char *target = time ? path_join(search->settings->name, time + 1) : NULL;
  if (target)
    store_point_latest(search->settings->store, target, NULL);
  store_repair_latest(search->settings->store, NULL);
  free(target);
}

/* With many jobs, rewriting a long summary after each run would hold them up. New findings do not wait. */
static void store_if_due(const struct search *search, int64_t *due_ns) {
  const int64_t began_ns = time_monotonic_ns();
  if (search->settings->jobs != 1 && began_ns < *due_ns)
    return;
  json_decref(search_store(search, false));
  *due_ns = began_ns + STORING_PART * (time_monotonic_ns() - began_ns);
}

static int explore(struct search *search) {
  int64_t due_ns = 0;
  bool has_launched = false; /* That leaves the summary as it is. */
  struct jobs *jobs = &search->series.jobs;
  char *name = searches_name_of(search->summary_path);
  setenv(SEARCH_VARIABLE, name, true);
  free(name);
  search_survey(search);
  if (search->settings->earlier || search->settings->shards > 1)
    strategy_order_episodes(&search->strategy);
  while (stops_count() == 0 && !search->is_finished) {
    const bool has_more = has_more_runs(search);
    search_note_hiding(search);
    if (!has_launched)
      store_if_due(search, &due_ns);
    const bool is_busy = jobs->first != NULL, shrinks = search_shrink_next(search, has_more);
    /* A run that began during the trial of a speed would wait for its failovers at the true rate. */
    has_launched =
        !shrinks && has_more && jobs_have_room(jobs) && !speeds_are_awaited(&search->strategy.speeds);
    if (has_launched)
      search_launch_next(search);
    else if (!is_busy)
      search->is_finished = !shrinks;
    else if (jobs_await_change(jobs))
      search_take_result(search);
  }
  while (jobs->first) {
    search_take_result(search);
    store_if_due(search, &due_ns);
  }
  point_latest(search);
  return search_conclude(search, search_store(search, true));
}

int search_conclude(const struct search *search, json_t *summary) {
  const int exit_code = verdict_result_exit_code(summary);
  search_report(search, summary);
  if (search->settings->json)
    document_print(json_incref(summary));
  json_decref(summary);
  return exit_code;
}

void search_begin(struct search *search, const struct settings *settings) {
  *search = (struct search){.settings = settings,
                            .began_ns = time_monotonic_ns(),
                            .began_wall_ns = time_wall_ns(),
                            .spare_seeds = json_array(),
                            .tried_settings = json_object(),
                            .unavailable = json_object(),
                            .dismissed = json_object(),
                            .failed_variations = json_array(),
                            .remarks = json_array()};
  series_begin(&search->series, settings, search_review, search);
  if (!settings->jobs_name)
    search->series.jobs.ceiling = RUNS_PER_CORE * (int64_t)processor_count();
  strategy_init(&search->strategy, settings);
}

void search_end(struct search *search) {
  json_t *const documents[] = {search->spare_seeds,       search->tried_settings, search->unavailable,
                               search->failed_variations, search->tested,         search->remarks,
                               search->guiding_places,    search->merged_doubt,   search->dismissed};
  for (size_t i = 0; i < ARRAY_SIZE(documents); i++)
    json_decref(documents[i]);
  series_end(&search->series);
  strategy_free(&search->strategy);
  findings_free(&search->findings);
  bytes_free(&search->undecided);
  bytes_free(&search->refusal);
  bytes_free(&search->places_path);
  free(search->known_directory);
  free(search->summary_path);
  free(search->command);
  free(search->guidance);
}

int search_for_findings(const struct settings *settings, int argc, char *const *argv) {
  assert(settings->search_ns > 0 && !settings->delegated);
  struct search search;
  struct error error = {0};
  search_begin(&search, settings);
  search.command = settings_given_command(settings, argc, argv);
  int exit_code = load_known(&search, &error);
  if (exit_code == 0)
    search.tested = identity_of(settings, search.known_directory);
  if (exit_code == 0 && settings->earlier)
    exit_code = search_continue(&search, settings->earlier, &error);
  exit_code = exit_code ?: searches_claim(settings->store, settings->name, &search.summary_path, &error) ?: explore(&search);
  if (exit_code < 0) {
    manual_print_error("assay run", error.message);
    junit_add_error(settings->junit, error.message);
    exit_code = exit_code == ERR_BAD_INPUT ? EXIT_USAGE : EXIT_HARNESS;
  }
  search_end(&search);
  return exit_code;
}
