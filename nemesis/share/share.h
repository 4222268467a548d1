/* share.h: a store that nodes share. Each node has its own mount, which can be made to fail, slow down, hang
 * or return stale names.
 *
 *   node 1 ──▶ nodes/n1/journal (FUSE) ──▶ kernel ─┐
 *   node 2 ──▶ nodes/n2/journal (FUSE) ──▶ kernel ─┼─▶ the store's process ──▶ one tree, a plain directory
 *   node 3 ──▶ nodes/n3/journal (FUSE) ──▶ kernel ─┘
 *
 * The store is a disk (disk/disk.h) with several mounts. The kernel normally caches nothing, so one node's
 * write or rename is visible to the next call of any other. A "late" mount caches metadata for `late_ns`:
 * missing names, file attributes and directory listings. File contents are never stale, and exclusive
 * creation and link() always go to the tree, so only one node can create a given name.
 *
 * A process that is blocked on a hung store can be killed. */
#ifndef ASSAY_NEMESIS_SHARE_H
#define ASSAY_NEMESIS_SHARE_H

#include "nemesis/disk/disk.h"

#define SHARE_MOUNTS_MAX 9

struct share;

/* Mounts the directory `tree` at each of `places`, creating the directories if needed. `hidden` is a scratch
 * directory on the same file system as the tree, used until the store is closed. Must be called inside a
 * sandbox, which removes the mounts when it ends. Returns ERR_UNSUPPORTED like disk_supported(). */
int share_open(const char *tree, const char *hidden, const char *const *places, size_t count,
               struct share **share, struct error *error);
/* Removes the mounts, even if they are in use, and keeps the tree. Accepts NULL. */
void share_close(struct share *share);

/* Sets the fault of one mount. NULL clears it. Metadata that a late mount has cached stays stale until the
 * time that share_inspect() returns. */
int share_set(struct share *share, size_t mount, const struct disk_fault *fault, struct error *error);
/* Returns one mount's counters since share_open(), and the time_monotonic_ns() at which its last cached
 * metadata expires. */
int share_inspect(struct share *share, size_t mount, struct disk_counters *counters, int64_t *stale_until_ns,
                  struct error *error);
/* Like disk_check(). */
int share_check(struct share *share, struct error *error);

#endif
