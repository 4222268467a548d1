/* driver.h: declarations shared by the source files of the Raft journal. Private to master/raft.
 *
 *   driver.c            the journal interface, startup and shutdown, the turn, role changes
 *   bootstrap.c         the start of a new log
 *   step.c              passes an event to raft_step() and performs the resulting actions
 *   peers.c             sends frames
 *   receive.c           receives frames
 *   membership.c        tracks the peers and the configuration
 *   change.c            membership changes and leadership transfers
 *   apply.c             applies committed entries to the state machine
 *   confirm.c           ReadIndex
 *   compact.c           log compaction
 *   snapshot_send.c     sends a snapshot to a follower that needs compacted entries
 *   snapshot_receive.c  receives and installs a snapshot
 *
 * The raft library (canonical raft 0.22, raft_step()) does no I/O. It takes timestamped events and returns
 * what to persist, send and do. This driver owns the entries; the library knows only their indexes and
 * terms. */
#ifndef ASSAY_MASTER_RAFT_DRIVER_H
#define ASSAY_MASTER_RAFT_DRIVER_H

#include <raft.h>

#include "master/raft/raft_journal.h"
#include "master/raft/wal.h"
#include "master/raft/wire.h"

/* Number of rejections of acknowledged entries after which a peer that seems to have lost its disk is sent a
 * snapshot. A single rejection may just be a delayed frame. */
#define SHORTFALLS_FOR_SNAPSHOT 3

struct offer; /* a snapshot being sent to a peer; see snapshot_send.c */

struct driver_peer {
  uint64_t id;
  char address[JOURNAL_ADDRESS_SIZE]; /* required by the raft library */
  /* Whether the peer is a member, and a voter, in the latest configuration. A node that is not a member is
   * tracked once it sends a frame. */
  bool member, voter;
  int64_t last_contact_ns; /* time of the last frame from the peer, or 0 */
  /* Time of the peer's last successful AppendEntries response that covered at least its match index. */
  int64_t acknowledged_ns;
  struct driver *driver;
  /* True while entries are read from disk to be sent to the peer. They are the entries fill_next to fill_end;
   * fill_end is 0 if there are none. */
  bool filling;
  uint64_t fill_term, fill_next, fill_end;
  uint64_t confirmed_round; /* latest ReadIndex round that the peer confirmed */
  unsigned read_queries;    /* the peer's ReadIndex requests that await confirmation */
  struct offer *offer;
  /* Set after the peer has installed a snapshot and while it needs the log after it. caught_up_to is its
   * match index, and progress_ns is the time when that last advanced. */
  bool catching_up;
  uint64_t caught_up_to;
  int64_t progress_ns;
  /* State for resending entries that the peer acknowledged and then lost; see receive.c. */
  unsigned shortfalls; /* rejections of acknowledged entries since the peer last had them all */
  uint64_t resent_end; /* last entry that was resent, or 0 */
  int64_t resend_not_before_ns;
};

struct confirm_call {
  void (*done)(void *context, int status, uint64_t read_index);
  void *context;
  uint64_t round; /* 0 until a round has started for this call */
  uint64_t read_index;
  int64_t begun_ns;
};

/* A FIFO ring buffer of pending confirm() calls. */
struct confirm_queue {
  struct confirm_call *calls;
  size_t first, count, capacity; /* `capacity` is a power of two */
};

/* A snapshot that is being received. */
struct reception {
  bool active;
  bool begun;      /* the staging area exists and `missing` is valid */
  bool installing; /* all chunks are stored; the state and then the log are being prepared */
  uint64_t sender;
  struct wire_manifest manifest; /* owns its files; its configuration points into `configuration` */
  struct bytes configuration;
  struct snapshot_range missing;
  /* Position at which the next chunk must start. The chunks between `missing` and this position have arrived
   * and are being stored. */
  uint64_t file, offset;
  size_t calls;        /* state machine calls whose callbacks are pending */
  size_t stale_calls;  /* pending callbacks of abandoned transfers; these arrive first */
  int64_t progress_ns; /* time when a chunk was last received or stored */
  int64_t begun_ns;
  uint64_t received;     /* bytes received so far */
  int64_t not_before_ns; /* after a failure, the earliest time for a new transfer */
};

