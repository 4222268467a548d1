/* occurrences.c: follows each finding through the searches of one system.
 *
 * Within a search, a finding covers every violation of its class under more kinds of faults. Across searches
 * that would date a new bug back to an old and fixed one that needed fewer. So a finding that was shrunk
 * joins only its equal, or a known finding that covers it. One that was not shrunk may list faults that it
 * does not need, and joins any finding that covers it. */
#include <stdlib.h>

#include "harness/judge/places/places.h"
#include "harness/judge/verdict/judgement.h"
#include "harness/report/search/internal.h"
#include "harness/store/logs/message.h"

/* A finding in one search */
struct observation {
  const json_t *finding;
  size_t search, number;
  const char *class;
  bool is_known;
  size_t kinds;
  const struct observation *leader;
};

/* ---- The searches ---- */

static int by_time(const void *a, const void *b) {
  const json_t *one = *(json_t *const *)a, *other = *(json_t *const *)b;
  return strcmp(document_string(one, "time", ""), document_string(other, "time", ""))
             ?: strverscmp(document_string(one, "path", ""), document_string(other, "path", ""));
}

static bool has_joined(const json_t *merge, const json_t *shard) {
  const json_t *joined = json_object_get(merge, "joined");
  for (size_t i = 0; i < json_array_size(joined); i++)
    if (json_equal(json_object_get(json_array_get(joined, i), "shard"), json_object_get(shard, "shard")) &&
        searches_are_same(json_array_get(joined, i), shard))
      return true;
  return false;
}

/* A merge can be repeated, as when a shard was missing. The one with more shards counts, or else the last by
 * name. */
static bool replaces(const json_t *merge, const json_t *row) {
  const json_t *own = json_object_get(row, "joined");
  const size_t count = json_array_size(own);
  if (count == 0)
    return json_object_get(row, "shard") && has_joined(merge, row);
  for (size_t i = 0; i < count; i++)
    if (!has_joined(merge, json_array_get(own, i)))
      return false;
  return json_array_size(json_object_get(merge, "joined")) > count || by_time(&merge, &row) > 0;
}

const json_t *occurrences_find_merge(const json_t *rows, const json_t *row) {
  const json_t *found = nullptr;
  for (size_t i = 0; i < json_array_size(rows); i++)
    if (replaces(json_array_get(rows, i), found ?: row))
      found = json_array_get(rows, i);
  return found;
}

/* A merge replaces its shards, whose findings would otherwise count twice. */
static json_t *searches_of(const json_t *rows, const char *system) {
  json_t **chosen = (json_t **)xcalloc(json_array_size(rows) + 1, sizeof *chosen), *searches = json_array(),
         *row;
  size_t count = 0, i;
  json_array_foreach(rows, i, row) {
    if (document_is(row, "system", system) && json_object_get(row, "findings") &&
        !occurrences_find_merge(rows, row))
      chosen[count++] = row;
  }
  qsort((void *)chosen, count, sizeof *chosen, by_time);
  for (i = 0; i < count; i++)
    json_array_append(searches, chosen[i]);
  free((void *)chosen);
  return searches;
}

/* ---- Grouping ---- */

static bool has_kinds_of(const struct observation *observation, const struct observation *leader) {
  const json_t *own = json_object_get(observation->finding, "faults"), *kind;
  size_t i;
  json_array_foreach(json_object_get(leader->finding, "faults"), i, kind) {
    if (!document_lists(own, json_string_value(kind) ?: ""))
      return false;
  }
  return true;
}

static bool has_place_of(const struct observation *observation, const struct observation *leader) {
  const char *failure = document_string(leader->finding, "failure", nullptr);
  const bool has_place = json_object_get(observation->finding, "place") != nullptr;
  if (failure && !document_is(observation->finding, "failure", failure))
    return false;
  if (!json_object_get(leader->finding, "place"))
    return !has_place || leader->is_known;
  return has_place && crashes_are_neighbours(leader->finding, observation->finding);
}

