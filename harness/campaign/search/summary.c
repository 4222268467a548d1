/* summary.c: the verdict of a search, and its summary as JSON. */
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/formats/formats.h"
#include "harness/campaign/search/internal.h"
#include "harness/common/document.h"
#include "harness/judge/features/features.h"
#include "harness/judge/situations/situations.h"
#include "harness/report/search/search.h"
#include "harness/store/store.h"

#define INCONCLUSIVE_PART 5 /* A search may have one inconclusive run in this many. */

static json_t *take_text(struct bytes *text) {
  json_t *string = document_text((const char *)text->data);
  bytes_free(text);
  return string;
}

/* ---- Findings ---- */

struct file_name finding_file(const struct finding *finding, const char *stem) {
  struct file_name name;
  if (finding->rank == 0)
    snprintf(name.text, sizeof name.text, "%s.json", stem);
  else
    snprintf(name.text, sizeof name.text, "%s-%zu.json", stem, finding->rank + 1);
  return name;
}

/* The seed keeps the name from replacing another known finding. */
static json_t *mark_command(const struct search *search, const struct finding *finding, const char *file) {
  const char *directory = search->known_directory ?: "known";
  struct bytes text = {0};
  bytes_append_format(&text, "mkdir -p %s && cp %s %s/", shell_word(directory), shell_word(file),
                      shell_word(directory));
  const struct class_name title = class_title(finding->document);
  for (const char *at = title.text; *at; at++)
    bytes_append_format(&text, "%c", isalpha((unsigned char)*at) ? *at : '-');
  bytes_append_format(&text, "-%" PRId64 "%s%s", document_integer(finding->document, "seed", 0),
                      finding_file(finding, "").text,
                      search->known_directory ? "" : "  # then pass --known known");
  return take_text(&text);
}

/* Returns how often each fault occurs in the schedule that the finding's replay uses. */
static json_t *injected_json(const struct finding *finding) {
  if (finding->injected)
    return json_incref(finding->injected);
  json_t *counts = json_object(), *row;
  const char *name;
  json_object_foreach(json_object_get(finding->document, "faults"), name, row) {
    const int64_t count = document_integer(row, "installed", 0) + document_integer(row, "failed", 0);
    if (count > 0)
      document_set(counts, name, count);
  }
  return counts;
}

/* Returns the runs with this finding that the store has kept. */
static json_t *kept_runs_json(const struct finding *finding, const struct findings *findings) {
  json_t *runs = json_array();
  for (const struct finding *at = findings->first; at; at = at->next) {
    const char *run = document_string(at->document, "run", "");
    if (at->leader == finding && !at->known && !document_lists(runs, run) && file_is_directory(run))
      json_array_append_new(runs, json_string(run));
  }
  return runs;
}

static json_t *finding_json(const struct search *search, const struct finding *finding) {
  if (finding->is_imported) {
    json_t *row = json_copy(finding->document);
    document_set(row, "count", finding->runs);
    if (json_object_size(finding->messages) > 0)
      json_object_set(row, "messages", finding->messages);
    if (!search->is_merged)
      json_object_set_new(row, "earlier", json_true());
    return row;
  }
  json_t *place = json_object_get(finding->key.crash, "place");
  json_t *object = json_pack("{s:o, s:o, s:o, s:b, s:I}", "class", document_text(finding->key.class.text),
                             "faults", kinds_json(finding->key.kinds), "title",
                             json_sprintf("%s (%s)%s%s", as_utf8(finding->key.class.text),
                                          kinds_text(finding->key.kinds).text, place ? " at " : "",
                                          place ? as_utf8(crash_place_text(place).text) : ""),
                             "known", finding->known != NULL, "count", (json_int_t)finding->runs);
  json_object_set(object, "place", place);
  json_object_set(object, "preceding", json_object_get(finding->key.crash, "preceding"));
  if (*finding->key.failure.text)
    json_object_set_new(object, "failure", document_text(finding->key.failure.text));
  const struct finding *example = finding;
  while (example && (example->known || example->leader != finding))
    example = example->next;
  static const char *const members[] = {"seed", "sentence", "run", "command"};
  for (size_t i = 0; example && i < ARRAY_SIZE(members); i++)
    json_object_set(object, members[i], json_object_get(example->document, members[i]));
  json_object_set_new(object, "runs", kept_runs_json(finding, &search->findings));
  if (finding->known) {
    json_object_set_new(object, "file", document_text(finding->known));
    json_object_set(object, "note", json_object_get(finding->document, "note"));
    json_object_set(object, "messages", finding->messages);
    return object;
  }
  const char *run = document_string(object, "run", ""),
             *schedule = document_string(finding->shrunk, "schedule", NULL);
  const bool is_further =
      finding->rank > 0 || class_check(finding->document) != result_check(finding->document);
  char *file = path_join(run, finding_file(finding, "finding").text);
  json_object_set_new(object, "file", document_text(file));
  json_object_set_new(object, "mark", mark_command(search, finding, file));
  json_object_set_new(object, "replay",
                      json_sprintf("%s replay %s%s%s%s%s%s", shell_word(program_invocation_name),
                                   shell_word(run), store_flag_of_run(run), schedule ? " --schedule " : "",
                                   schedule ? shell_word(schedule) : "", is_further ? " --class " : "",
                                   is_further ? shell_word(finding->key.class.text) : ""));
  if (strcmp(finding->episode, EPISODE_SHRINKING) == 0) /* Its own command names a temporary schedule. */
    json_object_set(object, "command", json_object_get(object, "replay"));
  json_object_set_new(object, "injected", injected_json(finding));
  json_object_set(object, "rounds", finding->rounds);
  json_object_set_new(object, "episode", json_string(finding->episode));
  json_object_set_new(object, "found_after_seconds", json_real((double)finding->found_ns / 1e9));
  json_object_set(object, "shrunk", finding->shrunk ?: json_null());
  free(file);
  return object;
}

