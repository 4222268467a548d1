/* earlier.c: adds the summary of another search to this one, for --continue and `assay merge`. */
#include <stdlib.h>
#include <string.h>

#include "harness/campaign/search/identity.h"
#include "harness/campaign/search/internal.h"
#include "harness/judge/situations/situations.h"
#include "harness/store/store.h"

/* ---- Coverage ---- */

static void absorb_faults(struct fault_pool *pool, const json_t *rows) {
  for (struct pool_fault *entry = pool->faults; entry < pool->faults + pool->count; entry++) {
    const json_t *row = situations_find(rows, entry->fault->description.name);
    entry->count += document_integer(row, "count", 0);
    entry->count_if_valid += document_integer(row, "in_valid_runs", 0);
  }
}

static int64_t episode_ns(const json_t *summary, size_t episode, const char *member) {
  const json_t *row = json_object_get(json_object_get(summary, "episodes"), episodes[episode].name);
  const double seconds = document_number(row, member, 0);
  return seconds > 0 && seconds < 1e8 ? (int64_t)(seconds * 1e9) : 0;
}

void search_absorb_coverage(struct search *search, const json_t *summary) {
  const char *name;
  json_t *values, *value;
  size_t i;
  series_absorb(&search->series, summary);
  absorb_faults(&search->strategy.pool, json_object_get(summary, "faults"));
  for (i = 0; i < STRATEGY_EPISODES; i++)
    search->strategy.episodes[i].covered_ns += episode_ns(summary, i, "seconds");
  round_coverage_absorb(&search->strategy.rounds.coverage, json_object_get(summary, "rounds"), true);
  json_object_foreach(json_object_get(summary, "settings"), name, values) {
    json_array_foreach(values, i, value) search_note_setting(search, name, json_incref(value));
  }
  json_array_foreach(json_object_get(summary, "remarks"), i, value) {
    if (json_is_string(value) && !document_lists(search->remarks, json_string_value(value)))
      json_array_append(search->remarks, value);
  }
  for (enum variation variation = 0; variation < VARIATIONS; variation++)
    if (document_lists(json_object_get(summary, "passed_variations"), variation_name(variation)))
      search->strategy.variations[variation] = VARIATION_WORKS;
  search->earlier_runs += document_integer(summary, "earlier_runs", 0);
}

void search_absorb_guidance(struct search *search, const json_t *summary) {
  for (size_t i = 0; i < STRATEGY_EPISODES; i++)
    search->strategy.episodes[i].guide_ns += episode_ns(summary, i, "guide_seconds");
}

/* ---- Findings ---- */

static struct finding finding_of_row(json_t *row) {
  struct finding finding = {.document = json_incref(row),
                            .is_imported = true,
                            .weight = document_integer(row, "count", 1),
                            .shrunk = json_incref(json_object_get(row, "shrunk") ?: json_null()),
                            .key.crash = json_object_get(row, "place") ? row : NULL};
  const json_t *kinds = json_object_get(row, "faults");
  snprintf(finding.key.class.text, sizeof finding.key.class.text, "%s", document_string(row, "class", ""));
  snprintf(finding.key.failure.text, sizeof finding.key.failure.text, "%s",
           document_string(row, "failure", ""));
  for (size_t i = 0; i < json_array_size(kinds); i++)
    finding.key.kinds |= kinds_named(json_string_value(json_array_get(kinds, i)) ?: "");
  return finding;
}

static void absorb_known(struct findings *findings, json_t *row) {
  const char *file = document_string(row, "file", "");
  struct finding *same = findings->first;
  while (same && (strcmp(basename(same->known), basename(file)) != 0 ||
                  !document_is(same->document, "title", document_string(row, "title", ""))))
    same = same->next;
  if (!same) {
    struct finding known = finding_of_row(row);
    known.known = xstrdup(file);
    known.weight = 0;
    known.messages = json_object();
    same = findings_add(findings, known);
  }
  same->weight += document_integer(row, "count", 0);
  json_object_update_missing(same->messages, json_object_get(row, "messages"));
  findings_regroup(findings);
}

void search_absorb_findings(struct search *search, const json_t *summary, bool known) {
  json_t *row;
  size_t i;
  json_array_foreach(json_object_get(summary, "findings"), i, row) {
    if (document_boolean(row, "known", false) != known)
      continue;
    if (known)
      absorb_known(&search->findings, row);
    else
      findings_add(&search->findings, finding_of_row(row));
  }
}

/* ---- Continuing ---- */

/* Each covered place counts as one crash. It then comes after the places that were missed, and before those
 * that this search has covered. The places of findings count as missed. */
static json_t *places_as_guide(const json_t *points) {
  json_t *rows = json_array(), *row;
  size_t i;
  json_array_foreach(json_object_get(points, "places"), i, row) {
    const char *fault = json_object_iter_key(json_object_iter(json_object_get(row, "crashes")));
    if (!fault || json_object_get(row, "avoided"))
      continue;
    json_t *copy = json_copy(row);
    json_object_update_new(copy, json_pack("{s:{s:i}, s:{}}", "crashes", fault, 1, "waits"));
    json_array_append_new(rows, copy);
  }
  return json_pack("{s:o}", "places", rows);
}

