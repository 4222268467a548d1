/* merge.c: joins the summaries of shards. It needs neither their system nor their runs. */
#include <fnmatch.h>
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "harness/campaign/search/identity.h"
#include "harness/campaign/search/internal.h"
#include "harness/campaign/search/search.h"
#include "harness/judge/situations/situations.h"
#include "harness/store/store.h"

#define PROBLEMS_SHOWN_MAX 5

struct merge {
  const struct merge_settings *given;
  json_t *shards;   /* Their summaries, ordered by number */
  json_t *joined;   /* For each, in the same order: {"shard", "file", "began", "path"} */
  json_t *problems; /* [{"shard", "verdict", "sentence"}] */
  struct system_description system;
  struct settings settings;
  struct search search;
};

static int64_t number_of(const json_t *shard) {
  return document_integer(shard, "shard", 0);
}

static void add_problem(struct merge *merge, int64_t shard, const char *verdict, json_t *sentence) {
  json_array_append_new(merge->problems, json_pack("{s:I, s:s?, s:o}", "shard", (json_int_t)shard, "verdict",
                                                   verdict, "sentence", sentence));
}

/* ---- Reading ---- */

static void add_shard(struct merge *merge, size_t at, json_t *shard, const char *path) {
  char absolute[PATH_MAX];
  json_array_insert(merge->shards, at, shard);
  json_array_insert_new(merge->joined, at,
                        json_pack("{s:I, s:O*, s:O*, s:o}", "shard", (json_int_t)number_of(shard), "file",
                                  json_object_get(shard, "file"), "began", json_object_get(shard, "began"),
                                  "path", document_text(realpath(path, absolute) ?: path)));
}

/* A shard that was killed can leave no file, or an empty one. That must not hide the findings of the others.
 */
static int read_file(struct merge *merge, const char *path, struct error *error) {
  struct error why = {0};
  json_t *shard = searches_read(path, NULL, &why), *other;
  const int64_t count = document_integer(json_object_get(shard, "plan"), "shards", 0);
  size_t i, at = 0;
  bool is_copy = false;
  if (!shard) {
    add_problem(merge, 0, "unknown", json_sprintf("%s.", as_utf8(why.message)));
    return 0;
  }
  json_array_foreach(merge->shards, i, other) {
    is_copy |= json_equal(other, shard);
    at += number_of(other) <= number_of(shard);
  }
  if (number_of(shard) < 1 || number_of(shard) > count || count > SHARDS_MAX)
    error_set(error, ERR_BAD_INPUT,
              "%s is not the summary of a shard: name only those of searches with --shard", path);
  else if (file_is_same(path, merge->given->output))
    error_set(error, ERR_BAD_INPUT, "--output would replace the shard %s: choose another file", path);
  else if (!is_copy)
    add_shard(merge, at, shard, path);
  json_decref(shard);
  return error->code;
}

static int read_path(struct merge *merge, const char *path, struct error *error) {
  struct words files = {0};
  int status = 0;
  if (directory_list(path, alphasort, &files) != 0)
    return read_file(merge, path, error);
  for (size_t i = 0; i < files.count && status == 0; i++)
    if (fnmatch("search*.json", basename(files.items[i]), 0) == 0)
      status = read_file(merge, files.items[i], error);
  words_free(&files);
  return status;
}

/* ---- The state of the search ---- */

static void restore_list(const json_t *array, struct flag_list *list) {
  for (size_t i = 0; i < json_array_size(array) && list->count + 1 < FLAG_LIST_MAX; i++)
    list->items[list->count++] = json_string_value(json_array_get(array, i)) ?: "";
}

/* Reads the plan of a summary, as far as the verdict and its sentence need it. */
static void restore_settings(struct merge *merge, const json_t *plan) {
  static char some_probe[] = "probe";
  struct settings *settings = &merge->settings;
  const json_t *actions = json_object_get(plan, "actions");
  merge->system =
      (struct system_description){.time_scale = 1,
                                  .external = document_boolean(plan, "external", false),
                                  .reports_primary = document_boolean(plan, "reports_primary", false),
                                  .has_mounts = document_boolean(plan, "mounts", false),
                                  .probe = some_probe};
  *settings = settings_initial;
  settings->cluster.system = &merge->system;
  settings->cluster.nodes = document_integer(plan, "nodes", 1);
  settings->name = document_string(plan, "name", "search");
  settings->junit = merge->given->junit;
  settings->json = merge->given->json;
  settings->verbose = merge->given->verbose;
  settings->nemesis = "none";
  settings->nemesis_given = true;
  restore_list(json_object_get(plan, "require"), &settings->required);
  restore_list(json_object_get(plan, "allow"), &settings->strict.allowed);
  restore_list(json_object_get(plan, "fault_every"), &settings->paces);
  catalogue_clear_actions();
  for (size_t i = 0; i < json_array_size(actions) && i < ACTIONS_MAX; i++)
    catalogue_add_action(json_string_value(json_array_get(actions, i)) ?: "", true, false);
  search_begin(&merge->search, settings);
  settings->nemesis = document_string(plan, "nemesis", NULL);
  settings->nemesis_given = settings->nemesis != NULL;
}