static json_t *findings_json(const struct search *search) {
  json_t *findings = json_array();
  size_t new_count = 0;
  for (const struct finding *at = search->findings.first; at; at = at->next)
    if (at->leader == at)
      json_array_insert_new(findings, at->known ? json_array_size(findings) : new_count++,
                            finding_json(search, at));
  return findings;
}

/* ---- What was exercised ---- */

static bool is_excluded(const struct pool_fault *entry) {
  return !pool_is_allowed(entry) && !pool_was_injected(entry);
}

static bool has_passed(const struct pool_fault *entry) {
  return entry->count_if_valid > 0;
}

static unsigned kinds_of(const struct fault_pool *pool, const char *list,
                         bool (*test)(const struct pool_fault *)) {
  const struct pool_subset subset = pool_select(pool, list, test);
  return pool_kinds(pool, &subset);
}

static void append_kinds(const char *title, unsigned kinds, struct bytes *text) {
  if (kinds != 0)
    bytes_append_format(text, " %s: %s%s.", title,
                        kinds_include(kinds, kinds_named("power-loss")) ? "kill, " : "",
                        kinds_text(kinds).text);
}

static json_t *faults_json(const struct fault_pool *pool) {
  json_t *rows = json_array();
  for (const struct pool_fault *entry = pool->faults; entry < pool->faults + pool->count; entry++)
    if (!is_excluded(entry))
      json_array_append_new(rows,
                            json_pack("{s:s, s:I, s:I, s:s*, s:o*}", "name", entry->fault->description.name,
                                      "count", (json_int_t)entry->count, "in_valid_runs",
                                      (json_int_t)entry->count_if_valid, "unavailable", as_utf8(entry->lack),
                                      "selected", pool_is_allowed(entry) ? NULL : json_false()));
  return rows;
}

/* Each run names other faults, so the pool's counts replace the rows of single faults. */
static json_t *situations_json(const struct search *search) {
  json_t *rows = json_array(), *row;
  size_t i;
  json_array_foreach(search->series.situations, i, row) {
    if (!text_begins(text_of(document_string(row, "name", "")), text_of("fault:")))
      json_array_append(rows, row);
  }
  return rows;
}

static json_t *episodes_json(const struct strategy *strategy) {
  json_t *rows = json_object();
  for (size_t i = 0; i < STRATEGY_EPISODES; i++) {
    const struct episode_state *state = &strategy->episodes[i];
    if (state->covered_ns + state->guide_ns > 0)
      json_object_set_new(rows, episodes[i].name,
                          json_pack("{s:f, s:f}", "seconds", (double)state->covered_ns / 1e9, "guide_seconds",
                                    (double)state->guide_ns / 1e9));
  }
  return rows;
}

