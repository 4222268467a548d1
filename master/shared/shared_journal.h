/* shared_journal.h: the public header of master/shared, a journal in files that all masters can access.
 * ZooKeeper elects the primary, and only the primary writes. This was Alluxio's design before it moved to
 * Raft.
 *
 * An election does not stop the previous primary from writing, because it may not have noticed the election
 * yet. Stopping it takes a *fence*. docs/master/design.md explains which of the fences below are safe, and
 * what breaks the others. */
#ifndef ASSAY_MASTER_SHARED_JOURNAL_H
#define ASSAY_MASTER_SHARED_JOURNAL_H

#include "master/primary/journal.h"
#include "master/world/world.h"
#include "master/zookeeper/election.h"

enum shared_fence {
  FENCE_NONE,  /* no fence: every primary appends to the same file */
  FENCE_NAMES, /* Alluxio's: a new primary renames the open log and starts the next */
  FENCE_QUIET, /* like FENCE_NAMES, after waiting until no log has been completed for a while */
  FENCE_EPOCH, /* each primary writes its own logs; the start of a newer log ends the older ones */
  FENCE_LOOK,  /* like FENCE_EPOCH, and a primary checks for a newer one before it acknowledges */
  FENCE_SLOTS, /* each write creates a numbered file, which the store allows only once */
  SHARED_FENCES
};
/* Returns the name of a fence, such as "none", or NULL for an invalid value. */
const char *shared_fence_name(enum shared_fence fence);
/* Returns true if the fence keeps a former primary from acknowledging requests, provided that the store
 * behaves as specified. */
static inline bool shared_fence_holds(enum shared_fence fence) {
  return fence >= FENCE_LOOK;
}

/* Parse the name of a fence or a session policy. NULL selects the default (slots, session). An unknown name
 * returns ERR_BAD_INPUT with a message that names the flag. */
int shared_fence_find(const char *name, enum shared_fence *fence, struct error *error);
int election_policy_find(const char *name, enum election_policy *policy, struct error *error);

struct shared_journal_options {
  uint64_t id;      /* id of this node, at least 1 */
  uint64_t cluster; /* cluster id; selects the election path in ZooKeeper */
  enum shared_fence fence;
  int64_t session_timeout_ns;
  enum election_policy policy;
  int64_t quiet_ns;          /* for FENCE_QUIET; 0 selects 1/12 of the session timeout, as in Alluxio */
  uint64_t log_size;         /* size at which a new log is started; 0: default */
  uint64_t block_size;       /* for FENCE_SLOTS: slots per directory; 0: default */
  uint64_t checkpoint_every; /* entries between the checkpoints that a standby writes; 0: default */
  int64_t poll_ns;           /* interval at which a standby polls for new entries; 0: default */
  const struct master_limits *limits; /* not owned; NULL selects the production limits */
};

/* Creates the journal, which does nothing until its start() is called. `world`, with its shared store and
 * ZooKeeper, and `state` must outlive it. The members never change, and standbys serve no reads. */
struct journal *shared_journal_new(const struct shared_journal_options *options, const struct world *world,
                                   const struct state_machine *state);

#endif