/* A fault is unavailable only if no shard could inject it. */
static void absorb_pool(struct fault_pool *pool, const json_t *rows) {
  for (struct pool_fault *entry = pool->faults; entry < pool->faults + pool->count; entry++) {
    const json_t *row = situations_find(rows, entry->fault->description.name);
    const char *lack = document_string(row, "unavailable", NULL);
    if (!row || !document_boolean(row, "selected", true))
      continue;
    if (!pool_is_allowed(entry)) {
      words_add(&entry->roles, "%s", "");
      entry->lack = lack ? xstrdup(lack) : NULL;
    } else if (!lack) {
      free(entry->lack);
      entry->lack = NULL;
    }
  }
}

static int64_t time_ns_of(const json_t *shard, const char *member) {
  return (int64_t)(fmax(0, fmin(document_number(json_object_get(shard, "time"), member, 0), 1e8)) * 1e9);
}

static void absorb_runs(struct search *search, json_t *shard) {
  struct series *series = &search->series;
  json_t *row;
  size_t i;
  series->done += (uint64_t)document_integer(shard, "seeds", 0);
  for (enum run_class class = 0; class < RUN_CLASSES; class ++)
    series->counts[class] += (uint64_t)document_integer(shard, run_class_names[class], 0);
  search->inconclusive += (uint64_t)document_integer(shard, "inconclusive", 0);
  search->runs_ns += time_ns_of(shard, "runs_seconds");
  search->load_ns += time_ns_of(shard, "load_seconds");
  search->shrinking_ns += time_ns_of(shard, "shrinking_seconds");
  search->merged_seconds = fmax(search->merged_seconds, document_number(shard, "seconds", 0));
  search->is_finished &= !document_boolean(shard, "interrupted", true);
  json_array_foreach(json_object_get(shard, "runs"), i, row) document_set(row, "shard", number_of(shard));
  json_array_foreach(json_object_get(shard, "findings"), i, row) document_set(row, "shard", number_of(shard));
  json_array_extend(series->runs, json_object_get(shard, "runs"));
  json_object_update(search->unavailable, json_object_get(shard, "faults_unavailable"));
  json_array_foreach(json_object_get(shard, "failed_variations"), i, row) {
    if (!situations_find(search->failed_variations, document_string(row, "name", "")))
      json_array_append(search->failed_variations, row);
  }
  pacing_inherit(&search->strategy.pacing, document_integer(shard, "failover_ms", 0));
}

/* ---- The verdict ---- */

/* Returns true if the counts of a finished shard add up, and its other members explain its verdict. */
static bool is_coherent(const json_t *shard) {
  const json_t *first = json_array_get(json_object_get(shard, "findings"), 0),
               *doubt = json_object_get(shard, "doubt");
  const int64_t runs = document_integer(shard, "seeds", -1);
  int64_t sum = 0;
  for (enum run_class class = 0; class < RUN_CLASSES; class ++)
    sum += document_integer(shard, run_class_names[class], 0);
  if (sum != runs || runs != (int64_t)json_array_size(json_object_get(shard, "runs")))
    return false;
  if (first && !document_boolean(first, "known", false))
    return result_is_invalid(shard);
  const bool leaves_requirements = document_integer(json_object_get(shard, "plan"), "shards", 0) > 1;
  return doubt || (runs > 0 && document_is(shard, "verdict", "valid")) ||
         (!leaves_requirements && document_is(shard, "verdict", "vacuous"));
}

/* Returns false if the shard belongs to another search, so that only its findings count. */
static bool check_shard(struct merge *merge, size_t index) {
  const json_t *first = json_array_get(merge->shards, 0), *shard = json_array_get(merge->shards, index),
               *doubt = json_object_get(shard, "doubt");
  const int64_t number = number_of(shard);
  const char *difference =
      identity_difference(json_object_get(first, "tested"), json_object_get(shard, "tested"), true);
  if (!difference && !json_equal(json_object_get(first, "plan"), json_object_get(shard, "plan")))
    difference = "with another --seed, --nemesis, --require, --continue or number of shards";
  if (difference)
    add_problem(merge, number, "unknown",
                json_sprintf("Shard %" PRId64 " differs from shard %" PRId64 ": it tested %s.", number,
                             number_of(first), difference));
  else if (index > 0 && number_of(json_array_get(merge->shards, index - 1)) == number)
    add_problem(
        merge, number, "unknown",
        json_sprintf("Shard %" PRId64 " has several summaries; name only those of one search.", number));
  else if (document_boolean(shard, "interrupted", true))
    add_problem(merge, number, "unknown", json_sprintf("Shard %" PRId64 " did not finish.", number));
  else if (!is_coherent(shard))
    add_problem(merge, number, "unknown",
                json_sprintf("The summary of shard %" PRId64 " contradicts itself.", number));
  else if (doubt)
    add_problem(merge, number, result_verdict(doubt) == RUN_FAILED ? NULL : "unknown",
                json_sprintf("In shard %" PRId64 ": %s", number, document_string(doubt, "sentence", "")));
  return !difference;
}

