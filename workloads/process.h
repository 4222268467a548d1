/* process.h: the internals of the client process.
 *
 * The process runs one libuv loop. Each logical client (`struct client_session`) has its own connection and
 * preferred node, and runs one operation at a time. With `reads_any` it has a second connection for reads, to
 * that node or the next one that responds, while mutations go to the primary.
 *
 *   idle --generate, stamp, record, submit--> busy --response, stamp, record--> idle
 *
 * A client that chooses its calls is first asked for one (chosen/choosing.h).
 *
 * An invocation is written to the history before the first byte of its request is sent, and a completion
 * after the whole response has arrived. Their timestamps are strictly increasing. A session whose operation
 * ended in info (an unknown outcome) goes through the `numberless` queue and continues under a new process
 * number. With the reference master it also takes a new client number and starts again at sequence 1
 * (numbers.c).
 *
 * This assumes that CLOCK_MONOTONIC is the same clock for all processes on the machine. */
#ifndef ASSAY_WORKLOADS_PROCESS_H
#define ASSAY_WORKLOADS_PROCESS_H

#include <uv.h>

#include "master/client/client.h"
#include "workloads/adapter.h"
#include "workloads/chosen/choices.h"
#include "workloads/final/late_reads.h"
#include "workloads/final/node_reads.h"
#include "workloads/final/tally.h"
#include "workloads/workloads.h"

/* A lock that a client holds or is acquiring (leases.h). */
struct lease {
  /* Negative number of the synthetic process that records the lapse; 0 if the slot is free. */
  int64_t process;
  uint64_t program; /* Incarnation of the client program that acquired the lock. */
  char key[48];
};
#define LEASES_MAX 8 /* More than the number of locks in a working set. */

/* The tokens for the releases of one lease, as JSON (tokens.h). An empty one is absent. */
struct grant_tokens {
  struct bytes own, old;
};

/* The last token that any session got for a key. */
struct recent_token {
  uint64_t key_sum;
  struct bytes token;
};
#define RECENT_TOKENS 64

struct client_session {
  struct client_process *process;
  size_t index; /* Index of the logical client within this process. */
  bool busy;
  bool repeats;                /* The last operation of the load was a late read. */
  bool connected;              /* The last operation ended in ok or fail, not in info. */
  struct client_session *next; /* Next session in the idle or the numberless queue. */
  struct adapter
      *adapter; /* For other systems: the process's adapter, or a separate one for the final read. */
  struct master_client *client;
  struct master_client *reader; /* Connection for reads; NULL if `client` is used for them too. */
  /* Number (from 1) of the only node that the session may connect to; 0 if it may use all. */
  size_t only_node;
  size_t final_node;      /* The node that the session queries in the final read, from 1; 0 for none. */
  int64_t process_number; /* Process number in the history; 0 if the next operation needs a new one. */
  /* The client number and the sequence number: the high and low halves of the reference master's op ids. */
  uint32_t number, sequence;
  struct request request; /* The current operation. */
  struct bytes text;      /* Storage for the strings of `request`. */
  int64_t invoked_ns;
  enum read_result last_read; /* The result of the session's last read. */
  struct lease leases[LEASES_MAX];
  struct grant_tokens tokens[LEASES_MAX]; /* Indexed like `leases` */
  struct last_grant {
    int64_t process;
    uint64_t sum; /* The checksum of its token */
  } last_grant;
  bool sends_old_token;           /* The last operation of the load is a release that must be refused. */
  struct choice_request question; /* The last one, if the client chooses its calls */
  unsigned lost_questions;        /* Those of the final read that its programs have read and not answered */
  bool has_more;                  /* See struct choice. */
  struct postponed_reply {        /* See objects/damage.h. */
    int64_t since_ns;             /* 0 if there is none */
    struct reply reply;
    struct bytes value;
  } postponed;
};

/* The state of cold_lock.h */
struct cold_lock {
  enum {
    COLD_LOCK_NONE,
    COLD_LOCK_ACQUIRING,
    COLD_LOCK_HELD,
    COLD_LOCK_CHALLENGING,
    COLD_LOCK_WAKING, /* The lock was free, and the holder has been sent a call. */
    COLD_LOCK_DONE
  } step;
  struct client_session *holder;
  struct client_session *busy; /* The session with a call of this test, or NULL */
  char key[48];
  size_t tries; /* In the current step */
  int64_t acquired_ns;
  uint64_t program; /* Incarnation of the holder's program at that time */
};

struct session_queue {
  struct client_session *first, *last;
};

