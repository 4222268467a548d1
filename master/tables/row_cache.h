/* row_cache.h: rows in memory, found by key or by group; no knowledge of stores or writing.
 *
 *   buckets ─▶ row ─▶ row          a hash of all rows by (table, key); it grows to a size given at first
 *               │
 *               ▼ leaf
 *   groups ─▶ group: fresh [ row row ]  leaves [ row row row ] [ row row ] …     rows of one directory, or of
 *                    in no order        in key order                             one client
 *
 * Rows come in fresh, and are put in order when somebody asks for it, some at a time: a directory may have
 * millions, and the loop must not stand still for them.
 *
 * A group that is `complete` has every row of its prefix in memory: what is not in it does not exist, and a
 * listing needs no store. A tombstone (content.deleted) says that a row does not exist.
 *
 * Rows are dirty while they are newer than the store (tables.c keeps the list), frozen while they are being
 * written, and clean afterwards. The state is not stored in the row: its generation, compared with the
 * cache's, tells it, so that freezing all dirty rows costs nothing. Clean rows are evicted by a clock hand
 * over the buckets.
 *
 * A pin keeps in memory whatever is used, comes in or is written while it lasts: rows and groups are stamped
 * with the epoch in which that happened last, a pin begins a new one, and what has the stamp of the oldest
 * pin's epoch or a later one is not evicted. So a pin costs nothing for each row that it holds. */
#ifndef ASSAY_MASTER_TABLES_ROW_CACHE_H
#define ASSAY_MASTER_TABLES_ROW_CACHE_H

#include "master/limits.h"
#include "master/tables/store.h"
#include "operations/request.h"

/* Some rows of a group. */
struct leaf {
  struct group *group;
  struct cached_row **rows;
  uint32_t count, capacity;
};

struct group {
  struct group *next; /* in its bucket */
  uint64_t prefix;
  uint8_t table;
  bool complete, referenced;
  uint32_t stamp; /* the epoch in which it was used last */
  bool large;     /* too large to be completed from the store */
  uint8_t misses; /* lookups that had to go to the store because it is not complete */
  struct leaf fresh;
  struct leaf **leaves; /* none is empty */
  uint32_t leaf_count, leaf_capacity;
};

/* A place in the order of a group's rows. */
struct group_place {
  uint32_t leaf, row;
};

struct cached_row {
  struct cached_row *next; /* in its bucket */
  struct leaf *leaf;       /* NULL: of no group */
  uint32_t hash;
  uint32_t slot;       /* in the leaf, while that is fresh */
  uint32_t dirty_slot; /* in the list of dirty rows */
  uint32_t capacity;   /* bytes for key and value */
  uint32_t generation;
  uint32_t stamp;  /* the epoch in which it was used, changed or written last */
  bool unstored;   /* while dirty: the store has no row of this key */
  bool referenced; /* since the hand last passed */
  bool detached;   /* replaced or removed while frozen: only the writer still knows it */
  struct store_row content;
};

struct pin {
  struct pin *previous, *next; /* older, newer */
  uint32_t epoch;
};

struct row_cache {
  const struct master_limits
      *limits; /* those of production, unless its owner sets others while it is empty */
  struct cached_row **buckets;
  struct group **groups;
  size_t mask, group_mask;
  size_t full_mask; /* what the mask grows to */
  size_t count;     /* rows */
  size_t hand, group_hand;
  size_t memory; /* bytes of all rows and groups */
  uint32_t generation;
  uint32_t epoch;
  struct pin *oldest_pin, *newest_pin; /* not owned */
  bool frozen;                         /* rows of the generation before this one are being written */
  /* A hand that went all around and left too much will find nothing before rows are clean or new. */
  struct {
    bool in_vain, frozen;
    uint32_t generation;
    uint32_t oldest_pin; /* its epoch: another pin may come to lie where this one was */
    uint64_t inserted;
  } round;
  uint64_t inserted; /* rows, ever */
  uint64_t evicted;  /* … */
};

