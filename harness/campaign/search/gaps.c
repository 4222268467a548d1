/* gaps.c: compares what a search was asked to test with what it can test, and has tested. */
#include <string.h>

#include "harness/campaign/search/internal.h"
#include "harness/cluster/nemesis/availability.h"
#include "harness/cluster/nemesis/survey.h"
#include "harness/common/document.h"
#include "harness/judge/situations/situations.h"
#include "harness/judge/verdict/requested.h"
#include "harness/settings/asked.h"
#include "nemesis/schedule/faults.h"

static bool is_waived(const struct settings *settings, const struct pool_fault *entry) {
  return asked_is_waived(settings, entry->fault->description.family) ||
         asked_is_waived(settings, entry->fault->description.name);
}

/* Returns the kinds with an allowed fault that --allow does not waive. A swarm asks for none. */
static unsigned wanted_kinds(const struct search *search) {
  const struct settings *settings = search->settings;
  const struct fault_pool *pool = &search->strategy.pool;
  unsigned kinds = 0;
  for (const struct pool_fault *entry = pool->faults; entry < pool->faults + pool->count; entry++)
    if (pool_is_allowed(entry) && !fault_is_crash_point(entry->fault) && !is_waived(settings, entry))
      kinds |= kinds_main_of(entry->fault->description.name);
  return settings->nemesis && catalogue_is_swarm(settings->nemesis) ? 0 : kinds;
}

/* Returns the words of --nemesis that must take effect. */
static struct words given_names(const struct settings *settings) {
  struct words words = {0}, names = {0};
  if (settings->nemesis_given && !catalogue_is_swarm(settings->nemesis))
    availability_split(settings->nemesis, &words);
  for (size_t i = 0; i < words.count; i++)
    if (!asked_is_waived(settings, words.items[i]))
      words_add(&names, "%s", words.items[i]);
  words_free(&words);
  return names;
}

/* ---- Faults that cannot be injected ---- */

static void refuse(json_t *refused, const char *name, const char *reason) {
  for (size_t i = 0; i < json_array_size(refused); i++)
    if (document_is(json_array_get(refused, i), "fault", name))
      return;
  json_array_append_new(refused, json_pack("{s:s, s:o}", "fault", name, "reason", document_text(reason)));
}

static void refuse_given_names(const struct search *search, json_t *refused) {
  const struct fault_pool *pool = &search->strategy.pool;
  struct words names = given_names(search->settings);
  for (size_t i = 0; i < names.count; i++) {
    const struct pool_subset lacking = pool_select(pool, names.items[i], pool_is_lacking);
    if (pool_select(pool, names.items[i], pool_is_usable).count > 0 ||
        pool_select(pool, names.items[i], pool_was_injected).count > 0)
      continue;
    for (size_t k = 0; k < pool->count; k++)
      if (lacking.has[k])
        refuse(refused, names.items[i], pool->faults[k].lack);
  }
  words_free(&names);
}

void search_refuse_lacks(struct search *search) {
  const struct fault_pool *pool = &search->strategy.pool;
  if (search->failure || strict_allows(&search->settings->strict, "unavailable-faults"))
    return;
  const unsigned lacking = search->strategy.turns.asked & wanted_kinds(search) &
                           ~turns_kinds(pool, pool_is_usable) & ~turns_kinds(pool, pool_was_injected);
  json_t *refused = json_array();
  refuse_given_names(search, refused);
  const bool names_kinds = json_array_size(refused) == 0;
  for (const struct pool_fault *entry = pool->faults; names_kinds && entry < pool->faults + pool->count;
       entry++)
    if (entry->lack && (kinds_main_of(entry->fault->description.name) & lacking) &&
        !fault_is_crash_point(entry->fault) && !asked_is_ruled_out(search->settings, entry->fault, NULL))
      refuse(refused, entry->fault->description.family, entry->lack);
  if (json_array_size(refused) > 0) {
    requested_explain_refusal(search->settings, refused, &search->refusal);
    search->failure = (const char *)search->refusal.data;
  }
  json_decref(refused);
}

