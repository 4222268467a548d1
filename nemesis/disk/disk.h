/* disk.h: a simulated disk under a node's data directory. It injects I/O faults on request, and loses
 * unsynced data at a power loss.
 *
 *   node ──▶ nodes/n1/data (FUSE) ──▶ kernel ──▶ disk process ──▶ the tree: the real nodes/n1/data
 *                                                     ▲           nodes/n1/hidden: unsynced removals
 *   nemesis ──── set fault, lose power ─── socket ────┘
 *
 * Every write, directory change and truncation is applied to the underlying tree at once. An undo record
 * stays in memory until the change is synced. Reads therefore have no extra cost, and the exit of the disk
 * process loses nothing; only disk_lose_power() does.
 *
 * The fault model follows POSIX:
 *
 *   - Bytes are durable after a successful fsync(), fdatasync() or msync() of their file, or a synchronous
 *     write to their page.
 *     close() and sync_file_range() make nothing durable. sync() and syncfs() need disk_sync_listener().
 *     Directory entries and extended attributes are durable as enum disk_names specifies.
 *   - A file is written back without a sync 30 s after its oldest unsynced change, or once it has more than
 *     32 MiB of overwritten data or more than 8192 unsynced extents. So is a directory change after 30 s, and
 *     the older half of more than 4096.
 *   - At a power loss, the unsynced changes that survive are none, a prefix, or a random subset. Each
 *     512-byte sector survives independently, so a write can be torn inside a block. With
 *     KEEPS_GAPLESS_SUBSET, an append keeps only a prefix and then zeros (file.h). Changes to one
 *     directory survive only in order (names.h). A truncation may be lost too (file.h). A surviving sector
 *     has the data that was last written to it. Data is unsynced until its sync has returned.
 *   - After a failed fsync(), the data that it covered is lost unless it is written again. Only the page
 *     cache still has it, and no later fsync() covers it, because Linux marks such pages clean. Each open
 *     descriptor reports the failure once (descriptor.h). Directory changes are retried by the next fsync()
 *     of their directory.
 *   - A full disk rejects writes that need new space or, like a copy-on-write file system, all writes.
 *     A write into a range that fallocate() has reserved needs no new space. Of the first such write to each
 *     file, the disk may accept a part.
 *
 * A power loss does not undo changes of modes, owners and times. Device files are rejected.
 *
 * A failure of the test machine, such as a lack of space or descriptors, never becomes an error of the node's
 * call. The call waits instead, and disk_check() reports the failure.
 *
 * Only one process may use the disk at a time, so that the kernel's cache is never stale. The disk is
 * remounted after every power loss. */
#ifndef ASSAY_NEMESIS_DISK_H
#define ASSAY_NEMESIS_DISK_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/base.h"

struct disk;
struct node_places;

/* Returns 0 if simulated disks work on this machine, or ERR_UNSUPPORTED with the reason and the fix. */
int disk_supported(struct error *error);

/* When a change of a directory entry or an extended attribute becomes durable. */
enum disk_names {
  NAMES_OF_DIRECTORY, /* Durable after an fsync() of its directory or inode, as POSIX guarantees. */
  /* Durable at the next journal commit, as on ext4. The journal is committed by a sync of any directory, by
   * fsync() of a file with any uncommitted change, and by fdatasync() of a file whose size or allocation has
   * an uncommitted change. */
  NAMES_OF_JOURNAL,
};

/* Mounts a disk over the directory `data`, which is created if needed. Its existing content counts as
 * durable. `hidden` is a scratch directory on the same file system, used until the disk is closed. `name` is
 * the node's name, for messages. Must be called inside a sandbox, which removes the mount when it ends.
 * `places` records the calls for crash points, and may be NULL. */
int disk_open(const char *name, const char *data, const char *hidden, enum disk_names names,
              struct node_places *places, struct disk **disk, struct error *error);
/* Unmounts the disk, even if it is in use. Unsynced data is kept. Accepts NULL. */
void disk_close(struct disk *disk);

/* Stores a socket for sync_filter_install(). In a process with that filter, sync(2) and syncfs(2) make this
 * disk durable. The disk owns the socket. Socket and filter work until the next power loss, corruption or
 * restore. */
int disk_sync_listener(struct disk *disk, int *socket, struct error *error);

/* The calls that change the tree or make it durable. */
enum disk_call {
  CALL_CREATE, /* Creation of a file, a directory or a link. */
  CALL_WRITE,
  CALL_RESIZE, /* ftruncate, fallocate */
  CALL_SYNC,   /* Sync of a file or a directory. */
  CALL_RENAME,
  CALL_REMOVE,
  DISK_CALLS
};
const char *disk_call_name(enum disk_call call); /* Returns a static string such as "create". */

/* A call site: one kind of call on one kind of file. */
struct disk_place {
  enum disk_call call;
  /* Path relative to the data directory, with '*' for each variable part, as in "journal/log-*". A directory
   * has a trailing '/'. A rename uses the new name. */
  char files[80];
};

/* Fails a single call: call number `at` (from 1) at the site `place`, counted from now. If `at` is 0, no call
 * fails. */
struct disk_once {
  uint64_t at;
  struct disk_place place;
  bool anywhere;  /* Select `place` at random from the sites that are being called. */
  int number;     /* The errno that the call returns. */
  int64_t for_ns; /* After the failed call, the disk is full for this long. */
};