enum change_stage {
  CHANGE_NONE,
  CHANGE_WAITING,  /* waits for a commit in the current term, or for the member to catch up */
  CHANGE_APPENDED, /* the configuration entry is in the log */
  CHANGE_ENDED,    /* the result will be reported in the next turn */
};

/* The membership change in progress. There is at most one. */
struct membership_change {
  enum change_stage stage;
  enum journal_change_kind kind;
  uint64_t id;
  char address[JOURNAL_ADDRESS_SIZE];
  uint64_t round_index; /* last index of the member's current catch-up round */
  uint64_t match_index; /* the member's match index when the change was appended */
  uint64_t index;       /* index of the configuration entry */
  int64_t requested_ns;
  int64_t deadline_ns; /* deadline for the stage CHANGE_WAITING */
  int status;
  struct error error;
  journal_changed *changed;
  void *context;
};

/* The leadership transfer in progress. */
struct leadership_transfer {
  bool active;
  bool begun;              /* the library has started the transfer and accepts no entries */
  bool timeout_now_resent; /* TimeoutNow was resent after the target had the whole log */
  uint64_t target, term;   /* if any voter will do, `target` is 0 until the transfer starts */
  uint64_t round_index;    /* the target must store this entry before the transfer starts */
  int64_t deadline_ns;
  journal_changed *changed;
  void *context;
};

enum driver_state { DRIVER_NEW, DRIVER_BOOTSTRAPPING, DRIVER_RUNNING, DRIVER_FAILED, DRIVER_CLOSING };

struct driver {
  struct journal interface;
  struct raft_journal_options options; /* with defaults filled in and a private copy of the members */
  const struct world *world;
  const struct state_machine *state_machine;
  enum driver_state state;
  struct raft raft;
  bool raft_open;
  struct wal *wal;
  /* All current and former members except this node, and any other node that has sent a frame. Peers are
   * freed only at shutdown, because log reads in progress may point to them. */
  struct driver_peer **peers;
  size_t peer_count;
  bool suppress_responses;   /* suppress the library's RequestVote and AppendEntries responses */
  int64_t leader_contact_ns; /* time of the last entries or heartbeat from a leader */
  /* while the log is empty: the latest leader's term and its highest commit index */
  struct wal_floor announced;
  uint64_t membership_seen; /* last value of wal_configuration_changes() that was processed */
  struct journal_recovery recovery;
  struct membership_change change;
  struct leadership_transfer transfer;
  struct wire_scratch scratch;
  struct bytes head;                 /* head of the frame being encoded */
  struct wal_entry **append_entries; /* entries of the AppendEntries being encoded; WIRE_ENTRIES elements */
  struct iovec *append_vectors;      /* 1 + WIRE_ENTRIES elements */
  struct bytes held;                 /* frames held until the term is durable, each as peer, size, bytes */
  /* The turn: work that runs once, after the events of an event loop iteration. */
  bool turn_deferred;
  bool appending; /* inside append(), which flushes the log itself */
  bool flush_wanted, tick_wanted, compact_wanted, cut_wanted, begin_wanted, apply_wanted;
  struct timer *tick;
  int64_t tick_at_ns; /* time at which the `tick` timer fires, or 0 if it is not set */
  /* Role. */
  enum journal_role role;
  uint64_t role_term, role_leader; /* as last reported to the state machine */
  uint64_t inherited_index;        /* last log index when this node became the leader */
  /* Applying committed entries. */
  uint64_t applied_index;
  bool applying, fetching;
  size_t in_flight; /* bytes appended in this term and not yet applied */
  /* ReadIndex. */
  struct confirm_queue calls;
  uint64_t round; /* number of the latest round started */
  struct timer *confirm_retry;
  /* Snapshots. */
  uint64_t snapshot_index; /* index of the last snapshot reported to the raft library */
  uint64_t first_index;    /* first entry known to the library; the segments may hold older ones */
  uint64_t checked_at;     /* applied index when compaction was last considered */
  bool forcing;
  size_t opens;  /* snapshot_open() and snapshot_read() calls whose callbacks are pending */
  size_t offers; /* number of snapshots being sent to peers */
  uint64_t next_transfer;
  struct reception reception;
  uint64_t snapshots_begun, snapshots_taken, snapshots_sent, snapshots_installed;
  struct timer *reception_retry;
  /* Shutdown. */
  bool wal_closed;
  void (*closed)(void *context);
  void *closed_context;
};