/* A merge does not know the system, so it relies on what its shards have counted. */
static json_t *rounds_json(const struct search *search) {
  const struct round_coverage *coverage = &search->strategy.rounds.coverage;
  if (search->is_merged || coverage->played == 0)
    return round_coverage_json(coverage, NULL);
  const struct pairs possible = round_runs_possible_pairs(&search->strategy);
  return round_coverage_json(coverage, &possible);
}

static json_t *passed_variations_json(const struct strategy *strategy) {
  json_t *names = json_array();
  for (enum variation i = 0; i < VARIATIONS; i++)
    if (variation_needs_trial(i) && strategy->variations[i] == VARIATION_WORKS)
      json_array_append_new(names, json_string(variation_name(i)));
  return names;
}

/* Returns the limits of the coverage that the other members do not show, as sentences. */
static json_t *remarks_json(const struct search *search) {
  json_t *remarks = json_copy(search->remarks);
  if (search->runs_with_unread > 0)
    json_array_append_new(remarks,
                          json_sprintf("Some data could not be read at the end of %" PRIu64 " of the runs.",
                                       search->runs_with_unread));
  for (const struct finding *at = search->findings.first; at; at = at->next)
    if (!at->known && at->leader->known && finding_lacks_power_loss(at->leader, &at->key)) {
      json_array_append_new(
          remarks,
          json_sprintf(
              "A known finding under kills also covered %s under a power loss, which may have another cause.",
              as_utf8(at->key.class.text)));
      break;
    }
  return remarks;
}

/* Returns what all shards must agree on, and what their merge needs to know of the system. */
static json_t *plan_json(const struct search *search) {
  const struct settings *settings = search->settings;
  const struct system_description *system = settings->cluster.system;
  json_t *test = settings_to_json(settings), *actions = json_array();
  for (size_t i = 0; i < system->action_count; i++)
    json_array_append_new(actions, document_text(system->actions[i].name));
  json_t *plan =
      json_pack("{s:I, s:s, s:O*, s:s*, s:O*, s:O, s:O, s:O, s:o, s:b, s:b, s:b}", "shards",
                (json_int_t)settings->shards, "name", settings->name, "seed",
                settings->given.seed ? json_object_get(test, "seed") : NULL, "seeds", settings->seeds,
                "nemesis", settings->nemesis_given ? json_object_get(test, "nemesis") : NULL, "require",
                json_object_get(test, "require"), "fault_every", json_object_get(test, "fault_every"),
                "nodes", json_object_get(test, "nodes"), "actions", actions, "external", system->external,
                "reports_primary", system->reports_primary, "mounts", mounts_have_workloads(settings));
  json_object_set(plan, "allow", json_object_get(test, "allow"));
  json_object_set_new(plan, "continues", json_sprintf("%016" PRIx64, search->continued));
  json_decref(test);
  return plan;
}

/* ---- The verdict ---- */

/* Appends why the runs cannot add up to a pass, if so. The shares of an unfinished search mean little. */
static void append_doubt(const struct search *search, struct bytes *text) {
  const char *episode = strategy_doubtful_episode(&search->strategy),
             *fault = pool_doubtful_fault(&search->strategy.pool),
             *workload = rotation_doubtful_workload(&search->strategy.rotation);
  if (search->failure)
    bytes_append_format(text, "The search stopped, because %s.", search->failure);
  else if (search->undecided.size > 0)
    bytes_append_format(text, "Inconclusive: %s", (const char *)search->undecided.data);
  else if (search->is_finished && workload)
    bytes_append_format(text, "Inconclusive: every run of the workload %s tested too little or failed.",
                        workload);
  else if (search->is_finished && search->inconclusive * INCONCLUSIVE_PART > search->series.done)
    bytes_append_format(text, "Inconclusive: more than a fifth of the runs tested too little or failed.");
  else if (search->has_hung)
    bytes_append_format(
        text,
        "Inconclusive: the system stopped serving under many clients; if that is expected, set --clients.");
  else if (search->is_finished && episode)
    bytes_append_format(text, "Inconclusive: most runs of the episode %s tested too little or failed.",
                        episode);
  else if (search->is_finished && fault)
    bytes_append_format(text, "Inconclusive: most runs with the fault %s tested too little or failed.",
                        fault);
}

