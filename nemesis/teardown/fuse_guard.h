/* fuse_guard.h: aborts the FUSE connections that a sandbox created, when they keep killed processes alive.
 *
 * A request that the server has read cannot be interrupted. It normally fails when the server dies, but a
 * server with a thread that waits for its own mount never finishes dying. Only an abort, through the fusectl
 * file system, frees such processes.
 *
 * A connection belongs to the sandbox if it is newer than the sandbox and appears in a mount namespace of its
 * processes without having come from the host's. No other connection is ever opened. */
#ifndef ASSAY_NEMESIS_TEARDOWN_FUSE_GUARD_H
#define ASSAY_NEMESIS_TEARDOWN_FUSE_GUARD_H

#include "nemesis/teardown/descendants.h"

struct fuse_guard;

/* Called by the sandbox's first process before it starts any other. `on_host` means that this process shares
 * the host's mount namespace. The guard lasts until the process exits. */
struct fuse_guard *fuse_guard_new(int proc, bool on_host);

/* Registers new connections. Aborts those whose mount namespace has had only dying processes for a while,
 * as after the kill of a node. Call it periodically, because a lazy unmount hides a connection. */
void fuse_guard_poll(struct fuse_guard *guard);

/* Aborts all connections of the sandbox, whose processes must have been killed. */
void fuse_guard_abort_all(struct fuse_guard *guard);

/* Appends the command that frees the processes which fuse_guard_abort_all() did not. */
void fuse_guard_append_remedy(const struct fuse_guard *guard, struct bytes *text);

#endif
