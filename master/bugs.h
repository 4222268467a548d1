/* bugs.h: named defects that can be switched on to prove that the harness finds them.
 *
 * Only a build with -DASSAY_BUGS=ON (preset `bugs`, never installed) contains them. In every other build
 * bug_active() is the constant false and the names are not in the binary (a test searches for them).
 * The catalogue in bugs.c describes each defect and the real system that it comes from. */
#ifndef ASSAY_MASTER_BUGS_H
#define ASSAY_MASTER_BUGS_H

#include <stdbool.h>
#include <stddef.h>

enum bug {
  /* Defects in reads. */
  BUG_LOCAL_READS,          /* the primary answers reads without confirming its leadership */
  BUG_DIRTY_READS,          /* like BUG_LOCAL_READS, and reads also see uncommitted changes */
  BUG_STEP_DOWN_LATE,       /* a deposed primary keeps answering reads for a while */
  BUG_LEASE_CLOCK,          /* reads use a leader lease that is timed by the wall clock */
  BUG_FOLLOWER_LOCAL_READS, /* a standby answers reads without contacting the leader */
  BUG_READ_INDEX_EARLY, /* the leader returns a read index that is unconfirmed or not yet valid in its term */
  BUG_READ_UNAPPLIED,   /* a standby reads before it has applied the log up to the read index */
  BUG_STALE_WORKER_REPORT, /* the primary answers a worker report without confirming its leadership */
  BUG_LISTING_CACHE,       /* listings are cached, and a rename does not invalidate them */
  BUG_RESET_CACHE,         /* cached uncommitted changes survive the loss of leadership */
  /* Defects in operations. */
  BUG_RETRY_TWICE,            /* the results used to deduplicate retries are not replicated */
  BUG_DEDUPE_NOT_IN_SNAPSHOT, /* snapshots omit the results used to deduplicate retries */
  BUG_PARTIAL_BATCH,          /* one operation is split over several journal entries */
  BUG_RENAME_EARLY_FREE,      /* rename frees the source name before its entry is logged */
  BUG_NO_PARENT_LOCK,         /* operations on one name are evaluated against the same state */
  BUG_DELETE_NOT_ATOMIC,      /* a recursive delete is split over many journal entries */
  BUG_RENAME_CYCLE,           /* rename resolves its destination without seeing concurrent renames */
  BUG_ID_REUSE,               /* the counter of inode ids is not recovered */
  /* Defects in the journal and in snapshots. */
  BUG_EARLY_ACK,      /* the primary answers before a quorum has the entry */
  BUG_ENTRY_REORDER,  /* changes are merged into an entry that is already in the log */
  BUG_SNAPSHOT_AHEAD, /* a snapshot lacks some changes up to the index that it claims */
  BUG_SNAPSHOT_BACK,  /* an older snapshot is loaded over newer state */
  BUG_REPLAY_TWICE,   /* entries that the restored state already contains are applied again */
  /* Defects in consensus. */
  BUG_NO_FSYNC,            /* term, vote and entries count as durable before they are synced */
  BUG_UNPERSISTED_VOTE,    /* a vote is granted before it is durable */
  BUG_DISK_ERROR_CONTINUE, /* the log continues in memory after a failed write */
  BUG_COMMIT_OLD_TERM,     /* entries of an older term are committed by counting replicas */
  BUG_OLD_PRIMARY_WRITES,  /* a deposed primary still appends */
  BUG_CONFIG_ROLLBACK,     /* a configuration stays in effect after its entry was truncated */
  /* Defects in the shared journal. */
  BUG_STEALS_LOG,       /* a former primary completes the current log file, even if another node writes it */
  BUG_DELETES_COMPLETE, /* a former primary deletes a log file whose name it wants for its own log */
  BUG_LATE_ANSWER,      /* a deposed primary finishes the write in progress and acknowledges it */
  BUG_GAP_AFTER_ERROR,  /* after a failed write a new log file starts and the old one is never completed */
  BUG_OUT_OF_STEP,      /* a failed write counts as written, which leaves a hole in the log */
  BUG_FLUSH_LOCAL,      /* a write reaches the store only together with the next write */
  BUG_NO_SYNC,          /* writes reach the store only once a second */
  BUG_SLOT_REUSE,       /* garbage collection frees slot numbers for reuse */
  BUG_OLD_SESSION, /* a node that restarts within the session timeout mistakes its old session for its own */
  /* Defects in the client library. */
  BUG_INFO_AS_FAIL, /* an unknown outcome is reported as a failure */
  BUGS
};

#ifdef ASSAY_BUGS

/* One defect in the catalogue. */
struct bug_description {
  const char *name;
  const char *summary; /* one-line description of the defect */
  const char *origin;  /* real system in which the defect occurred */
  /* Check that detects the defect: "history", "invariant", "history or invariant" or "liveness". */
  const char *evidence;
  const char *waits_for; /* NULL, or a missing feature that the defect needs; it cannot be enabled then */
  /* For a defect of the shared journal: the fencing method and policy under which a master without the defect
   * is correct. NULL if the defect belongs to the Raft journal or to any journal. */
  const char *fence, *policy;
  const char *faults; /* value for `assay sim --faults`; NULL means all faults */
};

/* Returns the catalogue, terminated by an entry whose name is NULL. Defects that need a missing feature come
 * last. */
const struct bug_description *bug_list(void);

bool bug_active(enum bug bug);
/* Returns true if any defect is enabled. A defect can leave replicas in any state, so the master then skips
 * its own fatal consistency checks and leaves detection to the harness. */
bool bug_any_active(void);
/* Enables the named defect. Returns false if the name is unknown or the defect needs a missing feature. */
bool bug_enable(const char *name);
void bug_disable_all(void);

#else

/* These are constants so that even an unoptimised build drops the code that they guard. */
#define bug_active(bug) false
#define bug_any_active() false

#endif

/* Set by a journal that does not fence a former primary, so that its entries may contradict each other. */
extern bool journal_may_contradict;

/* Returns true if replicas may legitimately be inconsistent. The master then skips its own fatal consistency
 * checks and leaves detection to the test harness. */
static inline bool state_may_contradict(void) {
  return journal_may_contradict || bug_any_active();
}

#endif