/* Returns the verdict and the sentence of that doubt, or NULL. */
static json_t *doubt_json(const struct search *search) {
  const struct series *series = &search->series;
  struct bytes text = {0};
  if (search->is_merged)
    return json_incref(search->merged_doubt);
  append_doubt(search, &text);
  if (text.size == 0)
    return NULL;
  const bool has_failed =
      search->is_out_of_space ||
      (series->counts[RUN_FAILED] > 0 && (search->failure || series->counts[RUN_FAILED] == series->done));
  const bool is_vacuous =
      search->undecided.size == 0 && series->counts[RUN_VACUOUS] * 2 >= search->inconclusive;
  return json_pack("{s:s?, s:o}", "verdict",
                   has_failed   ? NULL
                   : is_vacuous ? "vacuous"
                                : "unknown",
                   "sentence", take_text(&text));
}

/* Returns true if there is a gap, unless another shard may close it. */
static bool append_gaps(const struct search *search, const json_t *gaps, struct bytes *text) {
  const bool is_shard = search->settings->shards > 1;
  for (size_t i = 0; i < json_array_size(gaps); i++)
    bytes_append_format(text, " %s: %s", is_shard ? "Left to assay merge" : "Inconclusive",
                        json_string_value(json_array_get(gaps, i)));
  return json_array_size(gaps) > 0 && !is_shard;
}

/* Returns the verdict, or NULL for a failure, and appends its cause. A new finding overrides it. */
static const char *decide(const struct search *search, const json_t *doubt, const json_t *gaps,
                          struct bytes *text) {
  if (!search->is_finished && !search->is_merged) {
    bytes_append_format(text, " The search was interrupted.");
    return "unknown";
  }
  if (findings_count_new(&search->findings) > 0 && !search->failure && !search->merged_doubt)
    return "invalid";
  if (!doubt)
    return append_gaps(search, gaps, text) ? "vacuous" : "valid";
  bytes_append_format(text, " %s", document_string(doubt, "sentence", ""));
  return result_verdict_name(doubt, NULL);
}

static void append_counts(const struct search *search, struct bytes *text) {
  const size_t new_count = findings_count_new(&search->findings);
  size_t known = 0, seen = 0, broad = 0;
  for (const struct finding *at = search->findings.first; at && at->known; at = at->next) {
    known++;
    seen += at->runs > 0;
    broad += json_object_size(at->messages) > 1;
  }
  if (new_count == 0)
    bytes_append_format(text, "No new finding");
  else
    bytes_append_format(text, "%zu new finding%s", new_count, new_count == 1 ? "" : "s");
  bytes_append_format(text, " in %" PRIu64 " run%s", search->series.done,
                      search->series.done == 1 ? "" : "s");
  if (search->settings->shards > 1)
    bytes_append_format(text, " of shard %" PRId64 "/%" PRId64, search->settings->shard,
                        search->settings->shards);
  series_append_counts(&search->series, text);
  if (search->earlier_runs > 0)
    bytes_append_format(text, " The coverage includes %s.",
                        quantity_of(search->earlier_runs, "earlier run").text);
  if (search->guidance)
    bytes_append_format(text, " %s", search->guidance);
  if (known > 0)
    bytes_append_format(text, " Known findings that recurred: %zu of %zu.", seen, known);
  if (broad > 0)
    bytes_append_format(text, " Known log errors with several messages: %zu.", broad);
}

static void append_rounds(const json_t *rounds, struct bytes *text) {
  const int64_t absence_ms = document_integer(rounds, "longest_absence_ms", 0);
  char absence[COUNT_TEXT_SIZE];
  if (rounds)
    bytes_append_format(text, " %s covered %" PRId64 " of %" PRId64 " pairs.",
                        quantity_of(document_integer(rounds, "played", 0), "round").text,
                        document_integer(rounds, "pairs", 0), document_integer(rounds, "pairs_possible", 0));
  if (absence_ms > 0 && !json_object_get(rounds, "snapshot_ms"))
    bytes_append_format(text, " No node was seen to need a snapshot, after absences of up to %s.",
                        duration_text(absence_ms * NS_PER_MS, absence));
}