static void take_as_guide(struct search *search, const json_t *summary) {
  struct fault_pool *pool = &search->strategy.pool;
  for (size_t i = 0; i < STRATEGY_EPISODES; i++)
    search->strategy.episodes[i].guide_ns += episode_ns(summary, i, "seconds");
  round_coverage_absorb(&search->strategy.rounds.coverage, json_object_get(summary, "rounds"), false);
  for (struct pool_fault *entry = pool->faults; entry < pool->faults + pool->count; entry++)
    entry->was_tested_before =
        document_integer(situations_find(json_object_get(summary, "faults"), entry->fault->description.name),
                         "count", 0) > 0;
  if (document_integer(json_object_get(summary, CRASH_POINTS), "covered", 0) > 0)
    search->guiding_places = places_as_guide(json_object_get(summary, CRASH_POINTS));
}

static void explain_guidance(struct search *search, const json_t *summary, const char *reason,
                             bool has_findings) {
  struct bytes text = {0};
  int64_t count = 0;
  for (size_t i = 0; !has_findings && i < json_array_size(json_object_get(summary, "findings")); i++)
    count += !document_boolean(json_array_get(json_object_get(summary, "findings"), i), "known", false);
  bytes_append_format(&text, "The earlier search only guided this one, because %s", reason);
  if (count > 0)
    bytes_append_format(&text, " It had %s; use assay replay --confirm to check a fix.",
                        quantity_of(count, "new finding").text);
  fprintf(search->series.out, "%s\n", shown((const char *)text.data));
  search->guidance = (char *)text.data;
}

/* Its coverage was a pass only because of those findings. */
static bool has_lost_known(const struct search *search, const json_t *summary) {
  const json_t *row;
  size_t i;
  json_array_foreach(json_object_get(summary, "findings"), i, row) {
    const struct finding *at = search->findings.first;
    while (at && !(at->known && strcmp(basename(at->known), basename(document_string(row, "file", ""))) == 0))
      at = at->next;
    if (!at && document_boolean(row, "known", false) && document_integer(row, "count", 0) > 0)
      return true;
  }
  return false;
}

/* Appends why the coverage of a summary does not count, if so. */
static void append_objection(const struct search *search, const json_t *summary, bool is_same,
                             struct bytes *text) {
  const json_t *tested = json_object_get(summary, "tested"), *doubt = json_object_get(summary, "doubt");
  const char *difference = tested ? identity_difference(tested, search->tested, false) : "an unknown version";
  if (difference)
    bytes_append_format(text, "it tested %s.", difference);
  else if (!is_same)
    bytes_append_format(text, "the description has no `version`.");
  else if (search->settings->shard > 1) /* The merge must count it only once. */
    bytes_append_format(text, "the first shard reports its results.");
  else if (doubt)
    bytes_append_format(text, "it ended with \"%s\"", document_string(doubt, "sentence", ""));
  else if (has_lost_known(search, summary))
    bytes_append_format(text, "one of its findings is no longer marked as known.");
}

int search_continue(struct search *search, const char *path, struct error *error) {
  json_t *summary = searches_read(path, NULL, error), *tested = json_object_get(summary, "tested");
  if (!summary)
    return ERR_BAD_INPUT;
  const bool is_same =
      !identity_difference(tested, search->tested, false) && document_string(tested, "version", NULL);
  struct bytes objection = {0};
  char *text = json_dumps(summary, JSON_SORT_KEYS);
  search->continued = checksum(text, strlen(text));
  free(text);
  append_objection(search, summary, is_same, &objection);
  search_absorb_guidance(search, summary);
  pacing_inherit(&search->strategy.pacing, document_integer(summary, "failover_ms", 0));
  if (is_same && search->settings->shard <= 1)
    search_absorb_findings(search, summary, false);
  for (const struct finding *finding = search->findings.first; finding; finding = finding->next)
    store_hold_run(document_string(finding->document, "run", ""));
  if (objection.size == 0) {
    search_absorb_coverage(search, summary);
    search->earlier_runs +=
        document_integer(summary, "seeds", 0) - document_integer(summary, "inconclusive", 0);
  } else {
    take_as_guide(search, summary);
    explain_guidance(search, summary, (const char *)objection.data, is_same);
  }
  bytes_free(&objection);
  json_decref(summary);
  return 0;
}

const char *search_write_places(struct search *search) {
  if (!search->guiding_places && !search->series.crash_points)
    return NULL;
  if (!search->guiding_places && search->settings->jobs == 1) /* Only then is the summary always current. */
    return search->summary_path;
  json_t *sum = NULL;
  struct error error = {0};
  crash_points_add_up(&sum, search->series.crash_points, true);
  crash_points_add_up(&sum, search->guiding_places, true);
  json_t *document = json_pack("{s:o}", CRASH_POINTS, sum);
  if (search->places_path.size == 0)
    bytes_append_format(&search->places_path, "%s.places", search->summary_path);
  const int status = document_write((const char *)search->places_path.data, document, &error);
  if (status != 0)
    fprintf(stderr, "assay run: warning: %s\n", error.message);
  json_decref(document);
  return status == 0 ? (const char *)search->places_path.data : NULL;
}
