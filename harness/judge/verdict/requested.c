#include "harness/judge/verdict/requested.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/settings/asked.h"

#define FAULTS_LISTED_MAX 3

/* -- Words of a fault list: families, faults and mixes --------------------------------------------------- */

static const char *mix_of(const char *word) {
  const struct fault_mix *mix = fault_mixes();
  while (mix->name && strcmp(mix->name, word) != 0)
    mix++;
  return mix->name ? mix->faults : NULL;
}

static void each_word(const char *list, bool whole, void (*take)(void *context, const char *word),
                      void *context) {
  char *copy = xstrdup(list), *state = NULL;
  for (char *word = strtok_r(copy, ", ", &state); word; word = strtok_r(NULL, ", ", &state)) {
    if (!whole)
      word[strcspn(word, "@")] = '\0'; /* strip the @role suffix */
    const char *mix = whole ? NULL : mix_of(word);
    if (mix)
      each_word(mix, whole, take, context);
    else if (strcmp(word, "none") != 0)
      take(context, word);
  }
  free(copy);
}

/* Calls `take` for every fault, family or mix named in --fault-every. If `whole` is set, each name is passed
 * as written. Otherwise mixes are expanded and @role suffixes are removed. */
static void each_paced(const struct settings *settings, bool whole,
                       void (*take)(void *context, const char *word), void *context) {
  for (size_t i = 0; i < settings->paces.count; i++) {
    char *faults = xstrdup(settings->paces.items[i]);
    *strrchr(faults, '=') = '\0';
    each_word(faults, whole, take, context);
    free(faults);
  }
}

static bool is_anything(const char *word) {
  return strcmp(word, "all") == 0 || strcmp(word, "swarm") == 0;
}

struct match {
  const struct timeline_fault *fault;
  bool found;
};

static void match_word(void *context, const char *word) {
  struct match *match = context;
  match->found = match->found || is_anything(word) || strcmp(match->fault->name, word) == 0 ||
                 strcmp(match->fault->family, word) == 0;
}

static bool covers(const char *word, const struct timeline_fault *fault) {
  struct match match = {.fault = fault};
  each_word(word, false, match_word, &match);
  return match.found;
}

static void note_word(void *context, const char *word) {
  (void)word;
  *(bool *)context = true;
}

void requested_visit(const struct settings *settings, void (*take)(void *context, const char *word),
                     void *context) {
  each_word(settings->nemesis, false, take, context);
  each_paced(settings, false, take, context);
}

bool requested_random_faults(const struct settings *settings) {
  bool requested = false;
  requested_visit(settings, note_word, &requested);
  return requested;
}

bool requested_any_fault(const struct settings *settings) {
  return settings->schedule || requested_random_faults(settings);
}

/* -- Faults that took effect ----------------------------------------------------------------------------- */

size_t requested_count_installed(const struct timeline *timeline, const char *word) {
  size_t count = 0;
  for (size_t i = 0; i < timeline->fault_count; i++)
    count += timeline_fault_counts(&timeline->faults[i]) && covers(word, &timeline->faults[i]);
  return count;
}

/* Returns true if a family's name is a countable noun, as in "2 pauses". The others need the word "fault", as
 * in "2 link faults". */
static bool is_countable(const char *family) {
  return strcmp(family, "partition") == 0 || strcmp(family, "pause") == 0 || strcmp(family, "kill") == 0;
}

/* Returns the text that precedes item `index` in a list of `count` items, as in "a, b and c". */
static const char *separator_before(size_t index, size_t count) {
  if (index == 0)
    return "";
  return index + 1 == count ? " and " : ", ";
}

struct quantity requested_describe(const struct timeline *timeline, bool with_idle) {
  json_t *families = json_object(), *count;
  struct bytes list = {0};
  const char *family;
  size_t index = 0, total = 0;
  for (size_t i = 0; i < timeline->fault_count; i++) {
    family = timeline->faults[i].family;
    if (timeline->faults[i].skipped || (timeline->faults[i].idle && !with_idle))
      continue;
    total++;
    document_set(families, family, document_integer(families, family, 0) + 1);
  }
  json_object_foreach(families, family, count) {
    bytes_append_format(&list, "%s%lld %s%s%s", separator_before(index++, json_object_size(families)),
                        json_integer_value(count), family, is_countable(family) ? "" : " fault",
                        json_integer_value(count) == 1 ? "" : "s");
  }
  struct quantity text = {"no fault"};
  if (list.size > 0 && snprintf(text.text, sizeof text.text, "%s", list.data) >= (int)sizeof text.text)
    snprintf(text.text, sizeof text.text, "%zu faults of %zu families", total, index);
  bytes_free(&list);
  json_decref(families);
  return text;
}

/* -- Faults that did not take effect --------------------------------------------------------------------- */

/* Returns the cause if none of the faults of `word` can be injected, or NULL. */
static const char *unavailable_reason(const struct timeline *timeline, const char *word) {
  const struct fault_description *faults[FAULTS_MAX];
  const size_t count = fault_list_select(word, 0, faults);
  for (size_t i = 0; i < count; i++)
    if (!json_object_get(timeline->unavailable, faults[i]->name))
      return NULL;
  return count > 0 ? document_string(timeline->unavailable, faults[0]->name, NULL) : NULL;
}

const struct timeline_fault *requested_first_missed(const struct timeline *timeline, const char *word) {
  for (size_t i = 0; i < timeline->fault_count; i++)
    if (!timeline_fault_counts(&timeline->faults[i]) && (!word || covers(word, &timeline->faults[i])))
      return &timeline->faults[i];
  return NULL;
}