/* Appends what a reader of a pass must know. */
static void append_notes(const struct search *search, const json_t *rounds, struct bytes *text) {
  const struct fault_pool *pool = &search->strategy.pool;
  const struct series *series = &search->series;
  const unsigned allowed = kinds_of(pool, NULL, pool_is_allowed),
                 usable = kinds_of(pool, NULL, pool_is_usable);
  const unsigned injected = kinds_of(pool, NULL, pool_was_injected);
  const size_t used = pool_select(pool, NULL, pool_was_injected).count,
               missed = pool_select(pool, NULL, pool_is_missed).count;
  if (series->counts[RUN_INVALID] > 0 && series->counts[RUN_VALID] == 0)
    bytes_append_format(text, " No run was valid, so the known findings may hide others.");
  else
    append_kinds("Known findings may hide others under", injected & ~kinds_of(pool, NULL, has_passed), text);
  json_t *remarks = remarks_json(search);
  for (size_t i = 0; i < json_array_size(remarks); i++)
    bytes_append_format(text, " %s", json_string_value(json_array_get(remarks, i)));
  json_decref(remarks);
  if (missed > 0)
    bytes_append_format(text, " %zu of %zu faults took effect.", used, used + missed);
  append_rounds(rounds, text);
  append_kinds("Cannot be injected", allowed & ~usable & ~injected & search->strategy.turns.asked, text);
  if ((allowed | injected) == 0)
    bytes_append_format(text, " The search had no faults.");
  for (size_t i = 0; i < json_array_size(search->failed_variations); i++)
    bytes_append_format(text, " Not tested with %s, which failed its trial.",
                        document_string(json_array_get(search->failed_variations, i), "name", ""));
}

/* Returns, as sentences, what a longer or wider search would add. */
static json_t *advice_json(const struct search *search, const json_t *situations) {
  const struct fault_pool *pool = &search->strategy.pool;
  const struct series *series = &search->series;
  const struct cluster_settings *cluster = &search->settings->cluster;
  const unsigned allowed = kinds_of(pool, NULL, pool_is_allowed),
                 injected = kinds_of(pool, NULL, pool_was_injected);
  struct bytes text = {0};
  if (series->crash_points)
    bytes_append_format(&text, " Crashed at %" PRId64 " of %" PRId64 " places.",
                        document_integer(series->crash_points, "covered", 0),
                        document_integer(series->crash_points, "seen", 0));
  else if (pool_select(pool, CRASH_POINT, pool_is_allowed).count > 0)
    bytes_append_format(&text, " No crash point was tested.");
  json_t *others = json_array(); /* The sentence above says more than the name of that situation. */
  for (size_t i = 0; i < json_array_size(situations); i++)
    if (!document_is(json_array_get(situations, i), "name", "places"))
      json_array_append(others, json_array_get(situations, i));
  situations_append_missed(&text, "Not exercised in any run", others, true);
  json_decref(others);
  append_kinds("Not tested", kinds_of(pool, NULL, pool_is_usable) & ~injected, &text);
  if ((allowed | injected) != 0 && !cluster->system->external)
    append_kinds("Not selected", kinds_of(pool, "survivable", NULL) & ~allowed & ~injected, &text);
  if (!cluster->system->reports_primary && !cluster->system->external && cluster->nodes > 1 &&
      injected != 0 && !document_boolean(situations_find(situations, "failover"), "reached", false))
    bytes_append_format(&text, " No failover was seen; if the system has a leader, add `questions primary`.");
  strategy_append_untried(&search->strategy, &text);
  json_t *advice = document_text(text.size > 0 ? (const char *)text.data + 1 : "");
  bytes_free(&text);
  return advice;
}

/* Adds what --continue and `assay merge` need. */
static void add_state(const struct search *search, json_t *doubt, json_t *summary) {
  json_object_update_new(summary, json_pack("{s:i, s:O*, s:o*, s:o, s:o, s:o, s:I, s:s*}", "search",
                                            stored_number(STORED_SUMMARY), "tested", search->tested, "doubt",
                                            doubt, "episodes", episodes_json(&search->strategy),
                                            "passed_variations", passed_variations_json(&search->strategy),
                                            "remarks", remarks_json(search), "earlier_runs",
                                            (json_int_t)search->earlier_runs, "guidance", search->guidance));
  if (search->settings->shards > 0)
    json_object_update_new(summary, json_pack("{s:I, s:o}", "shard", (json_int_t)search->settings->shard,
                                              "plan", plan_json(search)));
}

