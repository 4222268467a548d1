/* sync_filter.h: a seccomp filter that hands sync(2) and syncfs(2) to a listener; see seccomp_unotify(2).
 * Linux passes neither call to a FUSE file system. */
#ifndef ASSAY_NEMESIS_DISK_SYNC_FILTER_H
#define ASSAY_NEMESIS_DISK_SYNC_FILTER_H

#include <linux/seccomp.h>

#include "base/base.h"

/* Returns 0 if a child of this process can install the filter, or ERR_UNSUPPORTED with the reason. */
int sync_filter_supported(struct error *error);
/* Installs the filter for this thread and its descendants, and sends its descriptor over `socket`. Returns
 * false with errno on failure. It is async-signal-safe.
 *
 * It needs CAP_SYS_ADMIN in the current user namespace, as mounting a disk does. It therefore need not set
 * no_new_privs, which would change how the node runs setuid programs. */
bool sync_filter_install(int socket);
/* Waits for a descriptor from sync_filter_install(). Returns -1 once the other end is closed. */
int sync_filter_receive(int socket);
/* Returns true if an intercepted call is syncfs(2), and false if it is sync(2). */
bool sync_filter_is_syncfs(const struct seccomp_data *call);

#endif