static void find_missing(struct merge *merge, int64_t count) {
  size_t at = 0;
  if (count == 0)
    add_problem(merge, 0, "unknown", json_string("No shard has a summary."));
  for (int64_t number = 1; number <= count; number++) {
    while (at < json_array_size(merge->shards) && number_of(json_array_get(merge->shards, at)) < number)
      at++;
    if (number_of(json_array_get(merge->shards, at)) != number)
      add_problem(merge, number, "unknown",
                  json_sprintf("Shard %" PRId64 " of %" PRId64 " is missing.", number, count));
  }
}

static json_t *doubt_of(const json_t *problems) {
  struct bytes text = {0};
  const size_t count = json_array_size(problems);
  bool has_failed = false;
  for (size_t i = 0; i < count; i++) {
    has_failed |= result_verdict(json_array_get(problems, i)) == RUN_FAILED;
    if (i < PROBLEMS_SHOWN_MAX)
      bytes_append_format(&text, " %s", document_string(json_array_get(problems, i), "sentence", ""));
  }
  if (count > PROBLEMS_SHOWN_MAX)
    bytes_append_format(&text, " There are %zu more such problems.", count - PROBLEMS_SHOWN_MAX);
  json_t *doubt = count == 0 ? NULL
                             : json_pack("{s:s?, s:s+}", "verdict", has_failed ? NULL : "unknown", "sentence",
                                         "Inconclusive:", (const char *)text.data);
  bytes_free(&text);
  return doubt;
}

static int conclude(struct merge *merge, struct error *error) {
  struct search *search = &merge->search;
  json_t *first = json_array_get(merge->shards, 0), *shard;
  const int64_t count = document_integer(json_object_get(first, "plan"), "shards", 0);
  size_t i;
  search->is_finished = true;
  search->is_merged = true;
  search->tested = json_copy(json_object_get(first, "tested"));
  search->summary_path = xstrdup(merge->given->output);
  search->guidance = json_is_string(json_object_get(first, "guidance"))
                         ? xstrdup(document_string(first, "guidance", ""))
                         : NULL;
  search_absorb_guidance(search, first);
  find_missing(merge, count);
  json_array_foreach(merge->shards, i, shard) {
    absorb_runs(search, shard);
    search_absorb_findings(search, shard, true);
    if (!check_shard(merge, i))
      continue;
    if (identity_difference(search->tested, json_object_get(shard, "tested"), false))
      json_object_set_new(search->tested, "files", json_null()); /* No later search has tested all of them. */
    absorb_pool(&search->strategy.pool, json_object_get(shard, "faults"));
    search_absorb_coverage(search, shard);
  }
  json_array_foreach(merge->shards, i, shard) search_absorb_findings(search, shard, false);
  search->merged_doubt = doubt_of(merge->problems);
  json_t *summary = search_summary(search);
  json_object_update_new(summary, json_pack("{s:I, s:O, s:O}", "shards", (json_int_t)count, "shard_problems",
                                            merge->problems, "joined", merge->joined));
  json_object_set(summary, "began", json_object_get(first, "began"));
  const int status = document_write(merge->given->output, summary, error);
  if (status == 0)
    search_write_page(search, summary, true);
  const int exit_code = search_conclude(search, summary);
  if (status != 0 && exit_code == EXIT_INVALID)
    fprintf(stderr, "assay merge: warning: %s\n", error->message);
  return status != 0 && exit_code != EXIT_INVALID ? ERR_IO : exit_code;
}

int search_merge(const struct merge_settings *settings, struct error *error) {
  struct merge *merge = xcalloc(1, sizeof *merge);
  int status = 0;
  merge->given = settings;
  merge->shards = json_array();
  merge->joined = json_array();
  merge->problems = json_array();
  for (size_t i = 0; i < settings->count && status == 0; i++)
    status = read_path(merge, settings->paths[i], error);
  if (status == 0) {
    restore_settings(merge, json_object_get(json_array_get(merge->shards, 0), "plan"));
    status = conclude(merge, error);
    search_end(&merge->search);
  }
  json_decref(merge->shards);
  json_decref(merge->joined);
  json_decref(merge->problems);
  free(merge);
  return status;
}
