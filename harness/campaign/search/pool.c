#include "harness/campaign/search/pool.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/cluster/nemesis/availability.h"
#include "harness/common/document.h"
#include "harness/judge/kinds.h"
#include "harness/settings/asked.h"

bool pool_is_allowed(const struct pool_fault *entry) {
  return entry->roles.count > 0;
}

bool pool_is_usable(const struct pool_fault *entry) {
  return pool_is_allowed(entry) && !entry->lack;
}

bool pool_is_lacking(const struct pool_fault *entry) {
  return entry->lack != NULL;
}

bool pool_is_named(const struct pool_fault *entry) {
  return entry->named_by != 0;
}

bool pool_was_injected(const struct pool_fault *entry) {
  return entry->count > 0;
}

bool pool_is_missed(const struct pool_fault *entry) {
  return pool_is_usable(entry) && !pool_was_injected(entry);
}

struct pool_subset pool_select(const struct fault_pool *pool, const char *list,
                               bool (*test)(const struct pool_fault *)) {
  const struct fault *listed[FAULTS_MAX];
  struct pool_subset subset = {0};
  size_t count = 0;
  if (list)
    catalogue_select(list, listed, &count, NULL);
  for (size_t i = 0, next = 0; i < pool->count; i++) { /* Both are in the order of the catalogue. */
    const bool is_listed = next < count && listed[next] == pool->faults[i].fault;
    next += is_listed;
    subset.has[i] = (!list || is_listed) && (!test || test(&pool->faults[i]));
    subset.count += subset.has[i];
  }
  return subset;
}

void pool_subset_remove(struct pool_subset *subset, size_t index) {
  subset->count -= subset->has[index];
  subset->has[index] = false;
}

unsigned pool_kinds(const struct fault_pool *pool, const struct pool_subset *subset) {
  unsigned kinds = 0;
  for (size_t i = 0; i < pool->count; i++)
    kinds |= subset->has[i] ? kinds_of_fault(pool->faults[i].fault->description.name) : 0;
  return kinds;
}

static void allow(struct fault_pool *pool, const struct settings *settings, const char *word) {
  const struct pool_subset named = pool_select(pool, word, NULL);
  const char *role = word + strcspn(word, "@");
  for (size_t i = 0; i < pool->count; i++) {
    char name[200];
    snprintf(name, sizeof name, "%s%s", pool->faults[i].fault->description.name, role);
    if (named.has[i] && nemesis_check_roles(settings->cluster.system, (size_t)settings->cluster.nodes,
                                            &(struct nemesis_options){.families = name}, NULL) == 0)
      words_add(&pool->faults[i].roles, "%s", role);
  }
}

/* The faults of `survivable` come early enough unless --nemesis names them. Crash points have their episodes.
 */
static void note_named(struct fault_pool *pool, const struct settings *settings, const char *word,
                       size_t index) {
  const struct text name = text_make(word, strcspn(word, "@"));
  const struct pool_subset usual = pool_select(pool, settings->nemesis_given ? "none" : "survivable", NULL);
  for (size_t i = 0; i < pool->count; i++) {
    const struct fault_description *fault = &pool->faults[i].fault->description;
    if ((text_equal(name, text_of(fault->name)) || text_equal(name, text_of(fault->family))) &&
        !usual.has[i] && !fault_is_crash_point(pool->faults[i].fault))
      pool->faults[i].named_by |= UINT64_C(1) << index % 64;
  }
}

struct pool_subset pool_pending_named(const struct fault_pool *pool) {
  struct pool_subset pending = pool_select(pool, NULL, pool_is_usable);
  uint64_t served = 0;
  for (size_t i = 0; i < pool->count; i++)
    served |= pool_was_injected(&pool->faults[i]) ? pool->faults[i].named_by : 0;
  for (size_t i = 0; i < pool->count; i++)
    if (!(pool->faults[i].named_by & ~served))
      pool_subset_remove(&pending, i);
  return pending;
}

