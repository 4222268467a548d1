/* ls.h: the text output of `assay fs ls`. */
#ifndef ASSAY_HARNESS_MASTER_FS_LS_H
#define ASSAY_HARNESS_MASTER_FS_LS_H

#include "harness/master/masters.h"

struct fs_listing;

/* Copies the entries from the reply to a list operation. */
struct fs_listing *fs_ls_take(const char *path, const struct reply *listed);

/* Prints the entries and frees `listing`. With `is_long`, first fetches the attributes of each entry, so
 * these may be newer than the names. Returns 0, or EXIT_HARNESS if some attributes could not be fetched. */
int fs_ls_show(struct masters *masters, struct fs_listing *listing, bool is_long);

#endif
