/* tree_errors.h: separates the failures of the test machine from the errors that a node's own calls cause.
 * Call these functions in a disk's process, right after a system call on the underlying tree has failed. */
#ifndef ASSAY_NEMESIS_DISK_TREE_ERRORS_H
#define ASSAY_NEMESIS_DISK_TREE_ERRORS_H

/* Returns -errno for an error such as ENOENT, which the node is to receive. If the machine has run out of a
 * resource or its file system has failed, calls fuse_helper_give_up() with `action` and does not return. */
int tree_error(const char *action);

/* Reports that the underlying file system lacks `call` if errno shows that. The node then receives the error
 * too. `call` is a string literal such as "fallocate". Keeps errno. */
void tree_note_lack(const char *call);

#endif
