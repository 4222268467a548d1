#include "checker/objects/posix/cache.h"

#include <stdlib.h>

/* Changes that may have taken effect, in invocation order. */
struct timed_changes {
  struct timed_change {
    const struct call *call;
    uint32_t end;   /* The event by which it has had its effect */
    uint32_t reach; /* The latest `end` of this and all earlier changes */
  } * all;
  uint32_t count, capacity;
};

struct name_cache {
  struct timed_changes renames, file_changes;
  uint32_t renamed_count;  /* The number of names that occur in `renames` */
  struct hash_table known; /* Of struct known_sources, because the search tries an observer many times */
};

struct known_sources {
  uint64_t id;
  struct entry_sources sources;
};

/* ---- The changes ---- */

static void add_change(struct timed_changes *changes, const struct call *call, uint32_t end) {
  ARRAY_MAKE_ROOM(changes->all, changes->count, changes->capacity);
  changes->all[changes->count++] = (struct timed_change){call, end, end};
}

static int compare_changes(const void *a, const void *b) {
  const struct timed_change *x = a, *y = b;
  return COMPARE(x->call->invoke, y->call->invoke);
}

/* The setup calls of an explanation are in linearization order. */
static void sort_changes(struct timed_changes *changes) {
  if (changes->count > 1)
    qsort(changes->all, changes->count, sizeof *changes->all, compare_changes);
  for (uint32_t i = 1; i < changes->count; i++)
    if (changes->all[i].reach < changes->all[i - 1].reach)
      changes->all[i].reach = changes->all[i - 1].reach;
}

static uint32_t count_invoked(const struct timed_changes *changes, uint32_t event) {
  return COUNT_WHILE(i, changes->count, changes->all[i].call->invoke < event);
}

/* A rename of unknown outcome can move a file at any later time, but no entry that was cached after it ended.
 */
static struct name_cache *list_changes(const struct object_calls *part, bool follows_files) {
  struct name_cache *cache = xcalloc(1, sizeof *cache);
  struct hash_table names = {0};
  for (const struct call *call = part->calls; call < part->calls + part->count; call++) {
    if (call->operation == NO_OPERATION || call->effect == EFFECT_NONE || call->function == POSIX_MKDIR ||
        call->function == POSIX_RMDIR)
      continue;
    add_change(&cache->file_changes, call, call->complete);
    if (call->function != POSIX_RENAME)
      continue;
    add_change(&cache->renames, call, follows_files ? call->complete : call->posix.end);
    hash_table_add(&names, sizeof(uint64_t), call->posix.name);
    hash_table_add(&names, sizeof(uint64_t), call->posix.target);
  }
  cache->renamed_count = (uint32_t)names.count;
  hash_table_free(&names, sizeof(uint64_t));
  sort_changes(&cache->renames);
  sort_changes(&cache->file_changes);
  return cache;
}

/* ---- Following renames backwards ---- */

static struct entry_source *find_source(const struct entry_sources *sources, uint32_t name) {
  for (uint32_t i = 0; i < sources->count; i++)
    if (sources->all[i].name == name)
      return &sources->all[i];
  return NULL;
}

/* Returns false if that adds nothing. */
static bool add_source(struct entry_sources *sources, uint32_t name, uint32_t until) {
  struct entry_source *source = find_source(sources, name);
  if (source && source->until >= until)
    return false;
  if (!source) {
    ARRAY_MAKE_ROOM(sources->all, sources->count, sources->capacity);
    source = &sources->all[sources->count++];
  }
  *source = (struct entry_source){name, until};
  return true;
}

/* Returns true if no rename that ends by `event` can add anything. This keeps a large bound from being slow.
 */
static bool is_saturated(const struct name_cache *cache, const struct entry_sources *sources,
                         uint32_t event) {
  bool is_full = sources->count == cache->renamed_count;
  for (uint32_t i = 0; i < sources->count && is_full; i++)
    is_full = sources->all[i].until >= event;
  return is_full;
}

/* Follows the renames, other than `call`, from its end back to the event `since`. Concurrent ones can form a
 * chain in any order, so this repeats until nothing changes. */
static struct entry_sources find_sources(const struct name_cache *cache, const struct call *call,
                                         uint32_t name, uint32_t since) {
  const struct timed_change *renames = cache->renames.all;
  struct entry_sources sources = {0};
  for (bool has_grown = add_source(&sources, name, call->posix.end); has_grown;) {
    has_grown = false;
    for (uint32_t i = count_invoked(&cache->renames, call->posix.end);
         i-- > 0 && renames[i].reach >= since && !is_saturated(cache, &sources, renames[i].reach);) {
      const struct timed_change *move = &renames[i];
      const struct entry_source *target = find_source(&sources, move->call->posix.target);
      if (target && move->call != call && move->end >= since && move->call->invoke < target->until)
        has_grown |= add_source(&sources, move->call->posix.name,
                                move->end < target->until ? move->end : target->until);
    }
  }
  return sources;
}

/* ---- Renames that may have done nothing ---- */

