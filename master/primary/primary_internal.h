/* primary_internal.h: what the files of the primary share. */
#ifndef ASSAY_MASTER_PRIMARY_PRIMARY_INTERNAL_H
#define ASSAY_MASTER_PRIMARY_PRIMARY_INTERNAL_H

#include "master/mounts/under_store.h"
#include "master/namespace/namespace.h"
#include "master/primary/primary.h"
#include "master/primary/worker_registry.h"

/* A request, from submit to its answer. */
struct pending {
  struct pending *next;
  struct pending *previous; /* while it is parked */
  struct primary *primary;
  struct tables_wait *wait;          /* NULL: not evaluated yet, or nothing was missing */
  struct request request;            /* points into `bytes` */
  struct directory_listing *listing; /* that it waits for, or has looked at; NULL: none */
  primary_callback *callback;
  void *context;
  int64_t submitted_ns;             /* monotonic, of the turn it came in */
  struct namespace_outcome outcome; /* of a mutation, once evaluated */
  size_t size;                      /* of `bytes`: the outcome's numbers, then what the request points to */
  _Alignas(struct arguments) char bytes[];
};

/* First in, first out; all zero is empty. */
struct pending_list {
  struct pending *first, *last;
};

static inline void pending_push(struct pending_list *list, struct pending *pending) {
  pending->next = NULL;
  if (list->last)
    list->last->next = pending;
  else
    list->first = pending;
  list->last = pending;
}

static inline struct pending *pending_pop(struct pending_list *list) {
  struct pending *pending = list->first;
  if (pending) {
    list->first = pending->next;
    if (!list->first)
      list->last = NULL;
  }
  return pending;
}

/* A batch between its sealing and its commit, with the answers that leave then. It is its entry's token. */
struct flight {
  struct flight *next;
  struct pending_list waiters;
  bool catches_up; /* the empty batch that begins a term */
  bool reclaims, detaches;
  bool loads; /* names of a mounted directory are in it */
};

/* Reads that share one confirmation of leadership. */
struct read_round {
  struct read_round *next;
  struct primary *primary;
  struct pending_list reads;
  bool confirmed;
  uint64_t read_index;
};

struct primary {
  struct state_machine machine;
  const struct world *world;
  struct row_store *store;
  struct journal *journal;
  struct tables *tables;
  struct overlay *overlay;
  struct namespace space;
  size_t queue_limit;
  size_t pending_count, pending_bytes; /* requests not answered yet */

  enum primary_role role;
  uint64_t term, leader;

  struct pending_list queue;  /* mutations to evaluate */
  struct pending_list parked; /* evaluated in vain: rows they need are on their way into memory */
  struct pending_list retried, retried_reads; /* … are there: mutations, and reads that were confirmed */
  struct tables_wait *maintenance_wait;       /* of reclaiming and expiring */
  bool maintenance_parked;
  struct under_store *under_store;
  struct directory_load *loads; /* of mounted directories, the oldest first; loads.c */
  struct timer *offer_timer;    /* NULL until the journal refuses what no request waits for */
  struct timer *load_timer;     /* NULL without an under-store */
  uint64_t load_complained_of;  /* checksum of the directory that was last complained of, */
  int64_t load_complained_ns;   /* … and when; monotonic */
  struct flight *open;          /* the batch being made; NULL: none */
  struct flight *flights, *flights_end;
  size_t flight_count;
  struct bytes unsent; /* a sealed batch the journal would not take yet, with `open` */
  bool reclaim_wanted, reclaim_in_flight;
  int64_t clock_read_ns; /* monotonic: when counters.clock_ns was brought up to date */
  int64_t expire_due_ns; /* monotonic */

  struct pending_list reads; /* waiting for a round */
  struct read_round *rounds; /* not answered yet, oldest first */
  size_t rounds_unconfirmed;
  struct listing listing;
  struct directory_listing *listings; /* of large directories; listings.c */
  struct entry_memory *listing_memory;
  struct log_limit listing_complaints;
  struct worker_registry *workers; /* empty in other roles */