const char *requested_skip_reason(const struct timeline *timeline, const char *word) {
  const struct timeline_fault *missed = requested_first_missed(timeline, word);
  if (missed)
    return missed->reason;
  const char *cause = word ? unavailable_reason(timeline, word) : NULL;
  if (!cause && timeline->awaited_write)
    return "random faults wait for a successful write, and none came within --time";
  return cause ? cause : "the run ended before it was due";
}

struct timeline_search {
  const struct timeline *timeline;
  json_t *found;
  const struct settings *settings;
};

static void note_missing(void *context, const char *word) {
  const struct timeline_search *search = context;
  if (requested_count_installed(search->timeline, word) == 0)
    json_object_set_new(search->found, word, json_string(requested_skip_reason(search->timeline, word)));
}

json_t *requested_missing(const struct settings *settings, const struct timeline *timeline) {
  struct timeline_search search = {timeline, json_object()};
  requested_visit(settings, note_missing, &search);
  return search.found;
}

json_t *requested_unavailable(const struct settings *settings, const struct timeline *timeline) {
  json_t *missing = requested_missing(settings, timeline), *unavailable = json_object(), *value;
  const char *word, *fallback = settings->cluster.provider_reason;
  json_object_foreach(missing, word, value) {
    const char *reason = unavailable_reason(timeline, word);
    if (reason)
      json_object_set_new(unavailable, word,
                          json_sprintf("%s%s%s", reason, *fallback ? "; namespaces are unavailable: " : "",
                                       as_utf8(fallback)));
  }
  json_decref(missing);
  return unavailable;
}

/* Returns the reason as the nemesis reported it. The timeline's own copy may be truncated. */
static const char *full_reason(const struct timeline_fault *fault) {
  return document_string(fault->event, "reason", fault->reason);
}

/* Returns true if the skipped `fault` counts against the requested name `word`. A skip from the check before
 * the cluster starts records the name that it refuses, and counts only against that name. */
static bool counts_for(const char *word, const struct timeline_fault *fault) {
  const char *requested = document_string(fault->event, "requested", NULL);
  return requested ? strcmp(requested, word) == 0 : covers(word, fault);
}

static void note_lacking(void *context, const char *word) {
  const struct timeline_search *search = context;
  if (requested_count_installed(search->timeline, word) > 0 || asked_is_waived(search->settings, word))
    return;
  for (size_t i = 0; i < json_array_size(search->found); i++)
    if (document_is(json_array_get(search->found, i), "fault", word))
      return;
  for (size_t i = 0; i < search->timeline->fault_count; i++) {
    const struct timeline_fault *fault = &search->timeline->faults[i];
    if (!fault->lacking || fault->schedule_entry != 0 || !counts_for(word, fault))
      continue;
    json_array_append_new(search->found,
                          json_pack("{s:s, s:s}", "fault", word, "reason", full_reason(fault)));
    return;
  }
}

json_t *requested_unmet(const struct settings *settings, const struct timeline *timeline) {
  struct timeline_search search = {timeline, json_array(), settings};
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    if (fault->schedule_entry != 0 && !fault->optional &&
        (fault->skipped || fault->partial || (fault->idle && json_object_get(fault->event, "place"))))
      json_array_append_new(search.found,
                            json_pack("{s:s, s:I, s:s}", "fault", fault->name, "entry",
                                      (json_int_t)fault->schedule_entry, "reason", full_reason(fault)));
  }
  /* A refusal before the start has the name that asked for the fault. */
  for (size_t i = 0; i < timeline->fault_count; i++)
    if (document_string(timeline->faults[i].event, "requested", NULL))
      note_lacking(&search, document_string(timeline->faults[i].event, "requested", NULL));
  /* Only an attempt shows some lacks. A swarm requires none of its faults in particular. */
  if (settings->nemesis_given && !strict_allows(&settings->strict, "unavailable-faults"))
    each_word(catalogue_is_swarm(settings->nemesis) ? "swarm" : settings->nemesis, true, note_lacking,
              &search);
  each_paced(settings, true, note_lacking, &search);
  return search.found;
}

void requested_explain_refusal(const struct settings *settings, const json_t *refused, struct bytes *text) {
  const size_t count = json_array_size(refused);
  const char *fallback = settings->cluster.provider_reason;
  struct bytes names = {0};
  /* A fault that the command line names is better removed from it. */
  struct words given =
      words_of_lists((const char *const[]){settings->nemesis_given ? settings->nemesis : NULL, NULL});
  bytes_append_format(text, "%s cannot be injected:", count == 1 ? "a requested fault" : "requested faults");
  for (size_t i = 0; i < count; i++) {
    const json_t *one = json_array_get(refused, i);
    const char *name = document_string(one, "fault", "?");
    const int entry = (int)document_integer(one, "entry", 0);
    if (entry == 0 && !words_have(&given, name))
      bytes_append_format(&names, "%sfault:%.*s", names.size > 0 ? "," : "", (int)strcspn(name, "@"), name);
    if (i >= FAULTS_LISTED_MAX)
      continue;
    bytes_append_format(text, "\n  %s", name);
    if (entry != 0)
      bytes_append_format(text, " (entry %d of the schedule)", entry);
    bytes_append_format(text, ": %s", document_string(one, "reason", "?"));
  }
  if (count > FAULTS_LISTED_MAX)
    bytes_append_format(text, "\n  and %zu more", count - FAULTS_LISTED_MAX);
  if (fallback[0] != '\0')
    bytes_append_format(text, "\nThe provider is host because namespaces are unavailable: %s", fallback);
  if (names.size > 0 && settings->paces.count == 0)
    bytes_append_format(text, "\nTo test without %s, pass --allow %s", count == 1 ? "it" : "them",
                        (const char *)names.data);
  words_free(&given);
  bytes_free(&names);
}
