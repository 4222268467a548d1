/* lone_node.h: one Raft journal, node 1, whose clock, disk, state machine and peers are the test.
 *
 * Whatever the journal does to others becomes a line of a transcript: "to 2: vote term 2? log ends 1/1",
 * "leader of term 2", "snapshot_open". Every frame that it sends must be one that a peer understands; after
 * every event its books must be right (lone_checks.c); and at the end it must have given back every file,
 * timer, snapshot and block of memory. */
#ifndef ASSAY_MASTER_RAFT_TEST_LONE_NODE_H
#define ASSAY_MASTER_RAFT_TEST_LONE_NODE_H

#include <criterion/criterion.h>

#include "master/raft/raft_journal.h"
#include "master/raft/wire.h"

#define LONE_CLUSTER 42
#define LONE_SEGMENT_SIZE 4096
#define LONE_PIECE_SIZE 10
#define LONE_FILES 4

struct lone_file {
  char name[32]; /* empty: there is none in this place */
  struct bytes content;
};

extern struct lone_node {
  struct raft_journal_options options; /* for the next start: voters 1, 2 and 3 */
  struct master_limits limits;
  struct journal *journal; /* NULL while it is stopped */
  int64_t now_ns;
  struct lone_file files[64];
  struct snapshot_file snapshot_files[LONE_FILES]; /* of every snapshot; two are empty */
  size_t file_count;                               /* the first so many of them */
  uint64_t kept[LONE_FILES];                       /* bytes of each that are here before a reception begins */
  uint64_t applied_checksum;                       /* of the last entry's data */
  uint64_t applied, applied_term, durable, durable_term;
  bool disk_waits, state_waits; /* callbacks of theirs do not come */
  bool fetch_waits;             /* those of fetches alone */
  bool loop_waits;              /* nor do deferred calls: all that happens meanwhile is before one turn */
  unsigned disk_calls;
  unsigned failing_disk_call; /* counted from 1; 0: none */
  int disk_status;            /* of that call */
  bool disk_fails;            /* every call does so */
  bool no_new_files;          /* the disk has no room for them */
  bool state_is_full;
  uint64_t unready_peer;                   /* frames to it are dropped; 0: none */
  unsigned turns, timers_set, state_asked; /* deferred calls; settings; questions to the state machine */
  size_t fetched;                          /* bytes of the last fetch */
  const char *failing_state_call, *waiting_state_call; /* the second sets `state_waits` */
  unsigned acknowledging;   /* a bit for each peer that stores whatever it is sent, and says so */
  uint64_t transfer;        /* of the last manifest that was sent */
  uint64_t round;           /* of the last query that was sent */
  uint64_t offered_members; /* checksum of those in that manifest */
  struct wire_message sent[WIRE_READ_REPLY + 1]; /* the last of each type; its pointers are void */
  uint64_t drawn;                                /* every random number */
  size_t held;                                   /* files, timers and snapshots that are not given back */
  /* Called once, from inside the call that adds a line which begins so to the transcript. */
  const char *when;
  void (*then)(void);
} lone;

/* For a test of the log alone. */
extern const struct world lone_world;

/* For TestSuite's init and fini. */
void lone_new(void);
void lone_free(void);

/* Returns what the journal's start() does; its error is in the transcript. */
int lone_try_start(void);
void lone_start(void);
/* Asks it to close, and no more: also from inside a callback. */
void lone_close(void);
/* Closes it, if nobody has, and waits for its end. */
void lone_stop(void);
/* Time passes; all that is due happens. */
void lone_run(int64_t ms);
void lone_run_ns(int64_t ns);
/* The next callback alone, also while the loop waits. */
void lone_turn(void);
/* The journal's function of that name. */
#define LONE(function, ...) lone.journal->functions->function(lone.journal, ##__VA_ARGS__)
/* The file of that name, which is made if there is none. */
struct bytes *lone_file(const char *name);

/* A frame comes. An append has an entry for each digit of `terms`; with a letter before the digit it is a
 * membership in which node 1 is a voter (v), a standby (s), a spare (p), removed (r) or alone (a). */
void lone_hear(uint64_t peer, struct wire_message message);
void lone_hear_entries(uint64_t peer, struct wire_message message, struct wal_entry *const *entries);
void lone_hear_bytes(uint64_t peer, const struct bytes *frame);
void lone_hear_append(uint64_t peer, struct raft_append_entries append, const char *terms);
void lone_hear_result(uint64_t peer, uint64_t rejected, uint64_t last);
/* Waits for the election time-out, and is given the votes of node 2. */
void lone_elect(void);
void lone_append(unsigned count, size_t size);
/* What is applied becomes durable. */
void lone_make_durable(void);
/* Members 1, 2 and 3 as raft encodes them; the others vote. */
enum { LONE_REMOVED = -1, LONE_ALONE = -2 }; /* beside raft's roles */
struct bytes lone_members(int own_role);

/* Callbacks for the journal that write to the transcript: "changed STATUS: MESSAGE", "confirmed INDEX",
 * "unconfirmed". */
void lone_changed(void *context, int status, const struct error *error);
void lone_confirmed(void *context, int status, uint64_t read_index);

/* How often the transcript has this text. A line ends with \n. */
size_t lone_count(const char *text);
const char *lone_transcript(void);
void lone_forget(void);
/* Adds a line. */
void lone_tell(const char *format, ...) __attribute__((format(printf, 1, 2)));
#define TOLD(times, text)                                                                                    \
  cr_assert_eq(lone_count(text), times, "not %d times \"%s\" in:\n%s", (int)(times), text, lone_transcript())

#endif
