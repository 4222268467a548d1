/* files.h: the calls of the workloads append, overwrite and unlocked-append. Each opens and closes its file.
 */
#ifndef ASSAY_SYSTEMS_CLIENTS_POSIX_FILES_H
#define ASSAY_SYSTEMS_CLIENTS_POSIX_FILES_H

#include "systems/clients/posix/response.h"

struct file_call {
  const char *set; /* The path of `directory` below the root */
  int directory;
  const char *name; /* Begins with that of the workload */
  bool writes;
  int64_t number;
  unsigned omitted; /* Bit set of enum mount_part */
};

struct response file_call(const struct file_call *call);

#endif
