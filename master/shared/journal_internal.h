/* journal_internal.h: declarations shared by the source files of the shared journal.
 *
 *   journal.c      roles, appending and applying entries, leadership confirmation, sequencing
 *   checkpoint.c   restoring from checkpoints, writing them, and garbage collection
 *   logs.c         stores entries in append-only log files; used by all fences except slots
 *   slots.c        stores each write in a file of its own
 *
 * At most one request to the store or the state machine is in flight. Its callback first calls
 * journal_end_request(), which discards the result if the role has changed in the meantime. */
#ifndef ASSAY_MASTER_SHARED_JOURNAL_INTERNAL_H
#define ASSAY_MASTER_SHARED_JOURNAL_INTERNAL_H

#include "master/shared/log_names.h"
#include "master/shared/records.h"
#include "master/shared/shared_store.h"

#define CHECKPOINTS "checkpoints"
#define READ_SIZE (1u << 20) /* bytes read for the head of a checkpoint */

struct group_entry {
  uint64_t index;
  size_t offset, size; /* location of the entry's data in the group's records */
  void *token;         /* token passed to append(), or NULL once dropped */
};

/* A group of entries that are written together. */
struct entry_group {
  struct bytes records;
  struct group_entry *entries;
  size_t count, capacity;
  size_t applied; /* number of entries already passed to the state machine */
};

struct waiting_confirm {
  void (*done)(void *context, int status, uint64_t read_index);
  void *context;
};

struct shared_journal;

/* The storage layout of the log, which depends on the fence. Each operation is asynchronous and finishes by
 * calling the function named in its comment. */
struct log_layout {
  const char *const *directories; /* NULL-terminated list of the directories to create at startup */
  /* Applies the stored entries from next_index on. Once elected, also reads the log that is still being
   * written. Finishes with journal_read(). */
  void (*read)(struct shared_journal *journal);
  /* Takes over as primary after all entries were read. Finishes with journal_lead() or journal_yield(). */
  void (*take_over)(struct shared_journal *journal);
  /* Writes the group `writing`, which may be empty. Finishes with journal_written(). */
  void (*write)(struct shared_journal *journal);
  /* Checks for a newer primary. Finishes with journal_looked(). */
  void (*look)(struct shared_journal *journal);
  /* Runs when the primary has nothing to write. Finishes with journal_rested(). */
  void (*rest)(struct shared_journal *journal);
  /* Deletes the entries that the checkpoint `kept` covers. Finishes with journal_collected(). */
  void (*collect)(struct shared_journal *journal);
  /* Closes the resources of the current role. This one is synchronous. */
  void (*leave)(struct shared_journal *journal);
};
extern const struct log_layout logs_layout, slots_layout;

struct reading {
  struct log_place place;
  uint64_t offset; /* file offset just after the data in `bytes` */
  struct bytes bytes;
  bool at_end;
};

struct logs {
  struct shared_file *file; /* the log file being written */
  char name[LOG_NAME_SIZE];
  uint64_t start, offset;
  int64_t written_ns;
  uint64_t quiet_from;  /* next_index at the start of the quiet period, or 0 before it */
  bool is_quiet;        /* the quiet period has passed */
  uint64_t marked_term; /* last term for which this node wrote a marker file */
};

struct slots {
  uint64_t next; /* number of the next slot to read or write, starting at 0 */
  /* One more than the number of the last slot that a read reported as missing and a write then found to
   * exist, or 0 if that has not happened. */
  uint64_t taken;
  uint64_t collected; /* number of blocks known to be retired */
  struct bytes mark;  /* the term record that starts the slot being written */
};

/* The head of a checkpoint file. */
struct checkpoint_head {
  uint64_t index, term; /* index and term of the last entry that it covers */
  uint64_t slot;        /* first slot that it does not cover; FENCE_SLOTS only */
  struct snapshot_file *files;
  size_t file_count;
};

