/* entry_list.h: the names of a large directory, in the bytes in which clients get them.
 *
 *   list ─▶ chunk, chunk, chunk, …    each some kilobytes of packed entries, in order of names
 *             ▲              ▲
 *   answers ──┴──────────────┘        share them: a list that goes on changing copies a chunk before it does
 *
 * A list can be made in pieces, changed where names come and go meanwhile, and sent in pieces. However many
 * wait for the same names, they are in memory once. */
#ifndef ASSAY_MASTER_NAMESPACE_ENTRY_LIST_H
#define ASSAY_MASTER_NAMESPACE_ENTRY_LIST_H

#include "base/base.h"
#include "operations/request.h"

/* Appends an entry as a member of a Response (master/rpc/rpc.proto), packed. */
void entry_pack(struct bytes *bytes, struct text name, bool is_file, uint64_t creator);

/* What all lists of one owner take in memory. It outlives the owner for as long as there are lists. */
struct entry_memory {
  size_t bytes;
  size_t users; /* the owner, and lists */
  /* A chunk that is appended to ends there; one with twice as much is split. The owner may change it. */
  size_t chunk_bytes;
};
struct entry_memory *entry_memory_new(void);
void entry_memory_release(struct entry_memory *memory);

struct entry_chunk;

struct entry_list {
  size_t users;
  size_t count; /* entries */
  size_t size;  /* bytes of all of them */
  struct entry_chunk **chunks;
  size_t chunk_count, chunk_capacity;
  struct entry_memory *memory;
  struct entry_list *shared; /* as it is now; NULL: it has changed since */
};

struct entry_list *entry_list_new(struct entry_memory *memory);

/* Appends an entry whose name is behind all others. */
void entry_list_append(struct entry_list *list, const struct list_entry *entry);
/* Adds an entry in its place, instead of one of the same name. */
void entry_list_put(struct entry_list *list, const struct list_entry *entry);
/* Nothing happens when there is no such name. */
void entry_list_remove(struct entry_list *list, struct text name);

/* The list as it is now, which never changes: valid as long as `list` does not change, and beyond that for
 * who keeps it. */
struct entry_list *entry_list_share(struct entry_list *list);
static inline struct entry_list *entry_list_keep(struct entry_list *list) {
  list->users++;
  return list;
}
/* NULL is fine. */
void entry_list_release(struct entry_list *list);

/* The bytes of a chunk, of chunk_count. */
struct text entry_list_chunk(const struct entry_list *list, size_t chunk);
/* All entries, unpacked, to be free()d; the names stay the list's. */
struct list_entry *entry_list_unpack(const struct entry_list *list);

#endif
