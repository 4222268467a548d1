/* cache.h: what the kernel's name cache can return at the weaker levels, beyond an earlier state of a name
 * (docs/reference/posix-model.md#cached-names).
 *
 * All three effects come from rename. It moves a cached entry, however old. It can fail because of two
 * entries of different ages. And it succeeds without asking the server if both entries are one file. Which
 * renames may have moved an entry follows from real time alone, so the cache adds few states to the search.
 */
#ifndef ASSAY_CHECKER_OBJECTS_POSIX_CACHE_H
#define ASSAY_CHECKER_OBJECTS_POSIX_CACHE_H

#include "checker/objects/model.h"

/* An entry that was cached for `name` before the event `until` may have been moved to the name in question.
 */
struct entry_source {
  uint32_t name, until;
};

struct entry_sources {
  struct entry_source *all; /* The first is the name in question */
  uint32_t count, capacity;
};

/* The changes of one object, and what each observer may have found in a cache. */
struct name_cache;

/* The member `relax` of struct object_model. The `slot` of a successful rename becomes the first event within
 * its bound. */
void posix_relax(const struct history *history, struct object_calls *part);

/* Returns NULL if posix_relax() has not marked the calls.  */
struct name_cache *name_cache_new(const struct object_calls *part);
void name_cache_free(struct name_cache *cache); /* Accepts NULL */

/* Returns the sources of one of the names of an observer. They are valid until the next call. */
const struct entry_sources *name_cache_sources(struct name_cache *cache, const struct call *observer,
                                               uint32_t name);

/* Returns true if a file may have been put at the name, or taken from it, while the observer ran. */
bool name_cache_had_file(const struct name_cache *cache, const struct call *observer, uint32_t name);

#endif
