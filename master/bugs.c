#include "master/bugs.h"

bool journal_may_contradict;

#ifdef ASSAY_BUGS

#include <string.h>

#include "base/base.h"

#define HISTORY "history"
#define INVARIANT "invariant"
#define EITHER "history or invariant"

/* Each macro gives the `fence`, `policy` and `faults` of a catalogue entry. The fences "names" and "look"
 * fail even without a defect under the faults that their lists omit: pauses and slow clocks, and file names
 * that become visible late. */
#define NAMES "names", "standard", "partition,disk-power-loss"
#define LOOK "look", "session", "network,process"
#define LOOK_ERRORS "look", "session", "store-error,disk-power-loss"
#define SLOTS "slots", "session", NULL

/* Columns: name, summary, origin, detecting check, missing feature and, for the shared journal, one of the
 * macros above. */
static const struct bug_description catalogue[] = {
    [BUG_LOCAL_READS] = {"local-reads", "the primary answers reads without confirming its leadership",
                         "Alluxio #14563, etcd before 3.0, Consul's default mode", HISTORY, NULL},
    [BUG_DIRTY_READS] = {"dirty-reads", "reads see changes whose entry is not committed",
                         "Alluxio #18558, #16046, #14806", HISTORY, NULL},
    [BUG_STEP_DOWN_LATE] = {"step-down-late", "a deposed primary keeps answering reads for a while",
                            "Alluxio #13730, #14779", HISTORY, NULL},
    [BUG_LEASE_CLOCK] = {"lease-clock", "a read lease is measured by the wall clock",
                         "CockroachDB, YugabyteDB", HISTORY, NULL},
    [BUG_FOLLOWER_LOCAL_READS] = {"follower-local-reads", "a standby answers reads from its local state",
                                  "ZooKeeper's reads, Consul's stale mode, HDFS's observers without msync",
                                  HISTORY, NULL},
    [BUG_READ_INDEX_EARLY] = {"read-index-early",
                              "the leader returns a read index that no quorum has confirmed",
                              "etcd #7331, TiKV #6340", HISTORY, NULL},
    [BUG_READ_UNAPPLIED] = {"read-unapplied", "a standby reads before it has applied up to the read index",
                            "braft's recipe for reads, before #315", HISTORY, NULL},
    [BUG_STALE_WORKER_REPORT] = {"stale-worker-report",
                                 "a deposed primary tells workers which blocks to remove", "HDFS-1972",
                                 INVARIANT, NULL},
    [BUG_LISTING_CACHE] = {"listing-cache", "cached listings survive a rename, and a change of primary",
                           "Alluxio #8447, #16681", HISTORY, NULL},
    [BUG_RESET_CACHE] = {"reset-cache", "uncommitted changes survive the change of primary in a cache",
                         "Alluxio, CachingInodeStore.clear()", EITHER, NULL},
    [BUG_RETRY_TWICE] = {"retry-twice", "op ids are not replicated, so a retry after failover applies again",
                         "Alluxio #14113", HISTORY, NULL},
    [BUG_DEDUPE_NOT_IN_SNAPSHOT] = {"dedupe-not-in-snapshot", "snapshots omit the table of op ids",
                                    "Alluxio's retry cache", EITHER, NULL},
    [BUG_PARTIAL_BATCH] = {"partial-batch", "an operation of several entries is torn by a crash",
                           "Alluxio #16310", HISTORY, NULL},
    [BUG_RENAME_EARLY_FREE] = {"rename-early-free", "rename frees the source name before its entry is logged",
                               "Alluxio #8618", HISTORY, NULL},
    [BUG_NO_PARENT_LOCK] = {"no-parent-lock", "operations on one name are evaluated against the same state",
                            "Alluxio #9094", HISTORY, NULL},
    [BUG_DELETE_NOT_ATOMIC] = {"delete-not-atomic", "a recursive delete is split over many entries",
                               "Alluxio, a flush every 100 inodes", HISTORY, NULL},
    [BUG_RENAME_CYCLE] = {"rename-cycle", "two renames make a directory its own ancestor", "JuiceFS #3476",
                          HISTORY, NULL},
    [BUG_ID_REUSE] = {"id-reuse", "the counter of inode ids is not recovered", "Alluxio #14209", HISTORY,
                      NULL},
    [BUG_EARLY_ACK] = {"early-ack", "the response is sent before a quorum has the entry",
                       "Alluxio #16610, #12667", HISTORY, NULL},
    [BUG_ENTRY_REORDER] = {"entry-reorder", "changes are merged into an entry that was logged already",
                           "Alluxio #14306", EITHER, NULL},
    [BUG_SNAPSHOT_AHEAD] = {"snapshot-ahead", "a snapshot lacks entries that its index covers",
                            "Alluxio #12100", EITHER, NULL},
    [BUG_SNAPSHOT_BACK] = {"snapshot-back", "an older snapshot is loaded over newer state", "Alluxio #12179",
                           EITHER, NULL},
    [BUG_REPLAY_TWICE] = {"replay-twice", "entries are applied again after a restore", "Alluxio #12214",
                          EITHER, NULL},
    [BUG_NO_FSYNC] = {"no-fsync", "term, vote and entries are synced once a second, after the response",
                      "Redis, appendfsync everysec", EITHER, NULL},
    [BUG_UNPERSISTED_VOTE] = {"unpersisted-vote", "votes are granted before they are durable",
                              "canonical raft #386", INVARIANT, NULL},
    [BUG_DISK_ERROR_CONTINUE] = {"disk-error-continue", "the log continues in memory after a failed write",
                                 "canonical raft #320, PostgreSQL's fsync", EITHER, NULL},
    [BUG_COMMIT_OLD_TERM] = {"commit-old-term", "entries of an older term are committed by counting replicas",
                             "Raft's figure 8, canonical raft #336", INVARIANT, NULL},
    [BUG_OLD_PRIMARY_WRITES] = {"old-primary-writes", "a deposed primary still appends",
                                "Alluxio #12785, #11415", EITHER, NULL},
    [BUG_CONFIG_ROLLBACK] = {"config-rollback", "membership is not rolled back with a truncated log",
                             "canonical raft #250, #354", EITHER, NULL},
    [BUG_STEALS_LOG] = {"steals-log", "a former primary completes the log that its successor is writing",
                        "Alluxio #11415", EITHER, NULL, NAMES},
    [BUG_DELETES_COMPLETE] = {"deletes-complete", "a former primary removes a complete log", "Alluxio #6930",
                              EITHER, NULL, NAMES},
    [BUG_LATE_ANSWER] = {"late-answer", "a write that finishes after the loss of leadership is acknowledged",
                         "Alluxio #7209", EITHER, NULL, LOOK},
    [BUG_GAP_AFTER_ERROR] = {"gap-after-error", "a log whose write failed is never completed",
                             "Alluxio #9274", EITHER, NULL, LOOK_ERRORS},
    [BUG_OUT_OF_STEP] = {"out-of-step", "after a failed write the log has a hole", "Alluxio #9722", EITHER,
                         NULL, LOOK_ERRORS},
    [BUG_FLUSH_LOCAL] = {"flush-local", "a write reaches the store only with the next write",
                         "Alluxio on S3 and its like", EITHER, NULL, SLOTS},
    [BUG_NO_SYNC] = {"no-sync", "writes reach the store only once a second", "Alluxio on local disks and NFS",
                     EITHER, NULL, SLOTS},
    [BUG_SLOT_REUSE] = {"slot-reuse", "garbage collection frees slot numbers for reuse",
                        "the trap in the design of slots", EITHER, NULL, SLOTS},
    [BUG_OLD_SESSION] = {"old-session",
                         "a restarted node mistakes its old session for its own, so there is no "
                         "leader",
                         "Alluxio #1885", "liveness", NULL, SLOTS},
    [BUG_INFO_AS_FAIL] = {"info-as-fail", "the client library reports an unknown outcome as a failure",
                          "Jepsen #596", HISTORY, NULL},
    {0},
};

static bool enabled[BUGS];

const struct bug_description *bug_list(void) {
  return catalogue;
}

bool bug_active(enum bug bug) {
  return enabled[bug];
}

bool bug_any_active(void) {
  for (size_t i = 0; i < BUGS; i++)
    if (enabled[i])
      return true;
  return false;
}

bool bug_enable(const char *name) {
  for (size_t i = 0; i < BUGS; i++) {
    if (strcmp(catalogue[i].name, name) == 0) {
      enabled[i] = true;
      return true;
    }
  }
  return false;
}

void bug_disable_all(void) {
  memset(enabled, 0, sizeof enabled);
}

#endif