/* -- driver.c -- */
int64_t driver_now_ns(const struct driver *driver);
/* Schedules a turn of the driver, to run after the events that are ready now. */
void driver_wake(struct driver *driver);
/* Schedules a turn that also flushes the log. */
void driver_flush_soon(struct driver *driver);
/* Stops the journal and reports the fatal error to the state machine. */
void driver_fail(struct driver *driver, const struct error *error);
/* Notifies the state machine if the role, term or leader has changed. Called after each step. */
void driver_update_role(struct driver *driver);
void driver_arm_tick(struct driver *driver);
/* During shutdown, frees the driver once no operation is pending. */
void driver_closing_progress(struct driver *driver);
/* Returns true if the raft library and the log may be used. During shutdown the log may close before all
 * callbacks have run. */
static inline bool driver_is_open(const struct driver *driver) {
  return driver->raft_open && driver->wal;
}
static inline bool driver_is_leader(const struct driver *driver) {
  return driver->state == DRIVER_RUNNING && driver->role == JOURNAL_LEADER;
}

/* -- bootstrap.c -- */
/* Appends the configuration from `options` in the raft library's encoding. The bytes are the same on every
 * member, except in a recovery. */
void driver_encode_members(const struct raft_journal_options *options, struct bytes *encoded);

/* -- step.c -- */
/* The entries that come with an event, in the forms used by the raft library and by the log. driver_step()
 * takes over the reference to their batch. */
struct step_entries {
  struct raft_entry *raft;
  const struct wal_entry *log;
  size_t count;
};
/* Passes an event to the raft library and performs the resulting actions. The caller fills in the event's
 * type and body. Returns the library's status code; fatal codes have already been reported. */
int driver_step(struct driver *driver, struct raft_event *event, const struct step_entries *entries);
/* Wrappers of driver_step() for a message without entries and for a committed configuration. */
void driver_step_message(struct driver *driver, struct raft_message *message);
void driver_step_configuration(struct driver *driver, uint64_t index, const void *encoded, size_t size);
struct raft_message driver_install_message(struct driver *driver, const struct wire_manifest *manifest,
                                           uint64_t sender);
/* Notifies the raft library of a snapshot that the state machine has just installed. The log must have a
 * reset prepared for it. */
void driver_step_installed(struct driver *driver, const struct wire_manifest *manifest, uint64_t sender);
/* Submits an entry of the current term with a copy of the data. `token` is NULL except for commands. Returns
 * the library's status code; nothing is appended unless it is 0. */
int driver_submit(struct driver *driver, unsigned short type, const void *data, size_t size, void *token);
/* Decodes a configuration that is known to be valid. */
void driver_decode_configuration(const void *encoded, size_t size, struct raft_configuration *configuration);

/* -- peers.c -- */
void driver_send(struct driver *driver, uint64_t peer, const struct wire_message *message);
/* Sends a message followed by the payload in vectors[1] and up. Sets vectors[0] to the encoded head. */
void driver_send_payload(struct driver *driver, uint64_t peer, const struct wire_message *message,
                         struct iovec *vectors, size_t vector_count);
void driver_send_messages(struct driver *driver, const struct raft_message *messages, unsigned count);
/* Rejects a frame from an earlier term. `previous` is the frame's prevLogIndex. */
void driver_answer_stale(struct driver *driver, uint64_t peer, uint64_t previous);
void driver_release_held(struct driver *driver);
/* Sends the entries that the raft library has selected, taking their payloads from the log. Entries that must
 * be read from disk are sent later, as if the network were slow. Further sends to this peer during that read
 * are dropped, unless they continue the range. */
void driver_send_entries(struct driver *driver, struct driver_peer *peer,
                         const struct raft_append_entries *append);
/* Sends the entries from `next` to `end`, in frames of bounded size, as far as they are in memory. Returns
 * the index of the first entry that was not sent. */
uint64_t driver_send_cached(struct driver *driver, uint64_t peer, uint64_t next, uint64_t end);

/* -- receive.c -- */
void driver_frame_received(void *owner, uint64_t peer, const void *frame, size_t size);

/* -- apply.c -- */
void driver_apply(struct driver *driver);
/* Drops the tokens of all unapplied entries, whose outcome is unknown after the loss of leadership. */
void driver_forget_tokens(struct driver *driver);

