#include "harness/report/serve/rows.h"

#include <fnmatch.h>
#include <math.h>
#include <stdlib.h>

#include "harness/common/document.h"
#include "harness/common/live.h"
#include "harness/judge/verdict/reader.h"
#include "harness/report/search/search.h"
#include "harness/report/serve/layout.h"
#include "harness/store/searches.h"
#include "harness/store/store.h"

#define JOBS_MAX_BYTES (64 << 20)
#define PROGRESS_TAIL_BYTES (32 << 10) /* about three minutes of records */

bool row_may_exist(const struct place_entry *entry) {
  return S_ISDIR(entry->info.st_mode) || searches_is_summary_name(entry->name);
}

enum row_kind row_kind_of(const struct place *directory) {
  if (!S_ISDIR(directory->info.st_mode))
    return ROW_SEARCH;
  if (place_has(directory, STORE_SEED_MARK) && !place_has(directory, "test.json"))
    return ROW_SEED;
  for (const char *const *mark = store_run_marks; *mark; mark++)
    if (place_has(directory, *mark))
      return ROW_RUN;
  if (place_has(directory, COMPARISON_FILE))
    return ROW_COMPARISON;
  /* An attempt at one task of a nightly run has its own results.jsonl, but is not a nightly run itself. */
  const bool attempt = fnmatch("*/tasks/[0-9]*/*", directory->path, 0) == 0;
  if (place_has(directory, "tasks.txt") || (place_has(directory, "results.jsonl") && !attempt))
    return ROW_NIGHTLY;
  return ROW_NONE;
}

const char *row_outcome_file(enum row_kind kind) {
  if (kind == ROW_NIGHTLY)
    return "results.jsonl";
  return kind == ROW_COMPARISON ? COMPARISON_FILE : "result.json";
}

/* ---- Members ---- */

static void set_text(json_t *row, const char *member, const char *text) {
  if (text && *text)
    json_object_set_new(row, member, document_text(text));
}

/* Sets a string member from `text` and frees `text`. */
static void set_bytes(json_t *row, const char *member, struct bytes *text) {
  bytes_append_u8(text, 0);
  set_text(row, member, (const char *)text->data);
  bytes_free(text);
}

static void copy_text(json_t *row, const char *member, const json_t *document, const char *from) {
  set_text(row, member, document_string(document, from, NULL));
}

static void copy_number(json_t *row, const char *member, const json_t *document, const char *from) {
  json_t *value = json_object_get(document, from);
  if (json_is_number(value) && json_number_value(value) >= 0 && json_number_value(value) < 1e19)
    json_object_set(row, member, value);
}

/* Returns a count, or 0 if it is out of range, so that sums cannot overflow even with a damaged file. */
static int64_t count_of(const json_t *document, const char *member) {
  const int64_t count = document_integer(document, member, 0);
  return count > 0 && count < INT64_C(1) << 40 ? count : 0;
}

static void set_damaged(json_t *row, const struct error *error) {
  json_object_del(row, "headline");
  set_text(row, "state", "damaged");
  set_text(row, "sentence", error->message);
}

/* Creates a row with its path, URL and time. The time comes from the directory's name if possible, because
 * the modification time changes with its files. */
static json_t *row_begin(const char *path, const struct stat *info) {
  struct bytes url = {0}, text = {0};
  json_t *row = json_object();
  const int64_t named_s = store_time_of_name(basename(path));
  json_object_set_new(row, "time", document_time(named_s >= 0 ? named_s : info->st_mtime));
  bytes_append_shown(&text, path, strlen(path));
  set_bytes(row, "path", &text);
  bytes_append_u8(&url, '/');
  url_append(&url, path);
  bytes_append_u8(&url, '/');
  set_bytes(row, "url", &url);
  return row;
}

