/* facet.h: translates what the operations on a file system show about one path into a cell. */
#ifndef ASSAY_CHECKER_FS_COUNTEREXAMPLE_FACET_H
#define ASSAY_CHECKER_FS_COUNTEREXAMPLE_FACET_H

#include "checker/anomaly/anomaly.h"

enum facet {
  FACET_VALUE,       /* The value of whatever inode is at the path */
  FACET_INODE_VALUE, /* The value of the inode that the blamed operation found, wherever it was in between */
  FACET_CREATOR,
  FACET_PRESENCE,
  FACET_VERSION,
  FACETS
};

struct path_case {
  const struct history *history;
  const bool *shown; /* For each operation: it is in the counterexample */
  const struct operation *blamed;
  struct text path;
};

/* Diagnoses what the blamed operation found in one facet of the path. */
struct diagnosis facet_diagnose(const struct path_case *subject, enum facet facet);

/* Returns true if no operation can have created the top-level directory above the path, whose contents may
 * therefore be older than the history. */
bool is_in_earlier_directory(const struct path_case *subject);

static inline bool arguments_create(const struct arguments *arguments) {
  return arguments->kind == OPERATION_CREATE || arguments->kind == OPERATION_MKDIR;
}

#endif
