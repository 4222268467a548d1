/* locks.h: the calls of the workload lock, and the locks around the calls of other workloads. */
#ifndef ASSAY_SYSTEMS_CLIENTS_POSIX_LOCKS_H
#define ASSAY_SYSTEMS_CLIENTS_POSIX_LOCKS_H

#include "systems/clients/posix/response.h"

/* Opens a file of the load, and creates it if necessary. Returns -1 with errno. */
int open_or_create(int directory, const char *name, int flags);

/* Takes an exclusive lock of the kind that `name` selects, without waiting. Returns false with errno. */
bool lock_try(int file, const char *name);

/* `set` is the path of `directory`. The locks in any other directory are dropped, because the load has left
 * it. */
struct response lock_acquire(const char *set, int directory, const char *name);
struct response lock_release(const char *name);

/* The next two wait for half of the request timeout, and then fail with ETIMEDOUT. */

/* Takes a fcntl lock, which close() releases. Returns false with errno. */
bool lock_wait(int file, bool is_exclusive);

/* Takes a lock of this machine that does not involve the mount. Returns a descriptor to close, or -1 with
 * errno. */
int lock_wait_locally(const char *set, const char *name);

#endif