static bool allows_role(const struct pool_fault *entry, const char *role) {
  for (size_t i = 0; i < entry->roles.count; i++)
    if (entry->roles.items[i][0] == '\0' || strcmp(entry->roles.items[i], role) == 0)
      return true;
  return false;
}

/* Allows a crash point for the roles that must survive all faults of which it is made. */
static void derive(struct fault_pool *pool, struct pool_fault *point) {
  const struct pool_subset bases = pool_select(pool, point->fault->made_of, NULL);
  for (size_t i = 0; i < pool->count; i++)
    for (size_t r = 0; bases.has[i] && r < pool->faults[i].roles.count; r++) {
      const char *role = pool->faults[i].roles.items[r];
      bool is_new = !allows_role(point, role);
      for (size_t k = 0; k < pool->count; k++)
        is_new &= !bases.has[k] || allows_role(&pool->faults[k], role);
      if (is_new)
        words_add(&point->roles, "%s", role);
    }
}

/* What the machine lacks takes a survey or a run to find out. */
static void note_system_lacks(struct fault_pool *pool, const struct settings *settings) {
  for (struct pool_fault *entry = pool->faults; entry < pool->faults + pool->count; entry++) {
    struct error why = {0};
    if (pool_is_allowed(entry) && asked_is_ruled_out(settings, entry->fault, &why))
      entry->lack = xstrdup(why.message);
  }
}

static void add_named(struct fault_pool *pool, const struct settings *settings, const char *word,
                      struct words *words) {
  note_named(pool, settings, word, words->count);
  words_add(words, "%s", word);
}

/* Adds the faults for which the description has commands, unless its key `faults` chooses among them. */
static void add_described(struct fault_pool *pool, const struct settings *settings, struct words *words) {
  const struct system_description *system = settings->cluster.system;
  for (size_t i = 0; i < pool->count && !strstr(system->faults ?: "", ACTION); i++)
    if (pool->faults[i].fault->action > 0)
      add_named(pool, settings, pool->faults[i].fault->description.name, words);
  if (system->add_member && !strstr(system->faults ?: "", "members"))
    words_add(words, MEMBER_CHANGES);
}

void fault_pool_init(struct fault_pool *pool, const struct settings *settings) {
  const struct cluster_settings *cluster = &settings->cluster;
  struct words words = {0};
  *pool = (struct fault_pool){0};
  for (const struct fault_description *fault = fault_list(); fault->name; fault++)
    pool->faults[pool->count++].fault = catalogue_find(fault->name);
  if (settings->nemesis_given || settings->schedule || cluster->system->faults) {
    availability_split(settings->nemesis, &words);
    for (size_t i = 0; i < words.count; i++)
      note_named(pool, settings, words.items[i], i);
  } else {
    words_add(&words, "survivable");
    if (cluster->journal.is_shared)
      words_add_all(&words, (const char *const[]){"zookeeper", "store-slow-primary", "store-slow-all", NULL});
    if (!cluster->journal.is_shared && cluster->system->traits.reports_snapshots)
      words_add(&words, "snapshot");
    if (!cluster->journal.is_shared && cluster->system->traits.changes_members)
      words_add(&words, "membership");
    if (cluster->old_master || cluster->old.count > 0)
      words_add(&words, "old-build");
    if (cluster->old.count > 0)
      words_add(&words, UPGRADE);
  }
  if (!settings->nemesis_given && !settings->schedule)
    add_described(pool, settings, &words);
  for (size_t i = 0; i < words.count; i++)
    if (words.count == 1 || !catalogue_is_swarm(words.items[i]))
      allow(pool, settings, words.items[i]);
  /* A master with a shared journal syncs nothing on its own disk. */
  const bool has_idle_disks = cluster->journal.is_shared && !settings->nemesis_given;
  for (size_t i = 0; has_idle_disks && i < pool->count; i++)
    if (pool->faults[i].fault->kind == FAULT_DISK_SLOW)
      words_free(&pool->faults[i].roles);
  bool has_points = !settings->nemesis_given;
  for (size_t i = 0; i < words.count; i++)
    has_points |=
        has_word(" survivable all journal ", text_make(words.items[i], strcspn(words.items[i], "@")));
  for (size_t i = 0; has_points && i < pool->count; i++)
    if (fault_is_crash_point(pool->faults[i].fault))
      derive(pool, &pool->faults[i]);
  words_free(&words);
  note_system_lacks(pool, settings);
}

