/* invariants.h: the safety invariants that are checked across the masters at every step.
 *
 *   election-safety       A term has at most one leader.
 *   leader-completeness   A leader's log contains everything that was committed in earlier terms.
 *   log-matching          Terms never decrease along the log, and an entry has the term of the primary that
 *                         created its batch.
 *   state-machine-safety  All replicas apply the same bytes at the same index, across crashes and snapshots.
 *   commit-monotonic      A replica's applied index never decreases or skips. After a crash it resumes from
 *                         its store's index.
 *   state-hash            Tables are equal at equal indexes.
 *   at-most-once          An operation's effects are in only one entry.
 *   unique-ids            An inode id is never issued twice.
 *   answered-committed    A response is sent only after the state it reports is committed.
 *   acknowledged-durable  Every acknowledged change ends up in all replicas' tables.
 *   membership            All nodes agree on the configuration at a given log entry.
 *   forgotten-when-idle   A client is forgotten only after it has been idle for the configured time.
 *   busy-with-nothing     A settled leader refuses a change as in progress only if one is (membership.c).
 *   ends-when-told        A node can always finish shutting down (cluster.c).
 *   starts-complete       A node that starts has the term and entries that were durable (observer.c).
 *   confirmed-afresh      A read is confirmed only by what happened after it began (journal_calls.c).
 *   tree                  The tables form a tree (primary_audit).
 *   gone-for-good         A block reported as nonexistent never exists later (reports.c).
 *   bounded-storage       After healing, logs are compacted and old files are deleted (storage.c).
 *
 * The first four are from Figure 3 of the Raft paper (Ongaro and Ousterhout, 2014). This module sees only the
 * events passed to it. The listener stops the simulation, so only the first violation counts. */
#ifndef ASSAY_SIMULATOR_CHECKS_INVARIANTS_H
#define ASSAY_SIMULATOR_CHECKS_INVARIANTS_H

#include "master/namespace/batch.h"
#include "master/primary/journal.h"
#include "simulator/simulator.h"

struct invariants;

typedef void invariant_violated(void *context, const char *invariant, const char *text);

struct violation_listener {
  invariant_violated *violated;
  void *context;
};

/* Reports a violation to the listener. The text is truncated to a few lines. */
void violate(const struct violation_listener *listener, const char *invariant, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* `client_idle_s` is the idle time, in seconds, after which a master may forget a client. */
struct invariants *invariants_new(size_t nodes, uint64_t client_idle_s, invariant_violated *violated,
                                  void *context);
void invariants_free(struct invariants *invariants);

/* Records that the cluster starts from a restored state. Call it before anything else is recorded. */
void invariants_begin_after(struct invariants *invariants, const struct applied_record *past);
/* Forgets all leaders and configurations, because a rebuilt cluster may use their terms again. */
void invariants_forget_leaders(struct invariants *invariants);
/* Records that a node starts with a store that is complete up to `index`. */
void invariants_started(struct invariants *invariants, size_t node, uint64_t index);
/* Records that a node's store was wiped, which resets its tracked indexes. */
void invariants_wiped(struct invariants *invariants, size_t node);
/* Records a role change. `last_index` is the last index in the node's log. */
void invariants_role(struct invariants *invariants, size_t node, enum journal_role role, uint64_t term,
                     uint64_t last_index);
void invariants_committed(struct invariants *invariants, size_t node, uint64_t index, uint64_t term,
                          const void *data, size_t size);
void invariants_installed(struct invariants *invariants, size_t node, uint64_t index, uint64_t term);
/* Records the hash and log position of a node's current configuration. Index 0 means that it has none. */
void invariants_membership(struct invariants *invariants, size_t node, uint64_t index, uint64_t term,
                           uint64_t hash);
void invariants_durable(struct invariants *invariants, size_t node, uint64_t index);
/* Records the hash of a node's tables at its applied index. */
void invariants_state(struct invariants *invariants, size_t node, uint64_t hash);
/* Records a response that a mutation succeeded or failed because of the namespace's state, and checks that
 * the mutation is committed. `index` is the commit index in the response, or 0. */
void invariants_answered(struct invariants *invariants, size_t node, uint64_t op_id, uint64_t index);
/* Records a response to a read that was served from the tables at `index`. */
void invariants_read(struct invariants *invariants, size_t node, uint64_t index);
/* Checks that no acknowledged change lies beyond `index`. Call it at the end, when all replicas have applied
 * `index`. */
void invariants_settled(struct invariants *invariants, uint64_t index);

uint64_t invariants_highest(const struct invariants *invariants); /* highest index committed on any node */
uint64_t invariants_applied(const struct invariants *invariants, size_t node);
uint64_t invariants_elections(const struct invariants *invariants);

#endif