/* The faults that a disk injects while this setting is active. */
struct disk_fault {
  double read_error, write_error, sync_error; /* Probability that a call fails with EIO. */
  bool full;                                  /* Calls that need new space fail with ENOSPC. */
  bool full_for_all;                          /* With `full`, overwrites fail too. */
  bool quota; /* With `full`, fail with EDQUOT instead; the file system still reports free space. */
  int64_t sync_delay_ns; /* Extra delay of each fsync. */
  int64_t read_delay_ns; /* Extra delay of each read and listing. Only for a shared store (share/share.h). */
  bool fades;            /* A power loss is imminent: syncs block until the setting changes. */
  bool off;              /* The power is off: callers have been killed, and syncs no longer take effect. */
  bool hangs;            /* All calls block. Only for a shared store. */
  int64_t late_ns;       /* How long the result of a name lookup is cached. Only for a shared store. */
  struct disk_once once;
  uint64_t draw; /* Seed for the error probabilities. */
};

/* Sets the disk's fault. NULL clears it, which also ends a delayed sync at once. */
int disk_set(struct disk *disk, const struct disk_fault *fault, struct error *error);

/* Writes back the changes that are at least `age_ns` old, so 0 makes all data and names durable. */
int disk_write_back(struct disk *disk, int64_t age_ns, struct error *error);

/* Returns an error if the disk has failed. Call it often, and then kill the node and close the disk: after a
 * few seconds the node's calls start to fail. */
int disk_check(struct disk *disk, struct error *error);
/* Returns the name of a call of the node that the underlying file system did not support, or NULL. */
const char *disk_lacking_call(const struct disk *disk);

/* Schedules store these numbers. */
enum disk_keeps {
  KEEPS_NOTHING,
  KEEPS_PREFIX,
  KEEPS_SUBSET,
  KEEPS_GAPLESS_SUBSET /* Like KEEPS_SUBSET, but with NAMES_OF_JOURNAL it leaves no gap in an append. */
};

struct disk_loss {
  enum disk_keeps keeps; /* Which unsynced changes survive. */
  uint64_t draw;         /* Seed for selecting them. */
};

/* Simulates a power loss. No process may be using the disk. On success the disk is mounted again, with the
 * same sync delay as before but no other fault. */
int disk_lose_power(struct disk *disk, const struct disk_loss *loss, struct error *error);

/* Counters since disk_open(). */
struct disk_counters {
  uint64_t bytes_written, bytes_synced;
  uint64_t bytes_dirty; /* Bytes that are currently unsynced. */
  uint64_t bytes_lost;  /* Bytes discarded by power losses. */
  uint64_t names_lost;
  uint64_t writes_torn;  /* Writes of which power losses kept only a part. */
  uint64_t syncs_torn;   /* Files that had such a write while they were being synced. */
  uint64_t bytes_rotten; /* Bytes that were flipped or truncated and have not been restored. */
  uint64_t syncs, syncs_delayed, reads_delayed;
  uint64_t read_errors, write_errors, sync_errors, no_space; /* Numbers of injected errors. */
  uint64_t once; /* Number of calls that a struct disk_once failed. */
  uint64_t held; /* Number of calls that were blocked by a hang. */
  /* Number of FUSE replies that the kernel was allowed to cache for `late_ns`, and that may have become
   * stale. */
  uint64_t kept;
};
int disk_read_counters(struct disk *disk, struct disk_counters *counters, struct error *error);

#define DISK_PLACES_MAX 160

/* The call sites used since disk_open() or the last power loss, in order of first use. */
struct disk_places {
  size_t count;
  struct disk_place places[DISK_PLACES_MAX];
  uint64_t calls[DISK_PLACES_MAX];
};
int disk_read_places(struct disk *disk, struct disk_places *places, struct error *error);

/* disk_counters_sum() returns a + b, and disk_counters_since() returns later - earlier. `bytes_dirty` is a
 * gauge, so disk_counters_since() copies it from `later`. */
struct disk_counters disk_counters_sum(const struct disk_counters *a, const struct disk_counters *b);
struct disk_counters disk_counters_since(const struct disk_counters *earlier,
                                         const struct disk_counters *later);

/* -- Corruption of stored data --------------------------------------------------------------------------- */

#define DISK_ROT_MOST 4096

/* The corruption to inject: a flipped bit, or a truncated file. */
struct disk_rot {
  /* Shell patterns relative to the data directory, separated by spaces. A pattern that matches a directory
   * selects all files below it, so "*" selects every file. */
  const char *pattern;
  /* Minimum size of a target file in bytes, not counting trailing zeros. A file that is empty or all zeros is
   * never a target. */
  size_t least;
  double share; /* The flipped bit is within this leading fraction of the content; 0 means anywhere. */
  bool cut;
  uint64_t draw;
};

struct disk_rotten {
  char path[PATH_MAX]; /* Path relative to the data directory. */
  uint64_t inode;      /* Inode number of the damaged file. */
  bool cut; /* The file was truncated at `offset`. If false, a bit of the byte at `offset` was flipped. */
  uint64_t offset;
  size_t size; /* Number of original bytes saved in `healthy`. */
  unsigned char healthy[DISK_ROT_MOST];
  /* The bytes around the damage. If they change, the node has rewritten that part of the file. */
  uint64_t context_offset;
  size_t context_size;
  unsigned char context[512];
};

/* Corrupts one file. No process may be using the disk; unsynced data is kept. A bit is never flipped in
 * trailing zeros, because that would go unnoticed. Returns ERR_UNAVAILABLE if no file matches. */
int disk_rot(struct disk *disk, const struct disk_rot *rot, struct disk_rotten *rotten, struct error *error);
/* Returns true if disk_rot() would find a file. A process may be using the disk. */
bool disk_can_rot(const struct disk *disk, const struct disk_rot *rot, struct error *error);
/* Undoes the corruption if the file still exists and is still damaged. No process may be using the disk. */
int disk_restore(struct disk *disk, struct disk_rotten *rotten, struct error *error);

/* Returns the pid of the disk's process, for tests. */
pid_t disk_process(const struct disk *disk);

#endif