struct client_process {
  const struct client_options *options;
  uv_loop_t loop;
  uv_timer_t stats_timer, pace_timer, end_timer, number_timer, round_timer, rest_timer;
  uv_signal_t terminate, interrupt;
  uv_poll_t standard_input;
  struct bytes input; /* The incomplete last line of standard input. */
  struct generator *generator;
  struct choices *choices; /* NULL unless the clients choose their calls */
  struct late_reads *late_reads;
  struct read_plan *plan;
  bool must_compare;             /* The final read has trial rounds first, and then waits for its command. */
  struct final_read *final_read; /* NULL until the final read begins. */
  struct node_reads *node_reads; /* Indexed by node. */
  int64_t *node_checked_ns;      /* For each node, the time of its last checked refusal */
  int64_t *node_write_ns; /* For each node, the latest invocation of a write that it has acknowledged */
  struct history_writer *writer;
  struct client_session *sessions;
  size_t session_count;
  struct session_queue idle, numberless;
  struct session_queue resting; /* Their clients have chosen no call, and are asked again after a pause. */

  int64_t lease_count;
  struct recent_token recent_tokens[RECENT_TOKENS];
  bool has_tokens;      /* One process has got different results from its acquires. */
  uint64_t grant_count; /* The grants since then */
  struct cold_lock cold_lock;
  struct hash_table torn_files; /* The keys that have had a write of unknown outcome (objects/damage.h) */
  struct adapter *adapter; /* Serves all sessions of a third-party system; NULL for the reference master. */
  struct master_client *control; /* Connection for reserving client numbers. */
  /* The unused part of the last block of client numbers, [next_number, numbers_end). */
  uint64_t next_number, numbers_end;
  int64_t process_count; /* Number of process numbers used so far. */
  bool reserving, duplicate_reported;
  bool has_rested; /* Some client has had nothing to call. */

  int64_t start_ns, last_event_ns;
  uint64_t started; /* Number of operations started */
  size_t busy;      /* Number of sessions that wait for a response or a choice */
  size_t choosing;  /* Those that wait for a choice */
  uint64_t ok, fail, info, paged_listings;
  uint64_t named_oks; /* Successes whose response named its node */
  int64_t last_ok_ns; /* Or the last checked refusal */
  int64_t writes_ok, last_write_ns, last_refused_write_ns;
  struct tally tally; /* Of the load, since the last report. The reference master has none. */
  bool is_ready;      /* The event "ready" has been printed. */
  bool load_ended;
  bool must_read; /* The final read has been requested. */
  bool stopping;  /* No new operations are started. */
  bool closing;   /* The process is shutting down, and no longer waits for operations in progress. */
  bool polling;   /* Standard input is being watched. */
  int exit_code;
};

/* process.c */

/* Returns the total timeout of a request. */
int64_t request_timeout_ns(const struct client_options *options);

/* Stops starting operations. The process exits once the pending ones have completed or the grace period is
 * over. */
void process_stop(struct client_process *process);
/* Brings the next "stats" event forward. */
void process_report_soon(struct client_process *process);
/* Reports a fatal error, such as a failure to write the history. The process shuts down in the next loop
 * iteration, without waiting for operations, and exits with the `exit_code` of the first such error. */
void process_fail(struct client_process *process, int exit_code, const struct error *error);
/* Called whenever a session's operation has completed, even after process_stop(). */
void process_session_ended(struct client_process *process);

/* session.c */

/* Opens the sessions' connections. The sessions have no client numbers yet. */
int sessions_open(struct client_process *process, struct error *error);
/* Opens one more session, with a program of its own, at the node with this index. */
int sessions_add(struct client_process *process, size_t node, struct client_session **added,
                 struct error *error);
/* Opens additional sessions until every node has enough with that `final_node` for the final read. */
int sessions_cover_nodes(struct client_process *process, struct error *error);
void sessions_close(struct client_process *process);
void sessions_free(struct client_process *process);
/* Records and sends an operation. Fails the process and returns false if the history cannot be written. */
bool session_submit(struct client_session *session, const struct arguments *arguments);
/* Returns the session's index in its adapter. */
size_t session_client(const struct client_session *session);
/* Starts as many operations as the rate, the operation limit and the idle sessions allow. */
void sessions_start_due(struct client_process *process);
/* Returns the timestamp for an invocation or completion that happens now. It is later than all earlier
 * ones. */
int64_t process_now_ns(struct client_process *process);

/* numbers.c */

/* Gives the session a process number that no other session of the run has had. */
void numbers_assign_process(struct client_session *session);
/* Gives client numbers to the sessions that need one, and reserves more when they run out. */
void numbers_provide(struct client_process *process);

/* A FIFO queue of sessions. */
void session_queue_push(struct session_queue *queue, struct client_session *session);
struct client_session *session_queue_pop(struct session_queue *queue);

/* events.c: the JSON lines on standard output. */

void event_one_node(const struct client_session *session);
void event_counts(struct client_process *process, const char *event);
/* Prints the "final-read" event. `node` (from 1) and `error` identify a node that left items unread, and are
 * used only if `unread` is not 0. */
void event_final_read(size_t items, size_t unread, size_t node, const char *error);
/* Prints an event that has no other member. */
void event_plain(const char *name);
/* Has the signature of adapter_options.died. */
void event_client_exit(void *context, const struct adapter_exit *exit);
void event_cold_lock(const char *key, int64_t acquired_ns, const char *state);
void event_duplicate_id(const char *message);
void event_error(const char *message);

#endif
