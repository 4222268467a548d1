/* pack_list.h: selects the files of a run that go into its pack. */
#ifndef ASSAY_HARNESS_STORE_PACK_LIST_H
#define ASSAY_HARNESS_STORE_PACK_LIST_H

#include "base/base.h"

/* What a pack includes only on request. */
struct pack_extras {
  bool data;  /* The data directories of the nodes, with their keys and links */
  bool cores; /* Memory dumps (privacy_file_is_dump()) */
};

/* Appends the sorted names, such as "./logs/nemesis.log", each terminated by NUL. Follows no symbolic link
 * and omits private files (private.h). Returns ERR_IO if a selected file cannot be read. */
int pack_list(const char *run, struct pack_extras with, struct bytes *names, struct error *error);

#endif