json_t *row_unreadable(const struct place *parent, const char *name, const struct stat *info) {
  struct error error;
  error_set_errno(&error, ERR_IO, "its directory cannot be read");
  char *path = path_join(parent->path, name);
  json_t *row = row_begin(path, info);
  set_text(row, "name", place_name(parent));
  set_damaged(row, &error);
  free(path);
  return row;
}

/* Formats an object of counts into one member, such as "3 valid, 2 found". `between` separates each count
 * from its name. */
static void set_counts(json_t *row, const char *member, json_t *counts, const char *between) {
  struct bytes text = {0};
  const char *name;
  json_t *count;
  json_object_foreach(counts, name, count) bytes_append_format(
      &text, "%s%lld%s%s", text.size ? ", " : "", (long long)json_integer_value(count), between, name);
  set_bytes(row, member, &text);
}

static void add_count(json_t *counts, const char *name, int64_t more) {
  document_set(counts, name, document_integer(counts, name, 0) + more);
}

/* ---- Runs ---- */

json_t *run_progress(const struct place *run) {
  return place_records(run, LIVE_RECORD_FILE, PROGRESS_TAIL_BYTES);
}

json_t *run_progress_now(const json_t *progress) {
  json_t *now = json_object();
  const size_t count = json_array_size(progress);
  for (size_t i = count > 2 ? count - 2 : 0; i < count; i++)
    json_object_update(now, json_array_get(progress, i));
  return now;
}

static void set_faults(json_t *row, const json_t *result) {
  json_t *families = json_object(), *names = json_array(), *fault;
  const char *name;
  int64_t all = 0;
  json_object_foreach(json_object_get(result, "faults"), name, fault) {
    const char *family = document_string(fault, "family", name);
    const int64_t installed = count_of(fault, "installed");
    if (installed == 0)
      continue;
    if (!json_object_get(families, family) && strcmp(family, name) != 0)
      json_array_append_new(names, json_string(family));
    json_array_append_new(names, json_string(name));
    add_count(families, family, installed);
    all += installed;
  }
  document_set(row, "faults", all);
  json_object_set_new(row, "fault_names", names);
  set_counts(row, "fault_families", families, " × ");
  json_decref(families);
}

/* Lists the notes that weaken a pass. */
static void set_notes(json_t *row, const json_t *result) {
  json_t *caveats = json_array();
  caveats_add_up(caveats, result);
  json_object_set_new(row, "notes", caveats_weakening(caveats));
  json_decref(caveats);
}

static void set_result(json_t *row, const json_t *result) {
  const double seconds = document_number(result, "seconds", 0);
  copy_text(row, "sentence", result, "sentence");
  copy_text(row, "headline", result, "sentence");
  copy_text(row, "anomaly", result, "anomaly");
  copy_text(row, "story", json_object_get(result, "story"), "sentence");
  copy_text(row, "system", result, "system");
  copy_number(row, "operations", result, "operations");
  if (seconds > 1e-3 && seconds < 1e9) {
    copy_number(row, "seconds", result, "seconds");
    document_set(row, "rate", llround((double)count_of(result, "operations") / seconds));
  }
  set_faults(row, result);
  set_notes(row, result);
}

static void set_progress(json_t *row, const struct place *run) {
  json_t *progress = run_progress(run), *now = run_progress_now(progress);
  if (json_object_get(now, "ok")) {
    document_set(row, "operations", count_of(now, "ok") + count_of(now, "fail") + count_of(now, "info"));
    json_object_set_new(row, "seconds", json_real((double)document_integer(now, "elapsed_ns", 0) / 1e9));
    copy_number(row, "rate", now, "rate");
  }
  json_decref(now);
  json_decref(progress);
}

/* Sets "name" to the TEST component of the path STORE/TEST/TIME. */
static void set_name_of_parent(json_t *row, const struct place *run) {
  const char *end = strrchr(run->path, '/'),
             *before = end ? memrchr(run->path, '/', (size_t)(end - run->path)) : NULL;
  struct bytes name = {0};
  if (before)
    bytes_append_shown(&name, before + 1, (size_t)(end - before - 1));
  set_bytes(row, "name", &name);
}

