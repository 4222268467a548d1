/* row.c: the short form of a search, which lists and the comparison of searches use. */
#include <stdlib.h>
#include <sys/stat.h>

#include "harness/report/search/internal.h"
#include "harness/store/result.h"
#include "harness/store/searches.h"
#include "harness/store/store.h"

/* ---- One row ---- */

static void copy_members(json_t *to, const json_t *from, const char *const *members) {
  for (; *members; members++)
    if (!json_is_null(json_object_get(from, *members)))
      json_object_set(to, *members, json_object_get(from, *members));
}

static json_t *finding_row(const json_t *finding) {
  json_t *row = json_object(), *runs = json_array();
  const json_t *kept = json_object_get(finding, "runs"), *shrunk = json_object_get(finding, "shrunk");
  copy_members(row, finding,
               (const char *const[]){"title", "class", "faults", "place", "preceding", "failure", "known",
                                     "count", "earlier", "seed", nullptr});
  json_object_set_new(row, "shrunk",
                      json_boolean(document_boolean(shrunk, "found", false) &&
                                   !document_boolean(shrunk, "out_of_time", false)));
  /* An older summary has only the example. */
  for (size_t i = 0; i <= json_array_size(kept); i++) {
    const char *run = json_string_value(json_array_get(kept, i) ?: json_object_get(finding, "run")) ?: "";
    if (*run && !document_lists(runs, store_run_name(run)))
      json_array_append_new(runs, json_string(store_run_name(run)));
  }
  json_object_set_new(row, "runs", runs);
  return row;
}

static void set_findings(json_t *row, const json_t *summary) {
  json_t *findings = json_array(), *carried = json_array(), *finding;
  struct bytes titles = {};
  int64_t new_count = 0, known_count = 0;
  size_t i;
  json_array_foreach(json_object_get(summary, "findings"), i, finding) {
    json_array_append_new(findings, finding_row(finding));
    if (document_boolean(finding, "earlier", false))
      json_array_append(carried, json_object_get(finding, "title"));
    if (document_boolean(finding, "known", false))
      known_count += document_integer(finding, "count", 0) > 0;
    else
      bytes_append_format(&titles, "%s%s%s", new_count++ > 0 ? "; " : "",
                          document_string(finding, "title", "?"),
                          document_boolean(finding, "earlier", false) ? ", from an earlier search" : "");
  }
  json_object_set_new(row, "findings", findings);
  json_object_set_new(row, "carried", carried);
  document_set(row, "new", new_count);
  document_set(row, "known", known_count);
  if (new_count > 0)
    json_object_set_new(row, "titles", document_text((const char *)titles.data));
  bytes_free(&titles);
}

/* A search stores its summary as that of an interrupted one until it ends. */
static const char *state_of(const json_t *summary, bool is_running) {
  if (is_running)
    return "running";
  if (document_boolean(summary, "interrupted", false) && !result_is_invalid(summary))
    return "interrupted";
  return result_verdict_name(summary, "failed");
}

static void set_part(json_t *row, const json_t *summary) {
  const long long shard = document_integer(summary, "shard", 0),
                  merged = document_integer(summary, "shards", -1),
                  shards = document_integer(json_object_get(summary, "plan"), "shards", 0);
  if (shards > 1)
    json_object_set_new(row, "part", json_sprintf("shard %lld/%lld", shard, shards));
  else if (merged >= 0)
    json_object_set_new(row, "part", json_sprintf("merge of %lld", merged));
}

static void set_summary(json_t *row, const json_t *summary, bool is_running) {
  const json_t *tested = json_object_get(summary, "tested");
  copy_members(row, summary,
               (const char *const[]){"name", "file", "began", "seconds", "shard", "joined", nullptr});
  copy_members(row, tested, (const char *const[]){"system", "version", nullptr});
  json_object_set_new(row, "state", json_string(state_of(summary, is_running)));
  document_set(row, "runs", document_integer(summary, "seeds", 0));
  if (!is_running)
    json_object_set(row, "sentence", json_object_get(summary, "sentence"));
  set_findings(row, summary);
  json_object_set_new(row, "notes", search_notes(summary));
  json_object_set_new(row, "kinds", search_tested_kinds(summary));
  set_part(row, summary);
}

/* An older summary has no "name" and no "began", but it is named search-NAME-TIME.json or search-NAME.json.
 */
