/* namespace.h: implements the operations of docs/reference/specification.md on the tables.
 *
 * A mutation is evaluated against the committed tables plus the overlay of uncommitted changes. It first runs
 * its checks, in the order of the specification, and only then changes rows in the overlay's open batch. A
 * read sees only the committed tables.
 *
 * Mutations execute at most once. The first result for each op id, even an error, is stored as a row in the
 * same batch as the effects, and a retry returns that result. With every operation a client states which of
 * its ids it may still retry. Older results are dropped, and a retry of one of those is refused, never
 * executed again. A client that has been idle for a long time expires: all its rows are dropped and its
 * client number is refused from then on.
 *
 * Deleting a subtree takes one step, whatever its size: its root is unlinked and marked as detached. The same
 * applies to a file with blocks. The detached rows are reclaimed later, a few at a time (namespace_reclaim).
 * A block counts as deleted as soon as its file or an ancestor directory is detached, so an operation on a
 * block id follows the parent pointers from the file to check that they reach the root.
 *
 * An under-store directory is loaded on first access, and is "unloaded" until all its names are in the
 * tables. An operation that needs such a directory sets `unloaded`, changes nothing, and is evaluated again
 * after the load (namespace_load). A mount behaves as if the mount operation had created its whole content in
 * one batch, including the creators and versions.
 *
 * A batch operation is evaluated item by item, and each item sees the changes of the earlier ones. If an item
 * fails, all changes are rolled back from the open batch before any other operation is evaluated. */
#ifndef ASSAY_MASTER_NAMESPACE_NAMESPACE_H
#define ASSAY_MASTER_NAMESPACE_NAMESPACE_H

#include "base/operations/request.h"
#include "master/mounts/under_store.h"
#include "master/namespace/overlay.h"
#include "master/tables/tables.h"

#define VALUE_SIZE_LIMIT (1u << 20) /* max bytes in an inode's value; a batch must fit into one entry */
#define RESERVE_LIMIT 4096          /* max client numbers in one reservation */

/* A mounted directory that must be loaded before an operation can proceed. */
struct unloaded {
  uint64_t inode;      /* 0 if the operation needs no such directory */
  struct text path;    /* path in the namespace; points into the request */
  struct bytes source; /* path in the under-store */
};

struct namespace {
  struct tables *tables;
  struct overlay *overlay;
  struct counters counters; /* including all uncommitted changes */
  int64_t wall_ns;          /* mtime for the inodes that are changed now */
  uint64_t op_id;           /* op id being evaluated; recorded as the creator of new inodes */
  struct bytes scratch;
  uint64_t reclaim_inode;                /* detached directory that is being emptied */
  struct row_key reclaim_at;             /* key of the last edge deleted from reclaim_inode */
  uint32_t expire_next;                  /* next client number to check for expiry */
  struct unloaded unloaded;              /* set by namespace_evaluate() */
  const struct under_store *under_store; /* decides what may be mounted; NULL forbids all mounts */
  struct bytes source;                   /* scratch buffer for under-store paths */
};

void namespace_init(struct namespace *space, struct tables *tables, struct overlay *overlay);
/* Clears the overlay and returns to the committed state. */
void namespace_reset(struct namespace *space);
void namespace_free(struct namespace *space);

struct namespace_outcome {
  enum answer_code status;
  uint64_t creator, version;
  uint32_t first_client;
  uint64_t block;
  uint32_t at; /* index of the item at which a batch failed */
  /* For a batch: an array that the caller provides. It receives one number per item: the creator or version
   * that the item returns, or 0. */
  uint64_t *numbers;
  size_t number_count;
  const char *message; /* human-readable reason for a refusal, or NULL */
  bool detached;       /* the operation detached a subtree for namespace_reclaim() */
  /* The request was refused without effect, and the reply need not wait for a commit. */
  bool stateless;
  bool repeated; /* the operation is a retry, and this is its stored result */
};

/* Evaluates a mutation and puts its effects, if any, into the overlay's open batch. The only input in
 * `outcome` is the `numbers` array.
 *
 * The outcome is invalid if the tables have failed. It is also invalid, and nothing has changed, if
 * space->unloaded names a directory afterwards (load it first) or if the tables are in try mode (see
 * tables_try()) and had a cache miss. */
void namespace_evaluate(struct namespace *space, const struct request *request,
                        struct namespace_outcome *outcome);

/* Buffers for the results of reads: directory entries, blocks, workers and mounts. A zeroed struct is valid
 * and empty. */
struct listing {
  struct list_entry *entries;
  size_t count, capacity;
  struct bytes names; /* the names of the entries, concatenated */
  size_t max_entries; /* max children of a directory that is listed here; 0 means no limit */
  /* Inode and child count of the listed directory if it has more than `max_entries` children; the reply then
   * has no entries. Otherwise `large` is 0. */
  uint64_t large, large_count;
  struct block_entry *blocks;
  size_t block_count, block_capacity;
  uint64_t gone[REPORT_LIMIT];
  struct listed_worker *workers;
  size_t worker_count, worker_capacity;
  struct block_place *places;
  size_t place_count, place_capacity;
  struct listed_mount *mounts;
  size_t mount_capacity;
  struct unloaded unloaded; /* directory to load first; if set, the reply is invalid */
};
void listing_free(struct listing *listing);

/* Answers a read from the committed tables. The reply is invalid if the tables are in try mode and had a
 * cache miss. `reply` points into the tables and into `listing`, and stays valid until the tables change or
 * `listing` is reused. */
void namespace_read(struct tables *tables, const struct request *request, struct reply *reply,
                    struct listing *listing);
/* Adds names of an unloaded directory to the open batch until the batch is full, and sets `*taken` to the
 * number of `entries` consumed. Skips names that already exist, and counts invalid names in `*left_out`.
 * Returns false, without changes, if the directory is already loaded or was deleted. A cache miss in try mode
 * also leaves everything unchanged. */
bool namespace_load(struct namespace *space, uint64_t directory, const struct under_store_entry *entries,
                    size_t count, size_t *taken, size_t *left_out);
/* Marks the directory as loaded. `path` is its path at the time when the load was requested. Returns as
 * namespace_load() does. */
bool namespace_load_end(struct namespace *space, uint64_t directory, struct text path);

/* Adds the next step of reclaiming detached subtrees to the open batch. It reads only the committed tables,
 * so the previous step must be committed. After a cache miss in try mode it does the work that does not need
 * the missing rows. Returns false if there was nothing to do, or if cache misses prevented all progress. */
bool namespace_reclaim(struct namespace *space);

/* Checks the next few clients and expires those that have been idle for too long. After a cache miss in try
 * mode, the next call resumes at the first client whose rows were not cached. */
void namespace_expire(struct namespace *space);

#endif