void fault_pool_free(struct fault_pool *pool) {
  for (size_t i = 0; i < pool->count; i++) {
    words_free(&pool->faults[i].roles);
    free(pool->faults[i].lack);
  }
}

static bool has_role(const struct pool_fault *entry) {
  for (size_t i = 0; i < entry->roles.count; i++)
    if (entry->roles.items[i][0] == '\0')
      return false;
  return entry->roles.count > 0;
}

void pool_append_list(const struct fault_pool *pool, const struct pool_subset *subset, struct bytes *text) {
  const size_t start = text->size;
  for (size_t i = 0; i < pool->count; i++) {
    if (!subset->has[i])
      continue;
    const struct pool_fault *entry = &pool->faults[i];
    const struct fault_description *fault = &entry->fault->description;
    const struct pool_subset family = pool_select(pool, fault->family, NULL);
    bool is_whole = true;
    for (size_t k = 0; k < pool->count; k++)
      is_whole &= !family.has[k] || (subset->has[k] && !has_role(&pool->faults[k]));
    for (size_t k = 0; k < (has_role(entry) ? entry->roles.count : 1); k++)
      bytes_append_format(text, "%s%s%s", text->size > start ? "," : "",
                          is_whole ? fault->family : fault->name,
                          has_role(entry) ? entry->roles.items[k] : "");
    if (is_whole)
      i += family.count - 1;
  }
  if (subset->count == 0)
    bytes_append_format(text, "none");
}

bool pool_note_lack(struct fault_pool *pool, const char *word, const char *reason) {
  const struct pool_subset named = pool_select(pool, word, pool_is_usable);
  for (size_t i = 0; i < pool->count; i++)
    if (named.has[i])
      pool->faults[i].lack = xstrdup(reason);
  return named.count > 0;
}

bool pool_note_lacks(struct fault_pool *pool, const json_t *result) {
  const char *word;
  json_t *value;
  size_t i;
  bool is_new = false;
  json_object_foreach(json_object_get(result, "faults_unavailable"), word, value) {
    is_new |= pool_note_lack(pool, word, json_string_value(value) ?: "");
  }
  json_array_foreach(json_object_get(result, "faults_owed"), i, value) {
    if (!json_object_get(value, "entry"))
      is_new |=
          pool_note_lack(pool, document_string(value, "fault", "none"), document_string(value, "reason", ""));
  }
  return is_new;
}

void pool_count(struct fault_pool *pool, const json_t *result, bool is_valid) {
  for (struct pool_fault *entry = pool->faults; entry < pool->faults + pool->count; entry++) {
    const json_t *row = json_object_get(json_object_get(result, "faults"), entry->fault->description.name);
    const int64_t count = document_integer(row, "installed", 0) - document_integer(row, "no_effect", 0);
    entry->count += count;
    entry->count_if_valid += is_valid ? count : 0;
  }
}

void pool_count_run(struct fault_pool *pool, const json_t *result, bool is_conclusive) {
  for (struct pool_fault *entry = pool->faults; entry < pool->faults + pool->count; entry++) {
    const json_t *row = json_object_get(json_object_get(result, "faults"), entry->fault->description.name);
    if (document_integer(row, "installed", 0) > document_integer(row, "no_effect", 0))
      ++*(is_conclusive ? &entry->conclusive_runs : &entry->doubtful_runs);
  }
}

const char *pool_doubtful_fault(const struct fault_pool *pool) {
  for (const struct pool_fault *entry = pool->faults; entry < pool->faults + pool->count; entry++)
    if (entry->doubtful_runs > 1 && entry->doubtful_runs > entry->conclusive_runs)
      return entry->fault->description.name;
  return NULL;
}