static void read_run(json_t *row, const struct place *run, char *directory, bool *changing) {
  struct error no_test = {0}, no_result = {0};
  json_t *test = place_document(run, "test.json", &no_test);
  /* Test the lock before reading the result, because a run writes its result before it unlocks. Skip the test
   * until test.json exists, because `assay run` may be just about to take the lock. */
  *changing = test && store_run_is_running(directory);
  json_t *result = place_document(run, "result.json", &no_result);
  const char *system = document_string(test, "system", "assay"), *slash = strrchr(system, '/');
  const struct store_run stored = {.directory = directory,
                                   .parameters = test,
                                   .result = result,
                                   .has_result = result || no_result.code == ERR_CORRUPT};
  const char *damage = store_run_damage(&stored);
  if (store_time_of_name(place_name(run)) < 0)
    copy_text(row, "time", test, "began");
  set_name_of_parent(row, run);
  copy_text(row, "name", test, "name");
  if (test)
    set_text(row, "system", slash && slash[1] ? slash + 1 : system);
  static const char *const texts[] = {"workload", "nemesis", "bug", "search"};
  for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
    copy_text(row, texts[i], test, texts[i]);
  copy_text(row, "commit", json_object_get(test, "versions"), "commit");
  copy_text(row, "version", json_object_get(test, "versions"), "system");
  copy_number(row, "nodes", test, "nodes");
  copy_number(row, "seed", test, "seed");
  if (result) {
    set_text(row, "state", store_run_state(&stored));
    set_result(row, result);
  } else {
    set_text(row, "state", *changing ? "running" : "unfinished");
    set_progress(row, run);
  }
  if (damage && result)
    error_set(&no_result, ERR_CORRUPT, "result.json has no verdict");
  if (damage)
    set_damaged(row, test ? &no_result : &no_test);
  else if (!result && !*changing)
    set_text(row, "sentence", "The harness was killed before it reached a verdict.");
  document_set(row, "bytes", directory_size(directory));
  json_decref(test);
  json_decref(result);
}

/* -- Nightly runs ---------------------------------------------------------------------------------------- */

json_t *nightly_jobs(const struct place *night) {
  return place_records(night, row_outcome_file(ROW_NIGHTLY), JOBS_MAX_BYTES);
}

bool job_is_green(const json_t *job) {
  const char *verdict = result_verdict_name(job, "");
  return strcmp(verdict, "valid") == 0 || strcmp(verdict, "found") == 0 || strcmp(verdict, "skipped") == 0;
}

/* Returns the overall verdict of a nightly run, with the same precedence as its exit codes
 * (docs/master/nightly.md). */
static const char *nightly_verdict(const json_t *night, const json_t *counts) {
  if (json_object_get(counts, "invalid"))
    return "invalid";
  if (json_object_get(counts, "failed") || json_object_get(counts, "missed") ||
      json_object_get(night, "trouble"))
    return "failed";
  if (document_boolean(night, "interrupted", false))
    return "interrupted";
  const bool green = json_object_get(counts, "valid") || json_object_get(counts, "found");
  const bool gap = document_boolean(night, "strict", false) && json_object_get(counts, "skipped");
  return !green || gap || json_object_get(counts, "vacuous") || json_object_get(counts, "unknown") ? "unknown"
                                                                                                   : "valid";
}