static bool share_mount(const struct operation *one, const struct operation *other) {
  return one->node >= 0 && other->node >= 0 ? one->node == other->node : one->process == other->process;
}

/* A cache holds one file under two names only if another mount has renamed that file. */
static bool may_see_one_file(const struct name_cache *cache, const struct history *history,
                             const struct call *call, uint32_t since) {
  const struct timed_change *renames = cache->renames.all;
  const struct entry_sources old = find_sources(cache, call, call->posix.name, since),
                             new = find_sources(cache, call, call->posix.target, since);
  bool have_common = false, is_moved = false;
  for (uint32_t i = 0; i < old.count; i++)
    have_common |= find_source(&new, old.all[i].name) != NULL;
  for (uint32_t i = count_invoked(&cache->renames, call->complete);
       have_common && !is_moved && i-- > 0 && renames[i].reach >= since;) {
    const struct call *other = renames[i].call;
    is_moved = renames[i].end >= since &&
               !share_mount(&history->operations[call->operation], &history->operations[other->operation]) &&
               (find_source(&old, other->posix.name) || find_source(&new, other->posix.name));
  }
  free(old.all);
  free(new.all);
  return is_moved;
}

/* Returns true if the mount of a rename has itself changed the name since any other rename used it. */
static bool has_own_entry(const struct name_cache *cache, const struct history *history,
                          const struct call *call, uint32_t name) {
  const struct timed_change *changes = cache->file_changes.all;
  uint32_t changed = 0, renamed = 0;
  for (uint32_t i = count_invoked(&cache->file_changes, call->complete);
       i-- > 0 && changes[i].reach > changed && changes[i].reach > renamed;) {
    const struct call *other = changes[i].call;
    if (other == call || (other->posix.name != name && other->posix.target != name))
      continue;
    if (other->function == POSIX_RENAME)
      renamed = other->complete > renamed ? other->complete : renamed;
    else if (changed == 0 && other->complete < call->invoke &&
             share_mount(&history->operations[call->operation], &history->operations[other->operation]))
      changed = other->invoke;
  }
  return changed > renamed;
}

/* Returns true if `earlier` completed more than the bound before `call` was invoked. */
static bool is_beyond_bound(const struct history *history, const struct call *earlier,
                            const struct call *call) {
  const int64_t bound_ns = history->conventions.consistency.bound_ns,
                from_ns = history->operations[earlier->operation].complete_time_ns,
                to_ns = history->operations[call->operation].invoke_time_ns;
  return bound_ns > 0 && to_ns > from_ns &&
         (uint64_t)to_ns - (uint64_t)from_ns > (uint64_t)(bound_ns + history->clock.slack_ns);
}

void posix_relax(const struct history *history, struct object_calls *part) {
  assert(part->given == 0);
  struct name_cache *cache = list_changes(part, true);
  uint32_t count, *completed = calls_by_completion(part, &count);
  for (struct call *call = part->calls; call < part->calls + part->count; call++) {
    call->posix.end = history->operations[call->operation].complete_event;
    if (call->function != POSIX_RENAME || call->outcome != OUTCOME_OK)
      continue;
    const uint32_t first = COUNT_WHILE(i, count, is_beyond_bound(history, &part->calls[completed[i]], call));
    call->slot = first < count ? part->calls[completed[first]].complete : call->complete;
    call->is_optional = may_see_one_file(cache, history, call, call->slot) &&
                        !has_own_entry(cache, history, call, call->posix.name) &&
                        !has_own_entry(cache, history, call, call->posix.target);
  }
  free(completed);
  name_cache_free(cache);
}

/* ---- Observers, whose invocation has been moved back by the bound ---- */

struct name_cache *name_cache_new(const struct object_calls *part) {
  return part->count > 0 && part->calls[part->count - 1].posix.end != 0 ? list_changes(part, false) : NULL;
}

void name_cache_free(struct name_cache *cache) {
  if (!cache)
    return;
  for (size_t i = 0; i < hash_table_places(&cache->known); i++) {
    const struct known_sources *known = hash_table_at(&cache->known, sizeof *known, i);
    if (known)
      free(known->sources.all);
  }
  hash_table_free(&cache->known, sizeof(struct known_sources));
  free(cache->renames.all);
  free(cache->file_changes.all);
  free(cache);
}

const struct entry_sources *name_cache_sources(struct name_cache *cache, const struct call *observer,
                                               uint32_t name) {
  assert(observer->effect == EFFECT_NONE);
  struct known_sources *known =
      hash_table_add(&cache->known, sizeof *known, (uint64_t)name << 32 | observer->operation);
  if (known->sources.count == 0)
    known->sources = find_sources(cache, observer, name, observer->invoke);
  return &known->sources;
}

bool name_cache_had_file(const struct name_cache *cache, const struct call *observer, uint32_t name) {
  const struct timed_change *changes = cache->file_changes.all;
  for (uint32_t i = count_invoked(&cache->file_changes, observer->posix.end);
       i-- > 0 && changes[i].reach > observer->invoke;)
    if (changes[i].end > observer->invoke &&
        (changes[i].call->posix.name == name || changes[i].call->posix.target == name))
      return true;
  return false;
}