json_t *search_summary(const struct search *search) {
  const struct fault_pool *pool = &search->strategy.pool;
  const struct pool_subset excluded = pool_select(pool, "all", is_excluded);
  json_t *situations = situations_json(search), *doubt = doubt_json(search), *rounds = rounds_json(search);
  struct bytes sentence = {0}, list = {0};
  append_counts(search, &sentence);
  /* A search that has stopped early lacks nearly everything, and more time would not help. */
  json_t *gaps = search->is_finished && !search->failure ? search_gaps(search, situations) : json_array();
  const char *verdict = decide(search, doubt, gaps, &sentence);
  if (findings_count_new(&search->findings) > 0)
    verdict = "invalid";
  else if (search->series.done > search->inconclusive)
    append_notes(search, rounds, &sentence);
  pool_append_list(pool, &excluded, &list);
  json_t *summary = series_json(&search->series, "");
  if (mounts_have_workloads(search->settings)) {
    json_object_set_new(summary, "features", features_complete_mounts(search->series.features));
    if (findings_count_new(&search->findings) == 0)
      features_append_gaps(json_object_get(summary, "features"), &sentence);
  }
  json_object_update_new(
      summary, json_pack("{s:s?, s:o, s:b, s:i, s:I, s:f, s:o, s:o, s:o, s:o, s:O, s:O}", "verdict", verdict,
                         "sentence", take_text(&sentence), "interrupted", !search->is_finished, "not_run", 0,
                         "inconclusive", (json_int_t)search->inconclusive, "seconds",
                         search->is_merged ? search->merged_seconds
                                           : (double)(time_monotonic_ns() - search->began_ns) / 1e9,
                         "findings", findings_json(search), "situations", situations, "faults",
                         faults_json(pool), "faults_excluded", take_text(&list), "settings",
                         search->tried_settings, "failed_variations", search->failed_variations));
  json_object_set_new(summary, "time",
                      json_pack("{s:f, s:f, s:f}", "runs_seconds", (double)search->runs_ns / 1e9,
                                "load_seconds", (double)search->load_ns / 1e9, "shrinking_seconds",
                                (double)search->shrinking_ns / 1e9));
  if (search->series.done > search->inconclusive)
    json_object_set_new(summary, "advice", advice_json(search, situations));
  json_object_set_new(summary, "gaps", gaps);
  json_object_set_new(summary, "rounds", rounds);
  json_object_set(summary, "faults_unavailable", search->unavailable);
  if (search->strategy.pacing.failover_ns > 0)
    document_set(summary, "failover_ms", search->strategy.pacing.failover_ns / NS_PER_MS);
  json_object_set_new(summary, "file", document_text(search->summary_path));
  json_object_set_new(summary, "name", document_text(search->settings->name));
  json_object_set_new(summary, "began", document_time(search->began_wall_ns / NS_PER_S));
  if (!search->is_merged)
    json_object_update_new(summary, json_pack("{s:f, s:o}", "budget_seconds",
                                              (double)search->settings->search_ns / 1e9, "command",
                                              document_text(search->command)));
  add_state(search, doubt, summary);
  return summary;
}

/* ---- Files ---- */

void search_write_page(const struct search *search, const json_t *summary, bool is_last) {
  struct error error = {0};
  char *path = searches_path_with(search->summary_path, ".html");
  if (search_page_write(search->summary_path, summary, !is_last, path, &error) != 0)
    fprintf(stderr, "assay %s: warning: %s\n", search->is_merged ? "merge" : "run", error.message);
  free(path);
}

json_t *search_store(const struct search *search, bool is_last) {
  struct error error = {0};
  json_t *summary = search_summary(search);
  struct bytes latest = {0};
  bytes_append_format(&latest, "%s/search-%s.json", search->settings->store, search->settings->name);
  search_draft(search, summary);
  document_write(search->summary_path, summary, &error);
  if (document_write((const char *)latest.data, summary, &error) != 0)
    unlink((const char *)latest.data); /* It may be the pass of an earlier search. */
  bytes_free(&latest);
  for (const struct finding *at = search->findings.first; at; at = at->next) {
    if (!finding_is_new(at) || at->is_imported)
      continue;
    json_t *document = known_document(at);
    document_write_in(document_string(at->document, "run", ""), finding_file(at, "finding").text, document,
                      &error);
    json_decref(document);
  }
  if (error.code != 0)
    fprintf(stderr, "assay run: warning: %s\n", error.message);
  else
    search_write_page(search, summary, is_last);
  return summary;
}