static bool joins(const struct observation *observation, const struct observation *leader) {
  const char *message = class_message(observation->class), *pattern = class_message(leader->class);
  const bool is_same_class = strcmp(observation->class, leader->class) == 0;
  /* Its message identifies a log error under any fault. */
  if (message && pattern)
    return is_same_class ||
           (leader->is_known && !observation->is_known && log_message_matches(pattern, message));
  if (!is_same_class || !has_kinds_of(observation, leader) || !has_place_of(observation, leader))
    return false;
  if (observation->kinds == leader->kinds)
    return true;
  return !observation->is_known &&
         (leader->is_known || !document_boolean(observation->finding, "shrunk", false));
}

/* Known findings lead, and then those with the fewest kinds. */
static int by_precedence(const void *a, const void *b) {
  const struct observation *one = *(struct observation *const *)a, *other = *(struct observation *const *)b;
  return COMPARE(other->is_known, one->is_known) ?: COMPARE(one->kinds, other->kinds) ?: COMPARE(one, other);
}

/* To avoid comparing all pairs, the leaders are listed by their indexes. */
struct leaders {
  json_t *known, *others; /* An array for each class */
  json_t *patterns;       /* The known log errors with a *, which cover other classes too */
};

/* The last leader that fits has the most kinds in common with the observation. */
static const struct observation *find_leader(const struct observation *observations, const json_t *indexes,
                                             const struct observation *observation) {
  for (size_t i = json_array_size(indexes); i-- > 0;) {
    const struct observation *leader = &observations[json_integer_value(json_array_get(indexes, i))];
    if (joins(observation, leader))
      return leader;
  }
  return nullptr;
}

static void add_leader(const struct leaders *leaders, const struct observation *leader, ptrdiff_t index) {
  json_t *by_class = leader->is_known ? leaders->known : leaders->others;
  if (!json_object_get(by_class, leader->class))
    json_object_set_new(by_class, leader->class, json_array());
  json_array_append_new(json_object_get(by_class, leader->class), json_integer(index));
  if (leader->is_known && strchr(leader->class, '*'))
    json_array_append_new(leaders->patterns, json_integer(index));
}

static void choose_leaders(struct observation *observations, size_t count) {
  struct observation **order = (struct observation **)xcalloc(count + 1, sizeof *order);
  const struct leaders leaders = {json_object(), json_object(), json_array()};
  for (size_t i = 0; i < count; i++)
    order[i] = &observations[i];
  qsort((void *)order, count, sizeof *order, by_precedence);
  for (size_t i = 0; i < count; i++) {
    struct observation *observation = order[i];
    const json_t *const lists[] = {json_object_get(leaders.known, observation->class), leaders.patterns,
                                   json_object_get(leaders.others, observation->class)};
    for (size_t list = 0; list < ARRAY_SIZE(lists) && !observation->leader; list++)
      observation->leader = find_leader(observations, lists[list], observation);
    if (!observation->leader) {
      observation->leader = observation;
      add_leader(&leaders, observation, observation - observations);
    }
  }
  json_decref(leaders.patterns);
  json_decref(leaders.others);
  json_decref(leaders.known);
  free((void *)order);
}

static size_t list_observations(const json_t *searches, struct observation **observations) {
  size_t count = 0, capacity = 0, search, i;
  const json_t *row, *finding;
  json_array_foreach(searches, search, row) {
    json_array_foreach(json_object_get(row, "findings"), i, finding) {
      ARRAY_MAKE_ROOM(*observations, count, capacity);
      (*observations)[count++] =
          (struct observation){.finding = finding,
                               .search = search,
                               .number = i + 1,
                               .class = document_string(finding, "class", ""),
                               .is_known = document_boolean(finding, "known", false),
                               .kinds = json_array_size(json_object_get(finding, "faults"))};
    }
  }
  return count;
}

/* ---- Rows ---- */

/* A summary also lists the known findings that did not recur, and those that --continue has carried over. */
static bool has_occurred(const struct observation *observation) {
  return document_integer(observation->finding, "count", 0) > 0 &&
         !document_boolean(observation->finding, "earlier", false);
}