/* Only a run can ask other hosts. If the survey fails, the first run shows why. */
void search_survey(struct search *search) {
  const struct cluster_settings *cluster = &search->settings->cluster;
  struct fault_pool *pool = &search->strategy.pool;
  const struct pool_subset usable = pool_select(pool, NULL, pool_is_usable);
  struct bytes list = {0};
  pool_append_list(pool, &usable, &list);
  const bool is_local = cluster->provider != PROVIDER_SSH && !cluster->system->external;
  json_t *survey =
      usable.count > 0 && is_local ? survey_machine(cluster, (const char *)list.data, NULL) : NULL;
  const char *name;
  json_t *reason;
  json_object_foreach(json_object_get(survey, "faults"), name, reason) {
    if (pool_note_lack(pool, name, json_string_value(reason)) && !fault_is_crash_point(catalogue_find(name)))
      json_object_set(search->unavailable, name, reason);
  }
  json_decref(survey);
  bytes_free(&list);
  search_refuse_lacks(search);
}

/* ---- The end ---- */

static bool is_reached(const struct fault_pool *pool, const json_t *situations, const char *name) {
  if (text_begins(text_of(name), text_of("fault:")))
    return pool_select(pool, name + strlen("fault:"), pool_was_injected).count > 0;
  if (strcmp(name, "all") != 0)
    return document_boolean(situations_find(situations, name), "reached", false);
  for (size_t i = 0; i < json_array_size(situations); i++)
    if (!document_boolean(json_array_get(situations, i), "reached", false) &&
        !document_boolean(json_array_get(situations, i), "outside_all", false))
      return false;
  return pool_select(pool, NULL, pool_is_missed).count == 0;
}

static void append_unmet_requirements(const struct search *search, const json_t *situations,
                                      const char *title, struct bytes *text) {
  const struct settings *settings = search->settings;
  struct words required = {0};
  for (size_t i = 0; i < settings->required.count; i++)
    availability_split(settings->required.items[i], &required);
  for (size_t i = 0; i < required.count; i++)
    if (!is_reached(&search->strategy.pool, situations, required.items[i]))
      bytes_append_format(text, " %s: --require %s was not met.", title, required.items[i]);
  words_free(&required);
}

static void append_missed_kinds(const struct search *search, const char *title, struct bytes *text) {
  const struct strategy *strategy = &search->strategy;
  const unsigned missed = wanted_kinds(search) & turns_kinds(&strategy->pool, pool_is_usable) &
                          ~turns_kinds(&strategy->pool, pool_was_injected);
  struct bytes waiting = {0};
  for (size_t bit = 0; bit < KINDS_MAX; bit++) {
    const unsigned kind = missed & 1u << bit;
    if (kind != 0 && turns_are_used_up(&strategy->turns, kind))
      bytes_append_format(text, " %s: no fault of the kind %s took effect in a conclusive run (%s).", title,
                          kinds_text(kind).text, strategy->turns.reasons[bit] ?: "see its runs");
    else if (kind != 0)
      bytes_append_format(&waiting, "%s%s", waiting.size > 0 ? ", " : "", kinds_text(kind).text);
  }
  if (waiting.size == 0)
    return;
  bytes_append_format(text, " %s: the search ended before it had tested %s", title,
                      (const char *)waiting.data);
  if (search->settings->shards > 1)
    bytes_append_format(text, ".");
  else if (search->is_merged)
    bytes_append_format(text, "; give the shards more time.");
  else if (!search_has_seeds(search))
    bytes_append_format(text, "; widen --seeds.");
  else
    bytes_append_format(text, "; --for %llds would do.",
                        (long long)(strategy_sufficient_budget_ns(strategy) / NS_PER_S));
  bytes_free(&waiting);
}

static void append_missed_names(const struct search *search, const char *title, struct bytes *text) {
  const struct fault_pool *pool = &search->strategy.pool;
  struct words names = given_names(search->settings);
  for (size_t i = 0; i < names.count; i++)
    if (pool_select(pool, names.items[i], pool_is_usable).count > 0 &&
        pool_select(pool, names.items[i], pool_was_injected).count == 0)
      bytes_append_format(text, " %s: no fault of --nemesis %s took effect.", title, names.items[i]);
  words_free(&names);
}

bool search_append_gaps(const struct search *search, const json_t *situations, struct bytes *text) {
  const struct settings *settings = search->settings;
  const char *title = settings->shards > 1 ? "Left to assay merge" : "Inconclusive";
  const size_t start = text->size;
  append_unmet_requirements(search, situations, title, text);
  if (!strict_allows(&settings->strict, "missed-faults")) {
    append_missed_kinds(search, title, text);
    append_missed_names(search, title, text);
  }
  return text->size > start && settings->shards <= 1;
}