/* A checkpoint that is being written or restored. */
struct checkpoint_work {
  struct checkpoint_head head;
  bool owns_files;
  char name[24], new_name[32];
  size_t head_size;
  struct snapshot_range missing; /* the part still to be restored or copied */
  struct snapshot *snapshot;
  struct shared_file *file;
  uint64_t written;
  struct bytes buffer;
};

struct shared_journal {
  struct journal interface;
  struct shared_journal_options options;
  const struct world *world;
  const struct state_machine *state;
  const struct log_layout *layout;
  struct election *election;
  struct timer *election_timer, *work_timer;
  bool turn_deferred;

  /* The single request in flight. */
  bool has_request;
  /* `activity` counts role changes; a result is stale if it differs from `request_activity` */
  uint64_t activity, request_activity;
  int64_t request_ns; /* start of the pending store request; INT64_MAX for a state machine request */
  size_t opened;      /* number of the layout's directories known to exist */
  bool is_restored, failed, is_closing;
  /* `is_waiting` is true while the work timer runs, and `is_due` once it has fired or a restore has
   * finished. */
  bool is_waiting, is_due;

  /* Role. */
  uint64_t elected_term; /* term for which ZooKeeper elected this node, or 0 */
  uint64_t leader, term; /* as last reported to the state machine */
  bool is_primary;

  uint64_t next_index; /* next entry to read or, on the primary, to append */
  uint64_t committed_index;
  bool is_full; /* the state machine accepts no more entries for now */
  bool disk_full;
  struct entry_group waiting, writing;
  bool has_written; /* `writing` is in the store and is being applied */
  struct waiting_confirm *confirms;
  size_t confirm_count, confirm_capacity;
  /* Number of leading `confirms` that are answered when the current write or check for a newer primary
   * succeeds. */
  size_t covered;

  struct reading reading;
  struct logs logs;
  struct slots slots;
  struct checkpoint_work checkpoint;
  struct checkpoint_head kept; /* the older of the two checkpoints that garbage collection keeps */
  uint64_t damaged_checkpoint; /* index of the checkpoint last found damaged, or 0 */

  void (*closed)(void *context);
  void *closed_context;
};

static inline const struct shared_store *store_of(const struct shared_journal *journal) {
  return journal->world->shared_store;
}

int64_t journal_now_ns(const struct shared_journal *journal);
/* Call this before an asynchronous request to the state machine. */
static inline void journal_begin_state_request(struct shared_journal *journal) {
  journal->has_request = true;
  journal->request_activity = journal->activity;
  journal->request_ns = INT64_MAX;
}
/* Call this before a request to the store. */
static inline void journal_begin_store_request(struct shared_journal *journal) {
  journal_begin_state_request(journal);
  journal->request_ns = journal_now_ns(journal);
}
/* Call this first in the callback of a request. Returns false if the result is no longer wanted. */
bool journal_end_request(struct shared_journal *journal);
/* Schedules a turn, which starts the next operation. */
void journal_wake(struct shared_journal *journal);
/* Sets the work timer to fire after `for_ns`. It paces a standby's polling, the quiet period and retries on a
 * full disk. */
void journal_wait(struct shared_journal *journal, int64_t for_ns);

/* Completion functions for the operations of struct log_layout. */
void journal_read(struct shared_journal *journal); /* defined in checkpoint.c */
void journal_lead(struct shared_journal *journal);
void journal_written(struct shared_journal *journal, int status);
void journal_looked(struct shared_journal *journal);
void journal_rested(struct shared_journal *journal);
void journal_collected(struct shared_journal *journal);
void journal_restored(struct shared_journal *journal, const struct checkpoint_head *head);
/* Steps down because another node is or may be the primary, and rejoins the election at the back of the
 * queue. */
void journal_yield(struct shared_journal *journal, const char *why);
void journal_fail(struct shared_journal *journal, const struct error *error);

/* Applies the next records in `reading.bytes`, up to the end of the log's range. Returns false if reading
 * must stop, because the state machine is full or a primary of a later term has already written. */
bool journal_apply_read(struct shared_journal *journal);

/* -- checkpoint.c -- */
void journal_restore(struct shared_journal *journal);

#endif
