/* pack_list.h: selects the files of a run that go into its pack, and masks their secrets. */
#ifndef ASSAY_HARNESS_REPORT_PACK_PACK_LIST_H
#define ASSAY_HARNESS_REPORT_PACK_PACK_LIST_H

#include <jansson.h>

#include "base/base.h"

#define PACK_HISTORIES "@(history.jsonl*|parts/*)"

/* What a pack includes only on request, and without masking. */
struct pack_extras {
  bool data;  /* The data directories of the nodes, with their keys and links */
  bool cores; /* Memory dumps (privacy_file_is_dump()) */
};

struct pack_list {
  const char *run, *scratch; /* Masked copies go into the directory `scratch`. */
  struct pack_extras with;
  bool is_unmasked; /* The run has not masked what it quoted. */
  /* Sorted names such as "./logs/nemesis.log", each terminated by NUL, in the run and in `scratch` */
  struct bytes originals, copies;
  json_t *account; /* Arrays of paths: "user_files", "masked" and "left_out" */
};

/* Fills in the names and the account, with the secrets of this process. Follows no symbolic link. Returns
 * ERR_IO if a selected file cannot be read. */
int pack_list(struct pack_list *list, struct error *error);

/* Returns true if a file whose path matches the extended pattern was masked while it was packed. */
bool pack_list_has_masked(const struct pack_list *list, const char *pattern);

#endif