/* Observations must come in the order of their searches. */
static void add_observation(json_t *row, const struct observation *observation, const json_t *search) {
  json_t *occurrences = json_object_get(row, "occurrences");
  json_object_set_new(row, "state", json_string(observation->is_known ? "known" : "new"));
  if (!has_occurred(observation))
    return;
  const json_t *last = json_array_get(occurrences, json_array_size(occurrences) - 1);
  if (document_integer(last, "search", -1) != (int64_t)observation->search)
    document_set(row, "searches", document_integer(row, "searches", 0) + 1);
  json_array_append_new(
      occurrences,
      json_pack("{s:I, s:I, s:O?, s:b, s:O?}", "search", (json_int_t)observation->search, "number",
                (json_int_t)observation->number, "count", json_object_get(observation->finding, "count"),
                "known", observation->is_known, "title", json_object_get(observation->finding, "title")));
  if (!last) {
    json_object_set(row, "first_time", json_object_get(search, "time"));
    json_object_set(row, "first_version", json_object_get(search, "version"));
  }
}

static void add_last_occurrence(json_t *row, const json_t *searches) {
  const json_t *occurrences = json_object_get(row, "occurrences"),
               *last = json_array_get(occurrences, json_array_size(occurrences) - 1);
  const size_t at = (size_t)document_integer(last, "search", 0);
  const json_t *search = json_array_get(searches, at);
  int64_t since = 0;
  assert(last && search);
  for (size_t i = at + 1; i < json_array_size(searches); i++)
    since += !document_is(json_array_get(searches, i), "state", "running") &&
             search_could_show(json_array_get(searches, i), row);
  document_set(row, "searches_since", since);
  json_object_set(row, "time", json_object_get(search, "time"));
  json_object_set(row, "version", json_object_get(search, "version"));
  if (json_object_get(search, "url"))
    json_object_set_new(row, "url",
                        json_sprintf("%s#" FINDING_ANCHOR "%lld", document_string(search, "url", ""),
                                     (long long)document_integer(last, "number", 0)));
}

struct search_occurrences occurrences_of(const json_t *rows, const char *system) {
  struct search_occurrences occurrences = {.searches = searches_of(rows, system), .findings = json_array()};
  struct observation *observations = nullptr;
  const size_t count = list_observations(occurrences.searches, &observations);
  json_t **groups = (json_t **)xcalloc(count + 1, sizeof *groups); /* By the index of the leader */
  choose_leaders(observations, count);
  for (size_t i = 0; i < count; i++) {
    const struct observation *leader = observations[i].leader;
    json_t **group = &groups[leader - observations];
    if (!*group)
      *group = json_pack("{s:s, s:s, s:O*, s:[]}", "system", system, "title",
                         document_string(leader->finding, "title", "?"), "faults",
                         json_object_get(leader->finding, "faults"), "occurrences");
    add_observation(*group, &observations[i], json_array_get(occurrences.searches, observations[i].search));
  }
  for (size_t search = json_array_size(occurrences.searches), end = count; search-- > 0;) {
    size_t begin = end;
    while (begin > 0 && observations[begin - 1].search == search)
      begin--;
    for (size_t i = begin; i < end; i++) {
      json_t *group = groups[observations[i].leader - observations];
      if (!has_occurred(&observations[i]) || json_object_get(group, "searches_since"))
        continue;
      add_last_occurrence(group, occurrences.searches);
      json_array_append(occurrences.findings, group);
    }
    end = begin;
  }
  for (size_t i = 0; i < count; i++)
    json_decref(groups[i]);
  free((void *)groups);
  free(observations);
  return occurrences;
}

void occurrences_free(struct search_occurrences *occurrences) {
  json_decref(occurrences->searches);
  json_decref(occurrences->findings);
}

json_t *searches_finding_rows(const json_t *rows) {
  json_t *all = json_array(), *systems = json_object(), *row;
  size_t i;
  json_array_foreach(rows, i, row) {
    const char *system = document_string(row, "system", "");
    if (json_object_get(systems, system))
      continue;
    json_object_set_new(systems, system, json_true());
    struct search_occurrences occurrences = occurrences_of(rows, system);
    json_array_extend(all, occurrences.findings);
    occurrences_free(&occurrences);
  }
  json_array_foreach(all, i, row) json_object_del(row, "occurrences");
  json_decref(systems);
  return all;
}
