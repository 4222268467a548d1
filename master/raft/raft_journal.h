/* raft_journal.h: the public header of master/raft, the Raft journal. It implements the Raft dissertation
 * (Ongaro 2014) on top of canonical raft's raft_step(). */
#ifndef ASSAY_MASTER_RAFT_JOURNAL_H
#define ASSAY_MASTER_RAFT_JOURNAL_H

#include "master/primary/journal.h"
#include "master/world/world.h"

/* The state of a node's log before a forced change of configuration (--recover). */
struct journal_recovery {
  uint64_t last_index, last_term; /* end of the log; entries that others committed after it are lost */
  /* The entries up to this index are known to be committed. Recovery also commits the later ones. */
  uint64_t applied_index;
  uint64_t members[JOURNAL_MEMBERS_MAX];
  size_t member_count; /* size of the latest configuration in the log */
};

enum recovery_mode { RECOVERY_NONE, RECOVERY_LOOK, RECOVERY_WRITE };

struct raft_journal_options {
  uint64_t id;             /* id of this node, at least 1 */
  const uint64_t *members; /* ids of the voters in the initial configuration, including this node */
  /* Addresses of the members in the same order, passed to the world's meet(). NULL uses the ids in decimal.
   * They must be the same on every member, because each member writes them into the first entry by itself. */
  const char *const *addresses;
  size_t member_count; /* 0 makes this node wait for a configuration from a leader */
  /* Recovery of a cluster whose voters are permanently lost; only the entries in this node's log survive.
   * With a mode other than RECOVERY_NONE the journal serves nothing. RECOVERY_WRITE appends `members` as the
   * configuration in a new term, with this node as the only voter, and RECOVERY_LOOK is a dry run. In both
   * cases `recovered` is called once, from the event loop. */
  enum recovery_mode recovery;
  void (*recovered)(void *context, const struct journal_recovery *recovery);
  void *recovered_context;
  uint64_t cluster;             /* cluster id; frames and logs with another id are refused */
  unsigned election_timeout_ms; /* 0: default; the actual timeout is random between 1x and 2x */
  unsigned heartbeat_ms;        /* 0: default */
  uint64_t snapshot_threshold;  /* number of entries between snapshots; 0: default */
  uint64_t
      snapshot_trailing; /* entries kept before a snapshot, for followers that lag slightly; 0: default */
  uint64_t segment_size; /* size of one log file, in bytes; 0: default */
  size_t cache_size;     /* bytes of entries cached in memory; 0: default */
  size_t chunk_size;     /* snapshot bytes per frame, at most SNAPSHOT_CHUNK; 0: default */
  const struct master_limits *limits; /* not owned; NULL selects the production limits */
};

/* Creates the journal, which does nothing until its start() is called. `world` and `state` must outlive
 * it. */
struct journal *raft_journal_new(const struct raft_journal_options *options, const struct world *world,
                                 const struct state_machine *state);

/* raft_journal_encode_beginning() encodes the first log segment of a node that starts from a restored state
 * at (`index`, `term`). Store it under this name in the world's directory. The members in `options` become
 * the configuration at that index, and must be the same on every node that is restored from that state. */
#define RAFT_JOURNAL_FIRST_FILE "log-0000000000000001"
void raft_journal_encode_beginning(const struct raft_journal_options *options, uint64_t index, uint64_t term,
                                   struct bytes *segment);

/* Formats a frame of this journal for traces, such as "append term 3, 13/3 after 12/3, commit 12". */
void raft_frame_print(const void *frame, size_t frame_size, char *out, size_t size);

/* The promises that a valid frame makes about its sender. The sender must have made them durable before
 * sending it. */
struct raft_promise {
  uint64_t term;   /* the sender's term, or 0 if the frame does not state it */
  uint64_t stored; /* the sender has its leader's entries up to this index; 0 if not stated */
  bool votes;      /* the sender votes for the recipient in that term */
};
struct raft_promise raft_frame_promise(const void *frame, size_t frame_size);

/* A summary of one write to a log segment, for observers such as the simulator. */
struct raft_write {
  bool opens;           /* this is the first write of the segment */
  bool resets;          /* the log restarts after a snapshot that is about to be installed */
  bool change;          /* the entries include a configuration change */
  uint64_t base;        /* with `opens`: the index after which the segment continues the log */
  uint64_t term, vote;  /* new term and vote; `term` is 0 if the write does not set them */
  uint64_t first, last; /* index range of the entries; 0 if there are none */
};
/* Decodes the data `written` to the file `name`. Returns false if it is not a write to a log segment. */
bool raft_write_read(const char *name, const struct bytes *written, struct raft_write *write);
/* Sets `*offset` to the start of the last intact write in a log segment. Returns false if there is none, or
 * only a reset, which may have been abandoned. */
bool raft_find_last_write(const char *name, const struct bytes *content, size_t *offset);

#endif