/* -- membership.c -- */
struct driver_peer *driver_peer(struct driver *driver, uint64_t id);
/* Like driver_peer(), but adds the peer if it is unknown. */
struct driver_peer *driver_add_peer(struct driver *driver, uint64_t id);
/* Updates the peers from the latest configuration. Called after each step. */
void driver_update_membership(struct driver *driver);
void driver_membership(const struct journal *journal, struct journal_membership *membership);
const char *driver_member_address(const struct journal *journal, uint64_t id);
/* Returns the member of the configuration with that id, or NULL. */
struct raft_server *driver_find(const struct raft_configuration *configuration, uint64_t id);
unsigned driver_count_voters(const struct raft_configuration *configuration);
/* Returns this node's entry in the latest configuration, or NULL. */
const struct raft_server *driver_own_server(const struct driver *driver);
bool driver_is_voter(const struct raft_server *server); /* false for NULL */
/* Returns true if this node is the only voter in the latest configuration. */
bool driver_is_sole_voter(const struct driver *driver);
/* Increments the term before a sole voter elects itself, because the raft library does not. */
void driver_raise_term(struct driver *driver);
/* Makes the raft library treat this node as a standby, so that it starts no election. Called after each step
 * while the node is joining. */
void driver_act_as_standby(struct driver *driver);
/* Returns true if this node is joining and has received neither an entry nor a snapshot. */
bool driver_is_empty_joiner(const struct driver *driver);
/* Ends the joining state if the log reaches `leader_commit` and ends with an entry of the current term.
 * Called after each AppendEntries. */
void driver_check_caught_up(struct driver *driver, uint64_t leader_commit);

/* -- change.c -- */
int driver_change(struct journal *journal, const struct journal_change *change, journal_changed *changed,
                  void *context, struct error *error);
int driver_transfer(struct journal *journal, uint64_t id, journal_changed *changed, void *context,
                    struct error *error);
/* Advances the membership change or leadership transfer, and reports it if it has finished. Called in each
 * turn. */
void driver_progress_changes(struct driver *driver);
bool driver_has_changes(const struct driver *driver);
/* Notifies the membership change that the entry at `index` is committed. */
void driver_change_committed(struct driver *driver, uint64_t index);
/* Fails the membership change in progress because leadership was lost. */
void driver_lose_change(struct driver *driver);
void driver_end_changes(struct driver *driver);

/* -- confirm.c -- */
void driver_confirm(struct driver *driver, void (*done)(void *context, int status, uint64_t read_index),
                    void *context);
void driver_begin_round(struct driver *driver);
void driver_fail_confirms(struct driver *driver);
void driver_answer_query(struct driver *driver, uint64_t peer, const struct wire_query *query);
void driver_take_reply(struct driver *driver, uint64_t peer, const struct wire_query *query);
void driver_retry_confirm(void *owner);
void driver_take_read_query(struct driver *driver, uint64_t peer, const struct wire_read *query);
void driver_take_read_reply(struct driver *driver, uint64_t peer, const struct wire_read *reply);

/* -- master/audit/raft.c -- */
const char *driver_busy_with(const struct journal *journal);

/* -- compact.c -- */
void driver_compact(struct driver *driver);

/* -- snapshot_send.c -- */
void driver_offer_snapshot(struct driver *driver, uint64_t peer);
void driver_send_chunks(struct driver *driver, uint64_t peer, const struct wire_chunk_request *request);
void driver_expire_offers(struct driver *driver);
void driver_drop_offers(struct driver *driver);
bool driver_takes_snapshot(const struct driver *driver);
bool driver_sends_snapshot(const struct driver *driver);
/* Returns true if the log must not be compacted, because a follower is receiving a snapshot or catching up
 * after one. */
bool driver_log_is_needed(const struct driver *driver);

/* -- snapshot_receive.c -- */
void driver_take_manifest(struct driver *driver, uint64_t sender, struct wire_manifest *manifest);
void driver_take_chunk(struct driver *driver, uint64_t sender, const struct wire_chunk *chunk);
void driver_retry_reception(void *owner);
void driver_drop_reception(struct driver *driver);
/* Deletes the received files of snapshots that are no longer useful. */
void driver_forget_reception(struct driver *driver);

#endif