/* Begins small; grows to a size for about `expected_bytes` of rows. */
void row_cache_init(struct row_cache *cache, size_t expected_bytes);
/* Frees every row and group; the cache stays usable. */
void row_cache_clear(struct row_cache *cache);
void row_cache_free(struct row_cache *cache);

static inline bool row_is_dirty(const struct row_cache *cache, const struct cached_row *row) {
  return row->generation == cache->generation;
}
static inline bool row_is_frozen(const struct row_cache *cache, const struct cached_row *row) {
  return cache->frozen && row->generation == cache->generation - 1;
}
/* Whether what has that stamp must stay. */
static inline bool stamp_is_pinned(const struct row_cache *cache, uint32_t stamp) {
  return cache->oldest_pin && (int32_t)(stamp - cache->oldest_pin->epoch) >= 0;
}
static inline size_t row_memory(const struct cached_row *row) {
  return sizeof *row + row->capacity;
}
static inline struct text row_key_of(const struct cached_row *row) {
  return text_make(row->content.bytes, row->content.key_size);
}
static inline struct text row_value_of(const struct cached_row *row) {
  return text_make(row->content.bytes + row->content.key_size, row->content.value_size);
}

uint32_t row_hash(enum table table, struct text key);
/* What a row_cache_find of that hash will look at first, and then: both go ahead without waiting for it. */
static inline void row_cache_prefetch(const struct row_cache *cache, uint32_t hash) {
  __builtin_prefetch(&cache->buckets[hash & cache->mask]);
}
static inline void row_cache_prefetch_row(const struct row_cache *cache, uint32_t hash) {
  __builtin_prefetch(cache->buckets[hash & cache->mask]);
}
struct cached_row *row_cache_find(const struct row_cache *cache, enum table table, struct text key,
                                  uint32_t hash);
/* Adds a clean row of a key that is not there. */
struct cached_row *row_cache_insert(struct row_cache *cache, enum table table, struct text key, uint32_t hash,
                                    struct text value, bool deleted);
/* Puts a new row of the same key in the place of `old`, with a new value. `old` is no longer found and is the
 * caller's to free. */
struct cached_row *row_cache_replace(struct row_cache *cache, struct cached_row *old, struct text value,
                                     bool deleted);
/* The row is no longer found, and is the caller's to free. */
void row_cache_remove(struct row_cache *cache, struct cached_row *row);

/* Begins: what was used since the last pin began is held too. The pin is the caller's, in no cache before. */
void row_cache_pin(struct row_cache *cache, struct pin *pin);
void row_cache_unpin(struct row_cache *cache, struct pin *pin);

/* Bytes at the front of a key that name its group; 0: the table's rows are not grouped. */
size_t group_prefix_size(enum table table);
uint64_t group_prefix(enum table table, const void *key);
/* The group of that prefix, made when it is missing and `make` is given; else NULL. */
struct group *row_cache_group(struct row_cache *cache, enum table table, uint64_t prefix, bool make);
/* Frees the group if nothing is in it and it is not pinned. */
void row_cache_drop_group(struct row_cache *cache, struct group *group);
/* Brings up to `most` fresh rows of a group into key order; false when others are left. */
bool group_settle(struct row_cache *cache, struct group *group, uint32_t most);
/* Where the first row is whose key is `key` or greater, of those in order. */
struct group_place group_find(const struct group *group, struct text key);
/* The row at the place, and goes on to the next; NULL behind the last one. */
struct cached_row *group_next(const struct group *group, struct group_place *place);
/* Bytes that the group takes beside its rows. */
size_t group_memory(const struct group *group);

/* Evicts clean rows that are not pinned and were not used lately until `bytes` are free, or enough was looked
 * at for once. Rows of a complete group in use are spared until the hand over the groups has passed that
 * group. */
void row_cache_evict(struct row_cache *cache, size_t bytes);

#endif