static void read_nightly(json_t *row, const struct place *place, const char *directory, bool *changing) {
  struct error error = {0};
  *changing = store_run_is_running(directory);
  json_t *night = place_document(place, "night.json", &error), *jobs = nightly_jobs(place),
         *counts = json_object(), *job;
  int64_t red = 0;
  double seconds = 0;
  size_t i;
  json_array_foreach(jobs, i, job) {
    add_count(counts, result_verdict_name(job, "failed"), 1);
    red += !job_is_green(job);
    seconds += fmin(fmax(document_number(job, "seconds", 0), 0), 1e6);
  }
  set_text(row, "name", place_name(place));
  copy_text(row, "time", night, "began");
  copy_text(row, "commit", night, "commit");
  copy_text(row, "sentence", night, "trouble");
  if (*changing)
    set_text(row, "state", "running");
  else
    set_text(row, "state", night ? nightly_verdict(night, counts) : "unfinished");
  if (error.code == ERR_CORRUPT && !*changing)
    set_damaged(row, &error);
  document_set(row, "cells", json_array_size(jobs));
  document_set(row, "not_green", red);
  set_counts(row, "verdicts", counts, " ");
  json_object_set_new(row, "seconds", json_real(seconds));
  json_decref(counts);
  json_decref(jobs);
  json_decref(night);
}

/* ---- Comparisons, and seeds of the simulator ---- */

static void read_comparison(json_t *row, const struct place *place) {
  struct error error = {0};
  struct bytes designs = {0};
  json_t *comparison = place_document(place, COMPARISON_FILE, &error), *design;
  size_t i;
  json_array_foreach(json_object_get(comparison, "designs"), i, design) {
    const bool broke = document_integer(design, "violations", 0) > 0 || result_verdict(design) == RUN_INVALID;
    bytes_append_format(&designs, "%s%s %s", i > 0 ? ", " : "", document_string(design, "title", "?"),
                        broke ? "broke" : "held");
  }
  set_bytes(row, "designs", &designs);
  copy_text(row, "time", comparison, "began");
  copy_text(row, "seeds", comparison, "seeds");
  copy_text(row, "nemesis", comparison, "nemesis");
  set_text(row, "state", document_boolean(comparison, "expected", false) ? "expected" : "unexpected");
  if (!comparison)
    set_damaged(row, &error);
  json_decref(comparison);
}

static void read_seed(json_t *row, const struct place *place) {
  struct error error = {0};
  json_t *result = place_document(place, "result.json", &error);
  set_text(row, "name", place_name(place));
  set_text(row, "state", result ? result_verdict_name(result, "invalid") : "unfinished");
  copy_text(row, "kind", result, "kind");
  copy_text(row, "bug", result, "bug");
  copy_text(row, "sentence", result, "text");
  copy_number(row, "seed", result, "seed");
  copy_number(row, "operations", result, "operations");
  copy_number(row, "faults", result, "plan_faults");
  if (error.code == ERR_CORRUPT)
    set_damaged(row, &error);
  json_decref(result);
}

/* ---- Searches ---- */

/* The URL of a search is that of the page which it writes. */
static void read_search(json_t *row, const struct place *summary, const char *on_disk, bool *changing) {
  struct bytes url = {0};
  char *page = searches_path_with(summary->path, ".html");
  json_t *search = search_row(on_disk);
  json_object_del(search, "path");
  json_object_update_new(row, search);
  bytes_append_u8(&url, '/');
  url_append(&url, page);
  set_bytes(row, "url", &url);
  *changing = document_is(row, "state", "running");
  free(page);
}

json_t *row_read(const struct place *directory, enum row_kind kind, bool *changing) {
  json_t *row = row_begin(directory->path, &directory->info);
  char *on_disk = place_on_disk(directory);
  *changing = false;
  if (kind == ROW_RUN)
    read_run(row, directory, on_disk, changing);
  else if (kind == ROW_SEARCH)
    read_search(row, directory, on_disk, changing);
  else if (kind == ROW_NIGHTLY)
    read_nightly(row, directory, on_disk, changing);
  else if (kind == ROW_COMPARISON)
    read_comparison(row, directory);
  else if (kind == ROW_SEED)
    read_seed(row, directory);
  if (*changing)
    json_object_set_new(row, "changing", json_true());
  free(on_disk);
  return row;
}
