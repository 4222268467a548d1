/* watched_syncs.h: what a loss of power may take, if a file system keeps no more than POSIX promises.
 *
 * A program that is linked with master-test-watched-syncs has each fsync() and fdatasync() of ours noted,
 * from assert_each_sync_counts() on: the bytes of the file, or the names in the directory, as they were then.
 * Any thread may sync. */
#ifndef ASSAY_MASTER_WORLD_TEST_WATCHED_SYNCS_H
#define ASSAY_MASTER_WORLD_TEST_WATCHED_SYNCS_H

/* Fails the test if `path`, or anything below it but files named "lock", is not as it was when last synced.
 * What is empty needs no sync of its own. */
void assert_durable(const char *path);

/* Calls `change` with 0, 1, 2, …: the first time no sync fails, and it must return 0 and leave `path`
 * durable. Then each of the syncs that it made fails in turn, and it must return an error. */
void assert_each_sync_counts(const char *path, int (*change)(unsigned attempt));

#endif
