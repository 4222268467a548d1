/* nfs.h: what the client must know about Linux's NFS client. */
#ifndef ASSAY_SYSTEMS_CLIENTS_POSIX_NFS_H
#define ASSAY_SYSTEMS_CLIENTS_POSIX_NFS_H

#include <sys/types.h>

#include "base/base.h"

/* After its start, a version 4 server holds back opens, renames and removals for this long by default. */
#define NFS_GRACE_NS (90 * NS_PER_S)

/* Returns 1 if the directory is on NFS, 0 if it is not, or -1 with errno. This asks the server. */
int nfs_holds(int directory);

/* Returns the number of retransmitted changes of all mounts in a file such as /proc/self/mountstats, or -1.
 */
int64_t nfs_count_retransmissions(const char *mountstats);

/* Returns true if a version 4 server takes the mounts of two devices for one client. */
bool nfs_is_one_client(const char *mountinfo, dev_t one, dev_t other);

#endif