  struct pending_list replies; /* answered as their outcome says, in the next turn */
  int64_t turn_ns;             /* monotonic: when the events at hand began, about */
  struct primary_statistics statistics;
  bool turn_scheduled, durable_changed, freed, failed;

  void (*fatal)(void *context, const struct error *error);
  void *fatal_context;
  struct error failure;
};

/* -- requests.c -- */
struct pending *primary_copy_request(struct primary *primary, const struct request *request);
/* True: to be evaluated again, once what `pending` missed is there. */
bool primary_park(struct primary *primary, struct pending *pending);
void primary_drop_parked(struct primary *primary, enum answer_code status);
/* Puts a request that waits no longer for what it needs back to those that are evaluated again. */
void primary_retry(struct primary *primary, struct pending *pending);

/* -- primary.c -- */
/* Ends the work of this process: nothing is answered any more. */
void primary_fail(struct primary *primary, const struct error *error);
/* True, and failed, when the tables are. */
bool primary_check_tables(struct primary *primary);
/* Runs primary's turn once, after the events that are ready now. */
void primary_schedule(struct primary *primary);
/* Answers in the next turn. */
void primary_reply(struct primary *primary, struct pending *pending, enum answer_code status);
void primary_reply_all(struct primary *primary, struct pending_list *list, enum answer_code status);
/* Makes the flight that the open batch will be, if there is none yet. */
struct flight *primary_open_flight(struct primary *primary);
/* Calls back and frees. */
void primary_deliver(struct primary *primary, struct pending *pending, const struct reply *reply);

/* -- loads.c: the names of mounted directories -- */
void primary_open_loads(struct primary *primary);
/* True: the request was in need of a directory that is not loaded, and comes again when it is, or is refused.
 */
bool primary_await_load(struct primary *primary, struct unloaded *unloaded, struct pending *pending);
/* Whether primary_put_loads() has something to do. */
bool primary_loads_wait(const struct primary *primary);
/* Puts names that came into the open batch. */
void primary_put_loads(struct primary *primary);
void primary_loads_committed(struct primary *primary, const struct flight *flight);
void primary_drop_loads(struct primary *primary, enum answer_code status);
/* After primary_drop_loads(). */
void primary_close_loads(struct primary *primary);

/* -- listings.c: large directories -- */
/* True: the read needs the names of a directory that is being listed, and comes again when it is; or it is
 * refused. False: the reply has what it needs. */
bool primary_await_listing(struct primary *primary, struct pending *read, struct reply *reply);
/* The read is answered, or does not need the listing any more. */
void primary_leave_listing(struct pending *read);
/* Each turn: goes on with one of them. */
void primary_advance_listings(struct primary *primary);
/* Rows that are in the tables by now. */
void primary_change_listings(struct primary *primary, const void *batch, size_t size);
/* The tables are others: all begins anew. */
void primary_restart_listings(struct primary *primary);
void primary_drop_listings(struct primary *primary, enum answer_code status);

/* -- reads.c -- */
/* Each turn: asks for confirmation of leadership for the reads that wait, if not too many rounds are on their
 * way; answers parked reads for which everything is there now. */
void primary_advance_reads(struct primary *primary);
/* Answers what the applied index allows. */
void primary_finish_reads(struct primary *primary);
void primary_drop_reads(struct primary *primary, enum answer_code status);
/* Answers all reads that wait, from the tables as they are. */
void primary_answer_unconfirmed(struct primary *primary);

/* -- workers.c -- */
/* A mutation is done: what that tells of workers. */
void primary_note_workers(struct primary *primary, const struct pending *pending, struct reply *reply);
/* Adds what was heard of workers to what the tables reply. */
void primary_answer_workers(struct primary *primary, const struct request *request, struct reply *reply);

/* -- snapshots.c -- */
void primary_snapshot_hooks(struct state_machine *machine);

#endif
