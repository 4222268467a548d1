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

static void add_unmet_requirements(const struct search *search, const json_t *situations, json_t *gaps) {
  const struct settings *settings = search->settings;
  struct words required = {0};
  for (size_t i = 0; i < settings->required.count; i++)
    availability_split(settings->required.items[i], &required);
  for (size_t i = 0; i < required.count; i++)
    if (!is_reached(&search->strategy.pool, situations, required.items[i]))
      json_array_append_new(gaps, json_sprintf("--require %s was not met.", as_utf8(required.items[i])));
  words_free(&required);
}

static void append_remedy(const struct search *search, struct bytes *text) {
  if (search->settings->shards > 1)
    bytes_append_format(text, ".");
  else if (search->is_merged)
    bytes_append_format(text, "; give the shards more time.");
  else if (!search_has_seeds(search))
    bytes_append_format(text, "; widen --seeds.");
  else
    bytes_append_format(text, "; --for %llds would do.",
                        (long long)(strategy_sufficient_budget_ns(&search->strategy) / NS_PER_S));
}

static void add_missed_kinds(const struct search *search, json_t *gaps) {
  const struct strategy *strategy = &search->strategy;
  const unsigned missed = wanted_kinds(search) & turns_kinds(&strategy->pool, pool_is_usable) &
                          ~turns_kinds(&strategy->pool, pool_was_injected);
  struct bytes waiting = {0};
  for (size_t bit = 0; bit < KINDS_MAX; bit++) {
    const unsigned kind = missed & 1u << bit;
    if (kind != 0 && turns_are_used_up(&strategy->turns, kind))
      json_array_append_new(
          gaps, json_sprintf("no fault of the kind %s took effect in a conclusive run (%s).",
                             kinds_text(kind).text, as_utf8(strategy->turns.reasons[bit] ?: "see its runs")));
    else if (kind != 0)
      bytes_append_format(&waiting, "%s%s",
                          waiting.size > 0 ? ", " : "the search ended before it had tested ",
                          kinds_text(kind).text);
  }
  if (waiting.size == 0)
    return;
  append_remedy(search, &waiting);
  json_array_append_new(gaps, document_text((const char *)waiting.data));
  bytes_free(&waiting);
}

static void add_missed_names(const struct search *search, json_t *gaps) {
  const struct fault_pool *pool = &search->strategy.pool;
  struct words names = given_names(search->settings);
  for (size_t i = 0; i < names.count; i++)
    if (pool_select(pool, names.items[i], pool_is_usable).count > 0 &&
        pool_select(pool, names.items[i], pool_was_injected).count == 0)
      json_array_append_new(gaps,
                            json_sprintf("no fault of --nemesis %s took effect.", as_utf8(names.items[i])));
  words_free(&names);
}

json_t *search_gaps(const struct search *search, const json_t *situations) {
  json_t *gaps = json_array();
  add_unmet_requirements(search, situations, gaps);
  if (!strict_allows(&search->settings->strict, "missed-faults")) {
    add_missed_kinds(search, gaps);
    add_missed_names(search, gaps);
  }
  return gaps;
}
