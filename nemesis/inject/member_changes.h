/* member_changes.h: drives the journal's membership to the desired state (roster.h). It sends one request at
 * a time to the current primary, and retries for as long as necessary. */
#ifndef ASSAY_NEMESIS_INJECT_MEMBER_CHANGES_H
#define ASSAY_NEMESIS_INJECT_MEMBER_CHANGES_H

#include "nemesis/cluster/cluster.h"

struct membership;

struct membership *membership_new(struct cluster *cluster);
/* Accepts NULL. The loop must run once more to close the handle. */
void membership_free(struct membership *membership);

/* Sets the interface for requests. NULL stops all further requests. */
void membership_set_interface(struct membership *membership, const struct members_interface *interface);
bool membership_has_interface(const struct membership *membership);

/* Sets the desired role of a node, and starts working towards it. */
void membership_want(struct membership *membership, size_t node, enum member_role role);
/* Keeps the node stopped while it is not a member. */
void membership_let_stop(struct membership *membership, size_t node);
/* Marks a stopped node to be wiped. It is removed from the membership, and its data is deleted before it
 * starts again. */
void membership_want_wipe(struct membership *membership, size_t node);
void membership_want_leader(struct membership *membership, int node);
/* Sets the desired state back to the initial one: the initial nodes vote, and no other node is a member or
 * runs. */
void membership_restore_initial(struct membership *membership);

/* Once the desired state is reached, repeats each command that a delayed one may have undone. */
void membership_resolve_doubts(struct membership *membership);
/* Returns true if the node may have exited because it is not a member. Accepts NULL. */
bool membership_note_exit(struct membership *membership, size_t node);

bool membership_is_restoring(const struct membership *membership);

/* Sends a single request to demote `voter`. It goes to the node `asked`, which is believed to be the primary.
 * The desired state is unchanged, so any effect is undone later. Returns false if another request is awaiting
 * its response, or if no interface is set. */
bool membership_ask_to_demote(struct membership *membership, size_t asked, size_t voter);

/* Returns 0 once a primary has confirmed the current desired state. Otherwise returns GOES_ON, with the
 * reason for waiting in `error`. */
int membership_await(struct membership *membership, struct error *error);

/* Returns true if a change was ever requested. */
bool membership_was_used(const struct membership *membership);

/* Returns the node's role as last reported by a primary, or its initial role before the first report. */
enum member_role membership_role(const struct membership *membership, size_t node);

#endif
