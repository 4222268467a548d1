/* removal.h: removes everything below the prefix of a run. */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_BUCKET_REMOVAL_H
#define ASSAY_SYSTEMS_CLIENTS_S3_BUCKET_REMOVAL_H

#include "systems/clients/s3/http.h"

/* What the prefix may hold besides objects. */
struct s3_contents {
  bool may_have_uploads, may_have_versions;
};

/* Removes unfinished uploads, objects and their old versions. Returns 0 only if listings have shown that none
 * is left. It gives up after a few rounds without progress. */
int s3_remove_prefix(struct s3_connection *connection, struct s3_contents contents, struct error *error);

#endif