static void set_identity(json_t *row, const char *path) {
  struct stat info = {};
  stat(path, &info);
  json_object_set_new(row, "path", document_text(path));
  const char *file = document_string(row, "file", path);
  const int64_t named_s = searches_time_of_name(file);
  json_t *began = json_object_get(row, "began");
  json_object_set_new(row, "time",
                      json_is_string(began) ? json_incref(began)
                                            : document_time(named_s >= 0 ? named_s : info.st_mtime));
  char *name = searches_test_of_name(file);
  if (!document_string(row, "name", nullptr))
    json_object_set_new(row, "name", document_text(name));
  if (!document_string(row, "system", nullptr))
    json_object_set(row, "system", json_object_get(row, "name"));
  free(name);
}

static json_t *unread_row(const char *path, bool is_running, const struct error *error) {
  const char *state = error->code == ERR_UNSUPPORTED ? "newer" : "damaged", *sentence = error->message;
  struct stat info;
  if (is_running) {
    state = "running";
    sentence = "The search is starting.";
  } else if (stat(path, &info) == 0 && info.st_size == 0) {
    state = "unfinished";
    sentence = "The search was killed before its first run.";
  }
  json_t *row = json_pack("{s:s, s:o}", "state", state, "sentence", document_text(sentence));
  set_identity(row, path);
  return row;
}

json_t *search_row_of(const char *path, const json_t *summary, bool is_running) {
  json_t *row = json_object();
  set_summary(row, summary, is_running);
  set_identity(row, path);
  return row;
}

json_t *search_row(const char *path) {
  static const char *const members[] = {"search",
                                        "verdict",
                                        "sentence",
                                        "interrupted",
                                        "seeds",
                                        "valid",
                                        "invalid",
                                        "seconds",
                                        "findings",
                                        "faults",
                                        "caveats",
                                        "remarks",
                                        "failed_variations",
                                        "name",
                                        "began",
                                        "file",
                                        "tested",
                                        "shard",
                                        "shards",
                                        "plan",
                                        "joined",
                                        nullptr};
  struct error error = {};
  /* The lock comes first, because a search stores its last summary before it releases that. */
  const bool is_running = searches_is_running(path);
  json_t *summary = searches_read(path, members, &error),
         *row = summary ? search_row_of(path, summary, is_running) : unread_row(path, is_running, &error);
  json_decref(summary);
  return row;
}

/* ---- Several rows ---- */

/* Two machines can store searches under one name in the same second, so the shard is part of the key. */
static json_t *key_of(const json_t *row) {
  return json_sprintf("%s\n%s\n%lld", document_string(row, "file", document_string(row, "path", "")),
                      document_string(row, "began", ""), (long long)document_integer(row, "shard", 0));
}

bool searches_are_same(const json_t *one, const json_t *other) {
  json_t *first = key_of(one), *second = key_of(other);
  const bool are_same = json_equal(first, second);
  json_decref(first);
  json_decref(second);
  return are_same;
}

static bool is_original(const json_t *row) {
  return strcmp(basename(document_string(row, "path", "")), basename(document_string(row, "file", ""))) == 0;
}

json_t *searches_without_copies(const json_t *rows) {
  json_t *by_key = json_object(), *kept = json_array(), *row;
  const char *name;
  size_t i;
  json_array_foreach(rows, i, row) {
    json_t *key = key_of(row);
    const json_t *other = json_object_get(by_key, json_string_value(key));
    if (!other || !is_original(other))
      json_object_set(by_key, json_string_value(key), row);
    json_decref(key);
  }
  json_object_foreach(by_key, name, row) json_array_append(kept, row);
  json_decref(by_key);
  return kept;
}

/* The runs of an older release do not name their search, so only those of its findings are recognised. */
static bool has_made(const json_t *search, const json_t *run_row) {
  const char *run = document_string(run_row, "path", ""), *name = store_run_name(run),
             *made_by = document_string(run_row, "search", nullptr);
  char *store = searches_store_of(document_string(search, "path", "")), *expected = path_join(store, name),
       *own_name = searches_name_of(document_string(search, "file", document_string(search, "path", "")));
  bool is_own = made_by && strcmp(made_by, own_name) == 0;
  const json_t *findings = json_object_get(search, "findings");
  for (size_t i = 0; !made_by && i < json_array_size(findings); i++)
    is_own |= document_lists(json_object_get(json_array_get(findings, i), "runs"), name);
  is_own &= strcmp(expected, run) == 0;
  free(own_name);
  free(expected);
  free(store);
  return is_own;
}

const json_t *searches_find_of_run(const json_t *rows, const json_t *run_row) {
  for (size_t i = 0; i < json_array_size(rows); i++)
    if (has_made(json_array_get(rows, i), run_row))
      return json_array_get(rows, i);
  return nullptr;
}
