/* root.h: creates, checks and removes the root: the directory assay-NUMBER, below which a run works.
 * The calling process never touches a mount itself. ERR_BAD_INPUT means that the user named a wrong
 * directory. */
#ifndef ASSAY_SYSTEMS_CLIENTS_POSIX_ROOT_H
#define ASSAY_SYSTEMS_CLIENTS_POSIX_ROOT_H

#include "base/base.h"

struct root {
  char name[32];
  char *const *mounts; /* At least one */
  size_t mount_count;
  int64_t cache_ns;   /* How long a mount may take to show the changes of another */
  int64_t timeout_ns; /* How long a mount may take to respond before the load. 0 unless a run waits. */
};

/* Checks that each mount is a writable directory, and creates the root, which must not exist, in the first.
 */
int root_create(const struct root *root, struct error *error);

/* Checks that each mount shows the root and can write a file in it. Sets `warning` if a run cannot compare
 * all of them. */
int root_check(const struct root *root, struct error *warning, struct error *error);

/* Tries each mount until the root is gone. Follows no symbolic link, and enters no other file system. */
int root_remove(const struct root *root, struct error *error);

#endif
